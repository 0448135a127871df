//! What holds after every step of a life.

use std::collections::BTreeMap;

use agora_domain::{OrderStatus, SkuId, Uid, books::BooksResult, invoices::Invoice, order::Part};
use agora_facts::{FactDeriver, FactSeries, FactSums};

use super::*;

/// The amount without tax and the tax, by rate.
type RateSums = BTreeMap<u32, [i64; 2]>;

/// The sums of the rows that reports read.
#[derive(Default)]
pub(super) struct ReportedSales {
    deriver: FactDeriver,
    index: u64,
    pub(super) all: FactSums,
    pub(super) net_by_sku: BTreeMap<SkuId, i64>,
    counts: BTreeMap<Uid, i64>,
    by_order: BTreeMap<Uid, RateSums>,
}

impl ReportedSales {
    fn follow(&mut self, view: &ReadView) {
        let mut rows = Vec::new();
        for entry in view.feed_between(self.index, u64::MAX).unwrap().chunk_by(|a, b| a.index == b.index) {
            self.deriver.derive(entry, view, &mut rows).unwrap();
        }
        self.index = view.index();

        for row in rows.iter().filter(|row| row.kind.series() == FactSeries::Sales) {
            self.all.add(&row.sums);
            *self.counts.entry(row.order.unwrap()).or_default() += row.sums.count;
            if !row.line_keys.is_shipping {
                *self.net_by_sku.entry(row.sku.expect("a sale has a SKU")).or_default() += row.sums.net_sales();
            }

            let rates = self.by_order.entry(row.order.unwrap()).or_default();
            let [net, tax] = rates.entry(row.line_keys.tax_ppm.unwrap()).or_default();
            *net += row.sums.net_sales() + row.sums.shipping;
            *tax += row.sums.tax;
        }
    }

    fn assert_invoiced(&self, view: &ReadView, order: &Order) {
        let ids = view.document_ids::<Invoice>(Invoice::of_order(order.id), None, false);
        let papers = Vec::from_iter(ids.map(|id| view.content::<Invoice>(id.unwrap().uid()).unwrap().unwrap()));
        if !order.is_paid() || (papers.is_empty() && order.status().holds_stock()) {
            return;
        }

        let mut left = self.by_order.get(&order.id.0).cloned().unwrap_or_default();
        left.entry(0).or_default()[0] += order.gift_card_sale_minor(&view.chargebacks(order).unwrap());
        for paper in &papers {
            for rate in &paper.rates {
                let [net, tax] = left.entry(rate.tax_rate_ppm).or_default();
                *net -= paper.kind.sign() * rate.net_minor;
                *tax -= paper.kind.sign() * rate.tax_minor;
            }
        }
        assert!(left.values().all(|sums| *sums == [0, 0]), "{}: reported less invoiced is {left:?}", order.id);

        let units_of = |paper: &Invoice| paper.kind.sign() * paper.lines.iter().map(|line| line.quantity).sum::<i64>();
        let invoiced: i64 = papers.iter().map(units_of).sum();
        let kept: i64 = order.line_progress().iter().map(|line| i64::from(line.kept)).sum();
        assert!(order.status().holds_stock() || invoiced <= kept, "{invoiced} units are invoiced, and {kept} kept");
    }
}

fn assert_fee_has_taxed_parts(order: &Order) {
    let fee = order.rated_charges(&[]).into_iter().filter(|charge| charge.line.is_none());
    let charged = Vec::from_iter(fee.map(|one| (one.tax_rate_ppm, one.share.amount_minor, one.share.tax_minor)));
    let latest = order.parts.iter().rfind(|(_, part)| matches!(part, Part::Bill(_) | Part::FeeParts(_)));
    let Some((_, Part::FeeParts(parts))) = latest else {
        let is_free = charged.iter().all(|one| (one.1, one.2) == (0, 0));
        assert!(is_free || charged.len() < 2, "the fee is divided without the parts that were taxed");
        return;
    };

    let taxed = Vec::from_iter(parts.iter().map(|part| (part.tax_rate_ppm, part.payable_minor, part.tax_minor)));
    let sums = |fee: &[(u32, i64, i64)]| fee.iter().fold((0, 0), |sum, one| (sum.0 + one.1, sum.1 + one.2));
    assert!(charged.is_empty() || sums(&charged) != sums(&taxed) || charged == taxed, "{charged:?} for {taxed:?}");
}

