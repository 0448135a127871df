//! `/cluster/actors`: the busiest entities, from any node, with what the client may see of them.

use super::{revocation::leader_and_follower, sign_in::with, *};

const ACTORS: &str = "/api/v2/cluster/actors";

fn actor(name: &str) -> Ask {
    get(&format!("{ACTORS}/{name}"))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_follower_shows_the_hot_sku_and_its_last_fifty_decisions() {
    let dir = tempfile::tempdir().unwrap();
    let (leader, follower) = leader_and_follower(dir.path()).await;
    let (hot, buyer) = (leader.sku("HOT", 500, 0).await, leader.account(0).await);
    leader.place_and_cancel_hundred(&buyer, &hot).await;
    leader.place(&buyer, &[(&hot, 101)]).await.expect(409);
    leader.sku("COLD", 500, 1).await;

    let top = follower.send(get(&format!("{ACTORS}?kind=sku&limit=1"))).await.expect(200);
    assert_eq!((&top["leader"], &top["data"][0]["id"]), (&json!(leader.state.node), &json!(hot)));
    assert!(top["data"][1].is_null());
    let shown = follower.send(actor("HOT")).await.expect(200);
    assert_eq!(shown["state"], json!({"name": "HOT", "on_hand": 100, "available": 100}));
    assert_eq!(shown["decisions"].as_array().unwrap().len(), 50);
    let last = ["result", "reason", "actor"].map(|name| text(&shown["decisions"][0][name]));
    assert_eq!(last, ["REFUSED", "OUT_OF_STOCK", "shop"]);

    for unknown in ["NONE", "%20", "%00", "99999999999999999999999", &hot.replace("sku_", "acc_")] {
        follower.send(actor(unknown)).await.problem(404, "NOT_FOUND");
    }
    for query in ["kind=claim", "limit=0"] {
        follower.send(get(&format!("{ACTORS}?{query}"))).await.expect(400);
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
