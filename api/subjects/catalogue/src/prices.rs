//! `GET /prices/resolve`: the price of a SKU for a customer, and why it is that one.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::{headers::Reading, parameters},
    response::{
        money::MoneyView,
        problem::{ApiResult, Code, Details, FieldError, Problem},
        schema::{about, currency, filled_text, id, time, whole},
        time::timestamp,
        typed::Json,
    },
};
use agora_domain::{
    AccountId, Currency, ErrorText, SkuId,
    agents::SelfPurchase,
    catalogue::{PRICE_CODE_CHARS_MAX, PriceQuery, PriceReason, price_candidates},
    id::PrefixedId,
    people::Permission,
    sku::QUANTITY_UNITS_MAX,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

/// Maximum number of active price lists up to which an import creates more.
pub const ACTIVE_LISTS_MAX: usize = 1_000;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/prices/resolve", Access::Shop, "resolvePrice", resolve)
            .needs(Permission::CatalogRead)
            .about("Returns the price of a SKU for a customer, with all other prices and why they do not apply.")
            .reads(&["sku_id", "customer_id", "level", "tier", "qty", "at", "currency"])
            .describes(parameter),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "sku_id" => parameters::required(about(id(SkuId::PREFIX), "The SKU to price.")),
        "customer_id" => about(id(AccountId::PREFIX), "The buyer, whose level and tier apply unless they are given."),
        "level" => about(filled_text(PRICE_CODE_CHARS_MAX), "The code of a customer level."),
        "tier" => about(
            filled_text(PRICE_CODE_CHARS_MAX),
            "The code of an agent tier. Its lists also apply if agents are credited instead.",
        ),
        "qty" => {
            parameters::with_default(about(whole(1, QUANTITY_UNITS_MAX.into()), "Units of the SKU in the order."), 1)
        }
        "at" => about(time(), "The time of the order. Default: now."),
        "currency" => about(currency(), "Default: that of the shop."),
        _ => return None,
    })
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ResolvedPrice")]
struct ResolvedPriceView {
    /// The lowest price for one unit that applies, before promotions and flash sales.
    price: MoneyView,
    /// The SKU's own price and its entries in price lists.
    candidates: Vec<CandidateView>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "PriceCandidate")]
struct CandidateView {
    /// `null` for the SKU's own price.
    price_list: Option<String>,
    /// Units of the SKU that an order must have at least.
    min_quantity: u32,
    price: MoneyView,
    /// `CHOSEN`, or why this price does not apply.
    why: PriceReason,
}

async fn resolve(call: Call) -> ApiResult<Json<ResolvedPriceView>> {
    let query = call.query()?;
    let sku_id = query.read("sku_id", "the id of a SKU", |text| SkuId::parse_prefixed(text).ok())?;
    let sku_id =
        sku_id.ok_or_else(|| Problem::invalid(FieldError::parameter("sku_id", "REQUIRED", "sku_id is required")))?;
    let customer = query.read("customer_id", "the id of an account", |text| AccountId::parse_prefixed(text).ok())?;
    let code = |name| {
        let choices = format!("a code of 1 to {PRICE_CODE_CHARS_MAX} characters");
        query.read(name, ErrorText::new("{choices}").with("choices", choices), |text| {
            (1..=PRICE_CODE_CHARS_MAX).contains(&text.len()).then(|| text.to_owned())
        })
    };
    let (level, tier) = (code("level")?, code("tier")?);
    let quantity = query.read(
        "qty",
        ErrorText::new("a whole number from 1 to {max}").with("max", QUANTITY_UNITS_MAX),
        |text| text.parse().ok().filter(|quantity| (1..=QUANTITY_UNITS_MAX).contains(quantity)),
    )?;
    let at = query.read("at", "a time such as 2026-11-10T16:00:00Z", timestamp)?;
    let currency: Option<Currency> = query.read("currency", "a currency such as CNY", |text| text.parse().ok())?;

    let view = call.view(Reading::One).await?;
    let sku = view.sku(sku_id)?;
    let sku = sku.ok_or_else(|| Problem::not_found(SkuId::KIND, sku_id.to_string()))?;
    if let Some(customer) = customer
        && view.account(customer)?.is_none()
    {
        return Err(Problem::not_found(AccountId::KIND, customer.to_string()));
    }
    let rules = call.api.shop.rules()?;
    let level = match (level, customer) {
        (None, Some(customer)) => view.customer_level(&rules, customer)?,
        (level, _) => level,
    };
    let tier = match (tier, customer) {
        (None, Some(customer)) if rules.commission.self_purchase == SelfPurchase::AgentPrice => {
            view.agent_tier(&rules, customer)?
        }
        (tier, _) => tier,
    };
    let rules = rules.pricing.set();
    let query = PriceQuery {
        sku: sku_id,
        own_price: sku.terms.price,
        currency: currency.unwrap_or(rules.currency),
        quantity: quantity.unwrap_or(1),
        customer_level: level.as_deref(),
        agent_tier: tier.as_deref(),
        at_ms: at.map_or_else(|| call.api.shop.now_ms(), |at| at.ms()),
    };
    let candidates = price_candidates(&query, rules.price_lists.values().map(|list| &**list));
    let chosen = candidates.first().filter(|first| first.why == PriceReason::Chosen).map(|first| first.price);
    let views = candidates.into_iter().map(|one| CandidateView {
        price_list: one.price_list,
        min_quantity: one.min_quantity,
        price: one.price.into(),
        why: one.why,
    });
    let candidates: Vec<CandidateView> = views.collect();
    let Some(price) = chosen else {
        let detail = format!("no price of {sku_id} applies in {}", query.currency);
        let details = json!({"sku_ids": [sku_id.to_string()], "reason": "NO_PRICE", "candidates": candidates});
        return Err(Problem::new(Code::SkuNotSellable, detail).with(Details::Coded(details)));
    };
    let body = ResolvedPriceView { price: price.into(), candidates };
    Ok(Json::new(&body).read(&view))
}
