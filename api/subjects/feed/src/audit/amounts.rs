//! The money that a change puts at stake, where its fields do not show it.

use std::collections::{BTreeMap, BTreeSet};

use agora_actors::{
    ReadView, ShopRules,
    read::{AuditEvent, AuditRecord, EarlierState},
};
use agora_api_base::response::money::MoneyView;
use agora_domain::{
    AccountId, Change, Currency, DocumentEvent, Money, Order, OrderEvent, OrderId, OrderStatus, SkuEvent, SkuId, Uid,
    aftersales::{Aftersale, InspectedUnits},
    agents::{BalanceAdjustment, Commission, Withdrawal, WithdrawalStatus},
    buyers::Customer,
    catalogue::Product,
    document::{DocumentBody, state::parse_body},
    payments::{Difference, Reconciliation, Refund, RefundStatus, Reversal, WalletCredit},
    people::Actor,
    pricing::{Coupon, FlashSale, Promotion},
    sku::{MoveKind, StockHolder, StockMovement},
    stock::{SkuPolicy, Transfer},
};
use agora_storage::{Error, Result};
use schemars::JsonSchema;
use serde::Serialize;

use AmountKind::{
    BundleContents, BundlePrice, CouponsReturned, Damaged, Discounted, Dispatched, Fees, ForeignGoods, Gifts, InWallet,
    Lost, LostInTransit, MarkedDamaged, Missing, NotDelivered, NotRefunded, PaidBack, PaidOut, Redirected, Regrouped,
    Replaced, Restocked, Reviewed, SalePrice, ShippingWaived, SpentSince, StillExpected, TakenOut, ToRefund, Unpaid,
    UsualPrice, Waived, WrittenOff,
};

use super::waived_shipping::{lost_free_shipping, waived_shipping};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
enum AmountKind {
    Unpaid,
    Waived,
    Lost,
    Damaged,
    BundleContents,
    BundlePrice,
    SpentSince,
    InWallet,
    PaidBack,
    PaidOut,
    CouponsReturned,
    MarkedDamaged,
    WrittenOff,
    LostInTransit,
    Missing,
    TakenOut,
    SalePrice,
    UsualPrice,
    Gifts,
    Discounted,
    Regrouped,
    Reviewed,
    Redirected,
    NotRefunded,
    Replaced,
    Restocked,
    ForeignGoods,
    Dispatched,
    NotDelivered,
    ShippingWaived,
    StillExpected,
    ToRefund,
    Fees,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "AuditAmount")]
pub struct AuditAmountView {
    kind: AmountKind,
    amount: MoneyView,
}

type KindsAndAmounts = Vec<(AmountKind, Money)>;

/// Returns the amounts of one event of a record, at most one for each kind and currency.
///
/// # Errors
/// Storage errors.
pub fn amounts_of(
    rows: &ReadView,
    rules: &ShopRules,
    record: &AuditRecord,
    AuditEvent { event, before }: &AuditEvent,
) -> Result<Vec<AuditAmountView>> {
    let amounts = match &event.change {
        Change::Order(id, step) => match rows.order(*id)? {
            Some(order) => {
                let order = order.at_version(event.version);
                let is_of_staff = record.origin.is_some_and(|origin| matches!(origin.actor, Actor::Staff(_)));
                let may_waive =
                    is_of_staff && (sets_lines(step) || step.sets_address() || has_just_left(&order, event.version));
                let waived = if may_waive {
                    waived_shipping(rows, &order, rules.pricing.set())?
                } else if is_of_case(record) {
                    // A case has the flag `THRESHOLD_LOST`, and its replacement may keep the threshold.
                    None
                } else {
                    lost_free_shipping(rows, &order, event.version, rules)?
                };
                let mut amounts = of_order(rows, order, event.version, step)?;
                amounts.extend(waived.map(|fee| (ShippingWaived, fee)));
                amounts
            }
            None => Vec::new(),
        },
        Change::Document(id, change) => match change.as_ref() {
            DocumentEvent::Written { kind, event_type, .. }
                if *kind == Customer::KIND.number && event_type.ends_with(".password_changed") =>
            {
                of_password(rows, AccountId(*id), record)?
            }
            DocumentEvent::Written { kind, body, .. } if *kind == Product::KIND.number => {
                of_product(rows, *id, body, before, record)?
            }
            DocumentEvent::Written { kind, .. } if *kind == Coupon::KIND.number && event.version == 1 => {
                of_new_coupon(rows, *id, record)?
            }
            written @ DocumentEvent::Written { kind, body, .. } => match of_case(rows, written)? {
                Some(amounts) => amounts,
                None => of_document(rows, *id, *kind, body, before)?,
            },
            DocumentEvent::Removed { .. } => Vec::new(),
        },
        Change::Sku(id, SkuEvent::Changed { terms }) => match rows.content::<SkuPolicy>(id.0)? {
            Some(policy) if !policy.bundle.is_empty() => of_bundle(rows, *id, &policy)?,
            _ if matches!(before, EarlierState::Terms(old) if old.price == terms.price) => {
                vec![(UsualPrice, terms.price)]
            }
            _ => Vec::new(),
        },
        Change::Sku(id, change) => {
            at_present_prices(rows, moved_units(record, change).map(|(kind, units)| (kind, *id, units)))?
        }
        Change::Account(..) | Change::Claim(..) | Change::Quota(..) => Vec::new(),
    };
    let mut sums = BTreeMap::new();
    for (kind, amount) in amounts {
        let sum: &mut i64 = sums.entry((kind, amount.currency)).or_default();
        *sum = sum.saturating_add(amount.minor);
    }
    sums.retain(|(kind, _), minor| *kind != Fees || *minor != 0);
    let view = |((kind, currency), minor)| AuditAmountView { kind, amount: Money::new(minor, currency).into() };
    Ok(sums.into_iter().map(view).collect())
}

