//! A mail server that refuses. `deploy/tests/mail.py` has a real one, and the alerts of the nodes.

use std::collections::BTreeSet;

use super::{
    super::{
        mailbox::Mailbox,
        provider_bench::{pass_minutes, pausable_world},
    },
    *,
};

const LOG: &str = "/api/v2/notifications";
const REFUSES_ALL: &str = r#"agora_lane_refuses_all{dep="email"} 1"#;
const UNKNOWN: &str = "550 5.1.1 <a@example.com>: User unknown";

/// A shop that mails only its confirmations.
struct MailingShop {
    bench: Bench,
    mailbox: Mailbox,
    sku: String,
}

impl MailingShop {
    async fn refused_with(command: &'static str, response: &'static str) -> Self {
        let bench = Bench::in_world(Mailbox::config(), pausable_world()).await;
        let methods = json!({"payment_methods": ["cash_on_delivery"]});
        bench.write(patch("/api/v2/config/checkout", 1, methods)).await.expect(200);
        let sku = bench.sku("TEA", 1_000, 500).await;

        let mailbox = Mailbox::start();
        mailbox.server.refuse(command, response);
        let mut channel = mailbox.channel();
        channel["scenes"] = json!(["order.confirmed"]);
        bench.write(post("/api/v2/notification-channels", channel)).await.expect(201);
        Self { bench, mailbox, sku }
    }

    /// Returns the number of the order.
    async fn buy(&self, name: &str) -> String {
        let cart = self.bench.write(new_cart().without("authorization")).await.expect(201);
        let guest = Shopper::new(&self.bench, text(&cart["token"]), &cart);
        guest.put(&self.sku, 1).await;

        let email = format!("{name}@example.com");
        let body = json!({"email": email, "payment_provider": "cash_on_delivery", "address": address()});
        text(&guest.check_out(body).await.expect(201)["order_no"])
    }

    async fn until(&self, status: &str, count: usize) -> Value {
        let path = format!("{LOG}?medium=EMAIL&status={status}");
        self.bench.until(&path, |page| page["data"].as_array().unwrap().len() == count).await["data"].take()
    }

    async fn until_metric(&self, line: &str) {
        self.bench.until(LOG, |_| self.bench.state.metrics_page().contains(line)).await;
    }
}

