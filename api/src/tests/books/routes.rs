//! Every write of the API takes part in the lives of orders, or is known to move neither money nor goods.
//!
//! `routes.txt` says which. Every request of every test is checked against it.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Mutex,
};

use agora_actors::FeedItem;
use agora_api_base::parts::Part;
use agora_domain::{
    Change, OrderEvent, OrderStatus, agents::AgentMovement, document::DocumentBody, order::PartEffect, sku::MoveKind,
};

use super::*;

const LIST: &str = "src/tests/books/routes.txt";
/// Maximum number of log entries in which the events of a request are searched. Jobs can write many.
const ENTRIES_SEARCHED_MAX: u64 = 20;
/// The beginnings of the tokens of customers, carts, orders and payers.
const BUYERS_TOKENS: [&str; 4] = ["Bearer cu_", "Bearer ct_", "Bearer ot_", "Bearer pt_"];

/// The entries of `routes.txt`, each with its section.
static LISTED: LazyLock<Vec<(String, String)>> = LazyLock::new(|| {
    let mut section = String::new();
    let mut entries = Vec::new();
    for line in read(LIST).lines().map(|line| line.split('#').next().unwrap().trim()) {
        if line.starts_with('[') {
            section = line.to_owned();
        } else {
            entries.extend(line.split_terminator(',').map(|entry| (entry.trim().to_owned(), section.clone())));
        }
    }
    entries
});

/// The recorded writes, and whether buyers may send them.
static WRITES: LazyLock<BTreeMap<String, bool>> = LazyLock::new(|| {
    let record = read("record/access.txt");
    let rows = record.lines().skip(1).map(|line| Vec::from_iter(line.split_whitespace()));
    rows.filter(|row| row[0] != "GET").map(|row| (route_name(row[0], row[1]), row[4] != "-")).collect()
});