/// Returns the units of one event whose price is 0, so that no amount shows its size.
///
/// # Errors
/// Storage errors.
pub fn unpriced_units_of(
    rows: &ReadView,
    record: &AuditRecord,
    AuditEvent { event, before }: &AuditEvent,
) -> Result<u64> {
    let moved = match (&event.change, before) {
        (Change::Order(id, step), _) => {
            let Some(order) = rows.order(*id)?.map(|order| order.at_version(event.version)) else { return Ok(0) };
            let is_shown = sets_lines(step) || (order.replaces().is_some() && has_just_left(&order, event.version));
            return Ok(if is_shown { rows.sale_worth(&order)?.unvalued.unpriced_units } else { 0 });
        }
        (Change::Sku(id, SkuEvent::Changed { .. }), _) => {
            return rows.content::<SkuPolicy>(id.0)?.map_or(Ok(0), |policy| rows.unpriced_components(&policy));
        }
        (Change::Sku(id, change), _) => {
            moved_units(record, change).map(|(kind, units)| (kind, *id, units)).into_iter().collect()
        }
        (Change::Document(id, change), _) => match (change.as_ref(), before) {
            (DocumentEvent::Written { kind, body, .. }, _) if *kind == SkuPolicy::KIND.number => {
                return rows.unpriced_components(&parse(*id, body)?);
            }
            (DocumentEvent::Written { kind, body, .. }, EarlierState::Content(earlier))
                if *kind == Transfer::KIND.number =>
            {
                undelivered_units(&parse(*id, earlier)?, &parse(*id, body)?)
            }
            (DocumentEvent::Written { .. } | DocumentEvent::Removed { .. }, _) => Vec::new(),
        },
        (Change::Account(..) | Change::Claim(..) | Change::Quota(..), _) => Vec::new(),
    };
    let mut unpriced = 0;
    for (_, sku, units) in moved {
        if rows.is_unpriced(sku)? {
            unpriced += units.unsigned_abs();
        }
    }
    Ok(unpriced)
}

fn sets_lines(step: &OrderEvent) -> bool {
    step.is_placement() || matches!(step, OrderEvent::Edited { .. })
}

/// Whether the step that has led to `version` has shipped an order's first goods.
fn has_just_left(order: &Order, version: u64) -> bool {
    order.was_shipped() && !order.clone().at_version(version - 1).was_shipped()
}

fn moved_units(record: &AuditRecord, change: &SkuEvent) -> Option<(AmountKind, i64)> {
    change.movement().and_then(|movement| match movement.kind {
        // Nobody but the author of the refund says that the units are back.
        MoveKind::Received if is_of_order(record) => Some((Restocked, movement.quantity)),
        _ => vanished(&movement),
    })
}

