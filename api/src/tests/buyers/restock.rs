//! "Tell me when it is back". The clock is paused, so a minute without an e-mail takes no time.

use std::time::Duration;

use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    kinds::{Notification, RestockAction, RestockRequest, Scene},
};
use agora_domain::{Command, buyers::Customer, document::DocumentId, messages::Medium, time::Timestamp};

use super::{
    super::{
        console::load,
        mailbox::Mailbox,
        provider_bench::{pass_minutes, pausable_world},
    },
    *,
};
use crate::LimitsConfig;

const REQUESTS: &str = "/api/v2/stock/requests";
const MAILS: &str = "/api/v2/notifications?scene=stock.back&limit=200";
const ADA: &str = "ada@example.com";
const TOKEN: &str = "a token that Ada chose";

pub(super) async fn set_address(bench: &Bench) {
    let settings = json!({"public_url": "https://shop.example", "language": "en", "further_languages": ["de"]});
    bench.write(change("/api/v2/settings", settings).header("if-match", "*")).await.expect(200);
}

async fn mailing_shop(config: ApiConfig) -> Bench {
    let bench = Bench::in_world(config, pausable_world()).await;
    set_address(&bench).await;
    let channel = json!({"service": "PREVIEW", "medium": "EMAIL", "name": "Mail"});
    bench.write(post("/api/v2/notification-channels", channel)).await.expect(201);
    bench
}

/// Returns the path of a new product, and its SKUs, which have no stock.
async fn sold_out(bench: &Bench, title: &str, count: usize) -> (String, Vec<String>) {
    let variant = |at| json!({"code": format!("{title}-{at}"), "price": money(1_000), "options": [format!("{at}")]});
    let variants: Vec<Value> = (0..count).map(variant).collect();
    let body = json!({"title": title, "status": "ACTIVE", "options": ["Size"], "variants": variants});
    let product = bench.write(post("/api/v2/products", body)).await.expect(201);
    let skus = product["variants"].as_array().unwrap().iter().map(|variant| text(&variant["sku_id"]));
    (format!("/api/v2/products/{}", text(&product["id"])), skus.collect())
}

fn request(sku: &str, email: &str, token: &str) -> Ask {
    post(REQUESTS, json!({"sku_id": sku, "email": email, "token": token})).without("authorization")
}

fn withdrawal(token: &str) -> Ask {
    post(&format!("{REQUESTS}/withdraw"), json!({"token": token})).without("authorization")
}

/// Requests an e-mail, and lets time pass, so that the next request is a later one.
async fn wait_for(bench: &Bench, sku: &str, email: &str) {
    bench.send(request(sku, email, TOKEN)).await.expect(202);
    tokio::time::sleep(Duration::from_millis(2)).await;
}

async fn demand(bench: &Bench, query: &str) -> Value {
    bench.send(get(&format!("/api/v2/stock/demand{query}"))).await.expect(200)["data"].take()
}

/// Returns the e-mails that have been sent a minute later.
async fn sent(bench: &Bench) -> Value {
    pass_minutes(1).await;
    bench.send(get(&format!("{MAILS}&status=SENT"))).await.expect(200)["data"].take()
}

/// aimeos/ai-client-html #55: the stock of another variant caused the e-mail. magento2 #1699: no
/// e-mail after new stock. PrestaShop #34358: none for a variant. magento2 #10997 and #23063: it was not
/// in the language of the request.
#[tokio::test(start_paused = true)]
async fn one_mail_links_to_the_variant_that_is_back() {
    let bench = mailing_shop(Mailbox::config()).await;
    let (_, skus) = sold_out(&bench, "pen", 2).await;
    for email in [ADA, "Ada+pens@example.com"] {
        bench.send(request(&skus[1], email, TOKEN).header("accept-language", "de")).await.expect(202);
    }
    bench.receive(&[(&skus[0], 5)]).await.expect(200);
    assert_eq!(sent(&bench).await, json!([]));
    for _ in 0..2 {
        bench.receive(&[(&skus[1], 5)]).await.expect(200);
        assert_eq!(column(&sent(&bench).await, "recipient"), json!([ADA]));
    }
    let path = format!("/api/v2/notifications/{}", text(&sent(&bench).await[0]["id"]));
    let content = text(&bench.send(get(&path)).await.expect(200)["content"]["text"]);
    assert!(!content.contains("back in stock") && sent(&bench).await[0]["language"] == "de", "{content}");
    let link = content.split_whitespace().find_map(|word| word.strip_prefix("https://shop.example/p/")).unwrap();
    let moved = load(&bench, Method::GET, &format!("/p/{link}"), &[]).await;
    let target = moved.header("location").unwrap();
    assert!(target.contains("/p/pen?") && target.contains(&skus[1]) && link.ends_with("&lang=de"), "{target}");
    assert_eq!(demand(&bench, "").await, json!([]));
    assert!(!bench.send(get("/api/v2/changes?limit=200")).await.expect(200).to_string().contains(ADA));
}

