//! Promise: a node whose rows lag gives a change of a cart the same response as the leader.

use std::time::Duration;

use agora_storage::{
    Batch, Keyspace, MemRows, Result,
    rows::{RowStats, RowView, Rows},
};

use super::{filled_carts::method, *};
use crate::tests::{media::two_nodes_on, revocation::by_role};

/// The id of the node that applies no entries, or 0.
pub type HeldNode = Arc<AtomicU64>;

/// Releases the held node, also if a test fails. It must be dropped before the node.
pub struct ReleaseOnDrop(pub HeldNode);

impl Drop for ReleaseOnDrop {
    fn drop(&mut self) {
        self.0.store(0, Ordering::SeqCst);
    }
}

struct HeldRows {
    rows: MemRows,
    node: u64,
    held: HeldNode,
}

impl Rows for HeldRows {
    fn commit(&self, batch: Batch) -> Result<()> {
        while self.held.load(Ordering::SeqCst) == self.node {
            std::thread::sleep(Duration::from_millis(1));
        }
        self.rows.commit(batch)
    }

    fn get(&self, keyspace: Keyspace, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.rows.get(keyspace, key)
    }

    fn view(&self) -> Result<Box<dyn RowView>> {
        self.rows.view()
    }

    fn applied(&self) -> u64 {
        self.rows.applied()
    }

    fn sync(&self) -> Result<u64> {
        self.rows.sync()
    }

    fn ingest(&self, rows: Vec<(Keyspace, Vec<u8>, Vec<u8>)>) -> Result<()> {
        self.rows.ingest(rows)
    }

    fn ingest_finish(&self, applied: u64) -> Result<()> {
        self.rows.ingest_finish(applied)
    }

    fn stats(&self) -> RowStats {
        self.rows.stats()
    }
}

pub fn held_disk(node: u64, held: &HeldNode) -> MemDisk {
    MemDisk::with_rows(Arc::new(HeldRows { rows: MemRows::new(), node, held: Arc::clone(held) }))
}

struct LaggingPair {
    _release: ReleaseOnDrop,
    leader: Bench,
    follower: Bench,
    held: HeldNode,
}

impl LaggingPair {
    async fn start(dir: &std::path::Path) -> Self {
        let held = HeldNode::default();
        let disk = |node| held_disk(node, &held);
        let (leader, follower) = by_role(two_nodes_on(dir, disk).await).await;
        Self { _release: ReleaseOnDrop(Arc::clone(&held)), leader, follower, held }
    }

    /// Keeps the follower's rows at the present, which it knows to be recent.
    async fn hold(&self) {
        self.follower.write_through(get("/api/v2/accounts").header("consistency", "linearizable")).await.expect(200);
        self.held.store(self.follower.state.node, Ordering::SeqCst);
    }

