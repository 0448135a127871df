//! What holds after every step of a life.

use std::collections::BTreeMap;

use agora_domain::{OrderStatus, Uid, invoices::Invoice};
use agora_facts::{FactDeriver, FactSeries, FactSums};

use super::*;

/// The amount without tax and the tax, by rate.
type RateSums = BTreeMap<u32, [i64; 2]>;

/// The sums of the rows that reports read.
#[derive(Default)]
pub(super) struct ReportedSales {
    deriver: FactDeriver,
    index: u64,
    all: FactSums,
    by_order: BTreeMap<Uid, RateSums>,
}

impl ReportedSales {
    fn follow(&mut self, view: &ReadView) {
        let mut rows = Vec::new();
        for entry in view.feed(self.index, usize::MAX).unwrap().chunk_by(|a, b| a.index == b.index) {
            self.deriver.derive(entry, view, &mut rows).unwrap();
        }
        self.index = view.index();

        for row in rows.iter().filter(|row| row.kind.series() == FactSeries::Sales) {
            self.all.add(&row.sums);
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
        for paper in &papers {
            for rate in &paper.rates {
                let [net, tax] = left.entry(rate.tax_rate_ppm).or_default();
                *net -= paper.kind.sign() * rate.net_minor;
                *tax -= paper.kind.sign() * rate.tax_minor;
            }
        }
        // A dispute before the shipment is credited, and stays revenue beside an equal expense.
        let keeps_revenue = view.chargebacks(order).unwrap().iter().any(|id| !order.was_shipped_before(*id));
        let agrees = |[net, tax]: &[i64; 2]| *tax == 0 && (*net == 0 || keeps_revenue);
        assert!(left.values().all(agrees), "{}: reported less invoiced is {left:?}", order.id);
    }
}

impl RandomShop {
    pub(super) async fn check_laws(&self, buyer: AccountId, reported: &mut ReportedSales) {
        let view = self.rows();
        assert_eq!(view.check_books().unwrap().differences, []);

        reported.follow(&view);
        let accounts = [LedgerAccount::SalesRevenue, LedgerAccount::ShippingIncome, LedgerAccount::TaxPayable];
        let booked = accounts.map(|account| view.ledger_credit_minor(account, Currency::CNY).unwrap());
        assert_eq!([reported.all.net_sales(), reported.all.shipping, reported.all.tax].map(i128::from), booked);

        let orders = self.orders(buyer);
        for order in &orders {
            reported.assert_invoiced(&view, order);
            let has_units = order.line_progress().iter().any(|line| line.unshipped > 0);
            assert!(has_units || !OrderStatus::TO_SHIP.contains(&order.status()), "{} is stuck", order.id);
        }
        drop(view);
        self.check_rewards(&orders).await;
    }

    /// An agent has a reward only for money and goods that stay, and only once they can no longer return.
    async fn check_rewards(&self, orders: &[Order]) {
        let ms = |time: &Value| serde_json::from_value::<Timestamp>(time.clone()).ok().map(Timestamp::ms);
        let mut credit_minor = 0;
        let mut commission_minor = 0;
        for order in orders.iter().filter(|order| order.is_paid()) {
            let no = order.id.number();
            for commission in self.read(&format!("commissions?order_no={no}")).await["data"].as_array().unwrap() {
                let sum = if commission["level"] == 0 { &mut credit_minor } else { &mut commission_minor };
                *sum += commission["amount"]["amount"].as_i64().unwrap();
                // The timer postpones a release for what happens later.
                let is_just_completed = order.step_to(OrderStatus::Completed) == order.steps.last();
                if commission["status"] == "FROZEN" && is_just_completed {
                    let returnable = self.read(&format!("orders/{no}/returnable")).await;
                    assert!(ms(&commission["release_at"]) >= ms(&returnable["until"]), "{commission} {returnable}");
                }
            }
        }
        assert!(commission_minor * 10 <= spent_minor(orders), "a commission of {commission_minor} is above 10 %");

        let lines = orders.iter().flat_map(|order| order.lines.iter().zip(order.line_progress()));
        let lamps = lines.filter(|(line, _)| line.sku.to_string() == self.lamps[0]);
        let kept: i64 = lamps.map(|(_, units)| i64::from(units.free(true) + units.free(false))).sum();
        let has_open_case = orders.iter().flat_map(Order::cases).any(|hold| hold.is_open);
        assert!(has_open_case || credit_minor <= kept * LAMP_CREDIT_MINOR, "{credit_minor} credited for {kept} lamps");
    }
}
