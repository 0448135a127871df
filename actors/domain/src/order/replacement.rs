//! The order that replaces exchanged goods. Its prices are the surcharges, because the original
//! order has paid for the rest.

use std::sync::Arc;

use super::{
    event::OrderEvent,
    goods::Replaces,
    parts::{Line, Part},
    state::Order,
};
use crate::{
    id::{OrderId, Uid},
    money::Money,
    pricing::{Bill, BillLine, BillSettings, OrderTax, TaxBasis, WHOLE_PPM, round},
};

/// Time to pay a surcharge, in milliseconds: ten years, because the case decides when to give up.
const TIME_TO_PAY_MS: u64 = 3_650 * 24 * 60 * 60 * 1_000;

impl Order {
    /// Returns the events that place a replacement. Each line comes with the id of the line that it
    /// replaces, and its price includes tax at that line's rate. `parts` describe the stock.
    pub fn replacement(
        &self,
        id: OrderId,
        case: Uid,
        lines: Vec<(u32, Line)>,
        mut parts: Vec<Part>,
    ) -> Vec<OrderEvent> {
        let total = Money::new(lines.iter().map(|(_, line)| line.total.minor).sum(), self.total.currency);
        if let Some(bill) = self.bill().map(|bill| surcharge_bill(bill, &lines)) {
            let bases = lines.iter().zip(&bill.lines).map(|((replaced, _), billed)| {
                let basis = self.line_tax(*replaced as usize - 1);
                TaxBasis { components: basis.split(billed.tax_minor), ..basis }
            });
            let tax = self.tax().map(|tax| OrderTax {
                lines: bases.collect(),
                flags: tax.flags.clone(),
                buyer: tax.buyer.clone(),
                ..OrderTax::default()
            });
            parts.push(Part::Bill(Arc::new(bill)));
            parts.extend(tax.map(Arc::new).map(Part::Tax));
        }

        let mut values = Vec::from_iter(lines.iter().map(|(id, _)| self.line_fields(*id as usize - 1).to_vec()));
        for entry in values.iter_mut().flatten() {
            entry.surcharge_minor = 0;
        }
        parts.extend(Part::fields(self.order_fields().to_vec(), values));
        parts.extend(self.address().cloned().map(Box::new).map(Part::Address));
        parts.push(Part::Replaces(Replaces { case, order: self.id }));
        let placed = OrderEvent::PlacedWithParts {
            id,
            account: self.account,
            lines: lines.into_iter().map(|(_, line)| line).collect(),
            total,
            held: false,
            ttl_ms: TIME_TO_PAY_MS,
            note: String::new(),
            parts,
        };
        [placed].into_iter().chain(OrderEvent::after_placing(total, None, true)).collect()
    }
}

fn surcharge_bill(original: &Bill, lines: &[(u32, Line)]) -> Bill {
    let billed = |(replaced, line): &(u32, Line)| {
        let tax_rate_ppm = original.lines[*replaced as usize - 1].tax_rate_ppm;
        let rate = i64::from(tax_rate_ppm);
        BillLine {
            sku: line.sku,
            quantity: line.quantity,
            list_price_minor: line.unit_price.minor,
            unit_price_minor: line.unit_price.minor,
            price_list: None,
            total_minor: line.total.minor,
            discounts: Vec::new(),
            tax_rate_ppm,
            tax_minor: round(line.total.minor, rate, i64::from(WHOLE_PPM) + rate, original.settings.rounding),
            payable_minor: line.total.minor,
            gift: false,
        }
    };
    Bill {
        lines: lines.iter().map(billed).collect(),
        shipping: None,
        promotions: Vec::new(),
        presale: None,
        settings: BillSettings { prices_include_tax: true, ..original.settings },
        ..original.clone()
    }
}
