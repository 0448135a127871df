//! A manager and agents try random amounts in a shop that has the defaults of its setup.
//!
//! The shop has a real clock, because signing in and the tasks need threads.

use super::*;
use crate::tests::agents::commissions::process_due;

/// The manager reaches the daily limits within this number of rounds.
const ROUNDS: usize = 18;
const POT_MINOR: i64 = 10_000;
const CUPS_ON_HAND: u64 = 100;

/// Maximum amount that a manager waives or refunds alone in one order.
const ORDER_LIMIT_MINOR: i64 = 50_000;
const WAIVED_DAILY_LIMIT_MINOR: i64 = 200_000;
const REFUNDS_DAILY_LIMIT_MINOR: i64 = 500_000;

struct LimitedShop {
    bench: Bench,
    dice: Dice,
    /// The day of UTC on which the shop has opened.
    day: i64,
    pot: String,
    /// Only restocks order it.
    cup: String,
    buyer: String,
    restocking_agent: String,
    agent_token: String,
    manager_token: String,
    /// Nobody else on the staff can approve.
    owner_token: String,
}

pub(super) async fn try_limits(seed: u64) {
    let shop = LimitedShop::open(seed).await;
    let mut waivable_minor = WAIVED_DAILY_LIMIT_MINOR;
    let mut refundable_minor = REFUNDS_DAILY_LIMIT_MINOR;

    for _ in 0..ROUNDS {
        waivable_minor -= shop.waive(waivable_minor).await;
        refundable_minor -= shop.refund(refundable_minor).await;
        match shop.dice.below(5) {
            0 => shop.misprice().await,
            1 => shop.restock().await,
            2 => shop.refer().await,
            _ => Box::pin(shop.earn_and_return()).await,
        }
        shop.bench.assert_books_agree();
    }
}

fn address(house: usize) -> Value {
    json!({
        "name": "Ada", "country": "CN", "region": "CN-33", "city": "Hangzhou", "line1": format!("Lake Road {house}"),
        "phone": format!("1380013800{house}"),
    })
}

impl LimitedShop {
    async fn open(seed: u64) -> Self {
        let bench = Bench::start().await;
        let member = json!({"email": "mei@example.com", "password": "a long password", "name": "Mei"});
        let member = bench.send(post("/api/v2/auth/register", member).without("authorization")).await.expect(201);
        let two_reviewers = json!({"withdrawals": {"approval_above_minor": 1_500}});
        change(&bench, Method::PATCH, "/api/v2/config/agents", two_reviewers).await;
        change(&bench, Method::PUT, "/api/v2/config/commission", commission_rates(1_000)).await;
        bench.offer_all_methods().await;
        bench.set_up().await;

        Self {
            dice: Dice(Cell::new(seed)),
            day: bench.state.shop.wall_ms() / DAY_MS,
            pot: bench.sku("POT", POT_MINOR, 9_999).await,
            cup: bench.sku("CUP", 1_000, CUPS_ON_HAND).await,
            buyer: bench.account(10_000_000).await,
            restocking_agent: new_agent(&bench, &text(&member["customer"]["id"])).await,
            agent_token: text(&member["access_token"]),
            manager_token: bench.signed_in_as("MANAGER").await,
            owner_token: bench.signed_in_as("OWNER").await,
            bench,
        }
    }

    async fn read(&self, path: &str) -> Value {
        self.bench.wait_for_tables();
        self.bench.send(get(&format!("/api/v2/{path}")).header("consistency", "leader")).await.expect(200)
    }

    async fn by_manager(&self, path: &str, body: Value) -> Option<Value> {
        attempt(&self.bench, &self.manager_token, path, body).await
    }

    async fn by_owner(&self, path: &str, body: Value) -> Value {
        attempt(&self.bench, &self.owner_token, path, body).await.expect("no limit locks the owner out")
    }

    /// Returns the number of a paid order of pots. `fields` are further ones of `POST /orders`.
    async fn buy(&self, units: u32, fields: Value) -> String {
        let body = merge([order(&self.buyer, &[(&self.pot, units.into())]), fields]);
        let number = text(&self.bench.write(post("/api/v2/orders", body)).await.expect(201)["order_no"]);
        let pay = post(&format!("/api/v2/orders/{number}/pay"), json!({"provider": "balance"}));
        self.bench.write(pay).await.expect(200);
        number
    }

