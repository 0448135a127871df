//! Places the order that replaces exchanged goods. No promotion, limit or backorder applies to it.

use std::sync::Arc;

use agora_domain::{
    Change, Money, Order, OrderId, Rejection, SkuId, Uid,
    order::{Holdings, Line, LineUnits, Part},
    sku::StockHolder,
    stock::{BundleComponent, SkuPolicies, SkuPolicy, units_of},
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::units::{Demand, allocate},
};

pub(super) struct ReplacementLine {
    /// The line of the original order that it replaces.
    pub(super) line_id: u32,
    pub(super) sku: SkuId,
    pub(super) quantity: u32,
    /// Per unit, including tax.
    pub(super) surcharge_minor: i64,
}

/// Adds the replacement and the reservation of its stock to a transaction.
pub(super) async fn place(
    checkout: &Checkout<'_>,
    original: &Order,
    case: Uid,
    wanted: &[ReplacementLine],
    decided: &mut Decided,
) -> FlowResult<OrderId> {
    for line in wanted {
        checkout.check_no_gift_card(line.sku)?;
        checkout.check_no_gift_card(original.lines[line.line_id as usize - 1].sku)?;
    }

    let rules = checkout.applied_rules()?;
    let lines = priced_lines(checkout, original, wanted)?;
    let contents = contents_of(original, wanted, &rules.policies);
    let units = units_of(&contents, lines.iter().map(|line| (line.sku, line.quantity)));
    let reserved = units.into_iter().map(|(sku, units)| Ok((sku, u32::try_from(units).map_err(|_| too_large())?)));
    let reserved = checkout.counted(reserved.collect::<FlowResult<Vec<_>>>()?)?;
    let id = checkout.order_id()?;
    let demand = Demand { address: original.address(), ..Demand::new(StockHolder::Order(id), &reserved) };
    let parts = [
        Part::allocation(allocate(checkout, &rules, &demand, decided).await?),
        Part::bundles(&contents, &lines),
        original.restock_of().map(Part::Restock),
        Some(Part::Holdings(Holdings { reserved, ..Holdings::default() })),
        checkout.hosts.items.pictures(checkout.reign, &lines, checkout.rows.as_ref())?.map(Part::Pictures),
    ];
    let lines = wanted.iter().map(|line| line.line_id).zip(lines).collect();
    let events = original.replacement(id, case, lines, parts.into_iter().flatten().collect());
    decided.changes.extend(events.into_iter().map(|event| Change::Order(id, event)));
    Ok(id)
}

/// Returns what the wanted SKUs consist of. A SKU that replaces itself costs nothing, so it contains
/// what was bought, even if its bundle has changed since.
fn contents_of(original: &Order, wanted: &[ReplacementLine], present: &SkuPolicies) -> SkuPolicies {
    let mut contents: SkuPolicies =
        wanted.iter().filter_map(|line| Some((line.sku, Arc::clone(present.get(&line.sku)?)))).collect();
    for line in wanted.iter().filter(|line| original.lines[line.line_id as usize - 1].sku == line.sku) {
        // An order from before feature level 7 may not know the components.
        let Ok(bought) = original.stock_of(&[LineUnits { line_id: line.line_id, quantity: 1 }], present) else {
            continue;
        };
        // Only uncounted goods were bought.
        if bought.is_empty() {
            continue;
        }
        let components = bought.into_iter().filter(|(sku, _)| *sku != line.sku);
        let bundle = components.map(|(sku_id, quantity)| BundleComponent { sku_id, quantity }).collect();
        contents.insert(line.sku, Arc::new(SkuPolicy { bundle, ..SkuPolicy::default() }));
    }
    contents
}

fn priced_lines(checkout: &Checkout<'_>, original: &Order, wanted: &[ReplacementLine]) -> FlowResult<Vec<Line>> {
    let view = checkout.view()?;
    let (mut lines, mut sum) = (Vec::new(), Money::new(0, original.total.currency));
    for &ReplacementLine { sku, quantity, surcharge_minor, .. } in wanted {
        let stored = view.sku(sku)?.ok_or_else(|| Halt::Refuse(Rejection::SkusNotFound(vec![sku]), view.index()))?;
        let unit_price = Money::new(surcharge_minor, sum.currency);
        let total = unit_price.times(quantity).ok_or_else(too_large)?;
        sum = sum.plus(total).ok_or_else(too_large)?;
        lines.push(Line {
            sku,
            code: stored.terms.code.clone(),
            name: stored.terms.name.clone(),
            quantity,
            unit_price,
            total,
        });
    }
    Ok(lines)
}

fn too_large() -> Halt {
    Halt::Refuse(Rejection::total_too_large(), 0)
}
