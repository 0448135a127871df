//! Decides whether a refusal was true.
//!
//! It must have been true, including both compared values, at some place between what any client
//! knew before the request and its own entry. A refusal that names several SKUs should be true of
//! all of them at one place. If each line is true only at a place of its own, the request could
//! never have been granted, but the response shows a state that never existed. Such refusals are
//! counted, and only a few are accepted ([`Shortages`](super::writes::Shortages)).

use std::collections::BTreeMap;

use agora_history::{Op, Refusal};

use super::{
    Trade,
    causes::{moved, summed},
    facts::Status,
    selling::Purchase,
};
use crate::model::{Place, Window};

/// Documented limits of the API: units of one SKU in a request, units on hand, and money in a
/// wallet.
const REQUEST_UNITS_MAX: i64 = 1_000_000;
const ON_HAND_UNITS_MAX: i64 = 1_000_000_000_000;
const AMOUNT_MINOR_MAX: i64 = 1_000_000_000_000_000;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Truth {
    True,
    /// Every line is true, but at different places.
    LineByLine,
    False(String),
    /// The model does not know this reason.
    Unknown,
}

/// Units and money that earlier items of the same batch hold.
#[derive(Clone, Debug, Default)]
pub(super) struct Own<'a> {
    pub(super) units: BTreeMap<&'a str, i64>,
    pub(super) money: BTreeMap<&'a str, i64>,
}

fn truth(is_true: bool, why_not: impl FnOnce() -> String) -> Truth {
    if is_true { Truth::True } else { Truth::False(why_not()) }
}

/// Judges the refusal of a whole request. Returns `None` if the request cannot be refused for that
/// reason.
pub(super) fn of_request(trade: &Trade<'_>, request: &Op, refusal: &Refusal, window: Window) -> Option<Truth> {
    let own = Own::default();
    Some(match (refusal.code.as_str(), request) {
        (_, Op::Place(basket)) => of_purchase(trade, &basket.into(), refusal, window, &own),
        ("QUOTE_STALE", _) | (_, Op::ChangeRule { .. } | Op::ClaimCoupon { .. }) => {
            truth(window.any(|place| trade.selling.refuses(request, refusal, window.from, place)), || {
                format!("{refusal:?}")
            })
        }
        (_, Op::CheckOut { cart, expected_version }) => {
            let is_refused = |place| {
                let ordered = trade.selling.of_checkout(cart, *expected_version, place);
                let here = Window { from: place, to: place };
                ordered.is_ok_and(|(purchase, _)| of_purchase(trade, &purchase, refusal, here, &own) == Truth::True)
            };
            truth(window.any(is_refused), || format!("{refusal:?}"))
        }
        (code, Op::StartPayment { .. } | Op::ClosePayment { .. } | Op::Refund { .. } | Op::RetryRefund { .. }) => {
            truth(trade.refuses_payment(request, code, window), || "the request had another result".to_owned())
        }
        (_, Op::PlaceBatch(_)) => Truth::Unknown,
        ("NOT_FOUND", _) => missing(trade, request, window)?,
        ("VERSION_MISMATCH", Op::ChangeSku { sku, expected_version, .. }) => {
            let there = |version| refusal.versions.is_none_or(|returned| returned == (*expected_version, version));
            let terms = trade.skus.get(sku.as_str()).map(|known| known.terms.during(window.from, window.to));
            let mut versions = terms.into_iter().flatten().map(|(_, terms)| terms.version);
            let is_true = versions.any(|version| version != *expected_version && there(version));
            truth(is_true, || format!("{sku} never had that version: {:?}", refusal.versions))
        }
        ("INVENTORY_SHORTAGE", Op::AdjustStock { sku, delta }) if *delta < 0 => {
            let one = BTreeMap::from([(sku.as_str(), -delta)]);
            short(trade, &one, refusal, window, &own, false)
        }
        ("DUPLICATE_EXTERNAL_ID", Op::CreateSku { code, .. }) => {
            let taken = trade.codes.get(code.as_str());
            truth(taken.is_some_and(|place| *place <= window.to), || format!("the code {code} was free"))
        }
        ("INSUFFICIENT_BALANCE", Op::AdjustWallet { account, amount }) if *amount < 0 => {
            poor(trade, account, |requested| requested == -amount, -amount, refusal, window, 0)
        }
        ("INSUFFICIENT_BALANCE", Op::Pay { order }) => match trade.orders.get(order.as_str()) {
            Some(known) if !known.held => {
                // A paid or cancelled order is refused for its status.
                if known.during(window).iter().all(|step| !step.status.is_unpaid()) {
                    return Some(Truth::False(format!("{order} was not unpaid")));
                }
                let total = known.total;
                poor(trade, known.account, |requested| requested == total, total, refusal, window, 0)
            }
            _ => Truth::False("the money for the order is already held".to_owned()),
        },
        ("INVALID_TRANSITION", _) => {
            let (order, to) = moved(request)?;
            transition(trade, order, to, refusal, window)
        }
        ("LIMIT_EXCEEDED", _) => limit(trade, request, window)?,
        _ => return None,
    })
}