/// Returns the units of a supplier that a step leaves undelivered. They were never stock, so no
/// movement tells them.
fn undelivered_units(old: &Transfer, new: &Transfer) -> Vec<(AmountKind, SkuId, i64)> {
    let lines = old.lines.iter().zip(&new.lines).filter(|_| new.from_location_id.is_none());
    let undelivered = lines.flat_map(|(was, is)| {
        [
            (LostInTransit, is.lost - was.lost),
            (NotDelivered, is.cancelled - was.cancelled),
            (StillExpected, is.outstanding()),
        ]
        .map(|(kind, units)| (kind, is.sku_id, i64::from(units)))
    });
    undelivered.filter(|(.., units)| *units > 0).collect()
}

fn is_of_case(record: &AuditRecord) -> bool {
    let is_case =
        |change: &Change| matches!(change, Change::Document(_, event) if event.kind() == Aftersale::KIND.number);
    record.events.iter().any(|one| is_case(&one.event.change))
}

fn is_of_order(record: &AuditRecord) -> bool {
    record.events.iter().any(|one| matches!(one.event.change, Change::Order(..)))
}

/// Returns the discount that a coupon has given since, unless its own order has claimed it.
fn of_new_coupon(rows: &ReadView, id: Uid, record: &AuditRecord) -> Result<KindsAndAmounts> {
    let Some(coupon) = rows.content::<Coupon>(id)? else { return Ok(Vec::new()) };
    let number = coupon.order_no.filter(|_| !is_of_order(record));
    let Some(id) = number.and_then(|number| number.parse::<Uid>().ok()) else { return Ok(Vec::new()) };
    let discount = rows.order(OrderId(id))?.map(|order| order.coupon_discount(&[coupon.code]));
    Ok(discount.map(|discount| (Discounted, discount)).into_iter().collect())
}

/// `order` has just taken the step.
fn of_order(rows: &ReadView, order: Order, version: u64, step: &OrderEvent) -> Result<KindsAndAmounts> {
    let reductions = step.parts().iter().filter_map(|part| part.as_reduction());
    let waived = reductions.map(|one| (Waived, Money::new(one.shares.amount_minor(), order.total.currency)));
    let is_out = matches!(order.status(), OrderStatus::PartiallyShipped | OrderStatus::Shipped | OrderStatus::Closed);
    let unpaid = order.amount_due().filter(|due| is_out && due.minor > 0);
    let mut amounts: KindsAndAmounts = waived.chain(unpaid.map(|due| (Unpaid, due))).collect();
    let is_sale = (step.is_placement() || step.is_revival()) && order.replaces().is_none();
    if is_sale {
        let saved_minor = order.savings(&BTreeMap::new()).saved_minor;
        amounts.extend((saved_minor > 0).then(|| (Discounted, Money::new(saved_minor, order.total.currency))));
    }
    let is_redirected = step.sets_address() && order.clone().at_version(version - 1).address() != order.address();
    if is_redirected {
        amounts.push((Redirected, worth_of(rows, &order)?));
    }
    if is_sale || !amounts.is_empty() {
        let foreign = rows.sale_worth(&order)?.unvalued.foreign;
        amounts.extend(foreign.amounts().into_iter().map(|worth| (ForeignGoods, worth)));
    }
    if order.status() == OrderStatus::Cancelled {
        let before = order.at_version(version - 1);
        if before.status() == OrderStatus::Refunding {
            amounts.extend(before.manual_refund().map(|paid| (PaidBack, paid)));
        }
    }
    Ok(amounts)
}

/// Returns the price of an order's units before discounts, or what it charges if that is more.
fn worth_of(rows: &ReadView, order: &Order) -> Result<Money> {
    // The prices in a replacement are only surcharges.
    let exchange = order.replaces().map_or(Ok(None), |exchange| rows.content::<Aftersale>(exchange.case))?;
    let carried = exchange.map(|case| Ok::<_, Error>(case.worth(&rows.order_with_originals(case.order_id)?).minor));
    let lines = order.lines.iter().zip(1..).map(|(line, id)| (id, line.quantity - order.unsold_quantity(id)));
    let worth = lines.map(|(id, quantity)| order.unit_worth_minor(id).saturating_mul(quantity.into()));
    let minor = worth.fold(carried.transpose()?.unwrap_or(0), i64::saturating_add);
    Ok(Money::new(minor.max(order.payable().minor), order.total.currency))
}