/// magento2 #30017: an e-mail about a product that was disabled.
#[tokio::test(start_paused = true)]
async fn a_cancellation_a_bundles_part_and_an_activation_bring_a_sku_back() {
    let bench = mailing_shop(Mailbox::config()).await;
    let ((_, skus), (paused, lone)) = (sold_out(&bench, "tea", 2).await, sold_out(&bench, "pot", 1).await);
    let cup = bench.sku("CUP", 500, 1).await;
    let policy = ask(Method::PUT, &format!("/api/v2/skus/{}/policy", skus[1]));
    bench.write(policy.json(&json!({"bundle": items(&[(&cup, 2)])})).header("if-match", "*")).await.expect(200);
    bench.receive(&[(&skus[0], 1)]).await.expect(200);
    let order = bench.place(&bench.account(0).await, &[(&skus[0], 1)]).await.expect(201);
    for sku in [&skus[0], &skus[1], &lone[0]] {
        wait_for(&bench, sku, ADA).await;
    }
    let status = |status: &str| change(&paused, json!({"status": status})).header("if-match", "*");
    bench.write(status("DRAFT")).await.expect(200);
    bench.receive(&[(&lone[0], 9)]).await.expect(200);
    assert_eq!(sent(&bench).await, json!([]));

    bench.write(post(&format!("/api/v2/orders/{}/cancel", text(&order["order_no"])), json!({}))).await.expect(200);
    assert_eq!(column(&sent(&bench).await, "about_id"), json!([skus[0]]));
    bench.receive(&[(&cup, 1)]).await.expect(200);
    assert_eq!(sent(&bench).await[0]["about_id"], skus[1]);
    bench.write(status("ACTIVE")).await.expect(200);
    assert_eq!(sent(&bench).await[0]["about_id"], lone[0]);
}

#[tokio::test(start_paused = true)]
async fn the_oldest_requests_hear_first_of_a_single_unit() {
    let bench = mailing_shop(Mailbox::config()).await;
    let (_, skus) = sold_out(&bench, "pen", 2).await;
    wait_for(&bench, &skus[0], ADA).await;
    for number in 0..7 {
        wait_for(&bench, &skus[1], &format!("buyer{number}@example.com")).await;
    }
    let ranking = demand(&bench, "").await;
    assert_eq!((column(&ranking, "waiting"), &ranking[0]["sku_code"]), (json!([7, 1]), &json!("pen-1")));
    assert_eq!(column(&demand(&bench, &format!("?sku_id={}", skus[0])).await, "waiting"), json!([1]));
    bench.receive(&[(&skus[1], 1)]).await.expect(200);
    let first = column(&sent(&bench).await, "recipient");
    assert!(first.as_array().unwrap().len() == 5 && !first.to_string().contains(['5', '6']), "{first}");
    pass_minutes(10).await;
    assert_eq!(sent(&bench).await.as_array().unwrap().len(), 7);
}

#[tokio::test(start_paused = true)]
async fn a_mail_about_what_is_sold_out_again_is_dropped_and_its_request_waits_on() {
    let bench = mailing_shop(Mailbox::config()).await;
    let (_, skus) = sold_out(&bench, "pen", 1).await;
    wait_for(&bench, &skus[0], ADA).await;
    // The job has seen a unit that an order then took.
    let (shop, list) = (&bench.state.shop, RestockRequest::of_mailbox(Customer::mailbox_id(ADA)));
    let (id, _) = shop.read_local().unwrap().latest::<RestockRequest>(list).unwrap().unwrap();
    let mail = Notification {
        address: Some(ADA.into()),
        about_id: Some(skus[0].clone()),
        detail: Some(DocumentId::<RestockRequest>::from(id).to_string()),
        ..Notification::new(Scene::StockBack, Medium::Email, bench.state.lineage().unwrap(), shop.wall_ms())
    };
    let notify = RestockAction::Notify { at: Timestamp::clamped(shop.wall_ms()) }.on(id, None);
    let write = write_once(&bench.state, Command::Documents(vec![notify, mail.create()]));
    accepted(shop.submit(write, tokio::time::Instant::now() + Duration::from_secs(10)).await.unwrap()).unwrap();
    bench.until(MAILS, |page| page["data"][0]["status"] == "DROPPED").await;
    assert_eq!(demand(&bench, "").await[0]["waiting"], 1);
    bench.receive(&[(&skus[0], 1)]).await.expect(200);
    assert_eq!(column(&sent(&bench).await, "recipient"), json!([ADA]));
}