/// Judges the refusal of one order, which may be an item of a batch.
pub(super) fn of_purchase(
    trade: &Trade<'_>,
    purchase: &Purchase<'_>,
    refusal: &Refusal,
    window: Window,
    own: &Own<'_>,
) -> Truth {
    let lines = &purchase.items;
    let discounts = |place| trade.selling.discounts(purchase, cost(trade, lines, place), place, place);
    match refusal.code.as_str() {
        "NOT_FOUND" => {
            let buyer_missing = is_missing(trade.accounts.get(purchase.account).map(|past| past.at(window.from)));
            let sku = |sku: &&str| is_missing(trade.skus.get(*sku).map(|known| known.terms.at(window.from)));
            truth(buyer_missing || lines.keys().any(sku), || "all objects in the request existed".to_owned())
        }
        "SKU_NOT_SELLABLE" => {
            let unsellable = |sku: &&str| {
                let terms = trade.skus.get(*sku).map(|known| known.terms.during(window.from, window.to));
                terms.into_iter().flatten().any(|(_, terms)| !terms.sellable)
            };
            truth(lines.keys().any(unsellable), || "all of it was on sale".to_owned())
        }
        "INVENTORY_SHORTAGE" => short(trade, lines, refusal, window, own, true),
        "INSUFFICIENT_BALANCE" if purchase.hold => {
            let totals = totals(trade, purchase, window);
            let least = totals.iter().copied().min().unwrap_or(i64::MAX);
            let held = own.money.get(purchase.account).copied().unwrap_or_default();
            poor(trade, purchase.account, |requested| totals.contains(&requested), least, refusal, window, held)
        }
        "COUPON_INVALID" => {
            let is_invalid = |place| discounts(place).is_err_and(|reason| Some(reason) == refusal.reason.as_deref());
            truth(window.any(is_invalid), || format!("{:?} instead of {:?}", refusal.reason, discounts(window.to)))
        }
        "PURCHASE_CAP_EXCEEDED" => {
            truth(window.any(|place| trade.selling.exceeds_cap(purchase, refusal, place)), || {
                format!("{:?}", refusal.shortages)
            })
        }
        "LIMIT_EXCEEDED" => {
            let most = totals(trade, purchase, window).into_iter().max().unwrap_or_default();
            let beyond = most > AMOUNT_MINOR_MAX || lines.values().any(|units| *units > REQUEST_UNITS_MAX);
            truth(beyond, || "no limit was exceeded".to_owned())
        }
        code => Truth::False(format!("{code} cannot be the refusal of an order")),
    }
}

fn is_missing<T>(value: Option<Option<T>>) -> bool {
    value.flatten().is_none()
}

fn missing(trade: &Trade<'_>, request: &Op, window: Window) -> Option<Truth> {
    let no_sku = |sku: &str| is_missing(trade.skus.get(sku).map(|known| known.terms.at(window.from)));
    let no_order = |order: &str| trade.orders.get(order).is_none_or(|known| known.version_at(window.from) == 0);
    let is_true = match request {
        Op::ChangeSku { sku, .. } | Op::AdjustStock { sku, .. } => no_sku(sku),
        Op::Receive { lines } => lines.iter().any(|(sku, _)| no_sku(sku)),
        Op::AdjustWallet { account, .. } => {
            is_missing(trade.accounts.get(account.as_str()).map(|past| past.at(window.from)))
        }
        _ => no_order(moved(request)?.0),
    };
    Some(truth(is_true, || "the object in the request existed".to_owned()))
}

fn transition(trade: &Trade<'_>, order: &str, to: Status, refusal: &Refusal, window: Window) -> Truth {
    let returned = match &refusal.transition {
        Some((from, returned_to)) if Status::of(returned_to) == Some(to) => Some(Status::of(from)),
        Some(returned) => return Truth::False(format!("{returned:?} was returned, but {} was requested", to.name())),
        None => None,
    };
    let Some(known) = trade.orders.get(order) else { return Truth::False(format!("{order} never existed")) };
    let there = known.during(window);
    let agrees = |status: Status| {
        status != to && !status.may_become(to) && returned.is_none_or(|returned| returned == Some(status))
    };
    truth(there.iter().any(|step| agrees(step.status)), || {
        let statuses: Vec<&str> = there.iter().map(|step| step.status.name()).collect();
        format!("{:?} was returned, but the order was {}", refusal.transition, statuses.join(", "))
    })
}