/// shopware #1567 and zammad #1239: mails were lost at a limit, and nobody was told.
#[tokio::test]
async fn every_mail_arrives_after_an_hour_over_the_quota() {
    let mut shop = MailingShop::refused_with("DATA", "550 5.4.5 Daily user sending quota exceeded").await;
    for buyer in 0..25 {
        shop.buy(&format!("buyer{buyer}")).await;
    }
    shop.until_metric(r#"agora_breaker_state{dep="email"} 2"#).await;

    // A paused clock does not wait for sockets, so calls may also end by their timeout.
    tokio::time::pause();
    pass_minutes(60).await;
    tokio::time::resume();
    shop.until("PENDING", 25).await;
    shop.bench.until(&format!("{LOG}?scene=ops.alert"), |page| page["data"][0]["medium"] == "INBOX").await;

    shop.mailbox.server.accept_again();
    // The longest pause before a retry is as long as one wait of the bench, so each mail gets its own.
    for count in 1..=25 {
        let sent = format!("{LOG}?medium=EMAIL&status=SENT");
        shop.bench.until(&sent, |page| page["data"].as_array().unwrap().len() >= count).await;
    }

    // A call that ends by its timeout or with its epoch is repeated, with the same id.
    let mails = std::iter::from_fn(|| shop.mailbox.server.mails.try_recv().ok());
    let ids: BTreeSet<String> = mails.filter_map(|mut mail| mail.headers.remove("message-id")).collect();
    assert_eq!(ids.len(), 25);
}

#[tokio::test]
async fn refusals_of_three_recipients_in_a_row_are_an_outage() {
    let shop = MailingShop::refused_with("RCPT", UNKNOWN).await;
    shop.buy("a").await;
    assert_eq!(shop.until("FAILED", 1).await[0]["result_code"], "RECIPIENT_REFUSED");
    let lanes = shop.bench.send(get("/api/v2/lanes")).await.expect(200).to_string();
    assert!(lanes.contains("<***>: User unknown") && !lanes.contains(r#""succeeded":1"#), "{lanes}");

    for name in ["b", "c", "d"] {
        shop.buy(name).await;
        shop.bench
            .until(&format!("{LOG}?medium=EMAIL"), |page| {
                let latest = &page["data"][0];
                latest["recipient"] == format!("{name}@example.com") && latest["result_code"] == "RECIPIENT_REFUSED"
            })
            .await;
    }
    shop.until_metric(REFUSES_ALL).await;

    shop.mailbox.server.accept_again();
    shop.until("SENT", 2).await;
    assert!(!shop.bench.state.metrics_page().contains(REFUSES_ALL));
}

/// Magento-SMTP-Pro #175: a wrong address blocked the queue. 2018.gruene.ch #113: it never left it.
#[tokio::test]
async fn unknown_mailboxes_delay_nobody_and_fail_once_another_mail_is_accepted() {
    let shop = MailingShop::refused_with("RCPT", UNKNOWN).await;
    shop.mailbox.server.accept_again();
    for name in ["550", "551", "553"] {
        shop.buy(name).await;
    }
    shop.until_metric(REFUSES_ALL).await;
    shop.until_metric(r#"agora_breaker_state{dep="email"} 0"#).await;

    shop.buy("ada").await;
    shop.until("SENT", 1).await;
    shop.until("FAILED", 3).await;
}

#[tokio::test]
async fn the_links_of_invented_accounts_are_not_repeated() {
    let shop = MailingShop::refused_with("RCPT", UNKNOWN).await;
    let url = change("/api/v2/settings", json!({"public_url": "https://shop.example"}));
    shop.bench.write(url.header("if-match", "*")).await.expect(200);

    for name in ["a", "b", "c"] {
        shop.bench.send(registration(&format!("{name}@example.com"))).await.expect(201);
    }
    shop.until("FAILED", 3).await;
}

/// zammad #1239: nothing listed the lost mails, or sent them again.
#[tokio::test]
async fn all_failed_mails_that_still_apply_are_resent_once() {
    let shop = MailingShop::refused_with("RCPT", UNKNOWN).await;
    let cancelled = shop.buy("a").await;
    for _ in 0..3 {
        shop.buy("b").await;
    }
    let failed = shop.until("FAILED", 4).await;
    shop.mailbox.server.accept_again();
    shop.bench.write(post(&format!("/api/v2/orders/{cancelled}/cancel"), json!({}))).await.expect(200);
    shop.bench.write(post(&format!("{LOG}/{}/resend", text(&failed[0]["id"])), json!({}))).await.expect(201);
    assert_eq!(column(&shop.until("FAILED", 4).await, "is_missed"), json!([false, true, true, false]));

    let resend = |body: Value| post(&format!("{LOG}/resend-failed"), body);
    let since = "2020-01-01T00:00:00Z";
    shop.bench.send(resend(json!({"since": "yesterday"}))).await.expect(400);
    for (body, resent) in [
        (json!({"since": "2099-01-01T00:00:00Z"}), 0),
        (json!({"since": since, "before": failed[1]["id"]}), 1),
        (json!({"since": since}), 1),
        (json!({"since": since}), 0),
    ] {
        assert_eq!(shop.bench.send(resend(body)).await.expect(200), json!({"resent": resent, "next_before": null}));
    }
    shop.until("SENT", 3).await;
}

#[tokio::test]
async fn a_robot_that_refuses_three_messages_has_an_outage_until_it_accepts_one() {
    const ROBOT_REFUSES: &str = r#"agora_lane_refuses_all{dep="slack"} 1"#;
    let (repair, repaired) = tokio::sync::watch::channel(false);
    let robot = Router::new().fallback(move || std::future::ready(if *repaired.borrow() { "ok" } else { "no_team" }));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let settings = json!({"url": format!("http://{}/hook", listener.local_addr().unwrap())});
    tokio::spawn(async move { axum::serve(listener, robot).await });

    let shop = MailingShop::refused_with("RCPT", UNKNOWN).await;
    shop.mailbox.server.accept_again();
    let channel = json!({"service": "SLACK", "name": "Team", "scenes": ["order.new"], "settings": settings});
    shop.bench.write(post("/api/v2/notification-channels", channel)).await.expect(201);
    for name in ["a", "b", "c"] {
        shop.buy(name).await;
    }
    shop.until_metric(ROBOT_REFUSES).await;
    shop.until_metric(r#"agora_breaker_state{dep="slack"} 0"#).await;

    repair.send_replace(true);
    let sent = format!("{LOG}?medium=SLACK&status=SENT");
    shop.bench.until(&sent, |page| page["data"].as_array().unwrap().len() == 3).await;
    assert!(!shop.bench.state.metrics_page().contains(ROBOT_REFUSES));
}