#[tokio::test(start_paused = true)]
async fn a_flood_for_one_address_causes_few_writes() {
    let limits = LimitsConfig { new_accounts_per_hour: 2, ..LimitsConfig::default() };
    let bench = mailing_shop(ApiConfig { limits, ..Mailbox::config() }).await;
    let (_, skus) = sold_out(&bench, "pen", 25).await;
    pass_minutes(1).await;
    let before = bench.state.shop.metrics().transactions;
    let flood = (0..200).map(|at| bench.send(request(&skus[at % 25], &format!("ada+{at}@example.com"), TOKEN)));
    for got in futures_util::future::join_all(flood).await {
        assert!([202, 409, 503].contains(&got.status), "{}", got.json());
    }
    pass_minutes(1).await;
    // Before it counts, each accepted request waits for an empty transaction. The others write nothing.
    assert_eq!(bench.state.shop.metrics().transactions - before, 2 * 20);
    bench.send(request(&skus[0], ADA, "the token of a stranger")).await.problem(409, "LIMIT_EXCEEDED");
    for (at, status) in [202, 202, 429].into_iter().enumerate() {
        bench.send(request(&skus[at], "bob@example.com", TOKEN).from("203.0.113.7")).await.expect(status);
    }
}

/// Returns the tokens in the e-mails that ask for a confirmation, the newest first.
async fn confirmation_tokens(bench: &Bench) -> Vec<String> {
    pass_minutes(1).await;
    let page = bench.send(get("/api/v2/notifications?scene=stock.confirm&status=SENT")).await.expect(200);

    let mut tokens = Vec::new();
    for mail in page["data"].as_array().unwrap() {
        let whole = bench.send(get(&format!("/api/v2/notifications/{}", text(&mail["id"])))).await.expect(200);
        let content = text(&whole["content"]["text"]);
        tokens.push(content.split_once("#notify=").unwrap().1.split_whitespace().next().unwrap().to_owned());
    }
    tokens
}

/// Shopify/hydrogen #2919: the API ignored the setting. mc-magento2 #163: two e-mails asked for one
/// confirmation. openprescribing #1048: the response did not say that one was needed.
#[tokio::test(start_paused = true)]
async fn only_an_address_that_has_confirmed_its_requests_hears_of_a_product() {
    let bench = mailing_shop(Mailbox::config()).await;
    bench.write(patch("/api/v2/config/stock", 1, json!({"requests_need_confirmation": true}))).await.expect(200);
    let (_, skus) = sold_out(&bench, "pen", 3).await;
    let confirm = |token: &str| post(&format!("{REQUESTS}/confirm"), json!({"token": token})).without("authorization");
    for (sku, email) in [(&skus[0], ADA), (&skus[0], ADA), (&skus[1], "ada+1@example.com")] {
        assert_eq!(bench.send(request(sku, email, TOKEN)).await.expect(202)["needs_confirmation"], true);
    }
    let tokens = confirmation_tokens(&bench).await;
    assert_eq!(tokens.len(), 1);

    wait_for(&bench, &skus[0], "bob@example.com").await;
    bench.receive(&[(&skus[0], 5)]).await.expect(200);
    bench.send(confirm(TOKEN)).await.problem(410, "LINK_EXPIRED");
    assert_eq!(sent(&bench).await, json!([]));
    assert_eq!(demand(&bench, "").await, json!([]));

    for _ in 0..2 {
        bench.send(confirm(&tokens[0])).await.expect(202);
        assert_eq!(column(&sent(&bench).await, "recipient"), json!([ADA]));
    }
    wait_for(&bench, &skus[2], ADA).await;
    assert_eq!(confirmation_tokens(&bench).await.len(), 3);
    assert_eq!(column(&demand(&bench, "").await, "sku_id"), json!([skus[1]]));
}

