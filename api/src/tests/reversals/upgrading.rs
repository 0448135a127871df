//! Payments and refunds in a cluster that cannot store reversals yet, because its upgrade is not finished.

use agora_apply::Machine;
use agora_domain::FULFILMENT_LEVEL;
use agora_raft::{Clock, FOUNDED_GENERATION, found_node, founding_members};
use agora_storage::{
    LogPosition,
    entry::{EntryBuilder, EntryHeader, EntryKind},
};

use super::{files::compare, *};

/// Writes the disk of a node whose cluster an earlier release has founded.
pub fn found_at_level(world: &World, feature_level: u32) {
    let at = |index| LogPosition { index, term: 1 };
    found_node(&*world.disk, "test", 7, 1, 1, at(2)).unwrap();
    let rows = world.disk.create_rows(FOUNDED_GENERATION).unwrap();
    let mut machine = Machine::open(&*rows).unwrap();
    let me = Member { id: 1, peer_addr: "127.0.0.1:0".to_owned(), http_addr: "127.0.0.1:0".to_owned() };
    machine.apply_membership(&*rows, at(1), &founding_members(&[me])).unwrap();
    let kind = EntryKind::Fence;
    let log_time_ms = world.clock.wall_ms();
    let header = EntryHeader { kind, reign: 0, term: 1, node: 1, sequence: 1, log_time_ms, feature_level, count: 0 };
    machine.apply_entry(&*rows, at(2), &EntryBuilder::new().finish(header)).unwrap();
    rows.sync().unwrap();
}

impl Bench {
    /// Starts a shop whose upgrade from this feature level is not finished.
    pub async fn at_level(feature_level: u32) -> Self {
        let world = World::real(Arc::new(MemDisk::new()));
        found_at_level(&world, feature_level);
        Self::in_world(ApiConfig::default(), world).await
    }
}

pub async fn upgrading_shop(brand: Brand) -> ProviderBench {
    let (world, clock) = reconciliations::world_at_dawn();
    found_at_level(&world, FULFILMENT_LEVEL);
    let shop = ProviderBench::in_world(brand, world).await;
    shop.fake.set_clock(clock.wall_ms());
    shop
}

#[tokio::test]
async fn a_window_with_a_refund_of_the_shop_matches_during_an_upgrade() {
    for brand in [Brand::Wechat, Brand::Alipay, Brand::Stripe] {
        let shop = upgrading_shop(brand).await;
        let sale = Sale::paid(&shop, brand).await;
        sale.step("cancel", json!({})).await.expect(200);
        sale.refund_reaches("SUCCEEDED").await;
        assert_eq!(sale.query().await["status"], "REFUNDED");
        let (_, window) = compare(&shop, brand.name(), "window", "1h").await;
        assert!(window["status"] == "MATCHED" && window["result"]["matched"] == 2, "{window}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_works_during_an_upgrade_and_is_recorded_after_it() {
    let shop = upgrading_shop(Brand::Stripe).await;
    assert_eq!(shop.send(get("/api/v2/exports/stock")).await.status, 200);
    shop.state.shop.cluster().finish_upgrade().await.unwrap();
    assert_eq!(shop.send(get("/api/v2/exports/prices")).await.status, 200);
    let trail = shop.send(get("/api/v2/audit?topic_in=exports")).await.expect(200);
    assert!(trail["data"][0]["changes"][0]["name"] == "prices.csv" && trail["data"][1].is_null(), "{trail}");
}

#[tokio::test]
async fn a_dispute_is_booked_when_its_callback_is_repeated_after_the_upgrade() {
    let shop = upgrading_shop(Brand::Stripe).await;
    let sale = Sale::paid(&shop, Brand::Stripe).await;
    let opened = shop.fake.dispute(&sale.pay_no, "needs_response");
    assert_eq!((shop.deliver(&opened).await.status, sale.state().await.as_str()), (503, "PAID 0"));
    shop.state.shop.cluster().finish_upgrade().await.unwrap();
    sale.deliver(&opened).await;
    assert_eq!(sale.state().await, "ON_HOLD 0");
}

#[tokio::test]
async fn no_import_starts_during_an_upgrade() {
    let shop = upgrading_shop(Brand::Stripe).await;
    let start = ask(Method::POST, "/api/v2/imports?currency=CNY").bytes("SKU,Name,Price\nT-1,Tea,9.90\n");
    shop.write(start).await.problem(503, "UPGRADING");
    shop.state.metrics.count_responses([0; 2], &mut |_, route, status, count, _| {
        assert!((route, status) != ("/api/v2/imports", 503) || count == 0, "it spends the budget of errors");
    });
}

#[tokio::test(flavor = "multi_thread")]
async fn graphql_reads_before_the_upgrade_is_finished() {
    let shop = upgrading_shop(Brand::Alipay).await;
    let sku = shop.sku("OOLONG", 100, 3).await;
    let query = json!({"query": format!("{{ stock(skuId: {sku:?}) {{ onHand }} }}")});
    assert_eq!(shop.send(post("/api/v2/graphql", query)).await.expect(200), json!({"data": {"stock": {"onHand": 3}}}));
}