/// Returns the prices of the existing SKUs that join or leave a product, or get other options, weights or taxes.
fn of_product(
    rows: &ReadView,
    id: Uid,
    body: &str,
    before: &EarlierState,
    record: &AuditRecord,
) -> Result<KindsAndAmounts> {
    let terms = |body: &str| -> Result<BTreeMap<SkuId, _>> {
        let Product { variants, tax_class, .. } = parse::<Product>(id, body)?;
        Ok(variants.into_iter().map(|one| (one.sku_id, (one.options, one.weight_g, tax_class.clone()))).collect())
    };
    let old = if let EarlierState::Content(earlier) = before { terms(earlier)? } else { BTreeMap::new() };
    let new = terms(body)?;
    let skus = old.keys().chain(new.keys()).copied();
    let mut moved: BTreeSet<SkuId> = skus.filter(|sku| old.get(sku) != new.get(sku)).collect();
    for one in &record.events {
        if let Change::Sku(sku, SkuEvent::Created { .. }) = &one.event.change {
            moved.remove(sku);
        }
    }
    at_present_prices(rows, moved.into_iter().map(|sku| (Regrouped, sku, 1)))
}

/// Returns the units that a movement takes from the sellable stock without an order.
fn vanished(movement: &StockMovement) -> Option<(AmountKind, i64)> {
    let units = movement.quantity;
    match (movement.kind, movement.holder) {
        // The order or the case tells the amount.
        (_, Some(StockHolder::Order(_) | StockHolder::Case(_))) => None,
        (MoveKind::Damaged | MoveKind::ArrivedDamaged | MoveKind::ReceivedDamaged, _) => Some((MarkedDamaged, units)),
        (MoveKind::WrittenOff, _) => Some((WrittenOff, units)),
        (MoveKind::Lost, _) => Some((LostInTransit, units)),
        (MoveKind::Adjusted | MoveKind::Counted, _) => (units < 0).then_some((Missing, units.saturating_neg())),
        (MoveKind::Shipped, _) => Some((TakenOut, units)),
        (MoveKind::Dispatched, _) => Some((Dispatched, units)),
        (
            MoveKind::Received
            | MoveKind::Returned
            | MoveKind::Reserved
            | MoveKind::Released
            | MoveKind::TakenOver { .. }
            | MoveKind::Expected
            | MoveKind::NoLongerExpected
            | MoveKind::Arrived
            | MoveKind::Repaired
            | MoveKind::SetAside
            | MoveKind::SafetySet,
            _,
        ) => None,
    }
}

fn of_document(rows: &ReadView, id: Uid, kind: u16, body: &str, before: &EarlierState) -> Result<KindsAndAmounts> {
    if kind == SkuPolicy::KIND.number {
        return of_bundle(rows, SkuId(id), &parse(id, body)?);
    }
    if kind == FlashSale::KIND.number {
        let sale: FlashSale = parse(id, body)?;
        let mut amounts = at_present_prices(rows, [(UsualPrice, sale.sku_id, 1)])?;
        amounts.push((SalePrice, Money::new(sale.price_minor, sale.currency)));
        return Ok(amounts);
    }
    if kind == Promotion::KIND.number {
        let gifts = parse::<Promotion>(id, body)?.gifts;
        return at_present_prices(rows, gifts.iter().map(|gift| (Gifts, gift.sku_id, gift.quantity.into())));
    }
    if kind == Refund::KIND.number {
        let old = if let EarlierState::Content(earlier) = before { Some(parse(id, earlier)?) } else { None };
        return of_refund(rows, old.as_ref(), &parse(id, body)?);
    }
    let EarlierState::Content(earlier) = before else { return Ok(Vec::new()) };
    if let Some(amount) = reviewed(id, kind, body)? {
        return Ok(vec![(Reviewed, amount)]);
    }
    if kind == Withdrawal::KIND.number {
        return Ok(of_withdrawal(&parse(id, earlier)?, &parse(id, body)?).into_iter().collect());
    }
    if kind == Commission::KIND.number {
        let (old, new): (Commission, Commission) = (parse(id, earlier)?, parse(id, body)?);
        let is_reviewed = new.review.is_some() && (old.voided, &old.review) != (new.voided, &new.review);
        return Ok(if is_reviewed { vec![(Reviewed, old.amount)] } else { Vec::new() });
    }
    if kind == Aftersale::KIND.number {
        let (old, new): (Aftersale, Aftersale) = (parse(id, earlier)?, parse(id, body)?);
        let is_approved = old.replacement_order_id.is_none() && new.replacement_order_id.is_some();
        return Ok(if is_approved && new.amount.minor > 0 { vec![(ToRefund, new.amount)] } else { Vec::new() });
    }
    if kind == Reconciliation::KIND.number {
        let mut amounts = Vec::new();
        for (content, sign) in [(&**earlier, -1), (body, 1)] {
            let totals = parse::<Reconciliation>(id, content)?.result.into_iter().flat_map(|result| result.totals);
            amounts.extend(totals.map(|one| (Fees, Money::new(one.fees_minor.saturating_mul(sign), one.currency))));
        }
        return Ok(amounts);
    }
    if kind == Transfer::KIND.number {
        return at_present_prices(rows, undelivered_units(&parse(id, earlier)?, &parse(id, body)?));
    }
    Ok(Vec::new())
}

