//! `agora bench callbacks`: plays a provider that reports many payments at once, each several times.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeSet,
    rc::Rc,
};

use agora_client::Client;
use agora_connectors::MockProvider;
use anyhow::{Context, ensure};
use jiff::Timestamp;
use serde_json::{Value, json};

use super::{Prepared, agents::booked, pages::create, pay::paid, payments::offer_mock};
use crate::{
    args::CallbacksArgs,
    dice::Dice,
    engine::{Script, Verdict},
    goods::{Task, run_all},
    ground::Ground,
    request::Request,
};

/// The mock provider sends no callback of its own for an amount that ends in 06.
const PRICE_MINOR: i64 = 1_006;
/// The shop queries the provider after five minutes, so all payments must be opened and reported by then.
const PAYMENTS_MAX: usize = 100_000;
const COPIES_MAX: usize = 100;
const CUSTOMERS_MAX: usize = 1_000;
/// Number of consecutive callbacks that are shuffled. Some copies then race, and others arrive later.
const SHUFFLED: usize = 1_000;

pub struct CallbackStorm {
    provider: MockProvider,
    sku: String,
    paid_ms: i64,
    /// The number of each payment, and whether a callback for it was acknowledged.
    payments: Vec<(String, Cell<bool>)>,
    /// Positions in `payments`, one for each callback that was not sent yet.
    pending: RefCell<Vec<usize>>,
}

/// Places orders, and opens a payment for each.
pub async fn prepare(args: &CallbacksArgs, ground: &Ground) -> anyhow::Result<(Prepared, Rc<CallbackStorm>)> {
    let CallbacksArgs { payments: count, copies, .. } = *args;
    ensure!((1..=PAYMENTS_MAX).contains(&count), "--payments {count}: give 1 to {PAYMENTS_MAX}");
    ensure!((1..=COPIES_MAX).contains(&copies), "--copies {copies}: give 1 to {COPIES_MAX}");
    ground.require_empty_shop()?;
    let provider = MockProvider::new(&ground.cluster.mock_key.context("the key of the mock provider is unknown")?);
    offer_mock(ground).await?;
    ground.console.progress(&format!("opening {count} payments …"));
    let shop = ground.shop()?;
    let sku = json!({"sku_code": "TEA", "name": "Tea", "price": {"amount": PRICE_MINOR, "currency": "CNY"}});
    let sku = create(&shop, "skus", "sku", sku).await?;
    let receipt = json!({"lines": [{"sku_id": sku, "quantity": count}], "reason": "benchmark"});
    shop.post("/api/v2/stock/receive", "receipt", &receipt).await?;
    let customers = vec![json!({"name": "Customer", "kind": "customer"}); count.min(CUSTOMERS_MAX)];
    let customers = create_all(ground, "accounts", "id", customers).await?;
    let order = |customer| json!({"user_id": customer, "items": [{"sku_id": sku, "quantity": 1}]});
    let orders = customers.iter().cycle().take(count).map(order).collect();
    let orders = create_all(ground, "orders", "order_no", orders).await?;
    let payments = orders.iter().map(|order| json!({"order_no": order, "provider": "mock"})).collect();
    let payments = create_all(ground, "payments", "pay_no", payments).await?;
    let storm = Rc::new(CallbackStorm {
        provider,
        sku,
        paid_ms: Timestamp::now().as_millisecond(),
        payments: payments.into_iter().map(|number| (number, Cell::new(false))).collect(),
        pending: RefCell::new(deliveries(count, copies, Dice::new(ground.seed))),
    });
    ensure!(storm.revenue(&shop).await? == 0, "the shop has queried the provider already: give fewer --payments");
    let script = |_| Box::new(CallbackSender { storm: Rc::clone(&storm), payment: 0 }) as Box<dyn Script>;
    let (scripts, rate) = ((0..args.load.connections).map(script).collect(), args.load.rate);
    Ok((Prepared { unit: "callback", ops: &["callback"], writes: &[0], scripts, rate, ends: true }, storm))
}

/// Returns one field of each new object.
async fn create_all(ground: &Ground, kinds: &str, field: &str, bodies: Vec<Value>) -> anyhow::Result<Vec<String>> {
    let task = |(number, body)| Task { path: format!("/api/v2/{kinds}"), key: format!("{kinds}-{number}"), body };
    let tasks = bodies.into_iter().enumerate().map(task).collect();
    let answers = run_all(&ground.cluster.endpoints, &ground.cluster.shop_key, tasks).await?;
    let fields = answers.iter().map(|answer| answer.body[field].as_str().map(str::to_owned));
    fields.collect::<Option<_>>().with_context(|| format!("a response without {field}"))
}

