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
        page::{self, PageView},
        problem::{ApiResult, Problem, Success},
        reply::Reply,
        schema::{boolean, count, currency, id, list, object, of, string, time},
        text::Text,
        time::Time,
    },
};
use agora_domain::{
    AccountId, Currency, Money,
    aftersales::{LossAmounts, PurchaseLoss},
    people::Permission,
};
use agora_views::{ShopTables, orders::first_id_at};
use serde::Serialize;
use serde_json::{Value, json};

use self::purchases::LOSS_ORDERS_MAX;
use crate::{
    period::{self, CALCULATIONS},
    unvalued::{self, UnvaluedGoodsView},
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
            .describes(period::parameter)
            .gives("LossReport"),
    ]
}

pub fn schemas() -> Value {
    let amounts = || ["goods", "discount", "paid", "loss"].map(|name| (name, of("Money")));
    let purchase =
        [("order_no", string()), ("customer_id", id("acc_")), ("customer_name?", string()), ("changed_at", time())];
    let total = [("currency", currency()), ("purchases", count()), ("with_loss", count())];
    let mut report = page::schema("PurchaseLoss");
    for (name, schema) in [("from", time()), ("to", time()), ("totals", list("LossTotal")), ("complete", boolean())] {
        report["properties"][name] = schema;
        if let Some(required) = report["required"].as_array_mut() {
            required.push(name.into());
        }
    }
    let debt = object([("agents", count()), ("owed", of("Money"))]);
    report["properties"]["agent_debts"] = json!({"type": "array", "items": debt});
    json!({
        "PurchaseLoss": object(purchase.into_iter().chain(amounts()).chain(unvalued::fields())),
        "LossTotal": object(total.into_iter().chain(amounts())),
        "LossReport": report,
    })
}

#[derive(Serialize)]
struct LossReportView {
    from: Time,
    to: Time,
    totals: Vec<LossTotalView>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    agent_debts: Vec<AgentDebtsView>,
    complete: bool,
    #[serde(flatten)]
    page: PageView<PurchaseLossView>,
}

#[derive(Serialize)]
struct PurchaseLossView {
    order_no: String,
    customer_id: Text<AccountId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    customer_name: Option<String>,
    changed_at: Time,
    #[serde(flatten)]
    amounts: LossAmountsView,
    #[serde(flatten)]
    unvalued: UnvaluedGoodsView,
}

#[derive(Serialize)]
struct LossTotalView {
    currency: Text<Currency>,
    purchases: u64,
    with_loss: u64,
    #[serde(flatten)]
    amounts: LossAmountsView,
}

#[derive(Serialize)]
struct AgentDebtsView {
    agents: u64,
    owed: MoneyView,
}

#[derive(Serialize)]
struct LossAmountsView {
    goods: MoneyView,
    discount: MoneyView,
    paid: MoneyView,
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

async fn report(call: Call) -> ApiResult<Reply> {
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
    let calculation = spawn_blocking(move || -> ApiResult<Reply> {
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
        Ok(Reply::json(Success::Ok, &body).read(as_of_index, rows.staleness()))
    });
    calculation.await.map_err(Problem::storage)?
}
