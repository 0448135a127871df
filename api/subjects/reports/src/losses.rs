//! `GET /reports/losses`: purchases after which the buyer has goods for less than their bill.
//!
//! The table of orders names the changed ones, and each request calculates their outcome from the
//! rows. So the totals are always the sums of all pages.

mod purchases;

use std::{cmp::Reverse, collections::BTreeMap, ops::Range};

use agora_actors::{ReadView, spawn_blocking};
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
use agora_domain::{
    AccountId, Currency, Money,
    aftersales::{LossAmounts, PurchaseLoss},
    people::Permission,
};
use agora_views::{ShopTables, orders::first_id_at};
use schemars::JsonSchema;
use serde::Serialize;

use self::purchases::LOSS_ORDERS_MAX;
use crate::{
    period::{self, CALCULATIONS},
    unvalued::UnvaluedGoodsView,
};

/// Age up to which orders are expected to change, in milliseconds.
const CHANGING_MS: i64 = 365 * 24 * 60 * 60 * 1_000;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/reports/losses", Access::Shop, "getLosses", report)
            .needs(Permission::PaymentsRead)
            .about(
                "Lists the purchases that have lost money after the sale, or have kept a discount although units \
                 went back. The latest change comes first.",
            )
            .reads(&["from", "to", "limit", "cursor"])
            .describes(period::parameter),
    ]
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "LossReport")]
struct LossReportView {
    /// The first instant of the period.
    from: Time,
    /// The first instant after it.
    to: Time,
    /// The sums of all pages, one for each currency.
    totals: Vec<LossTotalView>,
    /// What agents owe now, whatever the period, because they had withdrawn commissions that were
    /// reversed. One for each currency, and not part of `totals`. Absent without any.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    agent_debts: Vec<AgentDebtsView>,
    /// False if the shop has so many orders that some purchases of the period may be missing.
    complete: bool,
    #[serde(flatten)]
    page: PageView<PurchaseLossView>,
}

/// An order together with its replacements.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "PurchaseLoss")]
struct PurchaseLossView {
    /// The first order.
    order_no: String,
    customer_id: Text<AccountId>,
    /// Only if the client may read customers.
    #[serde(skip_serializing_if = "Option::is_none")]
    customer_name: Option<String>,
    /// The last refund, reduction, reversal or end of a case, or the closing without payment. It
    /// decides the period.
    changed_at: Time,
    #[serde(flatten)]
    amounts: LossAmountsView,
    #[serde(flatten)]
    unvalued: UnvaluedGoodsView,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "LossTotal")]
