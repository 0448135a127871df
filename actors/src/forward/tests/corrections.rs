//! The commands that correct orders, expect an amount or write several documents, which need feature level 8.

use agora_domain::{
    Command,
    address::Address,
    aftersales::{AftersaleRequest, CaseCommand, CaseStep, RefundTerms},
    buyers::BuyerRequest,
    feed_cursor::FeedCursor,
    order::{LineUnits, OrderAction, OrderCorrection, PaymentMethod, Removal},
};

use super::{DOCUMENT, ORDER, cny};

pub(super) fn commands() -> impl Iterator<Item = Command> {
    let lines = vec![LineUnits { line_id: 2, quantity: 1 }];
    let corrections = [
        OrderCorrection::Remove(Box::new(Removal {
            lines,
            is_shipped: false,
            shipping: true,
            reason: "broken".into(),
        })),
        OrderCorrection::Receive(Box::new(PaymentMethod::BankTransfer.into()), cny(400)),
        OrderCorrection::ChangeAddressAtSamePrice(Box::new(Address { country: "CN".into(), ..Address::default() })),
        OrderCorrection::ReceiveShared(Box::new(PaymentMethod::BankTransfer.into()), Some(cny(400))),
    ];
    let step = CaseStep::Approve(RefundTerms::default());
    let command = CaseCommand::StepAtAmount { case: DOCUMENT, step, note: "fragile".into(), expected_amount: cny(400) };
    corrections
        .into_iter()
        .map(|correction| Command::OrderAction { order: ORDER, action: OrderAction::Correct(correction) })
        .chain([Command::Aftersale(Box::new(AftersaleRequest { by: "clerk".into(), is_manager: true, command }))])
        .chain([Command::Documents(vec![FeedCursor::new("notifier".into(), 7).put(Some(1))])])
        .chain([Command::Buyer(BuyerRequest::Rewrite { version: 1, record: Box::default(), rewrite: Box::default() })])
}
