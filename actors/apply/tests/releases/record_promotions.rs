//! The part of the recorded history with the terms of promotions, which need feature level 8.

use std::sync::Arc;

use agora_domain::{
    order::Part,
    pricing::{PromotionTerms, TaxCalculation, UnitOffer, UnitOfferLine},
    shop::Rounding,
};

use super::{
    record::Recorder,
    record_selling::{bill, place},
};

pub fn record(shop: &mut Recorder) {
    let Part::Bill(mut bill) = bill(Rounding::HalfEven, None) else { unreachable!("the part is a bill") };
    Arc::make_mut(&mut bill).settings.tax_calculation = TaxCalculation::RateLevel;
    let line = UnitOfferLine { quantity: 2, can_buy: true, can_get: false, total_minor: 960, counted_minor: 970 };
    let offer = UnitOffer {
        buy_quantity: 3,
        get_quantity: 4,
        times_max: Some(5),
        min_quantity: 6,
        min_minor: 700,
        lines: vec![line],
    };
    let terms =
        PromotionTerms { gift_values: vec![(1, 80)], unit_offers: vec![(4, offer)], released_on_cancel: vec![2] };
    place(shop, 65, vec![Part::Bill(bill), Part::PromotionTerms(Arc::new(terms))]);
}