/// Returns the amount of something that staff sign off, which changes only its status or its note.
fn reviewed(id: Uid, kind: u16, body: &str) -> Result<Option<Money>> {
    Ok(if kind == Difference::KIND.number {
        let Difference { mismatch, resolution, .. } = parse(id, body)?;
        resolution.and(mismatch.local.into_iter().chain(mismatch.remote).max_by_key(|amount| amount.minor))
    } else if kind == Reversal::KIND.number {
        let Reversal { amount, review, .. } = parse(id, body)?;
        review.and(amount)
    } else if kind == WalletCredit::KIND.number {
        Some(parse::<WalletCredit>(id, body)?.amount)
    } else if kind == BalanceAdjustment::KIND.number {
        Some(parse::<BalanceAdjustment>(id, body)?.amount)
    } else {
        None
    })
}

fn parse<T: DocumentBody>(id: Uid, body: &str) -> Result<T> {
    parse_body(id, body).map_err(|error| Error::corrupt(error.to_string()))
}

fn of_case(rows: &ReadView, event: &DocumentEvent) -> Result<Option<KindsAndAmounts>> {
    let whole = Aftersale::replaced_by(event).map(|case| (Replaced, case));
    if let Some((kind, case)) = whole.or_else(|| Aftersale::abandoned_by(event).map(|case| (NotRefunded, case))) {
        let mut amounts = vec![(kind, case.worth(&rows.order_with_originals(case.order_id)?))];
        if kind == Replaced {
            let minor = case.surcharge.minor.max(bundles_excess_minor(rows, &case)?);
            amounts.push((kind, Money::new(minor, case.surcharge.currency)));
        }
        for line in &case.lines {
            let sent = line.exchange.as_ref().filter(|_| kind == Replaced).map(|exchange| exchange.sku_id);
            amounts.extend(foreign_goods(rows, sent.unwrap_or(line.sku_id), line.quantity, line.value.currency)?);
        }
        return Ok(Some(amounts));
    }
    let Some(case) = Aftersale::inspected_by(event) else { return Ok(None) };
    let (orders, mut amounts) = (rows.order_with_originals(case.order_id)?, Vec::new());
    for line in &case.lines {
        let InspectedUnits { lost, damaged, .. } = line.inspection.unwrap_or_default();
        let found = [(Lost, lost), (Damaged, damaged)].into_iter().filter(|(_, units)| *units > 0);
        amounts.extend(found.map(|(kind, units)| (kind, line.worth(&orders, units))));
        amounts.extend(foreign_goods(rows, line.sku_id, lost + damaged, line.value.currency)?);
    }
    Ok(Some(amounts))
}

/// Returns the worth of some units in other currencies than that of their order.
fn foreign_goods(rows: &ReadView, sku: SkuId, units: u32, currency: Currency) -> Result<KindsAndAmounts> {
    if units == 0 {
        return Ok(Vec::new());
    }
    let contents = rows.content::<SkuPolicy>(sku.0)?.map(|policy| rows.bundle_contents(&policy)).transpose()?;
    let worth = rows.foreign_worth(sku, contents.unwrap_or_default(), currency)?.into_iter();
    Ok(worth.map(|one| (ForeignGoods, Money::new(one.minor.saturating_mul(units.into()), one.currency))).collect())
}