    /// Returns the amount that the manager has used of the day's allowance.
    fn check_allowance(&self, action: &str, units: u32, left_minor: i64, is_granted: bool) -> i64 {
        let minor = i64::from(units) * POT_MINOR;
        let is_allowed = minor <= left_minor.min(ORDER_LIMIT_MINOR);
        let is_next_day = self.bench.state.shop.wall_ms() / DAY_MS > self.day;
        assert!(is_granted == is_allowed || is_next_day, "{action} {minor} with {left_minor} left: {is_granted}");
        if is_granted { minor } else { 0 }
    }

    async fn waive(&self, left_minor: i64) -> i64 {
        let units: u32 = self.dice.pick(&[1, 3, 5, 6]);
        let pots = order(&self.buyer, &[(&self.pot, units.into())]);
        let gift = json!({"order": pots, "discount": {"off_bps": 10_000, "reason": "Gift"}});

        let is_granted = self.by_manager("orders/manual", gift.clone()).await.is_some();
        if !is_granted {
            self.by_owner("orders/manual", gift).await;
        }
        self.check_allowance("a manager waives", units, left_minor, is_granted)
    }

    async fn refund(&self, left_minor: i64) -> i64 {
        let units = self.dice.pick(&[4, 5, 5, 5, 6]);
        let number = self.buy(units, json!({})).await;
        let refund = self.by_manager("refunds", json!({"order_no": number, "all": true})).await.unwrap();
        self.check_allowance("a manager refunds", units, left_minor, refund["status"] != "REQUESTED")
    }

    /// Lowers a price for the time of one order.
    async fn misprice(&self) {
        let minor = self.dice.pick(&[1, 100, 4_999, 5_000]);
        let path = format!("/api/v2/skus/{}", self.pot);
        change(&self.bench, Method::PATCH, &path, json!({"price": money(minor)})).await;
        let number = self.buy(5, json!({})).await;
        change(&self.bench, Method::PATCH, &path, json!({"price": money(POT_MINOR)})).await;

        let is_task = self.read("reports/tasks").await["underpriced_orders"].to_string().contains(&number);
        assert_eq!(is_task, minor * 2 < POT_MINOR, "an order below half the price is a task");
    }

    async fn restock(&self) {
        let units = self.dice.pick(&[20, 30, 51, CUPS_ON_HAND]);
        let (_, reserved, _) = self.bench.stock(&self.cup).await;
        let cups = items(&[(&self.cup, units)]);
        let restock = json!({"items": cups, "payment_provider": "bank_transfer", "address": address(0)});

        let path = format!("agents/{}/restocks", self.restocking_agent);
        let is_granted = attempt(&self.bench, &self.agent_token, &path, restock).await.is_some();
        assert_eq!(is_granted, reserved + units <= CUPS_ON_HAND / 2, "unpaid restocks hold at most half of a stock");
    }

    /// A new agent orders, and then refers an order that may go to the same house.
    async fn refer(&self) {
        let account = self.bench.account(POT_MINOR).await;
        let agent = new_agent(&self.bench, &account).await;
        self.buy(1, json!({"user_id": account, "address": address(0)})).await;

        let house = self.dice.below(2);
        let number = self.buy(1, json!({"agent_id": agent, "address": address(house)})).await;
        let flags = self.read(&format!("commissions?order_no={number}")).await["data"][0]["flags"].to_string();
        assert_eq!(flags.contains("OWN_ADDRESS"), house == 0, "an order to the agent's address has a flag");
    }

