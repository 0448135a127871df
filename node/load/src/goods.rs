//! Creates the SKUs, customers and orders that a run needs.

use std::{
    cell::{Cell, RefCell},
    rc::Rc,
    time::Duration,
};

use agora_client::{Answer, Client, http_port::HttpPort};
use anyhow::{Context, ensure};
use serde_json::json;
use tokio::task::LocalSet;

use crate::ids::Ids;

/// Maximum number of SKUs, and of customers, that one run may create.
pub const MADE_MAX: usize = 10_000_000;
/// Maximum number of connections during the setup.
const SETUP_CONNECTIONS_MAX: usize = 64;
/// Timeout of one request of the setup, including retries.
pub const SETUP_TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum number of units in one line of a receipt.
const RECEIPT_UNITS_MAX: u64 = 1_000_000;
/// Number of orders in one request of the setup.
const ORDERS_PER_BATCH: usize = 50;
/// Initial balance of each wallet in minor units: more than a long run spends.
const WALLET_MINOR: i64 = 1_000_000_000_000;
/// Maximum number of lines in a receipt.
const RECEIPT_LINES_MAX: usize = 100;

/// The SKUs, customers and orders of a run.
#[derive(Default)]
pub struct Goods {
    /// SKU ids. The first one belongs to the hot SKU.
    pub skus: Ids,
    pub accounts: Ids,
    /// Numbers of the orders that were placed before the run.
    pub orders: Ids,
}

/// The SKUs, customers and orders to create.
pub struct Setup {
    /// Number of SKUs.
    pub skus: usize,
    /// Units of each SKU except the first.
    pub units: u64,
    /// Units of the first SKU.
    pub units_hot: u64,
    /// Number of customers.
    pub accounts: usize,
    /// Whether the customers have money in their wallets.
    pub wallets: bool,
    /// Number of orders to place, so that there is something to read.
    pub orders: usize,
    /// Prefix of SKU codes and idempotency keys. It must be new for every run.
    pub run: String,
}

/// Creates SKUs, customers and orders over many connections.
pub async fn set_up(endpoints: &[HttpPort], shop_key: &str, setup: &Setup) -> anyhow::Result<Goods> {
    let run = &setup.run;
    let skus = (0..setup.skus).map(|number| {
        // Whole yuan, because the last two digits of a total choose a failure of the mock provider.
        let price = json!({"amount": 1_000 + number % 10 * 100, "currency": "CNY"});
        let body =
            json!({"sku_code": format!("{run}-{number:05}"), "name": format!("Benchmark {number}"), "price": price});
        Task { path: "/api/v2/skus".to_owned(), key: format!("{run}-sku-{number}"), body }
    });
    let skus = ids(run_all(endpoints, shop_key, skus.collect()).await?)?;
    let accounts = (0..setup.accounts).map(|number| {
        let body = json!({"name": format!("Customer {number}"), "kind": "customer"});
        Task { path: "/api/v2/accounts".to_owned(), key: format!("{run}-account-{number}"), body }
    });
    let accounts = ids(run_all(endpoints, shop_key, accounts.collect()).await?)?;
    run_all(endpoints, shop_key, receipts(&skus, setup)).await?;
    if setup.wallets {
        let fund = |(number, account): (usize, &String)| Task {
            path: format!("/api/v2/wallets/{account}/adjust"),
            key: format!("{run}-wallet-{number}"),
            body: json!({"amount": {"amount": WALLET_MINOR, "currency": "CNY"}, "reason": "benchmark"}),
        };
        run_all(endpoints, shop_key, accounts.iter().enumerate().map(fund).collect()).await?;
    }
    let batches = orders(&skus, &accounts, setup);
    let mut numbers = Vec::with_capacity(setup.orders);
    for answer in run_all(endpoints, shop_key, batches).await? {
        let results = answer.body["results"].as_array().context("an answer without results")?;
        numbers.extend(results.iter().filter_map(|result| result["order"]["order_no"].as_str()).map(str::to_owned));
    }
    ensure!(numbers.len() == setup.orders, "setup: {} of {} orders were placed", numbers.len(), setup.orders);
    Ok(Goods { skus: Ids::Listed(skus), accounts: Ids::Listed(accounts), orders: Ids::Listed(numbers) })
}

/// Returns requests for orders of one unit each, distributed over all SKUs and customers, with many
/// orders per request.
fn orders(skus: &[String], accounts: &[String], setup: &Setup) -> Vec<Task> {
    let order = |number: usize| {
        let item = json!({"sku_id": skus[number % skus.len()], "quantity": 1});
        json!({"user_id": accounts[number % accounts.len()], "items": [item]})
    };
    let batch = |first: usize| {
        let last = (first + ORDERS_PER_BATCH).min(setup.orders);
        Task {
            path: "/api/v2/orders/batch".to_owned(),
            key: format!("{}-placed-{first}", setup.run),
            body: json!({"orders": (first..last).map(order).collect::<Vec<_>>()}),
        }
    };
    (0..setup.orders).step_by(ORDERS_PER_BATCH).map(batch).collect()
}

