//! Many concurrent buyers, and the results that they received.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::{Duration, Instant},
};

use serde_json::Value;
use tokio::task::JoinHandle;

use crate::{
    client::{Call, Client, Settled, Verdict, fresh_key},
    shop::{order_body, text},
};

/// Time after which a buyer stops repeating an order.
pub const PATIENCE: Duration = Duration::from_secs(90);

/// The results of many orders.
#[derive(Debug, Default)]
pub struct Orders {
    pub all: Vec<Settled>,
}

impl Orders {
    pub fn accepted(&self) -> impl Iterator<Item = &Settled> {
        self.all.iter().filter(|order| order.verdict == Verdict::Applied)
    }

    pub fn refused(&self) -> impl Iterator<Item = &Settled> {
        self.all.iter().filter(|order| order.verdict == Verdict::Rejected)
    }

    /// Returns the numbers of the accepted orders.
    ///
    /// # Panics
    /// If two keys received the same number.
    pub fn numbers(&self) -> BTreeSet<String> {
        let mut numbers = BTreeSet::new();
        for order in self.accepted() {
            let number = text(&order.answer().json(), "order_no");
            assert!(numbers.insert(number.clone()), "order number {number} was given twice");
        }
        numbers
    }

    /// Checks that every order has a definite outcome.
    ///
    /// # Panics
    /// With the attempts of the first order that has none.
    #[track_caller]
    pub fn assert_settled(&self) {
        let open = self.all.iter().find(|order| !matches!(order.verdict, Verdict::Applied | Verdict::Rejected));
        if let Some(order) = open {
            let tail = &order.attempts[order.attempts.len().saturating_sub(3)..];
            panic!("{} has no definite outcome after {} attempts: {tail:?}", order.key, order.attempts.len());
        }
    }

    /// Checks that every order was accepted with 201 or refused for a shortage.
    ///
    /// # Panics
    /// With the first other response.
    #[track_caller]
    pub fn assert_only_201_and_shortage(&self) {
        self.assert_settled();
        for order in self.accepted() {
            order.answer().expect(201);
        }
        for order in self.refused() {
            order.answer().expect_problem(409, "INVENTORY_SHORTAGE");
        }
    }

    /// Counts all attempts by their result.
    pub fn attempts_by_label(&self) -> BTreeMap<String, usize> {
        let mut counts = BTreeMap::new();
        for attempt in self.all.iter().flat_map(|order| &order.attempts) {
            *counts.entry(attempt.reply.label()).or_insert(0) += 1;
        }
        counts
    }

    /// Returns when the first order that was sent at or after `from` was accepted.
    pub fn first_accepted_after(&self, from: Instant) -> Option<Instant> {
        self.accepted().filter(|order| order.invoked() >= from).map(Settled::returned).min()
    }

    pub fn extend(&mut self, other: Orders) {
        self.all.extend(other.all);
    }
}

/// Places `count` equal orders from `connections` buyers, who are spread over the nodes, and
/// settles each of them.
pub async fn rush(client: &Client, body: &Value, count: usize, connections: usize) -> Orders {
    let next = Arc::new(AtomicUsize::new(0));
    let buyers: Vec<_> = (0..connections)
        .map(|buyer| {
            let (client, body, next) = (client.clone(), body.clone(), Arc::clone(&next));
            tokio::spawn(async move {
                let mut orders = Orders::default();
                while next.fetch_add(1, Ordering::Relaxed) < count {
                    orders.all.push(buy_in_rush(&client, buyer, &body, &next).await);
                }
                orders
            })
        })
        .collect();
    join(buyers).await
}

/// Retries an order that only gets 503 `OVERLOADED` for as long as other orders complete. A node does not queue
/// writes, so it may reject the same buyer every time.
async fn buy_in_rush(client: &Client, first: usize, body: &Value, next: &AtomicUsize) -> Settled {
    let call = new_order(body);
    let mut attempts = Vec::new();
    loop {
        let next_before = next.load(Ordering::Relaxed);
        let mut order = client.settle(first, &call, PATIENCE).await;
        let is_always_rejected = order.attempts.iter().all(|attempt| attempt.reply.label() == "503 OVERLOADED");
        attempts.append(&mut order.attempts);
        if !is_always_rejected || next.load(Ordering::Relaxed) == next_before {
            return Settled { attempts, ..order };
        }
    }
}

fn new_order(body: &Value) -> Call {
    Call::post_with_key("/orders", &fresh_key(), body.clone()).timeout(Duration::from_secs(8))
}

async fn join(buyers: Vec<JoinHandle<Orders>>) -> Orders {
    let mut orders = Orders::default();
    for buyer in buyers {
        match buyer.await {
            Ok(part) => orders.extend(part),
            Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
            Err(error) => panic!("a buyer panicked: {error}"),
        }
    }
    orders
}

/// Buyers that place orders until they are stopped.
pub struct Crowd {
    stop: Arc<AtomicBool>,
    accepted: Arc<AtomicUsize>,
    buyers: Vec<JoinHandle<Orders>>,
}

impl Crowd {
    /// Starts `connections` buyers, each with a pause between two orders so that the nodes get
    /// processor time.
    pub fn enter(client: &Client, account: &str, sku: &str, connections: usize, pause: Duration) -> Crowd {
        let stop = Arc::new(AtomicBool::new(false));
        let accepted = Arc::new(AtomicUsize::new(0));
        let body = order_body(account, &[(sku, 1)]);
        let buyers = (0..connections).map(|buyer| {
            let (client, body) = (client.clone(), body.clone());
            let (stop, accepted) = (Arc::clone(&stop), Arc::clone(&accepted));
            tokio::spawn(async move {
                let mut orders = Orders::default();
                let mut turn = buyer;
                while !stop.load(Ordering::Relaxed) {
                    let settled = client.settle(turn, &new_order(&body), PATIENCE).await;
                    if settled.verdict == Verdict::Applied {
                        accepted.fetch_add(1, Ordering::Relaxed);
                    }
                    orders.all.push(settled);
                    turn += 1;
                    tokio::time::sleep(pause).await;
                }
                orders
            })
        });
        Crowd { stop: Arc::clone(&stop), accepted: Arc::clone(&accepted), buyers: buyers.collect() }
    }

    /// Returns the number of accepted orders.
    pub fn accepted(&self) -> usize {
        self.accepted.load(Ordering::Relaxed)
    }

    /// Waits until `more` further orders are accepted.
    ///
    /// # Panics
    /// If that takes longer than `patience`.
    pub async fn wait_accepted(&self, more: usize, patience: Duration) {
        let (goal, deadline) = (self.accepted() + more, Instant::now() + patience);
        while self.accepted() < goal {
            assert!(
                Instant::now() < deadline,
                "only {} of {goal} orders accepted within {patience:?}",
                self.accepted()
            );
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    /// Stops the buyers after each has settled its last order.
    pub async fn leave(self) -> Orders {
        self.stop.store(true, Ordering::Relaxed);
        join(self.buyers).await
    }
}
