//! Records a payment without a provider. In a shop that is set up, cash or a transfer claims its
//! reference, so that it pays a second order only if staff say so.

use agora_domain::{
    Money, OrderCommand, OrderId, Uid,
    claim::ORDER_RECEIPTS,
    order::{PaymentMethod, PaymentRequest},
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        approvals,
        documents::take_name,
        gift_card_sales, gift_cards,
        order_steps::{levels_for, move_order, pay},
        rule_checks::refuse,
    },
};

/// Without an `amount`, all that is due has arrived.
pub(super) async fn record(
    checkout: &Checkout<'_>,
    id: OrderId,
    payment: PaymentRequest,
    amount: Option<Money>,
    is_shared: bool,
) -> FlowResult<Decided> {
    let is_all_in_cash = amount.is_none() && payment.method == PaymentMethod::CashOnDelivery;
    if is_all_in_cash
        && checkout.applied_rules()?.checkout.early_cash_needs_amount
        && let Some(order) = checkout.view()?.order(id)?
    {
        order.check_all_collected().map_err(|refusal| refuse(checkout, refusal))?;
    }

    let name = payment.claim_name();
    let is_manual = payment.method.is_manual();
    let mut decided = if let Some(amount) = amount {
        let levels = levels_for(checkout, id)?;
        let command = OrderCommand::Receive { payment, amount, now_ms: checkout.now_ms, levels };
        Box::pin(move_order(checkout, id, command)).await?
    } else {
        Box::pin(pay(checkout, id, payment)).await?
    };
    if is_manual {
        take_sold_cards(checkout, amount, &mut decided).await?;
    }

    let Some(name) = name.filter(|_| !decided.changes.is_empty()) else { return Ok(decided) };
    if !checkout.view()?.is_set_up()? {
        return Ok(decided);
    }
    let mut is_own = false;
    let taken = |owner: Uid| {
        is_own = owner == id.0;
        PaymentRequest::reference_taken(OrderId(owner)).into()
    };
    let claimed = take_name(checkout, ORDER_RECEIPTS, &name, id.0, taken, &mut decided).await;
    match claimed {
        Err(Halt::Refuse(..)) if is_shared || is_own => Ok(decided),
        other => other.map(|()| decided),
    }
}

/// Staff and programs can record a payment that never came, so the cards that it buys count as given away.
async fn take_sold_cards(checkout: &Checkout<'_>, amount: Option<Money>, decided: &mut Decided) -> FlowResult<()> {
    let Some(order) = gift_card_sales::changed_in(decided).into_iter().next() else { return Ok(()) };

    let cards_minor = order.payable().minor - order.payable_for_goods().minor;
    let given = Money::new(amount.map_or(cards_minor, |part| part.minor.min(cards_minor)), order.total.currency);
    let allowance = approvals::rules(checkout)?.card_sale_use(given, checkout.now_ms);
    gift_cards::give_away(checkout, order.id.0, given, allowance, decided).await
}