/// The oldest payments are at the end.
fn deliveries(payments: usize, copies: usize, mut dice: Dice) -> Vec<usize> {
    let mut all = Vec::from_iter((0..payments * copies).rev().map(|number| number / copies));
    for part in all.chunks_mut(SHUFFLED) {
        (1..part.len()).for_each(|at| part.swap(at, dice.below(at + 1)));
    }
    all
}

impl CallbackStorm {
    async fn revenue(&self, shop: &Client) -> anyhow::Result<i64> {
        // After a linearizable read, the node's lists have all acknowledged writes.
        shop.get(&format!("/api/v2/skus/{}", self.sku)).await?;
        let ledger = shop.get("/api/v2/ledger/trial-balance").await?.body;
        ensure!(ledger["balanced"] == true, "the ledger is not balanced: {ledger}");
        Ok(-booked(&ledger, "sales_revenue"))
    }

    /// Checks that every acknowledged payment is captured, and that the ledger has each captured one once.
    pub async fn verify(&self, ground: &Ground) -> anyhow::Result<Vec<(String, String)>> {
        let (shop, mut captured, mut cursor) = (ground.shop()?, BTreeSet::new(), String::new());
        let revenue = self.revenue(&shop).await?;
        for _ in 0..self.payments.len() {
            let page = shop.get(&format!("/api/v2/payments?limit=200{cursor}")).await?.body;
            let payments = page["data"].as_array().into_iter().flatten();
            let kept = payments.filter(|payment| payment["status"] == "CAPTURED" && payment["surplus"] != true);
            captured.extend(kept.filter_map(|payment| payment["pay_no"].as_str().map(str::to_owned)));
            let Some(next) = page["next_cursor"].as_str().filter(|_| page["has_more"] == true) else { break };
            cursor = format!("&cursor={next}");
        }
        judge(&self.payments, &captured, revenue)?;
        Ok(vec![("credited once".to_owned(), format!("{} of {} payments", captured.len(), self.payments.len()))])
    }
}

fn judge(payments: &[(String, Cell<bool>)], captured: &BTreeSet<String>, revenue: i64) -> anyhow::Result<()> {
    for (number, _) in payments.iter().filter(|(_, is_acknowledged)| is_acknowledged.get()) {
        ensure!(captured.contains(number), "payment {number} is not captured, although its callback was acknowledged");
    }
    let count = captured.len() as i64;
    ensure!(revenue == count * PRICE_MINOR, "{count} payments of {PRICE_MINOR} have brought a revenue of {revenue}");
    Ok(())
}

struct CallbackSender {
    storm: Rc<CallbackStorm>,
    payment: usize,
}

impl Script for CallbackSender {
    fn next(&mut self, request: &mut Request) -> Option<usize> {
        self.payment = self.storm.pending.borrow_mut().pop()?;
        let (number, paid_ms) = (&self.storm.payments[self.payment].0, self.storm.paid_ms);
        let event = json!({
            "type": "payment.succeeded", "pay_no": number, "transaction_id": format!("mock_{number}"),
            "amount_minor": PRICE_MINOR, "currency": "CNY", "paid_ms": paid_ms,
        });
        let signed = self.storm.provider.sign(number, Timestamp::now().as_millisecond(), event.to_string().into());
        request.without_shop_key().begin("POST", &["/api/v2/callbacks/mock/bench"]);
        for (name, value) in &signed.headers {
            request.header(name.as_str(), value.to_str().expect("a signature is ASCII"));
        }
        request.header("Content-Type", "application/json").body().extend_from_slice(&signed.body);
        Some(0)
    }

    fn answered(&mut self, status: u16, _body: &[u8]) -> Verdict {
        if status == 200 {
            self.storm.payments[self.payment].1.set(true);
        }
        Verdict::end(paid(status))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_payment_is_reported_equally_often_and_out_of_order() {
        let all = deliveries(500, 3, Dice::new(1));
        assert!((0..500).all(|payment| all.iter().filter(|other| **other == payment).count() == 3));
        assert!(!all.iter().rev().is_sorted());
    }

    #[test]
    fn a_lost_or_repeated_credit_fails_the_run() {
        let payments = [("a".to_owned(), Cell::new(true)), ("b".to_owned(), Cell::new(false))];
        let agrees = |captured: &str, revenue| judge(&payments, &[captured.to_owned()].into(), revenue).is_ok();
        assert_eq!([agrees("a", 1_006), agrees("a", 2_012), agrees("b", 1_006)], [true, false, false]);
    }
}
