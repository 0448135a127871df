//! Promise: a buyer's e-mails say what gift cards have paid and received, and until when a card is valid.

use super::*;

impl CardShop {
    pub(super) async fn with_all_mails() -> Self {
        let shop = Self::open().await;
        set_address(&shop.bench).await;
        let channel = json!({"service": "PREVIEW", "medium": "EMAIL", "name": "Mail"});
        shop.post("notification-channels", channel).await.expect(201);
        shop
    }

    /// Places a guest's order of 20.00, of which a card pays 3.00. Returns its number and the ending of the code.
    async fn place_with_card(&self) -> (String, String) {
        let guest = Shopper::guest(&self.bench).await;
        guest.put(&self.tea, 2).await;
        let checkout = json!({"email": "ada@example.com", "payment_provider": "gift_card"});
        let number = text(&guest.check_out(checkout).await.expect(201)["order_no"]);

        let code = self.issue(300).await;
        self.redeem(&number, &code).await.expect(200);
        (number, code[15..].to_owned())
    }

    async fn choose_transfer(&self, number: &str) {
        self.post("payments", json!({"order_no": number, "provider": "bank_transfer"})).await.expect(201);
    }

    async fn confirm_transfer(&self, number: &str) {
        self.post(&format!("orders/{number}/confirm-payment"), json!({"provider": "bank_transfer"})).await.expect(200);
    }

    /// Waits for an e-mail of a scene, and returns its text.
    pub(super) async fn mail_of(&self, scene: &str) -> String {
        let path = format!("/api/v2/notifications?status=SENT&medium=EMAIL&scene={scene}");
        let page = self.bench.until(&path, |page| page["data"][0].is_object()).await;
        text(&self.read(&format!("notifications/{}", text(&page["data"][0]["id"]))).await["content"]["text"])
    }
}

/// Asserts that one line has both the amount and the words.
#[track_caller]
fn assert_says(mail: &str, amount: &str, words: &str) {
    assert!(mail.lines().any(|line| line.contains(amount) && line.contains(words)), "{mail}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refund_to_cards_names_each_card_and_promises_no_days() {
    let shop = CardShop::with_all_mails().await;
    let (number, ending) = shop.place_with_card().await;
    shop.confirm_transfer(&number).await;
    shop.refund(&number, json!({"lines": [{"line_id": 1, "quantity": 2}], "to": "GIFT_CARD"})).await.expect(201);

    for scene in ["refund.succeeded", "order.cancelled"] {
        let mail = shop.mail_of(scene).await;
        assert_says(&mail, "3.00", &format!("is back on your gift card ending in {ending}."));
        assert_says(&mail, "17.00", "is on a new gift card. Its code comes in a separate e-mail.");
        assert!(!mail.contains("working days"), "{mail}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_providers_part_of_a_refund_takes_days() {
    let shop = CardShop::with_all_mails().await;
    let (number, ending) = shop.place_with_card().await;
    shop.pay_online(&number).await;
    shop.cancel(&number).await.expect(200);

    let mail = shop.mail_of("refund.succeeded").await;
    assert_says(&mail, "3.00", &format!("ending in {ending}."));
    assert_says(&mail, "17.00", "working days");
    assert_eq!(mail.matches("working days").count(), 1, "{mail}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_cancellation_of_an_unpaid_order_names_the_refilled_card() {
    let shop = CardShop::with_all_mails().await;
    let (number, ending) = shop.place_with_card().await;
    shop.choose_transfer(&number).await;
    shop.cancel(&number).await.expect(200);

    assert_says(&shop.mail_of("order.cancelled").await, "3.00", &format!("ending in {ending}."));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_mails_about_a_payment_name_the_share_of_cards() {
    let shop = CardShop::with_all_mails().await;
    let (number, _) = shop.place_with_card().await;
    shop.choose_transfer(&number).await;

    let mail = shop.mail_of("order.bank_details").await;
    assert_says(&mail, "17.00", "Please transfer");
    assert_says(&mail, "3.00", "of the total was paid by gift card.");

    shop.confirm_transfer(&number).await;
    assert_says(&shop.mail_of("order.paid").await, "3.00", "of the total was paid by gift card.");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_imported_card_says_that_it_replaces_the_old_one_and_is_found_by_its_ending() {
    let shop = CardShop::with_all_mails().await;
    let file =
        format!("Last characters,Balance,Currency,Email,Note\nab12,7.00,CNY,ada@example.com,{}\n", "ü".repeat(500));
    assert_eq!(counts(&shop.bench.import("", file.as_str()).await), [1, 0, 0, 0]);

    assert!(shop.mail(1).await.contains("replaces your gift card from the former shop"));
    let note = text(&shop.read("gift-cards?last_characters=ab12").await["data"][0]["note"]);
    assert!(note.starts_with("Former code: …AB12 · ü"), "{note}");
    assert_eq!(note.chars().count(), 500);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_card_that_expires_at_midnight_is_valid_until_its_last_day() {
    let shop = CardShop::with_all_mails().await;
    shop.set(Method::PATCH, "settings", json!({"time_zone": "Europe/Berlin"})).await;

    for (count, expires_at, until) in
        [(1, "2099-01-01T23:00:00Z", "2099-01-01"), (2, "2099-01-01T11:00:00Z", "2099-01-01 12:00 CET")]
    {
        let card = json!({"amount": money(500), "email": "ada@example.com", "expires_at": expires_at});
        shop.post("gift-cards", card).await.expect(201);
        let mail = shop.mail(count).await;
        assert!(mail.contains(&format!("It is valid until {until}.")) && !mail.contains("former shop"), "{mail}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sold_card_is_not_in_the_parcel() {
    let shop = CardShop::with_all_mails().await;
    let guest = Shopper::guest(&shop.bench).await;
    guest.put(&shop.tea, 2).await;
    guest.put(&shop.card, 1).await;
    let number = text(&guest.check_out(as_guest()).await.expect(201)["order_no"]);
    shop.post(&format!("orders/{number}/pay"), json!({"provider": "mock"})).await.expect(200);
    shop.post(&format!("orders/{number}/ship"), json!({})).await.expect(200);

    let mail = shop.mail_of("order.shipped").await;
    assert!(mail.contains("\n2 × ") && !mail.contains("\n1 × "), "{mail}");
    assert!(!shop.mail_of("order.paid").await.contains("paid by gift card"));
}
