//! `GET /reports/promotions/{id}`: the discounts that a promotion has given in other currencies than
//! its own. No counter has them, so they are added up from the orders.

use agora_actors::{read::CurrencySums, spawn_blocking};
use agora_api_base::{
    access::auth::Access,
    documents,
    endpoint::{Call, Endpoint},
    request::headers::Reading,
    response::{
        money::MoneyView,
        problem::{ApiResult, Problem},
        typed::Json,
    },
};
use agora_domain::{Money, OrderId, document::DocumentId, people::Permission, pricing::Promotion};
use agora_views::ShopTables;
use schemars::JsonSchema;
use serde::Serialize;

use crate::period::CALCULATIONS;

/// Maximum number of orders with savings in other currencies that one request reads.
const READ_ORDERS_MAX: usize = 10_000;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/reports/promotions/{promotion_id}", Access::Shop, "getPromotionReport", report)
            .needs(Permission::PromotionsRead)
            .about("Returns the discounts that a promotion has given to orders in other currencies than its own."),
    ]
}

#[derive(Serialize, JsonSchema)]
struct PromotionReport {
    /// The sum of its discounts for each currency but its own, which is in `spent` of its usage.
    spent_in_other_currencies: Vec<MoneyView>,
    /// False if the shop has so many orders that some discounts may be missing.
    complete: bool,
}

async fn report(call: Call, id: DocumentId<Promotion>) -> ApiResult<Json<PromotionReport>> {
    let rows = call.view(Reading::Many).await?;
    let document = documents::find(&rows, id)?;
    let (promotion, currency) = (document.id, document.read::<Promotion>()?.currency);
    let find = move |tables: &ShopTables| {
        let foreign = tables
            .orders
            .select(0..u128::MAX, |order| (order.currency != currency && order.saved_minor > 0).then_some(order.id));
        let ids: Vec<OrderId> = foreign.take(READ_ORDERS_MAX + 1).collect();
        (ids, tables.orders.complete_from() == 0)
    };
    let ((ids, has_all_orders), tables_index) = call.tables(rows.index(), find).await?;
    let permit = CALCULATIONS.take(&call.api).await;
    let calculation = spawn_blocking(move || -> ApiResult<_> {
        let _permit = permit;
        let mut sums = CurrencySums::default();
        for id in ids.iter().take(READ_ORDERS_MAX) {
            let Some(order) = rows.order(*id)? else { continue };
            let minor = i64::try_from(order.spent_by_promotion_minor(promotion)).unwrap_or(i64::MAX);
            if minor > 0 {
                sums.add(Money::new(minor, order.total.currency), 1);
            }
        }
        let spent: Vec<_> = sums.amounts().into_iter().map(MoneyView::from).collect();
        let complete = has_all_orders && ids.len() <= READ_ORDERS_MAX;
        let body = PromotionReport { spent_in_other_currencies: spent, complete };
        Ok(Json::new(&body).read_at(tables_index.min(rows.index()), rows.staleness()))
    });
    calculation.await.map_err(Problem::storage)?
}
