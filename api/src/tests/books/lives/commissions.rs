//! Agents withdraw what they have earned, and keep it only for money and goods that stay.

use agora_domain::{
    agents::{Agent, AgentBalance, Commission},
    order::PaymentMethod,
    payments::Refund,
};

use super::*;
use crate::tests::agents::commissions::process_due;

impl RandomShop {
    fn balance(&self, life: &Life) -> AgentBalance {
        let agent = DocumentId::<Agent>::parse_prefixed(&life.agent).unwrap();
        self.rows().agent_balance(agent.uid(), Currency::CNY).unwrap()
    }

    pub(super) fn commissions(&self, order: &Order) -> Vec<Commission> {
        let view = self.rows();
        order.commissions().iter().filter_map(|level| view.content::<Commission>(level.id).unwrap()).collect()
    }

    /// Places an agent's order from a cart that has the link of another agent.
    pub(super) async fn buy_through_link(&self, order: &Value) -> Value {
        let code = self.read(&format!("agents/{}", self.agent)).await["invite_code"].take();
        let cart = self.attempt("carts", json!({"user_id": order["user_id"], "invite_code": code})).await.unwrap();
        let path = format!("carts/{}", text(&cart["id"]));
        for line in order["items"].as_array().unwrap() {
            if line["fields"].is_object() {
                self.attempt(&format!("{path}/lines"), line.clone()).await.unwrap();
                continue;
            }
            let put = ask(Method::PUT, &format!("/api/v2/{path}/lines/{}", text(&line["sku_id"])));
            self.bench.write(put.json(&json!({"quantity": line["quantity"]}))).await.expect(200);
        }

        let choices = json!({
            "address": order["address"], "shipping_method_id": self.shipping_method,
            "payment_provider": order["payment_provider"], "billing": order["billing"],
        });
        let placed = self.attempt(&format!("{path}/checkout"), choices).await.unwrap();
        let orders = self.orders(OrderId::parse_prefixed(&text(&placed["id"])).unwrap());
        assert!(orders[0].agents().is_some_and(|agents| agents.levels.len() == 1), "the link earns nothing");
        placed
    }

    /// Previews the return of one of two lamps, after which an agent keeps the price for two.
    pub(super) async fn check_quantity_price(&self, order: &Order) {
        let is_untouched = order.refunds().next().is_none() && order.cases().is_empty();
        for ((line, units), line_id) in order.lines.iter().zip(order.line_progress()).zip(1..) {
            let price_minor = order.agent_price(line_id).map(|price| price.minor);
            let has_pair = order.quantity_of(line.sku) == 2 && units.free(true) == 2;
            if price_minor != Some(10_000 - LAMP_CREDIT_MINOR) || !has_pair || !is_untouched {
                continue;
            }

            let lines = json!([{"line_id": line_id, "quantity": 1}]);
            let case = json!({"order_no": order.id.number(), "type": "RETURN_REFUND", "reason": "Dim", "lines": lines});
            let Some(case) = self.attempt("aftersales?dry_run=true", case).await else { continue };
            let flags = case["flags"].as_array().unwrap();
            assert!(flags.contains(&json!("THRESHOLD_LOST")), "a lost quantity price has the flags {flags:?}");
        }
    }

    /// Releases an order's commissions as their timer would, and pays the balance out. The goods can still return.
    pub(super) async fn withdraw(&self, life: &Life, order: &Order) -> Option<Value> {
        let listed = self.read(&format!("commissions?order_no={}", order.id.number())).await;
        let before = self.commissions(order);
        for frozen in listed["data"].as_array()?.iter().filter(|commission| commission["status"] == "FROZEN") {
            process_due(&self.bench, frozen).await;
        }
        for (old, new) in before.iter().zip(self.commissions(order)) {
            if old.released_at.is_none() && new.released_at.is_some() {
                self.check_replacements_are_final(order, old.release_at).await;
            }
        }

        let minor = self.balance(life).available_minor;
        if minor == 0 {
            return None;
        }
        let request = json!({
            "agent_id": life.agent, "amount": money(minor), "channel": self.channel, "account": "6222020200112233445",
        });
        let path = format!("withdrawals/{}", text(&self.attempt("withdrawals", request).await?["id"]));
        let approve = sign_in::with(post(&format!("/api/v2/{path}/approve"), json!({})), &self.reviewer);
        let approved = self.bench.write(approve).await.expect(200);
        if approved["status"] == "PAID" {
            return Some(approved);
        }
        self.attempt(&format!("{path}/mark-paid"), json!({"reference": "Statement"})).await
    }

