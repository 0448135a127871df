//! One step of a life: an action is drawn and taken.

use agora_domain::OrderStatus;

use super::{Action::*, *};

/// Maximum number of purchases that follow from one, by its rewards and cards.
const LIVES_MAX: usize = 4;

impl RandomShop {
    /// Returns an action, the position of its life and its order. It prefers actions that were not `granted` yet.
    pub(super) fn draw_step(&self, lives: &[Life], granted: &BTreeSet<Action>) -> (Action, usize, Order) {
        let at = self.below(lives.len());
        let mut orders = self.orders(lives[at].first);
        let order = orders.swap_remove(self.below(2) * self.below(orders.len()));

        if self.seed >= markets::FIRST_SEED && order.is_paid() && self.below(4) == 0 {
            return (CorrectTax, at, order);
        }

        let mut possible = self.occasional_actions(lives, &lives[at], &order).repeat(3);
        possible.extend_from_slice(actions::likely_actions(&order));
        possible.retain(|action| order.is_test() || !matches!(action, Dispute | RetryRefund));

        let candidates = [(); 3].map(|()| self.pick(&possible));
        (candidates.into_iter().find(|action| !granted.contains(action)).unwrap_or(candidates[0]), at, order)
    }

    /// Returns the actions that need more than a status.
    fn occasional_actions(&self, lives: &[Life], life: &Life, order: &Order) -> Vec<Action> {
        let view = self.rows();
        let has_room = lives.len() < LIVES_MAX;
        let is_spent = order.is_test() && view.gift_cards_of(order.id).unwrap().iter().any(|card| card.is_used);
        let is_disputed = !order.reversals().is_empty();

        let conditions = [
            (AcceptShortfall, !honest_prices::open_shortfalls(&view, order).is_empty()),
            (SpendReward, has_room && !rewards::unspent(&view, life.buyer).is_empty() && self.below(2) == 0),
            (SpendCard, has_room && order.is_paid() && order.has_gift_cards()),
            (DisputeSpentCard, is_spent && !is_disputed),
            (LoseSpentCard, is_spent),
            (WinSpentCard, is_spent && is_disputed),
            (RevokeByForm, life.email.is_some() && !order.status().is_cancelled()),
        ];
        conditions.into_iter().filter_map(|(action, is_possible)| is_possible.then_some(action)).collect()
    }

    /// Returns whether the action was granted. It is for an order of the life at a position.
    pub(super) async fn take(&self, action: Action, lives: &mut Vec<Life>, at: usize, order: &Order) -> bool {
        let accepted_minor = |lives: &[Life]| -> i64 {
            lives.iter().flat_map(|life| self.orders(life.first)).map(|order| order.accepted_minor()).sum()
        };
        let before_minor = accepted_minor(lives);
        let index = self.rows().index();
        if is_one_shop() {
            println!("{action:?} of {}, which is {:?}", order.id, order.status());
        }

        let mut further = None;
        let is_granted = Box::pin(self.send(action, &lives[at], order, &mut further)).await.is_some();
        lives.extend(further);
        if matches!(action, Refund | RefundAllUnits | RefundWithApproval | Return) {
            Box::pin(self.settle_refunds(&lives[at], index)).await;
        }

        // The mock provider reports, automations run, and invoices are issued.
        sleep(Duration::from_millis(if order.is_test() { 300 } else { 150 })).await;
        self.invoice_test_orders(lives).await;

        let has_accepted = accepted_minor(lives) > before_minor;
        assert!(!has_accepted || action.may_accept_shortfall(), "{action:?} has accepted a shortfall");
        is_granted
    }