    /// Sends a request to the follower, which catches up when the leader has applied a write, or when
    /// its rows are too old to begin one.
    async fn send(&self, guest: &Shopper<'_>, ask: Ask) -> Got {
        let applied = || self.leader.state.shop.cluster().applied_index();
        let staleness = || self.follower.state.shop.read_local().unwrap().staleness();
        let before = applied();
        let release = async {
            while applied() == before && staleness().is_some_and(|age| age <= Duration::from_secs(1)) {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
            self.held.store(0, Ordering::SeqCst);
        };
        tokio::join!(self.follower.write_through(with(ask, &guest.token)), release).0
    }

    /// Checks that the follower commits a change with old rows, but does not answer from them.
    async fn check_written_while_held(&self, guest: &Shopper<'_>, sku: &str, ask: Ask) {
        // On a slow machine, the follower's rows can be too old to begin the change.
        for quantity in 2..12 {
            self.hold().await;
            // A read barrier would wait for this write.
            let before = guest.put(sku, quantity).await;
            let got = self.follower.write_through(with(ask.clone(), &guest.token)).await;
            self.held.store(0, Ordering::SeqCst);

            if guest.read().await["version"] != before["version"] {
                got.expect(504);
                return;
            }
        }
        panic!("the follower has written nothing");
    }

    async fn change_unseen(&self, sku: &str, body: Value) {
        self.hold().await;
        self.leader.write(change(&format!("/api/v2/skus/{sku}"), body).header("if-match", "*")).await.expect(200);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_line_has_the_terms_that_its_node_has_not_seen_yet() {
    let home = tempfile::tempdir().unwrap();
    let pair = LaggingPair::start(home.path()).await;
    let tea = pair.leader.sku("TEA", 1_000, 10).await;
    let one = json!({"quantity": 1});

    pair.hold().await;
    let guest = Shopper::guest(&pair.leader).await;
    let put = async |sku: &str, key: &str| pair.send(&guest, guest.line(sku, one.clone()).key(key)).await;
    put(&tea, "new cart").await.expect(200);

    pair.change_unseen(&tea, json!({"price": money(1_200)})).await;
    let cart = put(&tea, "new price").await.expect(200);
    assert_eq!(cart["lines"][0]["unit_price"], money(1_200));
    assert_eq!(cart["warnings"], json!([]));

    pair.change_unseen(&tea, json!({"price": money(1_300)})).await;
    assert_eq!(put(&tea, "new price").await.expect(200)["lines"][0]["unit_price"], money(1_300), "a retry");

    pair.change_unseen(&tea, json!({"sellable": false})).await;
    put(&tea, "withdrawn").await.problem(409, "SKU_NOT_SELLABLE");
    pair.change_unseen(&tea, json!({"sellable": true})).await;
    put(&tea, "back on sale").await.expect(200);

    pair.hold().await;
    put(&pair.leader.sku("POT", 500, 10).await, "new SKU").await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_written_change_is_neither_rejected_nor_shown_with_old_rows() {
    let home = tempfile::tempdir().unwrap();
    let pair = LaggingPair::start(home.path()).await;
    let guest = Shopper::guest(&pair.leader).await;
    let email = |email: &str| change(&guest.cart, json!({"email": email})).key(email);

    pair.hold().await;
    guest.put(&pair.leader.sku("TEA", 500, 10).await, 1).await;
    assert_eq!(pair.send(&guest, email("ada@example.com")).await.expect(200)["lines"][0]["code"], "TEA");

    let pot = pair.leader.sku("POT", 500, 20).await;
    for ask in [email("bo@example.com"), guest.line(&pot, json!({"quantity": 1})).key("line")] {
        pair.check_written_while_held(&guest, &pot, ask.clone()).await;
        assert_eq!(pair.send(&guest, ask).await.expect(200)["lines"][1]["code"], "POT");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_cheapest_method_respects_choices_that_its_node_has_not_seen_yet() {
    let home = tempfile::tempdir().unwrap();
    let pair = LaggingPair::start(home.path()).await;
    let tea = pair.leader.sku("TEA", 500, 10).await;
    let standard = method(&pair.leader, "POST", "CN", 300).await;
    let express = method(&pair.leader, "AIR", "CN", 900).await;
    let destination = json!({"destination": address()});

    for (seen, unseen, expected) in [
        (json!({"email": "ada@example.com"}), destination.clone(), &standard),
        (destination, json!({"shipping_method_id": express}), &express),
    ] {
        let guest = Shopper::guest(&pair.leader).await;
        guest.put(&tea, 1).await;
        guest.send(change(&guest.cart, seen)).await.expect(200);
        pair.hold().await;
        guest.send(change(&guest.cart, unseen)).await.expect(200);

        let cheapest = change(&guest.cart, json!({"cheapest_shipping": true})).header("consistency", "bounded");
        let cart = pair.send(&guest, cheapest.key(&text(expected))).await.expect(200);
        assert_eq!(cart["shipping_method_id"], *expected);
    }
}
