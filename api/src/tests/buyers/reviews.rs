//! Reviews: who may write one, its moderation, where it is shown, and the request for it.

mod imported;

use agora_api_base::response::schema::merge;
use agora_api_people::privacy::{OldGuests, erase_due};
use agora_domain::time::DAY_MS;
use futures_util::future::join_all;

use super::{privacy::rows_with, *};
use crate::tests::{
    mailbox::Mailbox,
    reconciliations::shiftable_world,
    revocation::leader_and_follower,
    rules::check_fields,
    samples::{turned, two_colours},
    storefront::{open, page, product},
};

const REVIEWS: &str = "/api/v2/reviews";
const PUBLISHED: &str = "/api/v2/storefront/products/tea/reviews";

/// A shop that publishes reviews at once, with the product `tea` in two variants.
struct ReviewedShop {
    bench: Bench,
    tea: Value,
}

/// A guest's order.
struct Purchase {
    no: String,
    token: String,
    account: String,
}

fn removal(review: &Value) -> Ask {
    ask(Method::DELETE, &format!("{REVIEWS}/{}", text(&review["id"]))).header("if-match", "*")
}

fn moderation(review: &Value, action: &str, body: Value) -> Ask {
    post(&format!("{REVIEWS}/{}/{action}", text(&review["id"])), body)
}

fn publication(review: &Value) -> Ask {
    moderation(review, "publish", json!({})).header("if-match", &format!("\"v{}\"", review["version"]))
}

impl ReviewedShop {
    async fn start() -> Self {
        Self::of(Bench::with(Mailbox::config()).await).await
    }

    async fn of(bench: Bench) -> Self {
        let methods = json!({"payment_methods": ["balance", "cash_on_delivery"]});
        bench.write(patch("/api/v2/config/checkout", 1, methods)).await.expect(200);
        let tea = product(&bench, "Tea", &[(1_000, 50), (1_800, 50)], json!({"external_id": "48"})).await;
        let shop = Self { bench, tea };
        shop.set(json!({})).await;
        shop
    }

    async fn set(&self, settings: Value) {
        let settings = merge([json!({"enabled": true, "needs_approval": false}), settings]);
        self.bench
            .write(ask(Method::PUT, "/api/v2/settings/reviews").json(&settings).header("if-match", "*"))
            .await
            .expect(200);
    }

    async fn placed(&self, name: &str) -> Purchase {
        let cart = self.bench.write(new_cart().without("authorization")).await.expect(201);
        let guest = Shopper::new(&self.bench, text(&cart["token"]), &cart);
        guest.put(&text(&self.tea["variants"][1]["sku_id"]), 1).await;

        let body = json!({"email": format!("{name}@example.com"), "payment_provider": "cash_on_delivery", "address": address()});
        let order = guest.check_out(body).await.expect(201);
        Purchase { no: text(&order["order_no"]), token: text(&order["order_token"]), account: text(&order["user_id"]) }
    }

    async fn step(&self, bought: &Purchase, step: &str) {
        self.bench.write(post(&format!("/api/v2/orders/{}/{step}", bought.no), json!({}))).await.expect(200);
    }

    async fn shipped(&self, name: &str) -> Purchase {
        let bought = self.placed(name).await;
        self.step(&bought, "ship").await;
        bought
    }

    fn draft(&self, bought: &Purchase, fields: Value) -> Ask {
        post(REVIEWS, merge([json!({"order_no": bought.no, "product_id": self.tea["id"], "rating": 5}), fields]))
    }

    async fn review(&self, bought: &Purchase, fields: Value) -> Got {
        self.bench.write(with(self.draft(bought, fields), &bought.token)).await
    }

    async fn reviewable(&self, bought: &Purchase) -> Value {
        self.bench.send(with(get(&format!("/api/v2/orders/{}/reviewable", bought.no)), &bought.token)).await.expect(200)
    }