    /// Returns `None` if the action was refused. One that places an order sets the `further` life.
    async fn send(&self, action: Action, life: &Life, order: &Order, further: &mut Option<Life>) -> Option<Value> {
        let line_id = 1 + self.below(order.lines.len());
        let unit = json!({"lines": [{"line_id": line_id, "quantity": 1}]});
        let amount = money(self.pick(&[1, 99, 333, 1_000, 3_000]));
        let disputed = self.pick(&[amount.clone(), Value::Null]);

        match action {
            Pay => self.pay(order).await,
            PayOnDelivery => self.act_as_either(order, "pay", json!({"provider": "cash_on_delivery"})).await,
            PayByIssuedCard => self.pay_by_issued_card(order).await,
            AbandonPayment => self.abandon_payment(order).await,
            PassDeadline => self.pass_deadline(order).await,
            Edit | EditConfirmed | Move | ChangeAddress if !edits::has_revisions_left(order) => None,
            Edit | EditConfirmed => Box::pin(self.edit_with_new_offer(order)).await,
            Move => self.move_and_undo(order).await,
            ChangeAddress => self.change_address(order).await,
            Add => self.add(order).await,
            Remove => self.act(order, "lines:remove", unit).await,
            Hold => self.act(order, "hold", json!({})).await,
            Release => self.act(order, "release", json!({})).await,
            AcceptShortfall => {
                let (id, _) = honest_prices::open_shortfalls(&self.rows(), order).pop()?;
                self.attempt(&format!("shortfalls/{id}/accept"), json!({"note": "A regular"})).await
            }
            Ship if self.below(3) == 0 => self.ship_units(order, unit).await,
            Ship => self.ship(life, order).await,
            Deliver => self.deliver(order).await,
            Complete => self.complete(life, order).await,
            CorrectTax => self.correct_tax(order).await,
            Refund if self.below(3) == 0 => self.refund_in_instalments(order, &amount).await,
            Refund => self.refund(order, self.pick(&[unit.clone(), unit, json!({"shipping": true})])).await,
            RefundAllUnits => self.refund_unshipped_units(order).await,
            RefundToCard => self.refund(order, json!({"amount": amount, "to": "GIFT_CARD"})).await,
            RefundWithApproval => self.refund_with_approval(order, unit).await,
            RetryRefund => self.retry_refund(order).await,
            Dispute => self.dispute(order, self.pick(&["OPEN", "LOST", "LOST", "WON"]), disputed).await,
            DisputeSpentCard => self.dispute(order, "OPEN", disputed).await,
            WinSpentCard => self.dispute(order, "WON", Value::Null).await,
            LoseSpentCard => self.dispute(order, "LOST", disputed).await,
            Exchange => Box::pin(self.exchange_and_undo(life, order, line_id)).await,
            Return => {
                let case = self.send_back(life, order, "RETURN_REFUND", unit).await?;
                self.refund_case(life, &case).await
            }
            AbandonCase => self.abandon_case(order, line_id).await,
            RevokeConfirmed | RevokePaid | RevokeShipped => Box::pin(self.revoke(life, order, json!({}))).await,
            RevokeConfirmedUnit | RevokePaidUnit | RevokeShippedUnit => Box::pin(self.revoke(life, order, unit)).await,
            RevokeByForm => Box::pin(self.revoke_by_form(life, order)).await,
            SpendReward | SpendCard => {
                *further = Some(if action == SpendCard {
                    Box::pin(self.spend_card(order)).await?
                } else {
                    Box::pin(self.spend_reward(life)).await?
                });
                Some(Value::Null)
            }
            WithdrawCommission => {
                let first = &self.orders(life.first)[0];
                self.complete(life, first).await;
                Box::pin(self.withdraw(life, first)).await
            }
            Cancel => {
                let cancelled = self.act_as_buyer(order, "cancel", json!({})).await?;
                if cancelled["status"] == OrderStatus::Refunding.as_str() {
                    self.act(order, "confirm-refund", json!({})).await;
                }
                Some(cancelled)
            }
            End => self.act(order, if order.was_shipped() { "close" } else { "cancel" }, json!({})).await,
        }
    }
}
