//! The commands that price an order again or add to it, which need feature level 9.

use agora_domain::{
    Command, OrderId, SkuId, Uid,
    purchase::{OrderAddition, OrderEdit, PurchaseRequest},
};

pub(super) fn commands() -> [Command; 2] {
    let order = OrderId(Uid(7));
    let items = vec![(SkuId(Uid(1)), 2)];
    let addition = OrderAddition { order, items: items.clone(), expected_total: None };
    let edit =
        OrderEdit { order, items, coupon_codes: None, destination: None, shipping_method: None, expected_total: None };
    [PurchaseRequest::Reprice(Box::new(edit)), PurchaseRequest::Add(Box::new(addition))].map(Command::Purchase)
}
