//! `/carts/refused`: the sales that the shop's own limits prevent.
//!
//! A buyer whose cart has no way to pay sends no order, so there is no rejection to count. Recent carts
//! are priced again instead. This stores nothing, and a cart leaves the list when its limit is raised.

use std::collections::BTreeSet;

use agora_actors::{Quote, QuoteOptions, ReadView, ShopRules, purchase_of};
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::headers::Reading,
    response::{
        money::MoneyView,
        problem::{ApiResult, Problem},
        typed::Json,
    },
    state::ApiState,
};
use agora_api_providers::registry::is_connected;
use agora_domain::{
    buyers::{Cart, CartStatus},
    document::DocumentId,
    order::PaymentMethod,
    people::Permission,
    quota::QuotaKey,
};
use schemars::JsonSchema;
use serde::Serialize;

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
            ),
    ]
}

#[derive(Serialize, JsonSchema)]
struct RefusedCarts {
    /// The latest first.
    data: Vec<RefusedCart>,
}

#[derive(Serialize, JsonSchema)]
struct RefusedCart {
    id: DocumentId<Cart>,
    /// With the present names of their SKUs.
    lines: Vec<RefusedCartLine>,
    /// At the present prices.
    total: MoneyView,
    /// Such as `UNPAID_STOCK`, `TOTAL_ABOVE` or `LINE_QUANTITY`, as in `details.reason` of a
    /// rejection.
    reasons: BTreeSet<&'static str>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct RefusedCartLine {
    name: String,
    quantity: u32,
}

async fn read(call: Call) -> ApiResult<Json<RefusedCarts>> {
    let view = call.view(Reading::One).await?;
    let index = view.index();
    let staleness = view.staleness();

    let api = call.api.clone();
    let carts = call.api.shop.run_blocking(move || refused_carts(&api, &view)).await.map_err(Problem::storage)??;
    Ok(Json::new(&RefusedCarts { data: carts }).read_at(index, staleness))
}

fn refused_carts(api: &ApiState, view: &ReadView) -> ApiResult<Vec<RefusedCart>> {
    let rules = api.shop.rules()?;
    let now_ms = api.shop.now_ms();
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
        reasons.extend(is_held_unpaid(view, &quote)?.then_some("HELD_UNPAID"));
        if reasons.is_empty() {
            continue;
        }

        let total = quote.priced.bill.grand_total().into();
        let lines = quote.lines.into_iter().map(|line| RefusedCartLine { name: line.name, quantity: line.quantity });
        refused.push(RefusedCart { id: document.id.into(), lines: lines.collect(), total, reasons });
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
fn reasons_against(quote: &Quote, rules: &ShopRules, methods: &[PaymentMethod]) -> BTreeSet<&'static str> {
    let bill = &quote.priced.bill;
    if !rules.for_visitors().excess_lines(bill).is_empty() {
        return BTreeSet::from(["LINE_QUANTITY"]);
    }
    if !quote.shortages.is_empty() || bill.grand_total().minor == 0 {
        return BTreeSet::new();
    }

    let case = quote.payment_case(rules);
    let mut reasons = BTreeSet::new();
    for &method in methods {
        let Some(obstacle) = rules.checkout.obstacle(method, &case) else { return BTreeSet::new() };
        reasons.insert(obstacle.reason());
    }
    reasons
}
