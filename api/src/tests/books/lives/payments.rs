//! Money arrives or fails to, is refunded, and is disputed.

use agora_domain::{invoices::Invoice, order::PaymentMethod};
use tokio::time::advance;

use super::*;

/// The time to pay, except by transfer. It is longer than a life.
pub(super) const TIME_TO_PAY_MS: i64 = 30_000;

impl RandomShop {
    pub(super) async fn pay(&self, order: &Order) -> Option<Value> {
        match order.payment_method() {
            Some(PaymentMethod::Mock) if order.open_attempts().is_empty() => {
                let request = of_order(order, json!({"provider": "mock"}));
                let payment = self.attempt_as_either(order, "payments?wait=30s", request).await?;
                sleep(Duration::from_millis(300)).await;
                self.attempt_as_either(order, &format!("payments/{}/query", text(&payment["pay_no"])), json!({})).await;
                Some(payment)
            }
            Some(method) if method.is_manual() => self.act(order, "confirm-payment", json!({"provider": method})).await,
            _ => self.act(order, "pay", json!({"provider": "balance"})).await,
        }
    }

    /// Test money gets an invoice only by request.
    pub(super) async fn invoice_test_orders(&self, lives: &[Life]) {
        for order in lives.iter().flat_map(|life| self.orders(life.first)) {
            let is_invoiced = self.rows().document_ids::<Invoice>(Invoice::of_order(order.id), None, false).count() > 0;
            if order.is_test() && order.is_paid() && !order.status().is_cancelled() && !is_invoiced {
                self.attempt("invoices", of_order(&order, json!({}))).await;
            }
        }
    }

    pub(super) async fn abandon_payment(&self, order: &Order) -> Option<Value> {
        let request = of_order(order, json!({"provider": "mock"}));
        let payment = self.attempt_as_either(order, "/api/payment/create", request).await?;
        self.attempt(&format!("payments/{}/close", text(&payment["pay_no"])), json!({})).await
    }

    /// Lets an order expire, and at times cancels it for good.
    pub(super) async fn pass_deadline(&self, order: &Order) -> Option<Value> {
        let now_ms = || self.bench.state.shop.wall_ms();
        let until_ms = order.pay_until_ms().filter(|until_ms| *until_ms <= now_ms() + TIME_TO_PAY_MS)?;
        while now_ms() < until_ms + 2_000 {
            // The leader survives leaps of this length.
            advance(Duration::from_millis(1_999)).await;
            sleep(Duration::from_millis(1)).await;
        }

        let expired = self.read(&format!("orders/{}", order.id.number())).await;
        if self.below(2) == 0 {
            self.act(order, "cancel", json!({})).await;
        }
        (expired["status"] == "CANCELLED").then_some(expired)
    }

    pub(super) async fn refund(&self, order: &Order, scope: Value) -> Option<Value> {
        self.attempt("refunds", of_order(order, scope)).await
    }

    /// Each instalment takes a part of the shipping fee, so roundings can add up.
    pub(super) async fn refund_in_instalments(&self, order: &Order, amount: &Value) -> Option<Value> {
        let mut granted = None;
        for _ in 0..=self.below(4) {
            granted = self.refund(order, json!({"amount": amount})).await.or(granted);
        }
        granted
    }

    pub(super) async fn refund_unshipped_units(&self, order: &Order) -> Option<Value> {
        let left = order.line_progress().into_iter().zip(1..).filter(|(line, _)| line.unshipped > 0);
        let lines = Vec::from_iter(left.map(|(line, id)| json!({"line_id": id, "quantity": line.unshipped})));
        lines.first()?;
        self.refund(order, json!({"lines": lines})).await
    }

    /// Requests a refund twice. A second person rejects it, and then approves it.
    pub(super) async fn refund_with_approval(&self, order: &Order, scope: Value) -> Option<Value> {
        let limit = async |minor: Value| {
            change(&self.bench, Method::PATCH, "/api/v2/config/refunds", json!({"approval_above_minor": minor})).await;
        };

        let mut decided = None;
        limit(json!(1)).await;
        for verdict in ["reject", "approve"] {
            let Some(refund) = self.refund(order, scope.clone()).await else { break };
            let path = format!("refunds/{}/{verdict}", text(&refund["id"]));
            decided = attempt(&self.bench, &self.reviewer, &path, json!({})).await;
        }
        limit(Value::Null).await;
        decided
    }

    /// Retries a failed refund. A dispute that is won after its loss has ended the order leaves one.
    pub(super) async fn retry_refund(&self, order: &Order) -> Option<Value> {
        for status in ["LOST", "WON"] {
            self.dispute(order, status, Value::Null).await;
        }
        let failed = self.read(&format!("refunds?status_in=FAILED&order_no={}", order.id.number())).await;
        self.attempt(&format!("refunds/{}/retry", failed["data"][0]["id"].as_str()?), json!({})).await
    }

    /// Reports a step of the order's only dispute. An `amount` of null means the whole payment.
    pub(super) async fn dispute(&self, order: &Order, status: &str, amount: Value) -> Option<Value> {
        let payment = order.receipt_sources().find(|_| order.is_test())?.payment;
        let report = json!({"provider_ref": "dp", "status": status, "amount": amount});
        let reversal = self.attempt(&format!("payments/{payment}/reversals"), report).await?;
        if self.below(3) == 0 {
            self.attempt(&format!("reversals/{}/review", text(&reversal["id"])), json!({})).await;
        }
        (reversal["status"] == status).then_some(reversal)
    }
}
