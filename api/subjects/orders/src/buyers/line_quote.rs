//! `/quotes/line`: the own fields of one item and their price, for the page of a product.

use agora_api_base::{
    access::{auth::Access, permissions::OpenTo},
    endpoint::{Call, Endpoint, Later, SentBody},
    request::{
        checked_body::{ValidFields, apply},
        headers::Reading,
        inputs::{GivenId, Plain},
    },
    response::{
        money::MoneyView,
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
};
use agora_domain::{
    Money, SkuId,
    fields::{FieldValues, GivenValues, surcharge_of},
    id::PrefixedId,
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::cart_quote::{find_sku, is_for_sale};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::act(Method::POST, "/api/v2/quotes/line", "getLineQuote", quote)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::Customers)
            .requires(Access::Visitor)
            .about("Returns the own fields that a line of a SKU has, and the surcharge for some values.")
            .may_fail_with(&[Code::NotFound]),
    ]
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct LineQuoteRequest {
    sku_id: GivenId<SkuId>,
    /// The values so far. Invalid ones are left out.
    fields: Option<Plain<GivenValues>>,
}

#[derive(Serialize, JsonSchema)]
struct LineQuote {
    /// The keys of the fields that the client can fill in, in the order of a form.
    asked_fields: Vec<String>,
    /// What the values add to the price of one unit, before discounts. It includes the regular prices of their fees.
    surcharge: MoneyView,
}

async fn quote(mut call: Call, sent: Later<SentBody<LineQuoteRequest>>) -> ApiResult<Json<LineQuote>> {
    call.api.limits.count_page_view(call.network.filter(|_| call.caller.is_buyer()))?;
    let given = sent.receive(&mut call).await?.valid()?;
    let values = given.fields.unwrap_or_default().applied_to(FieldValues::new());

    let view = call.view(Reading::Many).await?;
    let sku = find_sku(&view, given.sku_id)?;
    let for_visitor = call.caller.is_buyer();
    if for_visitor && !is_for_sale(&call, &view, &sku)? {
        return Err(Problem::not_found(SkuId::KIND, given.sku_id.to_string()));
    }

    let rules = call.api.shop.rules()?;
    let (asked_fields, entries) = view.line_entries(&rules, &sku, &values, for_visitor)?;
    let mut surcharge = Money::new(surcharge_of(&entries), sku.terms.price.currency);
    for fee in rules.fields.fees(&entries) {
        surcharge = view.sku(fee)?.and_then(|fee| surcharge.plus(fee.terms.price)).unwrap_or(surcharge);
    }
    Ok(Json::new(&LineQuote { asked_fields, surcharge: surcharge.into() }).read(&view))
}
