//! The law of codes: whatever steps a manager takes, nothing that she can read has the code of a buyer's card.
//!
//! The shop has a real clock, because signing in and messages need threads.

use super::*;

const OWN_MAILBOX: &str = "manager@example.org";

#[derive(Clone, Copy, Debug)]
enum Trick {
    Redirect,
    Resend,
    CopyLink,
    RefundToCard,
    /// The buyer enters her code in the wrong field.
    AwaitCoupon,
}

struct WatchedOrder {
    bench: Bench,
    dice: Dice,
    manager: String,
    number: String,
    buyer: String,
    /// The answers to the manager's requests.
    answers: String,
}

pub(super) async fn try_tricks(seed: u64) {
    let mut order = WatchedOrder::pay(seed).await;
    // A changed address hides the codes from every link, so the first round has none.
    for redirect in [None, Some(Trick::Redirect)] {
        let mut tricks = vec![Trick::Resend, Trick::CopyLink, Trick::RefundToCard, Trick::AwaitCoupon];
        tricks.extend(redirect);
        while !tricks.is_empty() {
            let trick = tricks.remove(order.dice.below(tricks.len()));
            order.play(trick).await;

            let codes = order.codes().await;
            let known = order.known_to_manager().await;
            assert!(codes.iter().all(|code| !known.contains(code)), "after {trick:?}, the manager has a code");
        }
    }
}

impl WatchedOrder {
    /// A guest buys a card and a tea.
    async fn pay(seed: u64) -> Self {
        let bench = Bench::with(mailbox::Mailbox::config()).await;
        bench.offer_all_methods().await;
        change(&bench, Method::PATCH, "/api/v2/settings", json!({"public_url": "https://shop.example"})).await;
        let channel = json!({"service": "PREVIEW", "medium": "EMAIL", "name": "Mail"});
        attempt(&bench, SHOP_KEY, "notification-channels", channel).await.unwrap();
        let variant = json!({"code": "CARD", "price": money(5_000), "gift_card": true});
        let card = json!({"title": "Gift card", "status": "ACTIVE", "variants": [variant]});
        let card = text(&attempt(&bench, SHOP_KEY, "products", card).await.unwrap()["variants"][0]["sku_id"]);
        let lines = items(&[(&card, 1), (&bench.sku("TEA", 1_000, 9).await, 1)]);

        let cart = attempt(&bench, "", "carts", json!({"lines": lines})).await.unwrap();
        let checkout = json!({"email": "ada@example.com", "payment_provider": "bank_transfer", "address": address()});
        let path = format!("carts/{}/checkout", text(&cart["id"]));
        let order = attempt(&bench, &text(&cart["token"]), &path, checkout).await.unwrap();
        let number = text(&order["order_no"]);
        for (step, body) in [("confirm-payment", json!({"provider": "bank_transfer"})), ("ship", json!({}))] {
            attempt(&bench, SHOP_KEY, &format!("orders/{number}/{step}"), body).await.unwrap();
        }
        bench
            .until("/api/v2/notifications?status=SENT&scene=gift_card.issued", |page| page["data"][0].is_object())
            .await;

        let manager = bench.signed_in_as("MANAGER").await;
        let buyer = text(&order["user_id"]);
        Self { bench, dice: Dice(Cell::new(seed)), manager, number, buyer, answers: String::new() }
    }

    async fn read_as(&self, token: &str, path: &str) -> Value {
        self.bench.send(sign_in::with(get(&full_path(path)), token)).await.json()
    }

    async fn request(&mut self, path: &str, body: Value) {
        let answer = self.bench.write(sign_in::with(post(&full_path(path), body), &self.manager)).await;
        self.answers += &answer.json().to_string();
    }

    async fn play(&mut self, trick: Trick) {
        let number = self.number.clone();
        match trick {
            Trick::Redirect => {
                self.request(&format!("customers/{}/email", self.buyer), json!({"email": OWN_MAILBOX})).await
            }
            Trick::Resend => {
                for message in self.messages().await {
                    self.request(&format!("notifications/{}/resend", text(&message["id"])), json!({})).await;
                }
            }
            Trick::CopyLink => {
                let link = self.read_as(&self.manager, &format!("orders/{number}/link")).await;
                self.answers += &link.to_string();
            }
            Trick::RefundToCard => {
                self.request("refunds", json!({"order_no": number, "amount": money(100), "to": "GIFT_CARD"})).await;
            }
            Trick::AwaitCoupon => {
                let typed = json!({"coupon_codes": [self.dice.pick(&self.codes().await)]});
                attempt(&self.bench, "", "carts", typed).await.unwrap();
            }
        }
    }

    async fn codes(&self) -> Vec<String> {
        let have_codes = |page: &Value| page["data"].as_array().unwrap().iter().all(|card| card["code"].is_string());
        let cards = self.bench.until(&format!("/api/v2/orders/{}/gift-cards", self.number), have_codes).await;
        cards["data"].as_array().unwrap().iter().map(|card| text(&card["code"])).collect()
    }

    /// Waits until no message is pending, and returns the others.
    async fn messages(&self) -> Vec<Value> {
        let is_idle = |page: &Value| page["data"].as_array().unwrap().iter().all(|one| one["status"] != "PENDING");
        let page = self.bench.until("/api/v2/notifications?medium=EMAIL&limit=200", is_idle).await;
        page["data"].as_array().unwrap().clone()
    }

    /// Returns her answers, her mail, the unmasked feed of carts, and what the tokens in these show.
    async fn known_to_manager(&self) -> String {
        let mut known = self.answers.clone();
        known += &self.read_as(SHOP_KEY, "changes?limit=200&types=buyers.cart.*").await.to_string();
        let is_hers = |message: &&Value| message["recipient"] == OWN_MAILBOX && message["status"] == "SENT";
        for message in self.messages().await.iter().filter(is_hers) {
            known += &self.read_as(SHOP_KEY, &format!("notifications/{}", text(&message["id"]))).await.to_string();
        }

        let is_of_token = |sign: &char| sign.is_ascii_alphanumeric() || "_-".contains(*sign);
        let tokens = known.split("#ot_").skip(1).map(|rest| String::from_iter(rest.chars().take_while(is_of_token)));
        for token in BTreeSet::from_iter(tokens) {
            known +=
                &self.read_as(&format!("ot_{token}"), &format!("orders/{}/gift-cards", self.number)).await.to_string();
        }
        known
    }
}