struct LossTotalView {
    currency: Text<Currency>,
    /// The number of listed purchases.
    purchases: u64,
    /// The number of those whose `loss` is above 0. The others have only kept a discount.
    with_loss: u64,
    #[serde(flatten)]
    amounts: LossAmountsView,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct AgentDebtsView {
    /// The number of agents who owe it.
    agents: u64,
    /// The sum of their debts.
    owed: MoneyView,
}

#[derive(Serialize, JsonSchema)]
struct LossAmountsView {
    /// The shipped units that are not back in the sellable stock, before discounts. Like all
    /// amounts here, with tax and without shipping fees.
    goods: MoneyView,
    /// The discounts, gifts and reductions by price lists on these units, without gifts that they
    /// no longer earn and coupons that the buyer has got back.
    discount: MoneyView,
    /// The money that the shop has kept for them, including cash that is still being collected,
    /// less the fees of disputes.
    paid: MoneyView,
    /// `goods` − `discount` − `paid`.
    loss: MoneyView,
}

impl LossAmountsView {
    fn new(amounts: &LossAmounts, currency: Currency) -> Self {
        let money = |minor| MoneyView::from(Money::new(minor, currency));
        Self {
            goods: money(amounts.goods_minor),
            discount: money(amounts.discount_minor),
            paid: money(amounts.paid_minor),
            loss: money(amounts.loss_minor()),
        }
    }
}

fn describe(call: &Call, rows: &ReadView, loss: &PurchaseLoss) -> ApiResult<PurchaseLossView> {
    let order = rows.order(loss.order)?;
    let named = order.as_ref().filter(|_| call.may(Permission::CustomersRead));
    let customer_name = named.map_or(Ok(None), |order| rows.listed_buyer_name(order))?;
    let worth = order.map(|order| rows.sale_worth(&order)).transpose()?;
    Ok(PurchaseLossView {
        order_no: loss.order.number(),
        customer_id: Text(loss.account),
        customer_name,
        changed_at: Time(loss.changed_ms),
        amounts: LossAmountsView::new(&loss.amounts, loss.currency),
        unvalued: UnvaluedGoodsView::new(&worth.map(|worth| worth.unvalued).unwrap_or_default(), loss.currency),
    })
}

fn totals(losses: &[PurchaseLoss]) -> Vec<LossTotalView> {
    let mut sums = BTreeMap::<Currency, (u64, u64, LossAmounts)>::new();
    for loss in losses {
        let (purchases, with_loss, amounts) = sums.entry(loss.currency).or_default();
        *purchases += 1;
        *with_loss += u64::from(loss.amounts.loss_minor() > 0);
        amounts.add(&loss.amounts);
    }
    let views = sums.into_iter().map(|(currency, (purchases, with_loss, amounts))| LossTotalView {
        currency: Text(currency),
        purchases,
        with_loss,
        amounts: LossAmountsView::new(&amounts, currency),
    });
    views.collect()
}

fn agent_debts(rows: &ReadView) -> ApiResult<Vec<AgentDebtsView>> {
    let mut sums = BTreeMap::<Currency, (u64, i64)>::new();
    for debt in rows.agent_debts(None)? {
        let (agents, minor) = sums.entry(debt.currency).or_default();
        *agents += 1;
        *minor = minor.saturating_add(debt.owed_minor);
    }

    let view = |(currency, (agents, minor))| AgentDebtsView { agents, owed: Money::new(minor, currency).into() };
    Ok(sums.into_iter().map(view).collect())
}

/// Returns the id of the order with the time of the change in place of its own. The rest of an id is
/// unique.
fn sort_key(loss: &PurchaseLoss) -> u128 {
    let id = loss.order.0;
    id.0 - first_id_at(id.time_ms()) + first_id_at(loss.changed_ms)
}

async fn report(call: Call) -> ApiResult<Json<LossReportView>> {
    let query = call.query()?;
    let name = format!("losses {:?}", ["from", "to"].map(|name| query.given(name)));
    let (limit, cursor) = (query.limit()?, call.cursor(&query, &name)?);
    let rows = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
    let Range { start: from_ms, end: to_ms } = period::read(&call, &query, &rows)?;
    let find = move |tables: &ShopTables| {
        let has_all_orders = tables.orders.complete_from() <= first_id_at(from_ms - CHANGING_MS);
        (tables.orders.changed_in(&(from_ms..to_ms), LOSS_ORDERS_MAX + 1), has_all_orders)
    };
    let ((changed, has_all_orders), tables_index) = call.tables(rows.index(), find).await?;
    let permit = CALCULATIONS.take(&call.api).await;
    let calculation = spawn_blocking(move || -> ApiResult<_> {
        let _permit = permit;
        let rules = call.api.shop.rules()?;
        let (mut losses, has_read_all) = purchases::losses(&rows, &changed, &(from_ms..to_ms), &rules)?;
        losses.sort_unstable_by_key(|loss| Reverse(sort_key(loss)));
        let rest =
            &losses[losses.partition_point(|loss| cursor.is_some_and(|cursor| sort_key(loss) >= cursor.after))..];
        let data: ApiResult<Vec<_>> = rest.iter().take(limit).map(|loss| describe(&call, &rows, loss)).collect();
        let (has_more, as_of_index) = (rest.len() > limit, tables_index.min(rows.index()));
        let next = has_more.then(|| Cursor { after: sort_key(&rest[limit - 1]), index: rows.index() });
        let next_cursor = next.map(|next| call.api.cursors.seal(&name, next));
        let body = LossReportView {
            from: Time(from_ms),
            to: Time(to_ms),
            totals: totals(&losses),
            agent_debts: agent_debts(&rows)?,
            complete: has_all_orders && has_read_all,
            page: PageView { data: data?, has_more, next_cursor, as_of_index },
        };
        Ok(Json::new(&body).read_at(as_of_index, rows.staleness()))
    });
    calculation.await.map_err(Problem::storage)?
}
