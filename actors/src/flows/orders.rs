//! Places orders that need neither pricing rules nor a choice of location, singly or in a batch.
//!
//! Such an order reads no rows: the grants of its SKUs contain their prices. All others are placed
//! by [`super::purchase`].

use std::collections::BTreeMap;

use agora_domain::{
    AccountCommand, AccountId, Change, Money, OrderEvent, OrderId, PlaceOrder, Rejection, Sku, SkuCommand, SkuId, Uid,
    order::{LINE_PICTURES_LEVEL, Line, LinePictures},
    rejection::InvalidCoupon,
    transaction::Outcome,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Grants, Halt, Round, granted},
    flows::{
        basket::{Held, ask_skus, sku_changes, sum_quantities, told_together},
        wallets::{account_changes, ask_account},
    },
    grant::Grant,
    refusals,
};

/// An order that can be placed, with its changes and grants.
struct DecidedOrder {
    order: OrderId,
    changes: Vec<Change>,
    grants: Grants,
}

/// Decides a single order.
pub(super) async fn place_one(checkout: &Checkout<'_>, order: &PlaceOrder, round: Round) -> FlowResult<Decided> {
    let placed = place(checkout, order, &Held::default(), round).await?;
    Ok(Decided {
        decided_at: 0,
        changes: placed.changes,
        legs: Vec::new(),
        outcome: Outcome::Order(placed.order),
        grants: placed.grants,
    })
}

/// Decides one order, alone or as an item of a batch. If a SKU or the account refuses, it takes
/// nothing.
async fn place(checkout: &Checkout<'_>, order: &PlaceOrder, held: &Held, round: Round) -> FlowResult<DecidedOrder> {
    // The SKUs need the id before they answer. So while they refuse, orders are first tried with an id
    // that has no number, and a rush for what is sold out uses up none.
    let counter = checkout.order_counter;
    let mut is_trial = counter.may_fail(&order.items);
    loop {
        let id =
            if is_trial { OrderId(checkout.ids.next(checkout.now_ms, checkout.reign)) } else { checkout.order_id()? };
        let placed =
            place_as(checkout, id, order, held, round).await.inspect_err(|_| counter.note_failure(&order.items))?;
        if !is_trial {
            return Ok(placed);
        }
        counter.note_success(&order.items);
        is_trial = false;
    }
}

async fn place_as(
    checkout: &Checkout<'_>,
    id: OrderId,
    order: &PlaceOrder,
    held: &Held,
    round: Round,
) -> FlowResult<DecidedOrder> {
    let own_account = held.accounts.get(&order.account).cloned().unwrap_or_default();
    let summed = match sum_quantities(&order.items) {
        Ok(summed) => summed,
        Err(rejection) => return Err(Halt::Refuse(rejection, 0)),
    };
    let asks: BTreeMap<SkuId, SkuCommand> =
        summed.iter().map(|(sku, quantity)| (*sku, SkuCommand::Reserve { order: id, quantity: *quantity })).collect();
    let use_account = checkout.hosts.accounts.ask(
        checkout.asker(),
        order.account.0.0,
        AccountCommand::Use,
        own_account.clone(),
        false,
    );
    let answers = ask_skus(checkout, &asks, held, round.one_by_one).await;
    let buyer = granted(order.account.0.0, use_account, |refusal| refusals::account(order.account, refusal)).await?;
    let mut answers = told_together(checkout, answers?, &asks, held, round)?;
    // The shop has no coupons, so every code is unknown.
    let unknown = |code: &String| InvalidCoupon { code: code.clone(), reason: "UNKNOWN".to_owned() };
    if let Some(rejection) = answers.refusal(order.coupon_codes.iter().map(unknown).collect()) {
        return Err(Halt::Refuse(rejection, answers.decided_at));
    }
    let (lines, total) = match price_lines(&summed, &answers.granted) {
        Ok(priced) => priced,
        // A price cannot change while a grant is pending, so all these prices are valid at once.
        Err(rejection) => return Err(Halt::Refuse(rejection, answers.decided_at)),
    };
    let mut grants = Grants { accounts: vec![buyer], ..Grants::default() };
    let mut changes: Vec<Change> = Vec::with_capacity(lines.len() + 2);
    if order.hold_balance {
        let mut own = own_account;
        own.extend(grants.accounts.iter().map(Grant::number));
        let hold = AccountCommand::Hold { order: id, amount: total };
        let grant = ask_account(checkout, order.account, hold, own).await?;
        changes.extend(account_changes(&grant));
        grants.accounts.push(grant);
    }
    grants.skus = answers.granted.into_values().collect();
    changes.extend(grants.skus.iter().flat_map(sku_changes));
    let (account, held, ttl_ms, note) = (order.account, order.hold_balance, checkout.order_ttl_ms, order.note.clone());
    let pictures = line_pictures(checkout, &lines)?;
    let placed =
        OrderEvent::Placed { id, account, lines: lines.into(), total, held, ttl_ms, note }.with_pictures(pictures);
    changes.push(Change::Order(id, placed));
    Ok(DecidedOrder { order: id, changes, grants })
}

