//! `GET /ledger/entries`: the postings of the whole ledger, of one account or of one order.

use agora_actors::{ReadView, read::PlacedPosting};
use agora_api_base::{
    endpoint::Call,
    request::{cursor::Cursor, headers::Reading},
    response::{page::PageView, problem::ApiResult, text::Text, time::Time, typed::Json},
    shared::actor_view::{ActorNames, ActorView},
};
use agora_domain::{
    AccountId, Currency, OrderId, Uid,
    agents::{Agent, Commission},
    document::{DocumentId, DocumentRules},
    id::PrefixedId,
    ledger::{LedgerAccount, Leg},
    payments::{Payment, Refund},
    people::Permission,
};
use schemars::JsonSchema;
use serde::Serialize;

use super::chart;
use crate::period::Period;

/// Number of postings after which a filtered page ends, even if it is not full.
const PAGE_READS_MAX: usize = 20_000;

type Postings<'a> = Box<dyn Iterator<Item = ApiResult<PlacedPosting>> + 'a>;

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "LedgerEntry")]
pub struct PostingView {
    id: String,
    log_index: u64,
    time: Time,
    /// The id of a member of staff, a key or an account, or `shop`, `guest`, `provider` or `timer`.
    #[serde(flatten)]
    actor: ActorView,
    order_no: Option<String>,
    /// The ids of the payments, refunds and the like that have caused it.
    documents: Vec<String>,
    /// Their debits equal their credits.
    legs: Vec<LegView>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "LedgerLeg")]
struct LegView {
    /// The name of the ledger account, such as `sales_revenue`.
    account: String,
    /// The holder of the wallet.
    #[serde(skip_serializing_if = "Option::is_none")]
    account_id: Option<Text<AccountId>>,
    /// The agent to whom the account belongs.
    #[serde(skip_serializing_if = "Option::is_none")]
    agent_id: Option<DocumentId<Agent>>,
    /// That agent's name. Needs `agents:read`.
    #[serde(skip_serializing_if = "Option::is_none")]
    agent_name: Option<String>,
    currency: Text<Currency>,
    /// In minor units.
    debit: i64,
    /// In minor units.
    credit: i64,
}

impl PostingView {
    fn new(((log_index, position), posting): PlacedPosting, actor: ActorView) -> Self {
        let documents =
            posting.documents.iter().filter_map(|(kind, id)| Some(DocumentRules::find(*kind)?.id_text(*id)));
        Self {
            id: format!("{log_index}.{position}"),
            log_index,
            time: Time(posting.time_ms),
            actor,
            order_no: posting.order.map(OrderId::number),
            documents: documents.collect(),
            legs: posting.legs.iter().map(LegView::from).collect(),
        }
    }

    fn name_agents(&mut self, view: &ReadView) -> ApiResult<()> {
        for leg in &mut self.legs {
            let Some(id) = leg.agent_id else { continue };
            leg.agent_name = view.content::<Agent>(id.uid())?.map(|agent| agent.name);
        }
        Ok(())
    }
}

impl From<&Leg> for LegView {
    fn from(leg: &Leg) -> Self {
        Self {
            account: chart::describe(leg.account).0,
            account_id: if let LedgerAccount::Wallet(holder) = leg.account { Some(Text(holder)) } else { None },
            agent_id: leg.account.agent().map(DocumentId::from),
            agent_name: None,
            currency: Text(leg.amount.currency),
            debit: leg.amount.minor.max(0),
            credit: (-leg.amount.minor).max(0),
        }
    }
}

/// The filters of a request.
pub struct PostingSelection {
    pub period: Period,
    order: Option<OrderId>,
    account: Option<String>,
}

impl PostingSelection {
    pub fn read(call: &Call) -> ApiResult<Self> {
        let query = call.query()?;
        let order = call.order_in_query()?;
        let account = query.read_given("account", "a ledger account such as sales_revenue", |name| {
            chart::is_account(name).then(|| name.to_owned())
        })?;
        Ok(Self { period: Period::of(call)?, order, account })
    }

    /// Returns the postings that may be selected, newest first. Without an order, they begin at the log index
    /// `newest`.
    pub fn candidates<'a>(&self, view: &'a ReadView, newest: u64) -> ApiResult<Postings<'a>> {
        let Some(id) = self.order else {
            let start = self.period.times.start;
            let postings = view.postings(0..=newest).map(|placed| -> ApiResult<_> { Ok(placed?) });
            return Ok(Box::new(
                postings.take_while(move |placed| !placed.as_ref().is_ok_and(|(_, posting)| posting.time_ms < start)),
            ));
        };
        let postings = view.order(id)?.map_or(Ok(Vec::new()), |order| view.postings_of(&order))?;
        Ok(Box::new(postings.into_iter().map(Ok)))
    }

    /// Returns a candidate with its order, if it is selected.
    pub fn select(&self, view: &ReadView, (place, mut posting): PlacedPosting) -> ApiResult<Option<PlacedPosting>> {
        let has_leg = |name: &String| posting.legs.iter().any(|leg| chart::describe(leg.account).0 == *name);
        if !(self.period.times.contains(&posting.time_ms) && self.account.as_ref().is_none_or(has_leg)) {
            return Ok(None);
        }
        if let (None, Some((_, document))) = (posting.order, posting.documents.first()) {
            posting.order = order_of(view, *document)?;
        }
        Ok(Some((place, posting)))
    }
}

pub async fn list(call: Call) -> ApiResult<Json<PageView<PostingView>>> {
    let (query, selection) = (call.query()?, PostingSelection::read(&call)?);
    let (limit, name) = (query.limit()?, format!("ledger entries {:?} {:?}", selection.order, selection.account));
    let cursor = call.cursor(&query, &name)?;
    let view = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
    let before = cursor.map_or((u64::MAX, u32::MAX), |cursor| ((cursor.after >> 32) as u64, cursor.after as u32));
    let postings = selection.candidates(&view, before.0)?;
    let mut names = ActorNames::new(&view, call.caller);
    let (mut data, mut last, mut has_more) = (Vec::new(), before, false);
    for (read, posting) in
        postings.skip_while(|posting| posting.as_ref().is_ok_and(|(place, _)| *place >= before)).enumerate()
    {
        has_more = data.len() == limit || read == PAGE_READS_MAX;
        if has_more {
            break;
        }
        let placed = posting?;
        last = placed.0;
        if let Some(placed) = selection.select(&view, placed)? {
            let actor = names.view(placed.1.actor)?;
            let mut shown = PostingView::new(placed, actor);
            if call.may(Permission::AgentsRead) {
                shown.name_agents(&view)?;
            }
            data.push(shown);
        }
    }
    let next = Cursor { after: u128::from(last.0) << 32 | u128::from(last.1), index: view.index() };
    let next_cursor = has_more.then(|| call.api.cursors.seal(&name, next));
    let body = PageView { data, has_more, next_cursor, as_of_index: view.index() };
    Ok(Json::new(&body).read(&view))
}

/// Returns the order of a payment, a refund or a commission. Surplus money and released commissions are
/// posted without a step of their order.
fn order_of(view: &ReadView, document: Uid) -> ApiResult<Option<OrderId>> {
    if let Some(commission) = view.content::<Commission>(document)? {
        return Ok(Some(commission.order_id));
    }
    match view.content::<Payment>(document)? {
        Some(payment) => Ok(Some(payment.order_id)),
        None => Ok(view.content::<Refund>(document)?.map(|refund| refund.order_id)),
    }
}
