//! `GET /reports/discounts`: the orders that have saved the most at the sale.
//!
//! The table of orders has the savings. Only the listed orders are read from the rows, and those
//! whose worth depends on present prices.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

use agora_actors::{
    ReadView,
    read::{SaleWorth, UnvaluedGoods},
    spawn_blocking,
};
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::{cursor::Cursor, headers::Reading},
    response::{
        money::MoneyView,
        page::PageView,
        problem::{ApiResult, Problem},
        text::Text,
        time::Time,
        typed::Json,
    },
};
use agora_domain::{AccountId, Currency, Money, Order, OrderId, Uid, catalogue::PriceList, people::Permission};
use agora_views::{ShopTables, orders::first_id_at};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    period::{self, CALCULATIONS},
    unvalued::UnvaluedGoodsView,
};

/// Maximum number of orders whose goods are valued at present prices.
const VALUED_ORDERS_MAX: usize = 10_000;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/reports/discounts", Access::Shop, "getDiscounts", report)
            .needs(Permission::PaymentsRead)
            .about(
                "Lists the orders of a period that have saved the most by price lists, discounts, gifts and bundles.",
            )
            .reads(&["from", "to", "limit", "cursor"])
            .describes(period::parameter),
    ]
}

/// `data` has the orders with savings, `foreign_goods` or `unpriced_units`. Those with
/// `foreign_goods` or `unpriced_units` come first. Both groups are sorted by currency, the largest
/// savings first.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "DiscountReport")]
struct DiscountReportView {
    /// The first instant of the period.
    from: Time,
    /// The first instant after it.
    to: Time,
    /// The sums of all pages, one for each currency.
    totals: Vec<DiscountTotalView>,
    /// False if the shop has so many orders that some savings of the period may be missing.
    complete: bool,
    #[serde(flatten)]
    page: PageView<DiscountedOrderView>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "DiscountTotal")]
struct DiscountTotalView {
    currency: Text<Currency>,
    /// The number of listed orders.
    orders: usize,
    /// The reduction on goods and shipping at the sale. It includes tax only if the prices do.
    saved: MoneyView,
    #[serde(flatten)]
    unvalued: UnvaluedGoodsView,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "DiscountedOrder")]
struct DiscountedOrderView {
    order_no: String,
    created_at: Time,
    customer_id: Text<AccountId>,
    /// Only if the client may read customers.
    #[serde(skip_serializing_if = "Option::is_none")]
    customer_name: Option<String>,
    /// All units before price lists and discounts, including gifts. A bundle counts at the present
    /// prices of its components if they are higher than its own.
    goods: MoneyView,
    /// The reduction on goods and shipping at the sale. It includes tax only if the prices do.
    saved: MoneyView,
    /// The present names of the price lists that applied.
    price_lists: Vec<String>,
    /// The names of the flash sales and promotions that applied without a coupon.
    promotions: Vec<String>,
    /// The names of the promotions that a coupon has activated.
    coupons: Vec<String>,
    /// Whether a line is a bundle, which can save money without any offer.
    has_bundle: bool,
    #[serde(flatten)]
    unvalued: UnvaluedGoodsView,
}

struct Candidate {
    id: OrderId,
    currency: Currency,
    saved_minor: i64,
    needs_valuation: bool,
    has_unvalued_goods: bool,
}

/// The position of an order in the report.
type DiscountRank = (Reverse<bool>, Currency, Reverse<(i64, OrderId)>);

impl Candidate {
    fn rank(&self) -> DiscountRank {
        (Reverse(self.has_unvalued_goods), self.currency, Reverse((self.saved_minor, self.id)))
    }
}

/// Returns the sales that have savings or need a valuation, newest first.
fn candidates(tables: &ShopTables, ids: Range<u128>) -> Vec<Candidate> {
    let found = tables.orders.select(ids, |order| {
        let is_sale = !order.is_replacement && (order.was_shipped || !order.is_cancelled());
        (is_sale && (order.saved_minor > 0 || order.needs_valuation)).then_some(Candidate {
            id: order.id,
            currency: order.currency,
            saved_minor: order.saved_minor,
            needs_valuation: order.needs_valuation,
            has_unvalued_goods: false,
        })
    });
    found.collect()
}

/// Keeps the orders with savings or unvalued goods, and sorts them. Returns the sums of those goods,
/// and false if some orders were beyond [`VALUED_ORDERS_MAX`].
fn rank(rows: &ReadView, found: &mut Vec<Candidate>) -> ApiResult<(BTreeMap<Currency, UnvaluedGoods>, bool)> {
    let mut sums = BTreeMap::<Currency, UnvaluedGoods>::new();
    let mut to_value = found.iter_mut().filter(|one| one.needs_valuation);
    for one in to_value.by_ref().take(VALUED_ORDERS_MAX) {
        if let Some(order) = rows.order(one.id)? {
            let SaleWorth { savings, unvalued } = rows.sale_worth(&order)?;
            (one.saved_minor, one.has_unvalued_goods) = (savings.saved_minor, !unvalued.is_empty());
            sums.entry(one.currency).or_default().add(&unvalued);
        }
    }
    let has_read_all = to_value.next().is_none();
    found.retain(|one| one.saved_minor > 0 || one.has_unvalued_goods);
    found.sort_unstable_by_key(Candidate::rank);
    Ok((sums, has_read_all))
}

