//! The commands that price an order again or add to it, which need feature level 9.

use agora_domain::{
    Command, OrderId, SkuId, Uid,
    fields::{FieldAccess, FieldCorrection, FieldEntry, FieldOwner, FieldType, FieldValue, OwnField, values_of},
    order::{OrderAction, OrderCorrection, StaffOrderAction},
    purchase::{OrderAddition, OrderEdit, Purchase, PurchaseExtras, PurchaseRequest},
};

pub(super) fn tax_correction() -> Command {
    let correction = OrderCorrection::Tax { expected_minor: Some(-1_900), refund_by: Some("clerk".into()) };
    Command::OrderAction { order: OrderId(Uid(7)), action: OrderAction::Correct(correction) }
}

pub(super) fn payment_by_card() -> Command {
    Command::OrderAction { order: OrderId(Uid(7)), action: OrderAction::PayByCard(Uid(8)) }
}

pub(super) fn commands() -> [Command; 2] {
    let order = OrderId(Uid(7));
    let items = vec![(SkuId(Uid(1)), 2)];
    let addition = OrderAddition { order, items: items.clone(), expected_total: None };
    let edit =
        OrderEdit { order, items, coupon_codes: None, destination: None, shipping_method: None, expected_total: None };
    [PurchaseRequest::Reprice(Box::new(edit)), PurchaseRequest::Add(Box::new(addition))].map(Command::Purchase)
}

pub(super) fn own_fields() -> [Command; 2] {
    let field = OwnField::new(FieldOwner::Line, "engraving", FieldType::Text, FieldAccess::Buyer);
    let set = vec![FieldEntry::new(&field, FieldValue::Text("Ada".into()))];
    let extras = PurchaseExtras::of(values_of(&set), vec![None, Some(values_of(&set))]);
    let correction =
        FieldCorrection { line_id: Some(1), set, removed_keys: vec!["font".into()], waives_surcharge: true };
    let action = OrderAction::Staff(StaffOrderAction::CorrectFields(Box::new(correction)));
    [Command::place(Purchase::default()).extended(&[extras]), Command::OrderAction { order: OrderId(Uid(7)), action }]
}