    async fn check_replacements_are_final(&self, first: &Order, released_at: Option<Timestamp>) {
        for order in self.orders(first.id).iter().filter(|one| one.replaces().is_some() && one.was_shipped()) {
            let history = self.rows().order_with_originals(order.id).unwrap();
            let until = self.read(&format!("orders/{}/returnable", order.id.number())).await["until"].take();
            let is_final = serde_json::from_value::<Timestamp>(until).ok() <= released_at;
            let replaces_first = history.last().is_some_and(|original| original.id == first.id);
            assert!(is_final || !replaces_first, "a commission is released while a replacement can return");
        }
    }

    pub(super) async fn refund_case(&self, life: &Life, case: &Value) -> Option<Value> {
        let path = format!("aftersales/{}", text(&case["id"]));
        let warning = self.read(&path).await["commission_unrecoverable"].take();
        let owed_minor = self.balance(life).owed_minor;

        let refunded = self.attempt(&format!("{path}/refund"), json!({})).await;
        let more_minor = self.balance(life).owed_minor - owed_minor;
        assert!(
            more_minor <= warning["amount"].as_i64().unwrap_or(0),
            "{more_minor} is lost, and the case said {warning}"
        );
        let has_flag = case["flags"].to_string().contains("COMMISSION_PAID_OUT");
        assert!(more_minor <= 0 || has_flag, "{more_minor} is lost, and the case has no flag");
        refunded
    }

    /// Checks the refunds after a log index against the buyer's debt, and pays those that wait for staff.
    pub(super) async fn settle_refunds(&self, life: &Life, after: u64) {
        let orders = self.orders(life.first);
        let parts = orders.iter().flat_map(Order::parts_with_steps).filter(|(step, _)| step.index > after);
        let is_in_debt = life.buyer_is_agent && self.balance(life).owed_minor > 0;

        for granted in parts.filter_map(|(_, part)| part.as_refund()) {
            let refund = self.rows().content::<Refund>(granted.id).unwrap().unwrap();
            let confirm = format!("refunds/{}/confirm", DocumentId::<Refund>::from(granted.id));
            for payout in &refund.payouts {
                // Its holder need not be the buyer.
                let refills_card = payout.provider == PaymentMethod::GiftCard;
                assert!(
                    !is_in_debt || refills_card || payout.sent().minor == 0,
                    "an agent in debt gets {}",
                    payout.sent()
                );
                if !payout.awaits_staff() || self.below(3) == 0 {
                    continue;
                }

                let mut paid = json!({"refund_no": payout.refund_no});
                if payout.debt_minor > 0 {
                    assert!(self.attempt(&confirm, paid.clone()).await.is_none(), "a program has paid the debt out");
                    paid["amount"] = money(payout.to_pay().minor);
                }
                self.attempt(&confirm, paid).await.expect("a payout by hand is confirmed");
            }
        }
    }

    /// Reports: multivendorx/dc-woocommerce-multi-vendor#976 (a wrong commission after a partial refund),
    /// antiwork/gumroad#6445 (one that was taken back in full still counted).
    pub(super) fn check_commissions(&self, life: &Life, orders: &[Order]) {
        let mut credit_minor = 0;
        let mut commission_minor = 0;
        for commission in orders.iter().flat_map(|order| self.commissions(order)) {
            let sum = if commission.level == 0 { &mut credit_minor } else { &mut commission_minor };
            *sum += commission.amount.minor;
        }
        assert!(commission_minor * 10 <= spent_minor(orders), "a commission of {commission_minor} is above 10 %");

        let lines = orders.iter().flat_map(|order| order.lines.iter().zip(order.line_progress()));
        let lamps = lines.filter(|(line, _)| line.sku.to_string() == self.lamps[0]);
        let kept: i64 = lamps.map(|(_, units)| i64::from(units.free(true) + units.free(false))).sum();
        let has_open_case = orders.iter().flat_map(Order::cases).any(|hold| hold.is_open);
        assert!(has_open_case || credit_minor <= kept * LAMP_CREDIT_MINOR, "{credit_minor} credited for {kept} lamps");

        let AgentBalance { agent_id, owed_minor, .. } = self.balance(life);
        let is_listed = self.rows().agent_debts(None).unwrap().iter().any(|debt| debt.agent_id == agent_id);
        assert_eq!(is_listed, owed_minor > 0, "a debt is a task");
        // No agent spends a withdrawal.
        assert!(self.channel != "wallet" || owed_minor == 0, "an agent owes {owed_minor}, and has it in the wallet");
    }
}