/// Returns the position in the ranking that follows an order, which may have been cancelled since it was listed.
fn position_after(rows: &ReadView, ranked: &[Candidate], id: OrderId) -> ApiResult<usize> {
    if let Some(position) = ranked.iter().position(|one| one.id == id) {
        return Ok(position + 1);
    }
    let Some(order) = rows.order(id)? else { return Ok(0) };
    let SaleWorth { savings, unvalued } = rows.sale_worth(&order)?;
    let last = (Reverse(!unvalued.is_empty()), order.total.currency, Reverse((savings.saved_minor, id)));
    Ok(ranked.partition_point(|one| one.rank() <= last))
}

fn describe(call: &Call, rows: &ReadView, order: &Order) -> ApiResult<DiscountedOrderView> {
    let customer_name = if call.may(Permission::CustomersRead) { rows.listed_buyer_name(order)? } else { None };
    let lines = order.bill().into_iter().flat_map(|bill| &bill.lines);
    let mut price_lists = Vec::new();
    for code in lines.filter_map(|line| line.price_list.as_deref()).collect::<BTreeSet<_>>() {
        let stored = rows.document_by_code::<PriceList>(code)?.map(|list| list.read::<PriceList>()).transpose()?;
        price_lists.push(stored.map_or_else(|| code.to_owned(), |list| list.name));
    }
    let names = |by_coupon: bool| -> Vec<String> {
        let applied = order.bill().into_iter().flat_map(|bill| &bill.promotions);
        applied.filter(|one| one.coupon_code.is_some() == by_coupon).map(|one| one.name.clone()).collect()
    };
    let SaleWorth { savings, unvalued } = rows.sale_worth(order)?;
    Ok(DiscountedOrderView {
        order_no: order.id.number(),
        created_at: Time(order.created_ms()),
        customer_id: Text(order.account),
        customer_name,
        goods: Money::new(savings.goods_minor, order.total.currency).into(),
        saved: Money::new(savings.saved_minor, order.total.currency).into(),
        price_lists,
        promotions: names(false),
        coupons: names(true),
        has_bundle: !order.bundles().is_empty(),
        unvalued: UnvaluedGoodsView::new(&unvalued, order.total.currency),
    })
}

async fn report(call: Call) -> ApiResult<Json<DiscountReportView>> {
    let query = call.query()?;
    let name = format!("discounts {:?}", ["from", "to"].map(|name| query.given(name)));
    let (limit, cursor) = (query.limit()?, call.cursor(&query, &name)?);
    let rows = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
    let Range { start: from_ms, end: to_ms } = period::read(&call, &query, &rows)?;
    // Taken first, because the candidates can need 32 MB.
    let permit = CALCULATIONS.take(&call.api).await;
    let find = move |tables: &ShopTables| {
        let first = first_id_at(from_ms);
        (candidates(tables, first..first_id_at(to_ms)), tables.orders.complete_from() <= first)
    };
    let ((mut found, has_all_orders), tables_index) = call.tables(rows.index(), find).await?;
    let calculation = spawn_blocking(move || -> ApiResult<_> {
        let _permit = permit;
        let (mut unvalued, has_read_all) = rank(&rows, &mut found)?;
        let complete = has_read_all && has_all_orders;
        let (mut totals, mut data) = (Vec::new(), Vec::new());
        let mut sums = BTreeMap::<Currency, (usize, i64)>::new();
        for one in &found {
            let sum = sums.entry(one.currency).or_default();
            *sum = (sum.0 + 1, sum.1.saturating_add(one.saved_minor));
        }
        for (currency, (orders, minor)) in sums {
            let saved = Money::new(minor, currency);
            totals.push(DiscountTotalView {
                currency: Text(saved.currency),
                orders,
                saved: saved.into(),
                unvalued: UnvaluedGoodsView::new(&unvalued.remove(&saved.currency).unwrap_or_default(), saved.currency),
            });
        }
        let start = cursor.map_or(Ok(0), |cursor| position_after(&rows, &found, OrderId(Uid(cursor.after))))?;
        let rest = &found[start..];
        for one in rest.iter().take(limit) {
            // The table can be ahead of the rows.
            if let Some(order) = rows.order(one.id)? {
                data.push(describe(&call, &rows, &order)?);
            }
        }
        let (has_more, as_of_index) = (rest.len() > limit, tables_index.min(rows.index()));
        let next = has_more.then(|| Cursor { after: rest[limit - 1].id.0.0, index: rows.index() });
        let next_cursor = next.map(|next| call.api.cursors.seal(&name, next));
        let page = PageView { data, has_more, next_cursor, as_of_index };
        let body = DiscountReportView { from: Time(from_ms), to: Time(to_ms), totals, complete, page };
        Ok(Json::new(&body).read_at(as_of_index, rows.staleness()))
    });
    calculation.await.map_err(Problem::storage)?
}