/// Returns requests for receipts that give every SKU its units.
fn receipts(skus: &[String], setup: &Setup) -> Vec<Task> {
    let mut tasks = Vec::new();
    let mut left: Vec<u64> = vec![setup.units; skus.len()];
    if let Some(hot) = left.first_mut() {
        *hot = setup.units_hot;
    }
    while left.iter().any(|units| *units > 0) {
        let open: Vec<usize> = (0..left.len()).filter(|at| left[*at] > 0).collect();
        for part in open.chunks(RECEIPT_LINES_MAX) {
            let mut lines = Vec::new();
            for at in part {
                let units = left[*at].min(RECEIPT_UNITS_MAX);
                left[*at] -= units;
                lines.push(json!({"sku_id": skus[*at], "quantity": units}));
            }
            let key = format!("{}-receipt-{}", setup.run, tasks.len());
            tasks.push(Task {
                path: "/api/v2/stock/receive".to_owned(),
                key,
                body: json!({"lines": lines, "reason": "benchmark"}),
            });
        }
    }
    tasks
}

fn ids(answers: Vec<Answer>) -> anyhow::Result<Vec<String>> {
    answers.iter().map(Answer::id).collect()
}

/// One write of the setup.
pub struct Task {
    pub path: String,
    pub key: String,
    pub body: serde_json::Value,
}

/// Sends all requests. Returns the responses in the same order.
pub async fn run_all(endpoints: &[HttpPort], shop_key: &str, tasks: Vec<Task>) -> anyhow::Result<Vec<Answer>> {
    let count = tasks.len();
    let tasks = Rc::new(tasks);
    let next = Rc::new(Cell::new(0_usize));
    let answers = Rc::new(RefCell::new(vec![None; count]));
    let failed: Rc<RefCell<Option<anyhow::Error>>> = Rc::default();
    let set = LocalSet::new();
    for number in 0..SETUP_CONNECTIONS_MAX.min(count) {
        let mut order = endpoints.to_vec();
        order.rotate_left(number % endpoints.len());
        let client = Client::new(order, Some(shop_key), SETUP_TIMEOUT)?.while_starting();
        let (tasks, next, answers, failed) =
            (Rc::clone(&tasks), Rc::clone(&next), Rc::clone(&answers), Rc::clone(&failed));
        set.spawn_local(async move {
            while failed.borrow().is_none() {
                let at = next.replace(next.get() + 1);
                let Some(task) = tasks.get(at) else { return };
                match client.post(&task.path, &task.key, &task.body).await {
                    Ok(answer) => answers.borrow_mut()[at] = Some(answer),
                    Err(error) => *failed.borrow_mut() = Some(error.context(format!("setup: POST {}", task.path))),
                }
            }
        });
    }
    set.await;
    if let Some(error) = failed.take() {
        return Err(error);
    }
    let answers: Vec<Answer> = answers.take().into_iter().flatten().collect();
    ensure!(answers.len() == count, "setup: {} answers to {count} requests", answers.len());
    Ok(answers)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn setup() -> Setup {
        Setup { skus: 1, units: 1, units_hot: 1, accounts: 1, wallets: false, orders: 0, run: "r".to_owned() }
    }

    #[test]
    fn the_setup_places_the_requested_number_of_orders() {
        let names = |count: usize| (0..count).map(|number| number.to_string()).collect::<Vec<_>>();
        for count in [0, 1, 50, 51, 120] {
            let tasks = orders(&names(7), &names(3), &Setup { orders: count, ..setup() });
            let placed: Vec<usize> = tasks.iter().map(|task| task.body["orders"].as_array().unwrap().len()).collect();
            assert_eq!(placed.iter().sum::<usize>(), count);
            assert!(placed.iter().all(|orders| (1..=ORDERS_PER_BATCH).contains(orders)));
        }
    }

    #[test]
    fn receipts_give_every_sku_its_units_within_the_limits() {
        let skus: Vec<String> = (0..250).map(|number| format!("s{number}")).collect();
        let setup = Setup { skus: 250, units: 1_500_000, units_hot: 3_000_000, ..setup() };
        let mut sums = std::collections::BTreeMap::<String, u64>::new();
        for task in receipts(&skus, &setup) {
            let lines = task.body["lines"].as_array().unwrap();
            assert!(!lines.is_empty() && lines.len() <= RECEIPT_LINES_MAX);
            for line in lines {
                let units = line["quantity"].as_u64().unwrap();
                assert!((1..=RECEIPT_UNITS_MAX).contains(&units));
                *sums.entry(line["sku_id"].as_str().unwrap().to_owned()).or_default() += units;
            }
        }
        assert_eq!(sums.len(), 250);
        assert!(sums.iter().all(|(sku, units)| *units == if sku == "s0" { 3_000_000 } else { 1_500_000 }));
    }
}