/// magento2 #22814 and #35550: a withdrawal was confirmed, but the request stayed.
#[tokio::test(start_paused = true)]
async fn only_its_own_token_withdraws_a_request() {
    let bench = mailing_shop(Mailbox::config()).await;
    let (_, skus) = sold_out(&bench, "pen", 1).await;
    wait_for(&bench, &skus[0], ADA).await;
    let strangers = "the token of a stranger";
    bench.send(request(&skus[0], ADA, strangers)).await.expect(202);
    for (token, left) in [(strangers, json!([1])), (TOKEN, json!([])), (TOKEN, json!([]))] {
        bench.send(withdrawal(token)).await.expect(202);
        assert_eq!(column(&demand(&bench, "").await, "waiting"), left);
    }
    bench.receive(&[(&skus[0], 1)]).await.expect(200);
    assert_eq!(sent(&bench).await, json!([]));
}

/// PrestaShop/ps_emailalerts #153: a request was accepted for a product that was in stock.
/// PrestaShop #10248: the form of a sold-out variant stayed for those in stock.
#[tokio::test(flavor = "multi_thread")]
async fn only_a_shop_with_mail_offers_it_and_the_mail_withdraws_the_other_requests() {
    let (bench, mut mailbox) = (Bench::with(Mailbox::config()).await, Mailbox::start());
    let (_, skus) = sold_out(&bench, "pen", 2).await;
    let has_form = async |sku: &str| {
        let page = load(&bench, Method::GET, &format!("/p/pen?sku={sku}"), &[]).await;
        String::from_utf8_lossy(&page.body).contains("tell-me.js")
    };
    set_address(&bench).await;
    assert!(!has_form(&skus[0]).await);
    bench.send(request(&skus[0], ADA, TOKEN)).await.problem(409, "MAIL_UNAVAILABLE");
    mailbox.connect(&bench).await;
    bench.send(request(&bench.sku("LOOSE", 100, 0).await, ADA, TOKEN)).await.expect(404);
    for bad in [request("pen", ADA, TOKEN), request(&skus[0], "ada", TOKEN), request(&skus[0], ADA, "short")] {
        bench.send(bad).await.expect(400);
    }
    for sku in &skus {
        wait_for(&bench, sku, ADA).await;
    }
    bench.receive(&[(&skus[0], 1)]).await.expect(200);
    assert!(!has_form(&skus[0]).await && has_form(&skus[1]).await);
    bench.send(request(&skus[0], ADA, TOKEN)).await.problem(409, "INVALID_TRANSITION");

    let mail = mailbox.next_mail().await;
    let token = mail.text.split_once("#stop=").unwrap().1.split_whitespace().next().unwrap();
    let logged = bench.send(get(MAILS)).await.expect(200);
    let logged = bench.send(get(&format!("/api/v2/notifications/{}", text(&logged["data"][0]["id"])))).await;
    assert!(!logged.expect(200).to_string().contains(token));
    bench.send(withdrawal(token)).await.expect(202);
    assert_eq!(demand(&bench, "").await, json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_mail_program_unsubscribes_with_one_click_and_a_scanner_of_links_does_not() {
    let bench = Bench::with(Mailbox::config()).await;
    let mut mailbox = Mailbox::start();
    set_address(&bench).await;
    let mut channel = mailbox.channel();
    channel["scenes"] = json!(["stock.back"]);
    bench.write(post("/api/v2/notification-channels", channel)).await.expect(201);
    let (_, skus) = sold_out(&bench, "pen", 2).await;
    for sku in &skus {
        wait_for(&bench, sku, ADA).await;
    }
    bench.receive(&[(&skus[0], 1)]).await.expect(200);

    let headers = mailbox.next_mail().await.headers;
    assert_eq!(headers["list-unsubscribe-post"], "List-Unsubscribe=One-Click");
    let path = headers["list-unsubscribe"].strip_prefix("<https://shop.example").unwrap().trim_end_matches('>');
    let opened = bench.send(get(path).without("authorization")).await;
    assert!(opened.header("refresh").unwrap().starts_with("0; url=/account#stop="));
    assert_eq!(column(&demand(&bench, "").await, "sku_id"), json!([skus[1]]));

    let click = |path: &str| {
        ask(Method::POST, path).without("authorization").header("content-type", "application/x-www-form-urlencoded")
    };
    bench.send(click(&format!("{path}x"))).await.problem(410, "LINK_EXPIRED");
    bench.send(click(path)).await.expect(202);
    assert_eq!(demand(&bench, "").await, json!([]));
}
