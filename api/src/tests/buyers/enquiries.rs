//! The contact form.

use super::{
    super::{
        console::load,
        mailbox::{Mailbox, STAFF_ADDRESS},
    },
    notified_scenes::{newest, prepare},
    *,
};
use crate::LimitsConfig;

const PATH: &str = "/api/v2/enquiries";

fn enquiry(text: &str) -> Ask {
    post(PATH, json!({"name": "Ada", "email": "ada@example.com", "text": text})).without("authorization")
}

async fn turn_on(bench: &Bench) {
    let look = ask(Method::PUT, "/api/v2/config/look").json(&json!({"contact": {"form": true}}));
    bench.write(look.header("if-match", "*")).await.expect(200);
}

async fn open_ones(bench: &Bench) -> Value {
    bench.send(get(&format!("{PATH}?open=1"))).await.expect(200)["data"].take()
}

async fn perform(bench: &Bench, enquiry: &Value, action: &str) {
    bench.write(post(&format!("{PATH}/{}/{action}", text(&enquiry["id"])), json!({}))).await.expect(200);
}

// PrestaShop/PrestaShop#16689
#[tokio::test(flavor = "multi_thread")]
async fn an_enquiry_is_stored_once_and_waits_for_staff_in_a_shop_without_mail() {
    let bench = Bench::start().await;
    bench.send(enquiry("Tea?")).await.problem(404, "NOT_FOUND");
    assert_eq!(load(&bench, Method::GET, "/contact", &[]).await.status, 404);

    turn_on(&bench).await;
    assert_eq!(load(&bench, Method::GET, "/contact", &[]).await.status, 200);
    bench.send(enquiry(" \n")).await.problem(400, "VALIDATION_FAILED");
    let words = "<b>Tea</b>\r\n(*) 茶?";
    for _ in 0..2 {
        bench.send(enquiry(words)).await.expect(202);
    }
    let stored = open_ones(&bench).await;
    assert_eq!(column(&stored, "text"), json!([words]));
    assert_eq!(bench.send(get("/api/v2/reports/tasks")).await.expect(200)["enquiries_open"], 1);

    perform(&bench, &stored[0], "close").await;
    bench.send(enquiry(words)).await.expect(202);
    perform(&bench, &stored[0], "reopen").await;
    assert_eq!(column(&open_ones(&bench).await, "text"), json!([words, words]));
}

// PrestaShop/PrestaShop#8828, shopware/shopware#4436
#[tokio::test(flavor = "multi_thread")]
async fn spam_is_rejected_after_five_and_causes_one_mail_that_goes_only_to_staff() {
    let limits = LimitsConfig { new_accounts_per_hour: 100, ..LimitsConfig::default() };
    let bench = Bench::with(ApiConfig { limits, ..Mailbox::config() }).await;
    prepare(&bench, 1_000).await;
    turn_on(&bench).await;
    for (number, status) in [202, 202, 202, 202, 202, 429].into_iter().enumerate() {
        bench.send(enquiry(&format!("Cheap pills {number}")).from("203.0.113.1")).await.expect(status);
    }

    let (recipient, mail) = newest(&bench, "EMAIL", "ops.alert", 1).await;
    assert_eq!(recipient, STAFF_ADDRESS);
    assert!(mail.contains("/console/#/enquiries") && !mail.contains("pills"), "{mail}");

    for spam in open_ones(&bench).await.as_array().unwrap() {
        perform(&bench, spam, "close").await;
    }
    bench.send(enquiry("Tea?").from("203.0.113.2")).await.expect(202);
    newest(&bench, "EMAIL", "ops.alert", 2).await;
    let sent = bench.send(get("/api/v2/notifications?medium=EMAIL")).await.expect(200);
    assert_eq!(column(&sent["data"], "recipient"), json!([STAFF_ADDRESS, STAFF_ADDRESS]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sender_without_an_account_is_erased_through_a_new_customer() {
    let bench = Bench::start().await;
    turn_on(&bench).await;
    bench.send(enquiry("Tea?")).await.expect(202);

    let sender = post("/api/v2/customers", json!({"name": "Ada", "email": "ada@example.com"}));
    let id = text(&bench.write(sender).await.expect(201)["id"]);
    bench.write(post(&format!("/api/v2/customers/{id}/erase"), json!({}))).await.expect(202);
    bench.until(PATH, |page| page["data"] == json!([])).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn support_reads_an_enquiry_but_not_its_address() {
    let bench = Bench::start().await;
    turn_on(&bench).await;
    bench.send(enquiry("Tea?")).await.expect(202);
    let (_, password) = bench.staff("bob@example.com", "SUPPORT").await;
    let (token, _) = bench.sign_in("bob@example.com", &password).await;

    let one = format!("{PATH}/{}", text(&open_ones(&bench).await[0]["id"]));
    for path in [PATH, one.as_str()] {
        let shown = bench.send(with(get(path), &token)).await.expect(200).to_string();
        assert!(shown.contains("Tea?") && !shown.contains("ada@"), "{shown}");
    }

    let events = bench.until("/api/v2/changes?types=buyers.enquiry.created", |page| page["data"][0].is_object()).await;
    assert!(!events.to_string().contains("ada@"), "{events}");
}