/// Decides a batch of orders, which becomes one transaction. The items are decided one after the
/// other, and a rejected item takes nothing.
pub(super) async fn place_many(checkout: &Checkout<'_>, orders: &[PlaceOrder], round: Round) -> FlowResult<Decided> {
    let mut held = Held::default();
    let mut decided = Decided::nothing(Outcome::None, 0);
    let mut items = Vec::with_capacity(orders.len());
    for order in orders {
        match place(checkout, order, &held, round).await {
            Ok(placed) => {
                for grant in &placed.grants.skus {
                    let sku = SkuId(Uid(grant.id));
                    held.skus.entry(sku).or_default().push(grant.number());
                    held.events.entry(sku).or_default().extend(grant.events.iter().cloned());
                }
                for grant in &placed.grants.accounts {
                    held.accounts.entry(AccountId(Uid(grant.id))).or_default().push(grant.number());
                }
                decided.changes.extend(placed.changes);
                decided.grants.skus.extend(placed.grants.skus);
                decided.grants.accounts.extend(placed.grants.accounts);
                items.push(Ok(placed.order));
            }
            Err(Halt::Refuse(rejection, decided_at)) => {
                decided.decided_at = decided.decided_at.max(decided_at);
                items.push(Err(rejection));
            }
            Err(halt) => return Err(halt),
        }
    }
    decided.outcome = Outcome::Orders(items);
    Ok(decided)
}

/// Returns the picture of each line, or `None` if no line has one.
fn line_pictures(checkout: &Checkout<'_>, lines: &[Line]) -> FlowResult<Option<LinePictures>> {
    let pictures = checkout.hosts.items.pictures(checkout.reign, lines, checkout.rows.as_ref())?;
    Ok(pictures.filter(|_| checkout.journal.feature_level() >= LINE_PICTURES_LEVEL))
}

/// Lines with the prices as granted, and their sum.
fn price_lines(
    summed: &BTreeMap<SkuId, u32>,
    granted: &BTreeMap<SkuId, Grant<Sku>>,
) -> Result<(Vec<Line>, Money), Rejection> {
    let mut lines = Vec::with_capacity(summed.len());
    let mut total: Option<Money> = None;
    for (sku, quantity) in summed {
        let Some(terms) = granted.get(sku).map(|grant| &grant.terms) else { continue };
        let line_total = terms.price.times(*quantity).ok_or_else(Rejection::total_too_large)?;
        total = Some(match total {
            None => line_total,
            Some(sum) if sum.currency != line_total.currency => {
                return Err(Rejection::CurrencyMismatch { left: sum, right: line_total });
            }
            Some(sum) => sum.plus(line_total).ok_or_else(Rejection::total_too_large)?,
        });
        lines.push(Line {
            sku: *sku,
            code: terms.code.clone(),
            name: terms.name.clone(),
            quantity: *quantity,
            unit_price: terms.price,
            total: line_total,
        });
    }
    let total = total.ok_or_else(|| Rejection::SkusNotFound(Vec::new()))?;
    Ok((lines, total))
}