fn limit(trade: &Trade<'_>, request: &Op, window: Window) -> Option<Truth> {
    let most = |sku: &str| {
        let stock = trade.skus.get(sku).map(|known| known.stock.during(window.from, window.to));
        stock.into_iter().flatten().map(|(_, stock)| stock.on_hand).max().unwrap_or_default()
    };
    let beyond = match request {
        Op::Receive { lines } => summed(lines)
            .into_iter()
            .any(|(sku, units)| units > REQUEST_UNITS_MAX || most(sku) + units > ON_HAND_UNITS_MAX),
        Op::AdjustStock { sku, delta } => most(sku) + delta > ON_HAND_UNITS_MAX,
        Op::AdjustWallet { account, amount } => {
            let wallet = trade.accounts.get(account.as_str()).map(|past| past.during(window.from, window.to));
            let most = wallet.into_iter().flatten().map(|(_, wallet)| wallet.balance).max().unwrap_or_default();
            most + amount > AMOUNT_MINOR_MAX
        }
        _ => return None,
    };
    Some(truth(beyond, || "no limit was exceeded".to_owned()))
}

/// Judges a refusal for lack of money. If it has no figures, `least` must exceed the available
/// money.
fn poor(
    trade: &Trade<'_>,
    account: &str,
    is_requested: impl Fn(i64) -> bool,
    least: i64,
    refusal: &Refusal,
    window: Window,
    own: i64,
) -> Truth {
    let Some(past) = trade.accounts.get(account) else { return Truth::False(format!("{account} never existed")) };
    let mut there = past.during(window.from, window.to).map(|(_, wallet)| wallet.available());
    match refusal.money {
        None => truth(there.any(|available| least > available - own), || "there was enough money".to_owned()),
        Some((requested, returned)) => {
            let is_there = there.any(|available| returned == available || returned == (available - own).max(0));
            let is_true = is_there && is_requested(requested) && requested > returned;
            truth(is_true, || format!("the requested and available amounts ({requested}, {returned}) were never true"))
        }
    }
}

/// Returns the price of some lines before discounts.
fn cost(trade: &Trade<'_>, lines: &BTreeMap<&str, i64>, place: Place) -> i64 {
    lines.iter().filter_map(|(sku, units)| Some(trade.skus.get(sku)?.terms.at(place)?.price * units)).sum()
}

/// Returns the possible totals of the order. All prices and rules are read at the same place.
fn totals(trade: &Trade<'_>, purchase: &Purchase<'_>, window: Window) -> Vec<i64> {
    let total = |place| {
        let cost = cost(trade, &purchase.items, place);
        let discounts = trade.selling.discounts(purchase, cost, place, place).ok()?;
        Some(cost - discounts.iter().map(|(_, amount)| amount).sum::<i64>())
    };
    (window.from..=window.to).filter_map(total).collect()
}

/// Judges a refusal for lack of stock. Every SKU that it names must have been short by the returned
/// figures, and no other one.
fn short(
    trade: &Trade<'_>,
    lines: &BTreeMap<&str, i64>,
    refusal: &Refusal,
    window: Window,
    own: &Own<'_>,
    must_be_sellable: bool,
) -> Truth {
    let mut returned = BTreeMap::new();
    for shortage in &refusal.shortages {
        let (requested, available) = (shortage.requested as i64, shortage.available as i64);
        if lines.get(shortage.sku.as_str()) != Some(&requested) || requested <= available {
            return Truth::False(format!("{shortage:?} was returned, but {lines:?} was requested"));
        }
        if returned.insert(shortage.sku.as_str(), available).is_some() {
            return Truth::False(format!("{} is named twice", shortage.sku));
        }
    }
    if returned.is_empty() {
        return Truth::False("no SKU is named".to_owned());
    }
    let agrees = |sku: &str, requested: i64, place: Place| {
        let Some(known) = trade.skus.get(sku) else { return false };
        let (Some(stock), Some(terms)) = (known.stock.at(place), known.terms.at(place)) else { return false };
        let (there, mine) = (stock.available(), own.units.get(sku).copied().unwrap_or_default());
        let sellable = terms.sellable || !must_be_sellable;
        sellable
            && match returned.get(sku) {
                Some(returned) => *returned == there || *returned == (there - mine).max(0),
                None => there - mine >= requested,
            }
    };
    let mut places: Vec<Place> = Vec::new();
    for sku in lines.keys() {
        let Some(known) = trade.skus.get(sku) else { return Truth::False(format!("{sku} never existed")) };
        places.extend(known.stock.during(window.from, window.to).map(|(place, _)| place));
        places.extend(known.terms.during(window.from, window.to).map(|(place, _)| place));
    }
    places.push(window.from);
    places.sort_unstable();
    places.dedup();
    // Most refusals are decided shortly before their entry.
    let all = |place: &Place| lines.iter().all(|(sku, requested)| agrees(sku, *requested, *place));
    if places.iter().rev().any(all) {
        return Truth::True;
    }
    let one = |(sku, requested): (&&str, &i64)| places.iter().any(|place| agrees(sku, *requested, *place));
    if lines.len() > 1 && lines.iter().all(one) {
        return Truth::LineByLine;
    }
    Truth::False(format!("the shortages were never true: {:?}", refusal.shortages))
}
