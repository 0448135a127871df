//! Removes personal data from an order and from its events: the recipient, and every free text.

use std::sync::Arc;

use agora_domain::{Order, OrderEvent, Uid, address::Address, buyers::Customer, fields::FieldValue, order::Part};

pub fn erase_text(text: &mut String) {
    if !text.is_empty() {
        Customer::ERASED_NAME.clone_into(text);
    }
}

pub fn redact_order(order: &mut Order) {
    erase_text(&mut order.note);
    for (number, step) in (1..).zip(&mut order.steps) {
        let parts = order.parts.iter_mut().filter(|(added, _)| *added == number);
        redact_step(&mut step.note, parts.map(|(_, part)| part));
    }
}

pub fn redact_event(event: &mut OrderEvent) {
    match event {
        OrderEvent::Placed { note, .. }
        | OrderEvent::PlacedWithPictures { note, .. }
        | OrderEvent::Moved { note, .. } => erase_text(note),
        OrderEvent::Shipped(details) => details.note.clear(),
        OrderEvent::PlacedWithParts { note, parts, .. } | OrderEvent::Stepped { note, parts, .. } => {
            redact_step(note, parts.iter_mut());
        }
        OrderEvent::Edited { parts, .. } => redact_step(&mut String::new(), parts.iter_mut()),
    }
}

fn redact_step<'a>(note: &mut String, parts: impl Iterator<Item = &'a mut Part>) {
    erase_text(note);
    for part in parts {
        match part {
            Part::ShippingDetails(details) => {
                details.note.clear();
                *note = details.text();
            }
            Part::Address(address) => {
                let (country, region) = (address.country.clone(), address.region.take());
                **address = Address { name: Customer::ERASED_NAME.to_owned(), country, region, ..Address::default() };
            }
            Part::StaffNote(note) => erase_text(&mut note.text),
            Part::Fields(fields) => {
                for entry in Arc::make_mut(fields).all_mut() {
                    entry.value = FieldValue::Text(Customer::ERASED_NAME.to_owned());
                }
            }
            Part::Tags(tags) => *tags = Arc::default(),
            Part::Manual { terms, .. } => {
                if let Some(discount) = &mut Arc::make_mut(terms).discount {
                    erase_text(&mut discount.reason);
                }
            }
            Part::Bill(bill) => {
                // A discount of staff is no promotion, and is named by its reason.
                for manual in Arc::make_mut(bill).promotions.iter_mut().filter(|applied| applied.id == Uid(0)) {
                    erase_text(&mut manual.name);
                }
            }
            Part::Pictures(_)
            | Part::Holdings(_)
            | Part::PaymentMethod(_)
            | Part::Receipt(_)
            | Part::Growth(_)
            | Part::Overtimes(_)
            | Part::AttemptOpened(_)
            | Part::AttemptEnded(_)
            | Part::ReceiptSource(_)
            | Part::RefundRequested(_)
            | Part::RefundRejected(_)
            | Part::Refund(_)
            | Part::PaidOut(_)
            | Part::Allocation(_)
            | Part::Bundles(_)
            | Part::Parcel(_)
            | Part::ParcelDelivered(_)
            | Part::Withdrawn(_)
            | Part::Case(_)
            | Part::Replaces(_)
            | Part::AddsTo(_)
            | Part::Addition(_)
            | Part::Reduction(_)
            | Part::PartialReceipt(_)
            | Part::Postponed(_)
            | Part::KeptDeposit(_)
            | Part::Reversal(_)
            | Part::InTransit(_)
            | Part::TestPayment(_)
            | Part::FeeParts(_)
            | Part::Tax(_)
            | Part::Unsold(..)
            | Part::GiftCardLines(_)
            | Part::PaidByCard(_)
            | Part::Hold { .. }
            | Part::Shortfall(_)
            | Part::Accepted { .. }
            | Part::TaxCorrection(_)
            | Part::DeliveryDays(_)
            | Part::Rates(_)
            | Part::PromotionTerms(_)
            | Part::Visitor(_)
            | Part::TransferGrace(_)
            | Part::RefundUndone(_)
            | Part::Agents(_)
            | Part::Restock(_)
            | Part::KeptTerms(_)
            | Part::Reconfirmed
            | Part::DepositForfeited
            | Part::RevivalEnded
            | Part::Replaced { .. } => {}
        }
    }
}
