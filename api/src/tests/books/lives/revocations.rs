//! Consumers withdraw from orders, on the order's page or by the public form.

use super::*;

impl RandomShop {
    /// Withdraws the `units`, or else the whole order. Staff decide a statement that has a doubt.
    pub(super) async fn revoke(&self, life: &Life, order: &Order, units: Value) -> Option<Value> {
        let answer = self.act_as_either(order, "revoke", units).await?;
        if let Some(path) = self.open_statement(order).await {
            self.attempt(&format!("{path}/{}", self.pick(&["accept", "accept", "close"])), json!({})).await;
        }
        self.receive_withdrawn_goods(life, order).await.then_some(answer)
    }

    /// Sends a statement that is dismissed, and then one that takes effect.
    pub(super) async fn revoke_by_form(&self, life: &Life, order: &Order) -> Option<Value> {
        let mut answer = None;
        for (name, of_buyer, of_staff) in [("Mallory", "keep", "close"), ("Ada", "confirm-revocation", "accept")] {
            let statement = json!({"name": name, "order_no": order.id.number(), "email": life.email.as_ref()?});
            answer = attempt(&self.bench, "", "revocations", statement).await;

            let Some(path) = self.open_statement(order).await else { break };
            if self.below(2) == 0 || self.act_as_buyer(order, of_buyer, json!({})).await.is_none() {
                self.attempt(&format!("{path}/{of_staff}"), json!({})).await;
            }
        }
        self.receive_withdrawn_goods(life, order).await.then_some(answer?)
    }

    async fn open_statement(&self, order: &Order) -> Option<String> {
        let statements = self.read(&format!("revocations?open=1&order_no={}", order.id.number())).await;
        Some(format!("revocations/{}", statements["data"][0]["id"].as_str()?))
    }

    /// Finishes most of the new cases. Returns whether the withdrawal has taken any units.
    async fn receive_withdrawn_goods(&self, life: &Life, before: &Order) -> bool {
        let after = self.rows().order(before.id).unwrap().unwrap();
        for hold in after.cases().into_iter().skip(before.cases().len()) {
            if hold.is_open && hold.is_shipped && self.below(8) > 0 {
                let inspected = self.inspect(&after, &format!("aftersales/afs_{}", hold.case)).await;
                let Some(case) = inspected else { continue };
                self.refund_case(life, &case).await;
            }
        }
        after.line_progress() != before.line_progress()
            || after.status().is_cancelled() != before.status().is_cancelled()
    }
}