/// Returns how much more the components of the bundles in a replacement cost now than the units that they replace.
fn bundles_excess_minor(rows: &ReadView, case: &Aftersale) -> Result<i64> {
    let (orders, mut excess) = (rows.order_with_originals(case.order_id)?, 0_i64);
    for line in &case.lines {
        let Some(exchange) = &line.exchange else { continue };
        let Some(policy) = rows.content::<SkuPolicy>(exchange.sku_id.0)? else { continue };
        let worth = line.worth(&orders, line.quantity);
        let unit_minor = rows.bundle_contents(&policy)?.minor_in(worth.currency);
        let more = unit_minor.saturating_mul(i64::from(line.quantity)).saturating_sub(worth.minor);
        excess = excess.saturating_add(more.max(0));
    }
    Ok(excess)
}

/// Returns the payouts that a change of a refund completes, and the coupons of shipped goods that it gives back.
fn of_refund(rows: &ReadView, old: Option<&Refund>, new: &Refund) -> Result<KindsAndAmounts> {
    let payouts = old.into_iter().flat_map(|old| &old.payouts).zip(&new.payouts);
    let paid = payouts.filter(|(was, is)| is.has_succeeded() && !was.has_succeeded());
    let mut amounts: KindsAndAmounts = paid.map(|(_, payout)| (PaidBack, payout.amount)).collect();
    let is_granted = |refund: &Refund| !matches!(refund.status, RefundStatus::Requested | RefundStatus::Rejected);
    if !new.coupons_returned.is_empty() && is_granted(new) && !old.is_some_and(is_granted) {
        let shipped = rows.order(new.order_id)?.filter(Order::was_shipped);
        amounts.extend(shipped.map(|order| (CouponsReturned, order.coupon_discount(&new.coupons_returned))));
    }
    Ok(amounts)
}

/// Returns the amount of a step that decides about a withdrawal or pays it. A call to the provider has none.
fn of_withdrawal(old: &Withdrawal, new: &Withdrawal) -> Option<(AmountKind, Money)> {
    let is_step = old.status != new.status || old.approved_by != new.approved_by;
    is_step.then_some(if new.status == WithdrawalStatus::Paid { (PaidOut, new.payout) } else { (Reviewed, new.amount) })
}

fn of_bundle(rows: &ReadView, sku: SkuId, policy: &SkuPolicy) -> Result<KindsAndAmounts> {
    let mut amounts = at_present_prices(rows, (!policy.bundle.is_empty()).then_some((BundlePrice, sku, 1)))?;
    amounts.extend(rows.bundle_contents(policy)?.amounts().into_iter().map(|worth| (BundleContents, worth)));
    Ok(amounts)
}

fn at_present_prices(
    rows: &ReadView,
    units: impl IntoIterator<Item = (AmountKind, SkuId, i64)>,
) -> Result<KindsAndAmounts> {
    let mut amounts = Vec::new();
    for (kind, sku, quantity) in units {
        let Some(Money { minor, currency }) = rows.sku(sku)?.map(|sku| sku.terms.price) else { continue };
        amounts.push((kind, Money::new(minor.saturating_mul(quantity), currency)));
    }
    Ok(amounts)
}

/// Staff who have reset a password can sign in as the customer, and spend the wallet under that name.
fn of_password(rows: &ReadView, account: AccountId, record: &AuditRecord) -> Result<KindsAndAmounts> {
    if !record.origin.is_some_and(|origin| origin.actor.works_for_shop()) {
        return Ok(Vec::new());
    }
    let next_reset = rows.next_password_reset(account, record.index)?;
    let spent = rows.own_wallet_payments(account, record.index, next_reset.unwrap_or(u64::MAX))?;
    let spent = spent.into_iter().map(|paid| (SpentSince, paid));
    let wallets = rows.account(account)?.filter(|_| next_reset.is_none()).into_iter().flat_map(|one| one.wallets);
    let left = wallets.map(|(currency, wallet)| (InWallet, Money::new(wallet.balance_minor, currency)));
    Ok(spent.chain(left).filter(|(_, amount)| amount.minor > 0).collect())
}
