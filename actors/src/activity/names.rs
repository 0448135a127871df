//! The names under which commands and refusals are shown. Their content, which may be personal, is not kept.

use std::borrow::Cow;

use agora_domain::{
    Account, AccountCommand, Claim, Document, Entity, Order, OrderCommand, Quota, Sku, SkuCommand,
    account::AccountRefusal, order::OrderRefusal, sku::SkuRefusal,
};

pub trait Inspected: Entity {
    /// `None` if the commands of this kind are only counted.
    fn command_name(_: &Self::Command) -> Option<&'static str> {
        None
    }

    fn refusal_name(_: &Self::Refusal) -> Option<Cow<'static, str>> {
        None
    }
}

// The ids of these can be hashes of e-mail addresses or coupon codes, which guessing would reveal.
impl Inspected for Claim {}
impl Inspected for Document {}
impl Inspected for Quota {}

impl Inspected for Sku {
    fn command_name(command: &SkuCommand) -> Option<&'static str> {
        Some(match command {
            SkuCommand::Use => "USE",
            SkuCommand::Reserve { .. } => "RESERVE",
            SkuCommand::Change { .. } => "CHANGE",
            SkuCommand::Revise { .. } => "REVISE",
            SkuCommand::Allocate(_) => "ALLOCATE",
            SkuCommand::Move(_) => "MOVE",
            SkuCommand::Count(_) => "COUNT",
            SkuCommand::Discard => "DISCARD",
            SkuCommand::Recode(_) => "RECODE",
        })
    }

    fn refusal_name(refusal: &SkuRefusal) -> Option<Cow<'static, str>> {
        Some(Cow::Borrowed(match refusal {
            SkuRefusal::NotFound => "NOT_FOUND",
            SkuRefusal::NotSellable => "NOT_SELLABLE",
            SkuRefusal::NeedsAllocation => "NEEDS_ALLOCATION",
            SkuRefusal::CountOutdated { .. } => "COUNT_OUTDATED",
            SkuRefusal::CountBelowReserved { .. } => "COUNT_BELOW_RESERVED",
            SkuRefusal::VersionMismatch { .. } => "VERSION_MISMATCH",
            SkuRefusal::CurrencyMismatch { .. } => "CURRENCY_MISMATCH",
            SkuRefusal::TooMany { .. } => "TOO_MANY",
            SkuRefusal::NotDamaged { .. } => "NOT_DAMAGED",
            SkuRefusal::TooManyLocations => "TOO_MANY_LOCATIONS",
            SkuRefusal::Short { .. } => "OUT_OF_STOCK",
        }))
    }
}

impl Inspected for Order {
    fn command_name(command: &OrderCommand) -> Option<&'static str> {
        Some(match command {
            OrderCommand::Pay { .. } => "PAY",
            OrderCommand::PayOnDelivery { .. } => "PAY_ON_DELIVERY",
            OrderCommand::Cancel { .. } => "CANCEL",
            OrderCommand::Expire { .. } => "EXPIRE",
            OrderCommand::Ship { .. } => "SHIP",
            OrderCommand::ConfirmReceipt => "CONFIRM_RECEIPT",
            OrderCommand::Edit { .. } => "EDIT",
            OrderCommand::ChangeAddress { .. } => "CHANGE_ADDRESS",
            OrderCommand::ProcessDue { .. } => "PROCESS_DUE",
            OrderCommand::OpenAttempt { .. } => "OPEN_ATTEMPT",
            OrderCommand::EndAttempt { .. } => "END_ATTEMPT",
            OrderCommand::Capture { .. } => "CAPTURE",
            OrderCommand::Refund { .. } => "REFUND",
            OrderCommand::Reverse { .. } => "REVERSE",
            OrderCommand::UndoRefund { .. } => "UNDO_REFUND",
            OrderCommand::MarkReversal { .. } => "MARK_REVERSAL",
            OrderCommand::AwaitTransit { .. } => "AWAIT_TRANSIT",
            OrderCommand::Extend(_) => "EXTEND",
            OrderCommand::AwaitTransfer { .. } => "AWAIT_TRANSFER",
            OrderCommand::EndRevival { .. } => "END_REVIVAL",
            OrderCommand::RejectRefund { .. } => "REJECT_REFUND",
            OrderCommand::PayOut(_) => "PAY_OUT",
            OrderCommand::Use => "USE",
            OrderCommand::SendParcel(_) => "SEND_PARCEL",
            OrderCommand::DeliverParcel { .. } => "DELIVER_PARCEL",
            OrderCommand::SetCase(_) => "SET_CASE",
            OrderCommand::CancelReplacement { .. } => "CANCEL_REPLACEMENT",
            OrderCommand::Receive { .. } => "RECEIVE",
            OrderCommand::Remove { .. } => "REMOVE",
            OrderCommand::CloseAndReduce { .. } => "CLOSE_AND_REDUCE",
            OrderCommand::CorrectTax(_) => "CORRECT_TAX",
            OrderCommand::Postpone { .. } => "POSTPONE",
            OrderCommand::PayByCard { .. } => "PAY",
            OrderCommand::Hold { .. } => "HOLD",
            OrderCommand::EndHold(_) => "END_HOLD",
            OrderCommand::MarkShortfall(_) => "MARK_SHORTFALL",
            OrderCommand::Staff(_) => "STAFF_ACTION",
            OrderCommand::WithRefundId(_, command) => return Self::command_name(command),
        })
    }

    fn refusal_name(refusal: &OrderRefusal) -> Option<Cow<'static, str>> {
        Some(Cow::Borrowed(match refusal {
            OrderRefusal::NotFound => "NOT_FOUND",
            OrderRefusal::InvalidTransition { .. } => "INVALID_TRANSITION",
            OrderRefusal::NotDue => "NOT_DUE",
            OrderRefusal::NeedsRefundId => "NEEDS_REFUND_ID",
            OrderRefusal::Coded(coded) => return Some(coded.code.clone().into()),
        }))
    }
}

impl Inspected for Account {
    fn command_name(command: &AccountCommand) -> Option<&'static str> {
        Some(match command {
            AccountCommand::Use => "USE",
            AccountCommand::Adjust { .. } => "ADJUST",
            AccountCommand::Hold { .. } => "HOLD",
            AccountCommand::ReleaseHold { .. } => "RELEASE_HOLD",
            AccountCommand::Capture { .. } => "CAPTURE",
            AccountCommand::Pay { .. } => "PAY",
            AccountCommand::Refund { .. } => "REFUND",
        })
    }

    fn refusal_name(refusal: &AccountRefusal) -> Option<Cow<'static, str>> {
        Some(Cow::Borrowed(match refusal {
            AccountRefusal::NotFound => "NOT_FOUND",
            AccountRefusal::Insufficient { .. } => "INSUFFICIENT",
            AccountRefusal::TooMuch { .. } => "TOO_MUCH",
            AccountRefusal::TooManyCurrencies { .. } => "TOO_MANY_CURRENCIES",
        }))
    }
}