fn assert_gifts_have_own_rates(order: &Order) {
    let withheld = Vec::from_iter(order.rated_charges(&[]).into_iter().filter(|charge| charge.line.is_some()));
    // The tax of a few cents is 0.
    let has_tax = withheld.iter().map(|charge| charge.share.amount_minor).sum::<i64>() >= 400;
    let Some(bill) = order.bill().filter(|_| has_tax && order.reversals().is_empty()) else { return };

    for (gift, _) in bill.lines.iter().zip(1..).filter(|(line, id)| line.gift && order.unsold_quantity(*id) == 0) {
        let is_taxed = withheld.iter().any(|charge| charge.tax_rate_ppm == gift.tax_rate_ppm);
        assert!(is_taxed, "a kept gift at {} is charged as {withheld:?}", gift.tax_rate_ppm);
    }
}

fn assert_growth_has_rate(order: &Order, points_per_yuan: i64) {
    for (step, part) in &order.parts {
        if let Part::Growth(points) = part {
            let paid = order.clone().at_version((*step).into());
            let yuan = (paid.payable().minor - paid.gift_card_sale_minor(&[])) / 100;
            assert_eq!(*points, (yuan * points_per_yuan).unsigned_abs(), "the order has lost its rate of growth");
        }
    }
}

impl RandomShop {
    /// woocommerce/woocommerce#61924: an order that ended unpaid was reported as a refund.
    pub(super) fn check_laws(&self, lives: &[Life], reported: &mut ReportedSales) {
        let view = self.rows();
        let is_unchanged = view.feed(reported.index, 1).unwrap().is_empty()
            && view.postings(reported.index..=view.index()).next().is_none();
        if is_unchanged {
            return;
        }
        let checked = view.check_books().unwrap();
        assert_eq!(checked.differences, []);

        reported.follow(&view);
        let accounts = [LedgerAccount::SalesRevenue, LedgerAccount::ShippingIncome, LedgerAccount::TaxPayable];
        let booked = accounts.map(|account| view.ledger_credit_minor(account, Currency::CNY).unwrap());
        assert_eq!([reported.all.net_sales(), reported.all.shipping, reported.all.tax].map(i128::from), booked);

        lives.iter().for_each(|life| self.check_purchase(&view, life, reported, &checked));
        assert_eq!(self.check_honest_prices(lives), Ok(()));
    }

    fn check_purchase(&self, view: &ReadView, life: &Life, reported: &ReportedSales, checked: &BooksResult) {
        let orders = self.orders(life.first);
        for order in &orders {
            reported.assert_invoiced(view, order);
            let is_invoiced = view.document_ids::<Invoice>(Invoice::of_order(order.id), None, false).next().is_some();
            if is_invoiced && !order.is_paid() && order.payable().minor > 0 && !order.status().is_cancelled() {
                assert!(json!(checked).to_string().contains(&order.id.to_string()), "an unpaid invoice is not listed");
            }

            assert_fee_has_taxed_parts(order);
            assert_gifts_have_own_rates(order);
            self.check_cards(order);
            honest_prices::assert_shortfall_holds(view, order);

            let has_units = order.line_progress().iter().any(|line| line.unshipped > 0);
            assert!(has_units || !OrderStatus::TO_SHIP.contains(&order.status()), "{} is stuck", order.id);
        }
        let counted: i64 = orders.iter().filter_map(|order| reported.counts.get(&order.id.0)).sum();
        assert_eq!(counted, i64::from(orders[0].is_paid()), "a purchase counts as one order");
        assert_growth_has_rate(&orders[0], life.agreed_days);
        self.check_commissions(life, &orders);
    }
}
