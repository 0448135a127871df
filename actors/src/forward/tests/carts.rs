//! The commands for carts that need feature level 9.

use agora_domain::{
    Command, SkuId, Uid,
    buyers::{BuyerRequest, NewGuest},
};

pub(super) fn commands() -> impl Iterator<Item = Command> {
    let cart = Uid(7);
    let guest = Box::new(NewGuest { email: "ada@example.com".into(), name: "Ada".into() });
    let requests = [
        BuyerRequest::CheckOutAsNewGuest { cart, version: 3, purchase: Box::default(), guest },
        BuyerRequest::SetCartLine { cart, sku_id: SkuId(Uid(1)), quantity: 2, now_ms: 5 },
    ];
    requests.into_iter().map(Command::Buyer)
}