fn read(path: &str) -> String {
    std::fs::read_to_string(format!("{}/{path}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

fn route_name(method: &str, template: &str) -> String {
    format!("{method} {}", template.trim_start_matches("/api/v2"))
}

fn route_of(method: &Method, path: &str) -> Option<String> {
    let endpoint = endpoint_of(method, path.split('?').next()?)?;
    Some(route_name(method.as_str(), endpoint.path))
}

fn by_buyer(route: &str) -> String {
    format!("{route} by a buyer")
}

/// An entry is a route, or the first segment of all paths of a collection.
fn covers(entry: &str, route: &str) -> bool {
    entry == route || route.split('/').nth(1) == Some(entry)
}

fn sections_of(route: &str) -> Vec<&'static str> {
    LISTED.iter().filter(|(entry, _)| covers(entry, route)).map(|(_, section)| section.as_str()).collect()
}

/// Returns the requests that must succeed in the lives, as [`Bench::succeeded`] names them.
pub(super) fn required_requests() -> BTreeSet<String> {
    let mut required = BTreeSet::new();
    for (route, has_buyers) in WRITES.iter().filter(|(route, _)| sections_of(route) == ["[lives]"]) {
        required.insert(route.clone());
        required.extend(has_buyers.then(|| by_buyer(route)));
    }
    required
}

fn changes_goods(event: &OrderEvent) -> bool {
    let OrderEvent::Stepped { from, to, parts, .. } = event else { return true };
    let keeps_status = from == to || [from, to].contains(&&OrderStatus::OnHold) && !to.is_cancelled();
    !keeps_status || parts.iter().any(|part| !matches!(part.effect(), PartEffect::Neutral))
}

fn moves_goods(change: &Change) -> bool {
    match change {
        Change::Sku(_, event) => event.movement().is_some_and(|moved| moved.kind != MoveKind::SafetySet),
        Change::Order(_, event) => changes_goods(event),
        Change::Document(_, event) => event.kind() == AgentMovement::KIND.number,
        Change::Account(..) | Change::Claim(..) | Change::Quota(..) => false,
    }
}

#[derive(Default)]
struct SentWrites {
    /// The log index after the latest write.
    index: AtomicU64,
    succeeded: Mutex<BTreeSet<String>>,
}

impl Part for SentWrites {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

impl Bench {
    /// Returns the routes that have answered a write with success. Those of buyers are there a second time.
    pub(super) fn succeeded(&self) -> BTreeSet<String> {
        self.state.part::<SentWrites>().succeeded.lock().unwrap().clone()
    }

    pub(super) fn has_served_buyer(&self, path: &str) -> bool {
        let route = by_buyer(&route_of(&Method::POST, path).unwrap());
        self.state.part::<SentWrites>().succeeded.lock().unwrap().contains(&route)
    }

    pub(in crate::tests) fn check_write(&self, ask: &Ask, got: &Got) {
        if ask.method == Method::GET {
            return;
        }
        let Some(route) = route_of(&ask.method, &ask.path) else { return };
        let sent = self.state.part::<SentWrites>();

        if got.status < 300 && !ask.path.contains("dry_run") {
            let is_buyers = |value: &str| BUYERS_TOKENS.iter().any(|prefix| value.starts_with(prefix));
            let mut succeeded = sent.succeeded.lock().unwrap();
            succeeded.extend(ask.headers.iter().any(|(_, value)| is_buyers(value)).then(|| by_buyer(&route)));
            succeeded.insert(route.clone());
        }

        // Some tests stop the shop or break its disk.
        let Ok(view) = self.state.shop.read_local() else { return };
        let after = sent.index.fetch_max(view.index(), Ordering::Relaxed);
        if after < view.index() && sections_of(&route) == ["[neutral]"] {
            let trace = u128::from_str_radix(got.header("x-trace-id").unwrap(), 16).unwrap();
            let after = after.max(view.index().saturating_sub(ENTRIES_SEARCHED_MAX));
            if let Some(effect) = effect_of(&view, trace, after) {
                panic!("{route} is neutral in api/{LIST}, but has caused {effect}");
            }
        }
    }
}

/// Describes money or goods that a request has moved after a log index. Jobs have other traces.
fn effect_of(view: &ReadView, trace: u128, after: u64) -> Option<String> {
    let is_own = |item: &FeedItem| item.fact.trace == trace;
    for entry in view.feed_between(after, view.index()).ok()?.chunk_by(|a, b| a.index == b.index) {
        if let Some(item) = entry.iter().find(|item| is_own(item) && moves_goods(&item.fact.change)) {
            return Some(format!("{:?}", item.fact.change));
        }

        // A posting has no trace, so one in a shared entry could be another request's.
        let index = entry[0].index;
        if let Some(Ok((_, posting))) = entry.iter().all(is_own).then(|| view.postings(index..=index).next()).flatten()
        {
            return Some(format!("{:?}", posting.legs));
        }
    }
    None
}

#[test]
fn every_write_is_listed_once_as_part_of_the_lives_or_as_neutral() {
    let unclear = Vec::from_iter(WRITES.keys().filter(|route| sections_of(route).len() != 1));
    assert!(unclear.is_empty(), "api/{LIST} must have each of these once: {unclear:?}");

    let stale = Vec::from_iter(LISTED.iter().filter(|(entry, _)| !WRITES.keys().any(|route| covers(entry, route))));
    assert!(stale.is_empty(), "api/record/access.txt has none of these: {stale:?}");
}

#[tokio::test]
async fn money_and_goods_are_attributed_to_the_request_that_has_moved_them() {
    let bench = Bench::without_jobs().await;
    let tea = bench.sku("TEA", 100, 5).await;
    let account = bench.account(0).await;
    let placed = bench.place(&account, &[(&tea, 1)]).await.expect(201);
    let order = format!("orders/{}", text(&placed["order_no"]));

    for (path, body, has_effect) in [
        (format!("wallets/{account}/adjust"), json!({"amount": money(100)}), true),
        ("stock/adjust".to_owned(), json!({"sku_id": tea, "delta": 1}), true),
        (format!("{order}/pay"), json!({"provider": "balance"}), true),
        (format!("{order}/notes"), json!({"text": "Fragile"}), false),
        (format!("{order}/ship"), json!({}), true),
        (format!("{order}/confirm-receipt"), json!({}), true),
    ] {
        let got = bench.write(post(&format!("/api/v2/{path}"), body)).await;
        got.expect(200);
        let trace = u128::from_str_radix(got.header("x-trace-id").unwrap(), 16).unwrap();
        assert_eq!(effect_of(&bench.state.shop.read_local().unwrap(), trace, 0).is_some(), has_effect, "{path}");
    }
}
