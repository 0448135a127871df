//! The goods in a report that have no usual price in their order's currency.

use agora_actors::read::UnvaluedGoods;
use agora_api_base::response::{
    money::MoneyView,
    schema::{count, list, object, of},
};
use agora_domain::{Currency, Money};
use serde::Serialize;
use serde_json::{Value, json};

pub fn schemas() -> Value {
    json!({"ForeignGoods": object([("worth", list("Money")), ("charged", of("Money"))])})
}

/// Returns the fields of an [`UnvaluedGoodsView`].
pub fn fields() -> [(&'static str, Value); 2] {
    [("foreign_goods?", of("ForeignGoods")), ("unpriced_units?", count())]
}

#[derive(Serialize)]
pub struct UnvaluedGoodsView {
    #[serde(skip_serializing_if = "Option::is_none")]
    foreign_goods: Option<ForeignGoodsView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    unpriced_units: Option<u64>,
}

#[derive(Serialize)]
struct ForeignGoodsView {
    worth: Vec<MoneyView>,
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
