//! What a shop with a full disk refuses, and what it continues.

use agora_api_base::endpoint::disk_guard::CONTINUING;
use agora_fake_providers::Brand;

use super::{
    provider_bench::ProviderBench,
    samples::{turned, two_colours},
    sign_in::with,
    *,
};

async fn leave_free(bench: &Bench, disk: &MemDisk, mib: u64, is_guarded: bool) {
    disk.set_free_bytes(mib << 20);
    let is_measured = |status: &Value| {
        status["members"][0]["disk"]["free_bytes"] == mib << 20
            && bench.state.shop.cluster().is_disk_guarded() == is_guarded
    };
    bench.until("/api/v2/cluster/status", is_measured).await;
}

/// elastic/elasticsearch #42559: the block outlived its cause. ovh/public-cloud-roadmap #141: a warning
/// first, and deleting must stay possible.
#[tokio::test(flavor = "multi_thread")]
async fn a_full_disk_refuses_new_work_settles_payments_and_resumes() {
    let disk = MemDisk::new();
    let shop = ProviderBench::in_world(Brand::Stripe, World::real(Arc::new(disk.clone()))).await;
    let (sku, account) = (shop.sku("TEA", 1_000, 5).await, shop.account(0).await);
    let (_, password) = shop.staff("ada@example.com", "WAREHOUSE").await;
    let place = |key| post("/api/v2/orders", order(&account, &[(&sku, 1)])).key(key);
    let upload = |key| ask(Method::POST, "/api/v2/files?name=a").bytes(turned(&two_colours(8, 8))).key(key);
    let table = "Type,SKU,Name,Regular price\nsimple,B,Book,5\n";
    let import = |key| ask(Method::POST, "/api/v2/imports?currency=CNY").bytes(table).key(key);

    leave_free(&shop, &disk, 300, false).await;
    assert_eq!(shop.send(get("/api/v2/reports/tasks")).await.expect(200)["disk_space"], "low");
    let order_no = text(&shop.send(place("early")).await.expect(201)["order_no"]);
    let file = shop.send(upload("early")).await.expect(201);
    let started = shop.send(import("early")).await.expect(202);
    // No picture is deleted while an import runs.
    assert_eq!(shop.ended(&started).await["counts"]["created"], 1);

    leave_free(&shop, &disk, 200, true).await;
    let cart = post("/api/v2/carts", json!({})).without("authorization");
    for refused in [place("late"), upload("late"), import("late"), cart] {
        let got = shop.write(refused).await;
        let problem = got.problem(507, "DISK_GUARD");
        assert_eq!((&problem["applied"], got.header("retry-after")), (&json!(false), Some("30")));
        assert!(text(&problem["detail"]).contains("node 1 has 200 MiB free"), "{problem}");
    }
    assert_eq!(shop.send(place("early")).await.expect(201)["order_no"], order_no);
    assert_eq!(shop.send(upload("early")).await.expect(201)["id"], file["id"]);
    assert_eq!(shop.send(import("early")).await.expect(202)["id"], started["id"]);
    shop.send(get("/readyz")).await.expect(200);
    assert_eq!(shop.send(get("/healthz")).await.expect(200)["status"], "degraded");
    assert!(String::from_utf8_lossy(&shop.send(get("/metrics")).await.body).contains("\nagora_disk_guard 1\n"));
    let (token, _) = shop.sign_in("ada@example.com", &password).await;
    assert_eq!(shop.send(with(get("/api/v2/reports/tasks"), &token)).await.expect(200)["disk_space"], "full");
    let pay = post("/api/v2/payments?wait=30s", json!({"order_no": order_no, "provider": "stripe"}));
    let pay_no = text(&shop.write(pay).await.expect(201)["pay_no"]);
    assert_eq!(shop.deliver(&shop.fake.pay(&pay_no)).await.status, 200);
    shop.until(&format!("/api/v2/orders/{order_no}"), |order| order["status"] == "PAID").await;
    shop.write(ask(Method::DELETE, &format!("/api/v2/files/{}", text(&file["id"])))).await.expect(200);

    leave_free(&shop, &disk, 300, true).await;
    shop.send(place("late")).await.problem(507, "DISK_GUARD");
    leave_free(&shop, &disk, 400, false).await;
    shop.send(place("late")).await.expect(201);
    assert_eq!(shop.stock(&sku).await, (5, 2, 3));
}

#[test]
fn every_route_that_continues_has_exactly_one_write() {
    let all = endpoints();
    for path in CONTINUING {
        assert_eq!(all.iter().filter(|one| one.path == path && one.method != Method::GET).count(), 1, "{path}");
    }
}