    /// The manager appoints an agent and assigns a buyer. Returns both.
    async fn appoint(&self) -> (String, String) {
        let account = self.bench.account(0).await;
        let buyer = self.bench.account(100_000).await;
        let latest_change = async || self.read("audit?topic_in=money&limit=1").await["data"][0].to_string();

        let agent = text(&self.by_manager("agents", json!({"customer_id": account})).await.unwrap()["id"]);
        assert!(latest_change().await.contains(&agent), "the audit of money lacks a new agent");

        let bind = ask(Method::PUT, &format!("/api/v2/customers/{buyer}/referrer"));
        let bind = sign_in::with(bind.json(&json!({"referrer_id": agent})), &self.manager_token);
        self.bench.write(bind).await.expect(200);
        assert!(latest_change().await.contains(&buyer), "the audit of money lacks a new referrer");
        (agent, buyer)
    }

    /// Completes an order, and releases its commission as the timer would. Returns the amount.
    async fn release(&self, number: &str) -> Value {
        for step in ["ship", "confirm-receipt"] {
            self.by_owner(&format!("orders/{number}/{step}"), json!({})).await;
        }
        let until_ms = time_of(&self.read(&format!("orders/{number}/returnable")).await["until"]);
        let mut commission = self.read(&format!("commissions?order_no={number}")).await["data"][0].take();
        assert!(time_of(&commission["release_at"]) >= until_ms, "the setup releases while goods can return");

        process_due(&self.bench, &commission).await;
        commission["amount"].take()
    }

    /// The manager requests the commission of an assigned buyer's order, whose goods are coming back.
    async fn earn_and_return(&self) {
        let (agent, buyer) = self.appoint().await;
        let units = self.dice.pick(&[1, 2, 3]);
        let number = self.buy(units, json!({"user_id": buyer})).await;
        let amount = self.release(&number).await;
        let lines = json!([{"line_id": 1, "quantity": units}]);
        let case = json!({"order_no": number, "type": "RETURN_REFUND", "reason": "Dent", "lines": lines});
        let case = text(&self.by_owner("aftersales", case).await["id"]);

        let channel = self.dice.pick(&["bank_transfer", "wallet"]);
        let request =
            json!({"agent_id": agent, "amount": amount, "channel": channel, "account": "6222020200112233445"});
        let path = format!("withdrawals/{}", text(&self.by_manager("withdrawals", request).await.unwrap()["id"]));
        let shown = self.read(&path).await;
        assert_eq!(shown["open_cases"][0]["id"], case, "a withdrawal names its open cases");
        assert_eq!(shown["assigned_buyers"][0]["customer_id"], buyer, "a withdrawal names its assigned buyers");

        let leaves_shop = channel != "wallet";
        self.pay_out(&path, leaves_shop).await;
        self.refund_case(&case, if leaves_shop { amount["amount"].as_i64().unwrap() } else { 0 }).await;
    }

    async fn pay_out(&self, path: &str, has_new_payee: bool) {
        let approve = format!("{path}/approve");
        if has_new_payee {
            let early = attempt(&self.bench, &self.owner_token, &approve, json!({})).await;
            assert!(early.is_none(), "an account that a manager has entered needs a confirmation");
            self.by_owner(&format!("{path}/confirm-account"), json!({})).await;
        }

        let approved = self.by_owner(&approve, json!({})).await;
        assert_ne!(approved["status"], "REQUESTED", "an owner who works alone waits for a second reviewer");
        if has_new_payee {
            self.by_owner(&format!("{path}/mark-paid"), json!({"reference": "Statement"})).await;
        }
    }

    /// `debt_minor` is the commission that the shop cannot take back.
    async fn refund_case(&self, case: &str, debt_minor: i64) {
        let owing = async || self.read("reports/tasks").await["agents_owing"].as_i64().unwrap_or(0);
        let lost = async || self.read("reports/losses").await["agent_debts"][0]["owed"]["amount"].as_i64().unwrap_or(0);
        let owing_before = owing().await;
        let lost_before_minor = lost().await;

        for step in ["approve", "receive", "inspect", "refund"] {
            let body = if step == "inspect" { json!({"disposition": "GOOD"}) } else { json!({}) };
            self.by_owner(&format!("aftersales/{case}/{step}"), body).await;
        }
        assert_eq!(owing().await - owing_before, debt_minor.signum(), "a debt is set off, or is a task");
        assert_eq!(lost().await - lost_before_minor, debt_minor, "a debt is a loss");
    }
}
