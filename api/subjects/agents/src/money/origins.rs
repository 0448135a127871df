//! Doubts about the money of a withdrawal, for its reviewer: open cases that may take it back, and
//! buyers whom the shop has given to the agent.

use std::collections::BTreeMap;

use agora_actors::{
    ReadView,
    read::{AuditEvent, AuditFilter, AuditRecord, AuditSubject, EarlierState},
};
use agora_api_base::{
    access::auth::Caller,
    response::{money::MoneyView, problem::ApiResult, text::Text},
    shared::actor_view::{ActorNames, ActorView},
};
use agora_domain::{
    AccountId, Change, DocumentEvent, Money, Order, Uid,
    aftersales::{Aftersale, CaseStatus},
    agents::{BalanceCause, BalanceEntry, Commission, CommissionStatus, Withdrawal},
    buyers::Customer,
    document::{DocumentBody, DocumentId},
    id::PrefixedId,
    people::Actor,
};
use schemars::JsonSchema;
use serde::Serialize;

/// Maximum number of cases of one status, and of entries of the balance, that are read, the newest first.
const READS_MAX: usize = 1_000;
/// Maximum number of the shop's latest changes of a customer that are searched for a new referrer.
const CHANGES_MAX: usize = 50;

#[derive(Default, Serialize, JsonSchema)]
pub(super) struct OriginsView {
    /// The open after-sales cases of orders whose commission the agent has received. Only when staff read one
    /// withdrawal that is `REQUESTED` or `APPROVED`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    open_cases: Vec<OpenCaseView>,
    /// The buyers behind the latest releases whom the shop has given to an agent, with who did that. Present
    /// like `open_cases`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    assigned_buyers: Vec<AssignedBuyerView>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct OpenCaseView {
    id: DocumentId<Aftersale>,
    order_no: String,
    status: CaseStatus,
    /// The agent's commission for the whole order.
    commission: MoneyView,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct AssignedBuyerView {
    customer_id: Text<AccountId>,
    /// The released commissions of this buyer's orders.
    commission: MoneyView,
    #[serde(flatten)]
    actor: ActorView,
}

impl OriginsView {
    pub(super) fn of(view: &ReadView, caller: Caller, withdrawal: &Withdrawal) -> ApiResult<Self> {
        Ok(Self {
            open_cases: open_cases(view, withdrawal.agent_id.uid())?,
            assigned_buyers: assigned_buyers(view, caller, withdrawal)?,
        })
    }
}

fn open_cases(view: &ReadView, agent: Uid) -> ApiResult<Vec<OpenCaseView>> {
    let statuses =
        CaseStatus::ALL.into_iter().filter(|status| status.is_unsettled() || *status == CaseStatus::Refunding);
    let ids = statuses
        .flat_map(|status| view.document_ids::<Aftersale>(Aftersale::with_status(status), None, true).take(READS_MAX));

    let mut cases = Vec::new();
    for id in ids {
        let id = id?;
        let Some(case) = view.content::<Aftersale>(id.uid())?.filter(Aftersale::may_take_back) else { continue };
        let levels =
            view.order_with_originals(case.order_id)?.pop().map(|first| first.commissions()).unwrap_or_default();
        let Some(level) = levels.into_iter().find(|level| level.agent == agent) else { continue };
        let released = view.content::<Commission>(level.id)?.filter(|one| one.status == CommissionStatus::Available);
        cases.extend(released.map(|commission| OpenCaseView {
            id,
            order_no: case.order_id.number(),
            status: case.status,
            commission: commission.amount.into(),
        }));
    }
    Ok(cases)
}

fn assigned_buyers(view: &ReadView, caller: Caller, withdrawal: &Withdrawal) -> ApiResult<Vec<AssignedBuyerView>> {
    let currency = withdrawal.amount.currency;
    let entries = BalanceEntry::of_balance(withdrawal.agent_id.uid(), currency);
    let mut sums = BTreeMap::<(AccountId, Actor), i64>::new();
    for id in view.document_ids::<BalanceEntry>(entries, None, true).take(READS_MAX) {
        let release = view.content::<BalanceEntry>(id?.uid())?.filter(|entry| entry.cause == BalanceCause::Released);
        if let Some(BalanceEntry { order_id: Some(order), amount, .. }) = release
            && let Some(order) = view.order(order)?
            && let Some(actor) = assigned_by(view, &order)?
        {
            *sums.entry((order.account, actor)).or_default() += amount.minor;
        }
    }

    let mut names = ActorNames::new(view, caller);
    let mut buyers = Vec::new();
    for ((buyer, actor), minor) in sums {
        let commission = Money::new(minor, currency).into();
        buyers.push(AssignedBuyerView { customer_id: Text(buyer), commission, actor: names.view(Some(actor))? });
    }
    Ok(buyers)
}

/// Returns who has bound the buyer to the first agent of an order in the shop's name, or the member of
/// staff who has named that agent in the order.
fn assigned_by(view: &ReadView, order: &Order) -> ApiResult<Option<Actor>> {
    let Some(agent) = order.agents().and_then(|agents| agents.levels.first()).map(|level| level.agent) else {
        return Ok(None);
    };
    let subjects = vec![AuditSubject::Documents(Customer::KIND.number)];
    // A withdrawal must stay readable while the archive of the feed is not.
    let first_index = view.archived_through()? + 1;
    let filter = AuditFilter { actor: None, subjects, object: Some(order.account.0), first_index };
    // A program that passes on an invite code binds the buyer with the order, which is not listed here.
    let changes: Vec<AuditRecord> = view.audit_trail(&filter, (order.steps[0].index, u32::MAX), CHANGES_MAX)?.0.items;
    if let Some(binding) = changes.iter().find(|change| change.events.iter().any(|event| binds_to(event, agent))) {
        return Ok(binding.origin.map(|origin| origin.actor));
    }

    let buyer = view.content::<Customer>(order.account.0)?;
    if buyer.is_some_and(|buyer| buyer.referrer_id.is_some() || buyer.agent_id.is_some()) {
        return Ok(None);
    }
    Ok(view.actors_of(order)?[0].filter(|actor| matches!(actor, Actor::Staff(_))))
}

fn binds_to(AuditEvent { event, before }: &AuditEvent, agent: Uid) -> bool {
    let is_bound =
        |body: &str| Customer::parse(body).is_ok_and(|one| one.referrer_id.map(PrefixedId::uid) == Some(agent));
    let Change::Document(_, written) = &event.change else { return false };
    matches!(written.as_ref(), DocumentEvent::Written { body, .. } if is_bound(body))
        && !matches!(before, EarlierState::Content(body) if is_bound(body))
}