    async fn photo(&self, bought: &Purchase, width: u32) -> Got {
        let upload = ask(Method::POST, &format!("{REVIEWS}/photos?order_no={}", bought.no));
        self.bench.write(with(upload.bytes(turned(&two_colours(width, 4))), &bought.token)).await
    }

    async fn public(&self, path: &str) -> Value {
        self.bench.send(get(path).without("authorization")).await.expect(200)
    }

    /// Returns average and count, after checking that lists, the product and its reviews agree.
    async fn rating(&self) -> Value {
        let rating = self.public(PUBLISHED).await["rating"].clone();
        assert_eq!(self.public("/api/v2/storefront/products/tea").await["rating"], rating);
        assert_eq!(self.public("/api/v2/storefront/products").await["data"][0]["rating"], rating);
        json!([rating["average"], rating["count"]])
    }

    async fn html(&self, path: &str) -> String {
        page(&open(&self.bench, path).await, 200)
    }
}

/// woocommerce/woocommerce#28353 and AnthropicBots/compressor#1194: the server did not check the purchase.
#[tokio::test(flavor = "multi_thread")]
async fn only_the_buyer_of_a_shipped_product_reviews_it() {
    let shop = ReviewedShop::start().await;
    let bench = &shop.bench;
    let bought = shop.placed("first").await;
    shop.review(&bought, json!({})).await.problem(409, "INVALID_TRANSITION");
    shop.photo(&bought, 4).await.problem(409, "INVALID_TRANSITION");
    shop.step(&bought, "ship").await;

    let cup = product(bench, "Cup", &[(500, 5)], json!({})).await;
    shop.review(&bought, json!({"product_id": cup["id"]})).await.problem(409, "INVALID_TRANSITION");
    bench.write(shop.draft(&bought, json!({}))).await.problem(403, "FORBIDDEN");
    let (stranger, _) = Shopper::customer(bench, "other@example.com").await;
    stranger.send(shop.draft(&bought, json!({}))).await.problem(404, "NOT_FOUND");
    for bad in [json!({"rating": 0}), json!({"rating": 6}), json!({"rating": 4.5}), json!({"status": "PUBLISHED"})] {
        assert_eq!(shop.review(&bought, bad).await.status, 400);
    }

    let review = shop.review(&bought, json!({})).await.expect(201);
    check_fields(&review, json!({"is_verified": true, "status": "PUBLISHED", "author_name": ""}));
    stranger.send(removal(&review)).await.problem(404, "NOT_FOUND");
    bench.write(removal(&review)).await.problem(409, "INVALID_TRANSITION");
    let public = shop.public(PUBLISHED).await.to_string();
    assert!(!public.contains(&bought.no) && !public.contains(&bought.account), "{public}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_customer_reviews_goods_after_their_refund_and_an_erasure_removes_the_review() {
    let shop = ReviewedShop::start().await;
    let bench = &shop.bench;
    let (customer, account) = Shopper::customer(bench, "first@example.com").await;
    let adjust =
        |amount| post(&format!("/api/v2/wallets/{account}/adjust"), json!({"amount": money(amount), "reason": "Test"}));
    bench.write(adjust(1_000)).await.expect(200);
    customer.put(&text(&shop.tea["variants"][0]["sku_id"]), 1).await;
    let order = customer.check_out(json!({"payment_provider": "balance", "address": address()})).await.expect(201);
    let bought = Purchase { no: text(&order["order_no"]), token: customer.token.clone(), account: account.clone() };
    let pay = post(&format!("/api/v2/orders/{}/pay", bought.no), json!({"provider": "balance"}));
    customer.send(pay).await.expect(200);
    shop.step(&bought, "ship").await;
    bench.write(post("/api/v2/refunds", json!({"all": true, "order_no": bought.no}))).await.expect(201);

    let photo = shop.photo(&bought, 4).await.expect(201);
    shop.review(&bought, json!({"text": "Bitter leaves", "pictures": [photo["hash"]]})).await.expect(201);
    let export = customer.send(get("/api/v2/me/export")).await.expect(200);
    assert_eq!(export["orders"][0]["reviews"][0]["text"], "Bitter leaves");
    assert_eq!(export["photos"][0]["hash"], photo["hash"]);

    // liberusoftware/ecommerce-laravel#779: an erasure left reviews behind.
    bench.write(adjust(-1_000)).await.expect(200);
    bench.write(post(&format!("/api/v2/customers/{account}/erase"), json!({}))).await.expect(202);
    erase_due(&bench.state, bench.state.shop.wall_ms()).await.unwrap();
    assert_eq!(shop.rating().await, json!([null, null]));
    assert_eq!(open(bench, &text(&photo["url"])).await.status, 404);
    let changes = bench.send(get("/api/v2/changes?limit=1000")).await.expect(200).to_string();
    assert!(changes.contains("catalog.review.created") && !changes.contains("Bitter"), "{changes}");
}

#[tokio::test(flavor = "multi_thread")]
async fn stars_and_words_outlast_a_guest_until_somebody_requests_the_erasure() {
    let shop = ReviewedShop::of(Bench::without_jobs().await).await;
    let bench = &shop.bench;
    let bought = shop.shipped("first").await;
    let rejected = shop.shipped("second").await;
    let photo = shop.photo(&bought, 4).await.expect(201);
    let fields = json!({"text": "Bitter leaves", "author_name": "Pen name", "pictures": [photo["hash"]]});
    shop.review(&bought, fields).await.expect(201);
    let spam = shop.review(&rejected, json!({"text": "Cheap watches"})).await.expect(201);
    bench.write(moderation(&spam, "reject", json!({"reason": "SPAM"}))).await.expect(200);
    for purchase in [&bought, &rejected] {
        let payment = format!("/api/v2/orders/{}/confirm-payment", purchase.no);
        bench.write(post(&payment, json!({"provider": "cash_on_delivery"}))).await.expect(200);
        shop.step(purchase, "confirm-receipt").await;
    }

    let setting = ask(Method::PUT, "/api/v2/config/privacy").json(&json!({"guest_days": 30}));
    bench.write(setting.header("if-match", "*")).await.expect(200);
    let later_ms = bench.state.shop.wall_ms() + 40 * DAY_MS;
    OldGuests::default().close(&bench.state, later_ms).await.unwrap();
    erase_due(&bench.state, later_ms).await.unwrap();

    let left = shop.public(PUBLISHED).await;
    check_fields(
        &left["data"][0],
        json!({"text": "Bitter leaves", "author_name": "", "is_verified": true, "pictures": []}),
    );
    assert_eq!(left["rating"]["count"], 1);
    assert_eq!(rows_with(bench, &[b"Pen name", b"Cheap watches"]), [""; 0]);
    assert_eq!(open(bench, &text(&photo["url"])).await.status, 404);
    assert_ne!(shop.review(&bought, json!({})).await.status, 201);

    bench.write(post(&format!("/api/v2/customers/{}/erase", bought.account), json!({}))).await.expect(202);
    erase_due(&bench.state, later_ms).await.unwrap();
    assert_eq!(shop.public(PUBLISHED).await["rating"], Value::Null);
    assert_eq!(rows_with(bench, &[b"Bitter leaves"]), [""; 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_leader_counts_neither_a_repeated_nor_a_replaced_review_twice() {
    let home = tempfile::tempdir().unwrap();
    let (leader, follower) = leader_and_follower(home.path()).await;
    let old = ReviewedShop::of(leader).await;
    let first = old.shipped("first").await;
    let second = old.shipped("second").await;
    let request = with(old.draft(&first, json!({})), &first.token).key("once");
    let review = old.bench.write(request.clone()).await.expect(201);

    old.bench.state.shop.cluster().transfer_leader(Some(follower.state.node)).await.unwrap();
    let new = ReviewedShop { bench: follower, tea: old.tea.clone() };
    assert_eq!(new.bench.write(request).await.expect(201), review);
    old.review(&first, json!({"rating": 1})).await.expect(201);
    old.review(&second, json!({"rating": 4})).await.expect(201);
    assert_eq!(new.public(PUBLISHED).await["rating"]["by_stars"], json!([1, 0, 0, 1, 0]));
}

/// OpenBazaar/openbazaar-desktop#1019: a second click made a second review.
#[tokio::test(flavor = "multi_thread")]
async fn a_buyer_has_one_review_of_a_product_and_simultaneous_buyers_all_count() {
    let shop = ReviewedShop::start().await;
    let mut purchases = Vec::new();
    for name in ["first", "second", "third"] {
        purchases.push(shop.shipped(name).await);
    }
    let twice = purchases.iter().chain(&purchases).zip([5, 4, 4, 5, 4, 4]);
    join_all(twice.map(|(bought, rating)| shop.review(bought, json!({"rating": rating})))).await;
    assert_eq!(shop.rating().await, json!([4.3, 3]));

    let change =
        || shop.bench.write(with(shop.draft(&purchases[0], json!({"rating": 1})), &purchases[0].token).key("same"));
    assert_eq!(change().await.expect(201), change().await.expect(201));
    assert_eq!(shop.rating().await, json!([3.0, 3]));

    let again = shop.shipped("first").await;
    assert_eq!(shop.reviewable(&again).await["products"], json!([]));
    shop.review(&again, json!({})).await.problem(409, "INVALID_TRANSITION");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_shop_takes_one_review_from_a_mailbox_that_has_paid() {
    let shop = ReviewedShop::start().await;
    let first = shop.shipped("ada+0").await;
    let others = [shop.shipped("ada+1").await, shop.shipped("ada").await];
    let stranger = shop.shipped("bo").await;
    shop.bench.set_up().await;

    shop.review(&first, json!({})).await.problem(409, "INVALID_TRANSITION");
    for bought in others.iter().chain([&first, &stranger]) {
        let cash = json!({"provider": "cash_on_delivery"});
        shop.bench.write(post(&format!("/api/v2/orders/{}/confirm-payment", bought.no), cash)).await.expect(200);
    }
    shop.review(&first, json!({})).await.expect(201);
    shop.review(&stranger, json!({})).await.expect(201);
    for bought in &others {
        assert_eq!(shop.reviewable(bought).await["products"], json!([]));
        shop.review(bought, json!({})).await.problem(409, "INVALID_TRANSITION");
    }
}

/// mozilla/addons-server#1618 and Sunagatov/Iced-Latte#294: a deleted review stayed in the rating, or in that of lists.
/// woocommerce/woocommerce#27688: a comment by staff reset the count.
#[tokio::test(flavor = "multi_thread")]
async fn the_rating_follows_every_step_of_the_moderation() {
    let shop = ReviewedShop::start().await;
    let bench = &shop.bench;
    shop.set(json!({"needs_approval": true})).await;
    let bought = shop.shipped("first").await;
    let read = shop.review(&bought, json!({})).await.expect(201);
    assert_eq!(shop.rating().await, json!([null, null]));
    assert_eq!(bench.send(get("/api/v2/reports/tasks")).await.expect(200)["reviews_to_moderate"], 1);

    let changed = shop.review(&bought, json!({"rating": 2})).await.expect(201);
    bench.write(publication(&read)).await.problem(412, "VERSION_MISMATCH");
    let published = bench.write(publication(&changed)).await.expect(200);
    bench.write(publication(&published)).await.expect(200);
    bench.write(moderation(&read, "reply", json!({"text": "Sorry"}))).await.expect(200);
    assert_eq!(shop.rating().await, json!([2.0, 1]));
    assert_eq!(shop.public(PUBLISHED).await["data"][0]["reply"], "Sorry");

    // Neither a deletion nor a change gets a rejected review past the moderation.
    shop.set(json!({})).await;
    bench.write(moderation(&read, "reject", json!({"reason": "SPAM"}))).await.expect(200);
    assert_eq!(shop.reviewable(&bought).await["products"][0]["review"]["rejection_reason"], "SPAM");
    let corrected = shop.review(&bought, json!({})).await.expect(201);
    bench.write(with(removal(&read), &bought.token)).await.problem(409, "INVALID_TRANSITION");
    assert_eq!(shop.rating().await, json!([null, null]));

    bench.write(publication(&corrected)).await.expect(200);
    assert_eq!(shop.rating().await, json!([5.0, 1]));
    bench.write(with(removal(&read), &bought.token)).await.expect(200);
    assert_eq!(shop.rating().await, json!([null, null]));
    assert!(!shop.html("/p/tea").await.contains("aggregateRating"));
}

/// woocommerce/woocommerce#39505: scripts in reviews. PrestaShop/PrestaShop#14878 and #15184: stars were missing in
/// a list, and reviews after the page had changed. woocommerce/woocommerce#10440: a copy had the original's rating.
#[tokio::test(flavor = "multi_thread")]
async fn pages_show_reviews_as_text_and_say_how_they_are_checked() {
    let shop = ReviewedShop::start().await;
    let bench = &shop.bench;
    assert!(!shop.html("/").await.contains("out of 5"));
    let markup = "</script><script>alert(1)</script>";
    let fields = json!({"rating": 4, "title": markup, "text": markup, "author_name": markup});
    shop.review(&shop.shipped("first").await, fields).await.expect(201);

    let of_variant = format!("/p/tea?sku={}", text(&shop.tea["variants"][1]["sku_id"]));
    for path in ["/", "/search?q=tea", "/p/tea", &of_variant, "/p/tea?reviews=9&reviews_from=18446744073709551615"] {
        assert!(shop.html(path).await.contains("4.0 out of 5 stars"), "{path}");
    }
    let html = shop.html(&of_variant).await;
    assert!(html.contains("Verified purchase") && html.contains("How we check reviews"), "{html}");
    let described = html.split("application/ld+json\">").nth(1).and_then(|rest| rest.split("</script>").next());
    let described: Value = serde_json::from_str(described.unwrap()).unwrap();
    check_fields(&described["aggregateRating"], json!({"ratingValue": 4.0, "reviewCount": 1}));
    assert_eq!(described["review"][0]["reviewBody"], markup);

    let tea = format!("/api/v2/products/{}", text(&shop.tea["id"]));
    let copy = bench.write(post(&format!("{tea}/duplicate"), json!({}))).await.expect(201);
    let of_copy = format!("/api/v2/storefront/products/{}/reviews", text(&copy["id"]));
    bench.send(get(&of_copy)).await.problem(404, "NOT_FOUND");
    bench.write(post(&format!("/api/v2/products/{}/publish", text(&copy["id"])), json!({}))).await.expect(200);
    check_fields(&shop.public(&of_copy).await, json!({"data": [], "rating": null}));

    shop.set(json!({"enabled": false})).await;
    assert!(!shop.html("/p/tea").await.contains("out of 5"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_photo_is_public_only_while_its_own_buyers_review_is() {
    let shop = ReviewedShop::start().await;
    let bench = &shop.bench;
    bench.write(patch("/api/v2/config/aftersales", 1, json!({"private_photos": true}))).await.expect(200);
    let bought = shop.shipped("first").await;
    let hash = text(&shop.photo(&bought, 4).await.expect(201)["hash"]);
    let path = format!("/media/{hash}/160");
    shop.review(&shop.shipped("second").await, json!({"pictures": [hash]})).await.problem(404, "NOT_FOUND");
    assert_eq!(open(bench, &path).await.status, 404);

    let review = shop.review(&bought, json!({"pictures": [hash]})).await.expect(201);
    assert_eq!(open(bench, &path).await.status, 200);
    assert_eq!(shop.public(&format!("{PUBLISHED}?only=pictures")).await["data"][0]["id"], review["id"]);

    bench.write(moderation(&review, "reject", json!({"reason": "PERSONAL_DATA"}))).await.expect(200);
    assert_eq!(open(bench, &path).await.status, 404);
    assert_eq!(open(bench, &text(&review["picture_urls"][0])).await.status, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_time_for_a_review_ends_without_one_being_written() {
    let (world, clock) = shiftable_world();
    let shop = ReviewedShop::of(Bench::in_world(Mailbox::config(), world).await).await;
    shop.set(json!({"review_days": 2})).await;
    let bought = shop.shipped("first").await;
    shop.step(&bought, "confirm-receipt").await;

    clock.leap(&shop.bench, DAY_MS).await;
    assert_eq!(column(&shop.reviewable(&bought).await["products"], "title"), json!(["Tea"]));
    clock.leap(&shop.bench, DAY_MS + 60_000).await;
    assert_eq!(shop.reviewable(&bought).await, json!({"until": null, "products": []}));
    shop.review(&bought, json!({})).await.problem(409, "INVALID_TRANSITION");
    assert_eq!(shop.bench.send(get(REVIEWS)).await.expect(200)["data"], json!([]));
    shop.photo(&bought, 4).await.problem(409, "INVALID_TRANSITION");

    shop.set(json!({"review_days": 3})).await;
    let review = shop.review(&bought, json!({})).await.expect(201);
    clock.leap(&shop.bench, DAY_MS).await;
    shop.review(&bought, json!({"rating": 1})).await.problem(409, "INVALID_TRANSITION");
    shop.bench.write(with(removal(&review), &bought.token)).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_review_is_requested_only_from_a_willing_buyer_who_has_not_written_one() {
    let shop = ReviewedShop::start().await;
    let bench = &shop.bench;
    let amend = |path: &str, fields: Value| bench.write(change(path, fields).header("if-match", "*"));
    amend("/api/v2/settings", json!({"public_url": "https://shop.example"})).await.expect(200);
    let channel = json!({"service": "PREVIEW", "medium": "EMAIL", "name": "Mail"});
    bench.write(post("/api/v2/notification-channels", channel)).await.expect(201);
    let automation = json!({"name": "Ask", "trigger": "order.delivered", "steps": [{"action": "REQUEST_REVIEW"}]});
    bench.write(post("/api/v2/automations", automation)).await.expect(201);

    let done = shop.shipped("first").await;
    let without_consent = shop.shipped("second").await;
    let willing = shop.shipped("third").await;
    shop.review(&done, json!({})).await.expect(201);
    for bought in [&done, &willing] {
        amend(&format!("/api/v2/customers/{}", bought.account), json!({"accepts_marketing": true})).await.expect(200);
    }
    for bought in [&done, &without_consent, &willing] {
        shop.step(bought, "confirm-receipt").await;
    }

    let log = "/api/v2/notifications?scene=review.request&medium=EMAIL";
    bench.until(&format!("{log}&order_no={}", willing.no), |page| page["data"][0]["status"] == "SENT").await;
    let mails = bench.send(get(log)).await.expect(200);
    assert_eq!(column(&mails["data"], "status"), json!(["SENT"]));
    let mail = bench.send(get(&format!("/api/v2/notifications/{}", text(&mails["data"][0]["id"])))).await.expect(200);
    assert!(mail.to_string().contains(&format!("https://shop.example/o/{}", willing.no)), "{mail}");

    shop.set(json!({"requests_need_consent": false})).await;
    let undecided = shop.shipped("fourth").await;
    shop.step(&undecided, "confirm-receipt").await;
    bench.until(&format!("{log}&order_no={}", undecided.no), |page| page["data"][0]["status"] == "SENT").await;

    shop.set(json!({"enabled": false})).await;
    assert_eq!(bench.send(get("/api/v2/automations")).await.expect(200)["data"][0]["obstacle"], "REVIEWS_OFF");
}
