//! Open business, for which the shop still needs a customer's data or owes the customer money.

use agora_actors::ReadView;
use agora_api_base::response::problem::{ApiResult, Code, Details, Problem};
use agora_domain::{
    AccountId, Order, OrderId, OrderStatus,
    aftersales::{Aftersale, CaseStatus},
    agents::{Agent, AgentBalance, AgentStatus, AgentStock, Commission, CommissionStatus},
    buyers::Customer,
    document::{DocumentBody, ListKey},
    id::PrefixedId,
    order::PaymentMethod,
    payments::{CreditStatus, Payment, Refund, RefundStatus, Reversal, WalletCredit},
    time::DAY_MS,
};
use serde_json::json;

use super::holdings::{OwnAccount, ids_in, orders_of};

/// The reason for programs, and the cause with the next step.
type Cause = (&'static str, &'static str);

const ORDER: Cause = ("OPEN_ORDER", "is not finished: cancel it, or complete its payment and confirm its receipt");
const CASE: Cause = ("OPEN_CASE", "has an open after-sales case: finish or cancel the case");
const REFUND: Cause = ("OPEN_REFUND", "has an open refund: have it paid out or rejected");
const PAYMENT: Cause = ("OPEN_PAYMENT", "has an open or disputed payment: wait for the provider's result");
const WALLET: Cause =
    ("WALLET_BALANCE", "has money in its wallet, or a credit that waits: spend it, or have it paid out");
const AGENT: Cause =
    ("AGENT", "is an agent's: have its commissions, balance and stock settled, and the agent deactivated");

pub struct Obstacle {
    cause: Cause,
    account: AccountId,
    order: Option<OrderId>,
}

impl Obstacle {
    pub fn reason(&self) -> &'static str {
        self.cause.0
    }

    pub fn into_problem(self, short_no: impl FnOnce(OrderId) -> Option<String>) -> Box<Problem> {
        let number = self.order.map(|order| short_no(order).unwrap_or_else(|| order.number()));
        let subject = number.as_ref().map_or_else(|| "the account".to_owned(), |number| format!("order {number}"));
        let details = json!({"reason": self.cause.0, "id": self.account.to_string(), "order_no": number});
        Problem::new(Code::InUse, format!("{subject} {}, then erase again", self.cause.1)).with(Details::Coded(details))
    }
}

pub fn first_obstacle(view: &ReadView, own: OwnAccount) -> ApiResult<Option<Obstacle>> {
    let account = own.0;
    for id in orders_of(view, own)? {
        if let Some(order) = view.order(id)?
            && let Some(cause) = of_order(view, &order)?
        {
            return Ok(Some(Obstacle { cause, account, order: Some(id) }));
        }
    }
    let cause = if own.1.is_none() { of_account(view, account)? } else { None };
    Ok(cause.map(|cause| Obstacle { cause, account, order: None }))
}

/// Returns the time until which the shop may have to prove a delivery to the buyer's bank.
pub fn disputable_until_ms(order: &Order, days: u32) -> Option<i64> {
    let is_by_card = order.receipts().any(|(_, receipt)| receipt.method == PaymentMethod::Stripe);
    let shipped = order.steps.iter().find(|step| step.status.is_shipped())?;
    (is_by_card && !order.status().is_cancelled()).then(|| shipped.at_ms + i64::from(days) * DAY_MS)
}

fn any<T: DocumentBody>(view: &ReadView, key: ListKey, is_open: impl Fn(T) -> bool) -> ApiResult<bool> {
    for id in ids_in::<T>(view, key)? {
        if view.content(id)?.is_some_and(&is_open) {
            return Ok(true);
        }
    }
    Ok(false)
}

fn of_order(view: &ReadView, order: &Order) -> ApiResult<Option<Cause>> {
    use CaseStatus::{Cancelled, Closed, Refunded, Rejected, ReplacementShipped};
    let is_finished = match order.status() {
        OrderStatus::Completed => order.amount_due().is_none(),
        status => matches!(status, OrderStatus::Closed | OrderStatus::Cancelled | OrderStatus::Refunded),
    };
    let is_open =
        |case: Aftersale| !matches!(case.status, Refunded | ReplacementShipped | Rejected | Cancelled | Closed);
    let is_owed = |refund: Refund| !matches!(refund.status, RefundStatus::Succeeded | RefundStatus::Rejected);
    let checks = [
        (CASE, any(view, Aftersale::of_order(order.id), is_open)?),
        (REFUND, any(view, Refund::of_order(order.id), is_owed)?),
        (ORDER, !is_finished),
        (PAYMENT, any(view, Payment::of_order(order.id), |payment: Payment| payment.status.is_open())?),
        (PAYMENT, any(view, Reversal::of_order(order.id), |reversal: Reversal| reversal.status.is_undecided())?),
    ];
    Ok(checks.into_iter().find_map(|(cause, applies)| applies.then_some(cause)))
}

fn of_account(view: &ReadView, id: AccountId) -> ApiResult<Option<Cause>> {
    if view.account(id)?.is_some_and(|account| account.wallets.values().any(|wallet| wallet.balance_minor != 0))
        || any(view, CreditStatus::Requested.list(), |credit: WalletCredit| credit.account_id == id)?
    {
        return Ok(Some(WALLET));
    }
    let Some(agent) = view.content::<Customer>(id.0)?.and_then(|customer| customer.agent_id) else { return Ok(None) };
    let status = view.content::<Agent>(agent.uid())?.map(|agent| agent.status);
    let has_money = |own: AgentBalance| [own.available_minor, own.withdrawing_minor, own.owed_minor] != [0; 3];
    let is_coming = |own: Commission| matches!(own.status, CommissionStatus::Pending | CommissionStatus::Frozen);
    let is_open = matches!(status, Some(AgentStatus::Active | AgentStatus::Applied))
        || any(view, AgentBalance::of_agent(agent.uid()), has_money)?
        || any(view, AgentStock::list(agent, None), |stock: AgentStock| stock.on_hand != 0)?
        || any(view, Commission::of_agent(agent), is_coming)?;
    Ok(is_open.then_some(AGENT))
}
