//! `/carts/refused`: the sales that the shop's own limits prevent.
//!
//! A buyer whose cart has no way to pay sends no order, so there is no rejection to count. Recent carts
//! are priced again instead. This stores nothing, and a cart leaves the list when its limit is raised.

use std::collections::BTreeSet;

use agora_actors::{Quote, QuoteOptions, ReadView, ShopRules};
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::headers::Reading,
    response::{
        money::MoneyView,
        problem::{ApiResult, Problem, Success},
        reply::Reply,
        schema::{count, id, list, object, of, string},
    },
    state::ApiState,
};
use agora_api_providers::registry::is_connected;
use agora_domain::{
    buyers::{Cart, CartStatus},
    document::{DocumentBody, DocumentId},
    order::PaymentMethod,
    people::Permission,
    quota::QuotaKey,
};
use serde_json::{Value, json};

use super::cart_quote::purchase_of;

/// Time after its last change for which a cart is listed, in milliseconds.
const RECENT_MS: i64 = 7 * 24 * 60 * 60 * 1_000;
/// Time by which the leader's clock may be ahead of this node's, in milliseconds.
const CLOCK_LEAD_MS: i64 = 60_000;
/// Maximum number of carts that one request reads.
const READS_MAX: usize = 500;
/// Number of lines after which a request prices only small carts, because visitors choose the size.
const LINES_MAX: usize = 5_000;
const SMALL_CART_LINES: usize = 10;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/carts/refused", Access::Shop, "listRefusedCarts", read)
            .needs(Permission::OrdersRead)
            .about(
                "Lists the open carts that the shop's limits refuse, among the latest 500 carts of seven days. \
                 After 5,000 lines, it skips carts with more than ten.",
            )
            .gives("RefusedCarts"),
    ]
}

pub fn schemas() -> Value {
    let line = object([("name", string()), ("quantity", count())]);
    json!({
        "RefusedCarts": object([("data", list("RefusedCart"))]),
        "RefusedCart": object([
            ("id", id(Cart::KIND.id_prefix)),
            ("lines", json!({"type": "array", "items": line})),
            ("total", of("Money")),
            ("reasons", json!({"type": "array", "items": string()})),
        ]),
    })
}

async fn read(call: Call) -> ApiResult<Reply> {
    let view = call.view(Reading::One).await?;
    let index = view.index();
    let staleness = view.staleness();

    let api = call.api.clone();
    let carts = call.api.shop.run_blocking(move || refused_carts(&api, &view)).await.map_err(Problem::storage)??;
    Ok(Reply::json(Success::Ok, &json!({"data": carts})).read(index, staleness))
}

fn refused_carts(api: &ApiState, view: &ReadView) -> ApiResult<Vec<Value>> {
    let rules = api.shop.rules()?;
    let now_ms = api.shop.wall_ms();
    let options = QuoteOptions { now_ms, simulation: None, for_visitor: true };

    // Most buyers have nothing in a wallet.
    let mut methods = Vec::new();
    for &method in &rules.checkout.payment_methods {
        if method != PaymentMethod::Balance && is_connected(api, view, method)? {
            methods.push(method);
        }
    }

    let mut refused = Vec::new();
    let mut lines_left = LINES_MAX;
    for document in view.carts_changed_between(now_ms - RECENT_MS, now_ms + CLOCK_LEAD_MS, READS_MAX)? {
        let cart: Cart = document.read()?;
        if cart.status != CartStatus::Open || cart.lines.len() > lines_left.max(SMALL_CART_LINES) {
            continue;
        }
        lines_left = lines_left.saturating_sub(cart.lines.len());

        let Ok(quote) = api.shop.quote(view, &purchase_of(&cart), &options)? else { continue };
        let mut reasons = reasons_against(&quote, &rules, &methods);
        reasons.extend(is_held_unpaid(view, &quote)?.then(|| "HELD_UNPAID".to_owned()));
        if reasons.is_empty() {
            continue;
        }

        let lines = quote.lines.iter().map(|line| json!({"name": line.name, "quantity": line.quantity}));
        refused.push(json!({
            "id": DocumentId::<Cart>::from(document.id),
            "lines": lines.collect::<Value>(),
            "total": MoneyView::from(quote.priced.bill.grand_total()),
            "reasons": reasons,
        }));
    }
    Ok(refused)
}

/// Whether the cart lacks goods, but only those that unpaid orders of visitors hold.
fn is_held_unpaid(view: &ReadView, quote: &Quote) -> ApiResult<bool> {
    for shortage in &quote.shortages {
        if shortage.available + view.quota_used(QuotaKey::UnpaidUnits(shortage.sku))? < shortage.requested {
            return Ok(false);
        }
    }
    Ok(!quote.shortages.is_empty())
}

/// Returns nothing if the cart can be ordered, or if its goods are missing anyway.
fn reasons_against(quote: &Quote, rules: &ShopRules, methods: &[PaymentMethod]) -> BTreeSet<String> {
    let bill = &quote.priced.bill;
    if !rules.for_visitors().excess_lines(bill).is_empty() {
        return BTreeSet::from(["LINE_QUANTITY".to_owned()]);
    }
    if !quote.shortages.is_empty() || bill.grand_total().minor == 0 {
        return BTreeSet::new();
    }

    let case = quote.payment_case(rules);
    let mut reasons = BTreeSet::new();
    for &method in methods {
        let Some(obstacle) = rules.checkout.obstacle(method, &case) else { return BTreeSet::new() };
        reasons.extend(obstacle.details(method)["reason"].as_str().map(str::to_owned));
    }
    reasons
}
