//! The actions of a life, the commands that they send, and the states in which they are tried.

use agora_domain::{OrderCommand, OrderStatus, order::StaffOrderAction};
use schemars::JsonSchema;

use self::Action::*;
use super::*;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, JsonSchema)]
pub(super) enum Action {
    Pay,
    PayOnDelivery,
    PayByIssuedCard,
    AbandonPayment,
    PassDeadline,
    Edit,
    EditConfirmed,
    Move,
    ChangeAddress,
    Add,
    Remove,
    Hold,
    Release,
    AcceptShortfall,
    Ship,
    Deliver,
    Complete,
    CorrectTax,
    Refund,
    RefundAllUnits,
    RefundToCard,
    RefundWithApproval,
    RetryRefund,
    Dispute,
    Exchange,
    Return,
    AbandonCase,
    RevokeConfirmed,
    RevokeConfirmedUnit,
    RevokePaid,
    RevokePaidUnit,
    RevokeShipped,
    RevokeShippedUnit,
    RevokeByForm,
    SpendReward,
    SpendCard,
    DisputeSpentCard,
    WinSpentCard,
    LoseSpentCard,
    WithdrawCommission,
    Cancel,
    End,
}

// Only the compiler needs it.
const _: fn(&OrderCommand) -> Option<Action> = Action::of;

impl Action {
    /// Returns an action that sends a command, or `None` if the command moves neither money nor goods.
    ///
    /// It has no `_`, so that a new command does not compile until it takes part.
    fn of(command: &OrderCommand) -> Option<Self> {
        Some(match command {
            OrderCommand::Pay { .. }
            | OrderCommand::OpenAttempt { .. }
            | OrderCommand::Capture { .. }
            | OrderCommand::Receive { .. } => Pay,
            OrderCommand::PayOnDelivery { .. } => PayOnDelivery,
            OrderCommand::PayByCard { .. } => SpendCard,
            OrderCommand::EndAttempt { .. } => AbandonPayment,
            OrderCommand::Expire { .. } | OrderCommand::ProcessDue { .. } | OrderCommand::EndRevival { .. } => {
                PassDeadline
            }
            OrderCommand::Edit { .. } => Edit,
            OrderCommand::ChangeAddress { .. } => ChangeAddress,
            OrderCommand::Extend(_) => Add,
            OrderCommand::Remove { .. } => Remove,
            OrderCommand::Hold { .. } => Hold,
            OrderCommand::EndHold(..) => Release,
            OrderCommand::MarkShortfall(..) => AcceptShortfall,
            OrderCommand::Ship { .. } | OrderCommand::SendParcel(_) => Ship,
            OrderCommand::DeliverParcel { .. } => Deliver,
            OrderCommand::ConfirmReceipt => Complete,
            OrderCommand::CorrectTax(_) => CorrectTax,
            OrderCommand::Refund { .. } | OrderCommand::PayOut(_) => Refund,
            OrderCommand::RejectRefund { .. } => RefundWithApproval,
            OrderCommand::Reverse { .. } | OrderCommand::UndoRefund { .. } | OrderCommand::MarkReversal { .. } => {
                Dispute
            }
            OrderCommand::SetCase(_) => Return,
            OrderCommand::CancelReplacement { .. } => AbandonCase,
            OrderCommand::Cancel { .. } => Cancel,
            OrderCommand::CloseAndReduce { .. } => End,
            OrderCommand::WithRefundId(_, repeated) => return Self::of(repeated),
            OrderCommand::Staff(action) => match action {
                StaffOrderAction::Hold(_) => Hold,
                StaffOrderAction::Release => Release,
                StaffOrderAction::Deliver => Deliver,
                StaffOrderAction::Close => End,
                StaffOrderAction::CancelWithRefund { .. } => RevokePaid,
                StaffOrderAction::ConfirmRefund { .. } => Cancel,
                StaffOrderAction::Note(_) | StaffOrderAction::Tag(_) | StaffOrderAction::CorrectFields(_) => {
                    return None;
                }
            },
            OrderCommand::AwaitTransit { .. }
            | OrderCommand::AwaitTransfer { .. }
            | OrderCommand::Postpone { .. }
            | OrderCommand::Use => return None,
        })
    }

    /// Returns the names of all variants, also of those that no state lists.
    pub(super) fn names() -> Vec<String> {
        json!(schemars::schema_for!(Self))["enum"].as_array().unwrap().iter().map(text).collect()
    }

    /// Whether staff decide that units are taken back, and so accept what the rest no longer earns.
    pub(super) fn may_accept_shortfall(self) -> bool {
        [AcceptShortfall, Remove, Refund, RefundAllUnits, RefundToCard, RefundWithApproval, Exchange, Return, End]
            .contains(&self)
    }
}

const UNPAID: &[Action] = &[Pay, Pay, Pay, Edit, Edit, PayOnDelivery, PayByIssuedCard, AbandonPayment, PassDeadline];
const CONFIRMED: &[Action] =
    &[EditConfirmed, Remove, Remove, Ship, Ship, Ship, Add, Hold, RevokeConfirmedUnit, RevokeConfirmed, Cancel];
#[rustfmt::skip]
const PAID: &[Action] = &[
    Ship, Ship, Ship, Ship, Ship, Ship, Add, Move, ChangeAddress, Hold, Refund, RefundAllUnits, RefundToCard,
    RefundWithApproval, Dispute, RevokePaidUnit, RevokePaidUnit, RevokePaid, Cancel,
];
const HELD: &[Action] = &[Release, Release, Release, Ship, Refund, Dispute, RevokePaidUnit, Cancel, End];
const UNCOLLECTED: &[Action] = &[Pay, Pay, Pay, Return, RevokeShippedUnit, End];
#[rustfmt::skip]
const SHIPPED: &[Action] = &[
    Exchange, Exchange, Exchange, Exchange, Return, AbandonCase, AbandonCase, Refund, Refund, RefundToCard,
    Dispute, Dispute, Deliver, Complete, WithdrawCommission, RevokeShippedUnit, RevokeShippedUnit, RevokeShipped,
];
const COMPLETED: &[Action] = &[WithdrawCommission, Exchange, Return, Return, Refund, Dispute, RevokeShippedUnit, End];
const PARTLY_SHIPPED: &[Action] = &[
    Ship,
    Ship,
    Hold,
    Deliver,
    Dispute,
    Dispute,
    Refund,
    RefundAllUnits,
    Return,
    Exchange,
    RevokePaidUnit,
    RevokeShipped,
];
const ENDED: &[Action] = &[Dispute, Dispute, Dispute, Refund, RetryRefund, Return, End];

pub(super) fn has_ended(order: &Order) -> bool {
    order.status().is_cancelled() || order.status() == OrderStatus::Closed
}

pub(super) fn likely_actions(order: &Order) -> &'static [Action] {
    match (order.status(), order.was_shipped(), order.is_paid()) {
        _ if has_ended(order) => ENDED,
        (status, ..) if status.awaits_payment() => UNPAID,
        (OrderStatus::OnHold, ..) => HELD,
        (_, false, false) => CONFIRMED,
        (_, false, true) => PAID,
        (_, true, false) => UNCOLLECTED,
        (status, ..) if status.holds_stock() => PARTLY_SHIPPED,
        (OrderStatus::Completed, ..) => COMPLETED,
        (_, true, true) => SHIPPED,
    }
}
