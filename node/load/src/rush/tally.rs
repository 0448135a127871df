//! Counts what the buyers of a rush have got, and makes its report.

use std::{collections::BTreeMap, time::Duration};

use serde_json::{Value, json};

use crate::histogram::Histogram;

/// The code of buyers who found the quota used up.
pub const SOLD_OUT: &str = "SOLD_OUT";
pub const SHORTAGE: &str = "INVENTORY_SHORTAGE";
const STEPS: [&str; 5] = ["all", "cart", "queue", "checkout", "payment"];

/// The reason why a buyer has no paid order.
pub struct Miss {
    pub code: String,
    pub detail: String,
}

impl Miss {
    pub fn new(code: &str, detail: &str) -> Self {
        Self { code: code.to_owned(), detail: detail.to_owned() }
    }

    /// Reads an error response or a warning.
    pub fn of(problem: &Value) -> Self {
        Self::new(problem["code"].as_str().unwrap_or("UNKNOWN"), text(&problem["detail"]))
    }

    pub fn sold_out() -> Self {
        Self::new(SOLD_OUT, "no unit was left at the price of the sale")
    }
}

pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

#[derive(Default)]
pub struct RushTally {
    pub sold: u64,
    pub retries: u64,
    paid: u64,
    last_sale: Duration,
    revenue_minor: i64,
    /// Orders and minor units, by the code of the rule.
    discounts: BTreeMap<String, (u64, i64)>,
    /// The number of buyers and the first detail, by code.
    misses: BTreeMap<String, (u64, String)>,
    latency: BTreeMap<&'static str, Histogram>,
    busiest: Value,
}

impl RushTally {
    pub fn responded(&mut self, step: &'static str, took: Duration) {
        for step in [STEPS[0], step] {
            self.latency.entry(step).or_default().record(took.as_micros() as u64);
        }
    }

    pub fn ordered(&mut self, order: &Value, after: Duration) {
        let minor = |money: &Value| money["amount"].as_i64().unwrap_or(0);
        (self.sold, self.last_sale) = (self.sold + 1, after);
        self.revenue_minor = self.revenue_minor.saturating_add(minor(&order["totals"]["grand_total"]));
        for rule in items(&order["promotions"]) {
            let (orders, sum) = self.discounts.entry(text(&rule["code"]).to_owned()).or_default();
            (*orders, *sum) = (*orders + 1, sum.saturating_add(minor(&rule["amount"])));
        }
    }

    pub fn finished(&mut self, result: Result<(), Miss>) {
        match result {
            Ok(()) => self.paid += 1,
            Err(Miss { code, detail }) => self.misses.entry(code).or_insert((0, detail)).0 += 1,
        }
    }

    /// Keeps the busiest of a response of `/cluster/actors`, which covers only the last minute.
    pub fn observed(&mut self, actors: &Value) {
        for actor in items(&actors["data"]) {
            if actor["commands_per_minute"].as_u64() > self.busiest["commands_per_minute"].as_u64() {
                self.busiest = json!({
                    "kind": actor["kind"], "name": actor["state"]["name"].as_str().unwrap_or(text(&actor["id"])),
                    "commands_per_minute": actor["commands_per_minute"], "wait_p99_us": actor["wait_p99_us"],
                });
            }
        }
    }

    /// Returns a `RehearsalReport` of the API.
    pub fn report(&self, units: u64, currency: &str, duration: Duration) -> Value {
        let money = |minor: i64| json!({"amount": minor, "currency": currency});
        let is_sold_out = self.sold > 0 && (self.sold >= units || self.misses.contains_key(SHORTAGE));
        let latency = STEPS.iter().filter_map(|step| {
            let times = self.latency.get(step)?;
            let [p50, p99] = [0.5, 0.99].map(|share| times.quantile_us(share));
            Some(json!({"step": step, "requests": times.count(), "p50_us": p50, "p99_us": p99}))
        });
        let misses = self.misses.iter();
        let misses = misses.map(|(code, (buyers, detail))| json!({"code": code, "buyers": buyers, "detail": detail}));
        let rules = self.discounts.iter();
        let rules = rules.map(|(code, (orders, sum))| json!({"code": code, "orders": orders, "amount": money(*sum)}));
        json!({
            "units": units, "sold": self.sold, "paid": self.paid, "oversold": self.sold.saturating_sub(units),
            "sold_out_ms": is_sold_out.then_some(self.last_sale.as_millis() as u64),
            "duration_ms": duration.as_millis() as u64,
            "buyers_finished": self.paid + self.misses.values().map(|(buyers, _)| buyers).sum::<u64>(),
            "failures": misses.collect::<Value>(), "retries": self.retries, "revenue": money(self.revenue_minor),
            "discount": money(self.discounts.values().fold(0, |all, (_, sum)| sum.saturating_add(all))),
            "discounts": rules.collect::<Value>(), "latency": latency.collect::<Value>(), "busiest_actor": self.busiest,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_shows_units_that_are_left_and_those_beyond_the_quota() {
        let mut tally = RushTally::default();
        for ms in [10, 20, 30] {
            tally.ordered(&Value::Null, Duration::from_millis(ms));
        }
        for (units, expected) in [(4, json!([null, 0])), (3, json!([30, 0])), (2, json!([30, 1]))] {
            let report = tally.report(units, "CNY", Duration::from_secs(1));
            assert_eq!(json!([report["sold_out_ms"], report["oversold"]]), expected);
        }
    }
}
