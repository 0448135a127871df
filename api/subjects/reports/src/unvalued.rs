//! The goods in a report that have no usual price in their order's currency.

use agora_actors::read::UnvaluedGoods;
use agora_api_base::response::money::MoneyView;
use agora_domain::{Currency, Money};
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema)]
pub struct UnvaluedGoodsView {
    /// The units at the sale whose SKUs or components are priced in another currency than the
    /// order. Absent without any.
    #[serde(skip_serializing_if = "Option::is_none")]
    foreign_goods: Option<ForeignGoodsView>,
    /// The units at the sale that are priced 0, also as gifts or in bundles. Absent without any.
    #[serde(skip_serializing_if = "Option::is_none")]
    unpriced_units: Option<u64>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ForeignGoods")]
struct ForeignGoodsView {
    /// Their own present prices together, one sum for each currency.
    worth: Vec<MoneyView>,
    /// The amount that their lines cost the buyer, with tax.
    charged: MoneyView,
}

impl UnvaluedGoodsView {
    pub fn new(goods: &UnvaluedGoods, currency: Currency) -> Self {
        let foreign_goods = (!goods.foreign.is_empty()).then(|| ForeignGoodsView {
            worth: goods.foreign.amounts().into_iter().map(MoneyView::from).collect(),
            charged: Money::new(goods.charged_minor, currency).into(),
        });
        Self { foreign_goods, unpriced_units: Some(goods.unpriced_units).filter(|units| *units > 0) }
    }
}
