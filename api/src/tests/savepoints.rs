//! Lists that start from their files. Damaged and foreign files are tested in `agora-views`.

use std::{fs, time::Duration};

use agora_views::{FeedView, Follower, ShopTables, ViewHome};
use tempfile::TempDir;

use super::*;

const PATIENCE: Duration = Duration::from_secs(60);

pub struct ListFiles(TempDir);

impl Default for ListFiles {
    fn default() -> Self {
        Self(tempfile::tempdir().unwrap())
    }
}

impl ListFiles {
    fn home(&self, interval: Duration) -> Option<ViewHome> {
        Some(ViewHome { dir: self.0.path().to_owned(), interval })
    }

    /// The shop then writes a savepoint after each change.
    pub fn added_to(&self, config: ApiConfig) -> ApiConfig {
        ApiConfig { views: self.home(Duration::ZERO), ..config }
    }

    /// Returns a view that writes only its first savepoint.
    pub fn follower(&self, bench: &Bench) -> Follower<ShopTables> {
        Follower::new(bench.state.shop.clone(), self.home(Duration::MAX))
    }

    /// Waits for a savepoint, and until a file has a text or, without `has`, until none has it.
    pub async fn wait_for(&self, text: &str, has: bool) {
        let began = std::time::Instant::now();
        loop {
            let mut files = fs::read_dir(self.0.path()).unwrap().flatten().flat_map(|file| fs::read(file.path()));
            if self.0.path().join("savepoint").exists()
                && files.any(|bytes| String::from_utf8_lossy(&bytes).contains(text)) == has
            {
                return;
            }
            assert!(began.elapsed() < PATIENCE, "{text} in the files: expected {has}");
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }
}

/// Checks that a view equals one that is built from the rows.
pub async fn check_tables(bench: &Bench, follower: &Follower<ShopTables>) {
    let (rows, mut expected) = (bench.state.shop.read_local().unwrap(), ShopTables::default());
    rows.visit_entities(|entity| expected.load(entity)).unwrap();
    follower.reach(rows.index(), PATIENCE).await;
    follower.read(|tables, _| assert_eq!(*tables, expected)).unwrap();
}

/// github.com/kurrent-io/KurrentDB/issues/2270: a part of a projection was stale after a stop and a start.
#[tokio::test(flavor = "multi_thread")]
async fn products_have_the_stock_that_was_ordered_after_the_savepoint() {
    let (bench, files) = (Bench::start().await, ListFiles::default());
    let create = async |title: &str| {
        let variant = json!({"code": title, "price": money(100), "on_hand": 9});
        let product = json!({"title": title, "status": "ACTIVE", "variants": [variant]});
        text(&bench.write(post("/api/v2/products", product)).await.expect(201)["variants"][0]["sku_id"])
    };
    let (mug, account) = (create("Mug").await, bench.account(1_000).await);
    let first = files.follower(&bench);
    check_tables(&bench, &first).await;
    files.wait_for("Mug", true).await;
    drop(first);

    bench.place(&account, &[(&mug, 4), (&create("Plate").await, 1)]).await.expect(201);
    let second = files.follower(&bench);
    check_tables(&bench, &second).await;
    second
        .read(|tables, _| {
            let units = |text| tables.products.find(text, 9).map(|found| found.available_units).collect::<Vec<_>>();
            assert_eq!((units("mugs"), units("plate"), tables.low_count()), (vec![5], vec![8], 1));
        })
        .unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn running_restarted_and_new_lists_need_no_archive() {
    let (bench, files) = (Bench::start().await, ListFiles::default());
    let (sku, account) = (bench.sku("TEA", 100, 9).await, bench.account(1_000).await);
    let first = files.follower(&bench);
    check_tables(&bench, &first).await;
    files.wait_for("TEA", true).await;
    drop(first);
    let running = &bench.state.tables;
    check_tables(&bench, running).await;
    let trade = async {
        for _ in 0..3 {
            bench.place(&account, &[(&sku, 1)]).await.expect(201);
            bench.archive_feed().await.fail();
        }
    };
    // A view does not advance while it is read.
    tokio::task::block_in_place(|| running.read(|_, _| tokio::runtime::Handle::current().block_on(trade))).unwrap();
    for follower in [running, &files.follower(&bench), &Follower::new(bench.state.shop.clone(), None)] {
        check_tables(&bench, follower).await;
    }
}

/// orientechnologies/orientdb#1086: after a restart, an index returned what a document had been.
#[tokio::test(flavor = "multi_thread")]
async fn products_that_changed_after_their_file_are_found_as_they_are_now() {
    let bench = Bench::start().await;
    let files = ListFiles::default();
    let read = |name: &str| fs::read(files.0.path().join(name)).ok();
    let start = async || {
        bench.account(1).await;
        let before = read("savepoint");
        let follower = files.follower(&bench);
        check_tables(&bench, &follower).await;

        let began = std::time::Instant::now();
        while read("savepoint") == before {
            assert!(began.elapsed() < PATIENCE, "no new savepoint");
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        let texts = ["mug", "bowl", "盘子", "茶碗"];
        follower.read(|tables, _| texts.map(|text| tables.products.find(text, 9).count())).unwrap()
    };
    let create = async |title: &str, code: &str| {
        let product = json!({"title": title, "variants": [{"code": code, "price": money(100)}]});
        text(&bench.write(post("/api/v2/products", product)).await.expect(201)["id"])
    };
    let translation = |id: &str| format!("/api/v2/translations/{id}/zh-CN");
    let translate = async |id: &str, name: &str| {
        let request = ask(Method::PUT, &translation(id)).json(&json!({"name": name}));
        bench.write(request.header("if-match", "\"v0\"")).await;
    };

    let mug = create("Mug", "A").await;
    let plate = create("Plate", "B").await;
    translate(&plate, "盘子").await;
    assert_eq!(start().await, [1, 0, 1, 0]);
    let copy = read("products").unwrap();

    let rename = ask(Method::PATCH, &format!("/api/v2/products/{mug}")).json(&json!({"title": "Bowl"}));
    bench.write(rename.header("if-match", "*")).await.expect(200);
    bench.write(ask(Method::DELETE, &translation(&plate)).header("if-match", "*")).await;
    translate(&mug, "茶碗").await;
    for source in ["the feed", "the savepoint"] {
        assert_eq!(start().await, [0, 1, 0, 1], "changes from {source}");
        assert_eq!(read("products").unwrap(), copy);
    }

    fs::write(files.0.path().join("products"), &copy[1..]).unwrap();
    assert_eq!(start().await, [0, 1, 0, 1]);
}
