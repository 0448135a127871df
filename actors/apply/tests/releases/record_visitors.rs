//! The part of the recorded history with the order of a visitor, which needs feature level 8.

use agora_domain::{
    Uid,
    order::{Part, VisitorOrder},
    shop::Rounding,
};

use super::{
    record::Recorder,
    record_selling::{bill, place},
};

pub fn record(shop: &mut Recorder) {
    let visitor = VisitorOrder { counter: Uid(0x0708), network: Some(Uid(0x0809)), has_long_to_pay: true };
    place(shop, 60, vec![bill(Rounding::HalfEven, None), Part::Visitor(visitor)]);
}
