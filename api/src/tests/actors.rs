//! `/cluster/actors`: the busiest entities, with what the client may see of them.

use super::{sign_in::with, *};

const ACTORS: &str = "/api/v2/cluster/actors";

fn actor(name: &str) -> Ask {
    get(&format!("{ACTORS}/{name}"))
}

#[tokio::test(flavor = "multi_thread")]
async fn the_hot_sku_comes_first_and_shows_its_last_fifty_decisions() {
    let bench = Bench::start().await;
    let (hot, buyer) = (bench.sku("HOT", 500, 0).await, bench.account(0).await);
    bench.place_and_cancel_hundred(&buyer, &hot).await;
    bench.place(&buyer, &[(&hot, 101)]).await.expect(409);
    bench.sku("COLD", 500, 1).await;

    let top = bench.send(get(&format!("{ACTORS}?kind=sku&limit=1"))).await.expect(200);
    assert_eq!((&top["leader"], &top["data"][0]["id"]), (&json!(bench.state.node), &json!(hot)));
    assert!(top["data"][1].is_null());
    let shown = bench.send(actor("HOT")).await.expect(200);
    assert_eq!(shown["state"], json!({"name": "HOT", "on_hand": 100, "available": 100}));
    assert_eq!(shown["decisions"].as_array().unwrap().len(), 50);
    let last = ["result", "reason", "actor"].map(|name| text(&shown["decisions"][0][name]));
    assert_eq!(last, ["REFUSED", "OUT_OF_STOCK", "shop"]);

    for unknown in ["NONE", "%20", "%00", "99999999999999999999999", &hot.replace("sku_", "acc_")] {
        bench.send(actor(unknown)).await.problem(404, "NOT_FOUND");
    }
    for query in ["kind=claim", "limit=0"] {
        bench.send(get(&format!("{ACTORS}?{query}"))).await.expect(400);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn people_and_money_need_their_own_permissions() {
    let bench = Bench::start().await;
    let sku = bench.sku("A", 500, 5).await;
    let person = json!({"email": "lin@example.com", "password": "a long password of Lin", "name": "Lin Wei"});
    let session = bench.send(post("/api/v2/auth/register", person).without("authorization")).await.expect(201);
    let (buyer, token) = (text(&session["customer"]["id"]), text(&session["access_token"]));
    let placed = bench.place(&buyer, &[(&sku, 1)]).await.expect(201);
    let number = text(&placed["short_no"]);
    let state = bench.send(actor(&number)).await.expect(200)["state"].take();
    assert!(state["status"] == "CREATED" && state["timer_at"].is_string() && state["total"].is_null(), "{state}");
    let cancel =
        post(&format!("/api/v2/orders/{}/cancel", text(&placed["order_no"])), json!({"reason": "Lin Wei is away"}));
    bench.write(with(cancel, &token)).await.expect(200);

    assert!(!bench.send(get(ACTORS)).await.expect(200).to_string().contains("Lin Wei"));
    assert_eq!(bench.send(actor(&sku)).await.expect(200)["decisions"][0]["actor"], "customer");
    assert_eq!(bench.send(actor(&buyer)).await.expect(200)["state"], json!({}));
    bench.send(with(actor(&buyer), &token)).await.expect(403);

    let (_, password) = bench.staff("ada@example.com", "OWNER").await;
    let (owner, _) = bench.sign_in("ada@example.com", &password).await;
    assert_eq!(bench.send(with(actor(&buyer), &owner)).await.expect(200)["state"]["name"], "Lin Wei");
    let shown = bench.send(with(actor(&number), &owner)).await.expect(200);
    assert_eq!((&shown["state"]["total"], &shown["decisions"][0]["actor_label"]), (&money(500), &json!("Lin Wei")));
}
