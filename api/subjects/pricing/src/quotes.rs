//! Quotes: what an order or its shipping would cost. They run the code of orders and write nothing.

use std::collections::BTreeMap;

use agora_actors::{Quote, QuoteOptions, ReadView};
use agora_api_base::{
    access::{auth::Access, permissions::OpenTo},
    endpoint::{Call, Endpoint, SentBody},
    request::{body, check::Check, headers::Reading},
    response::{
        money::MoneyView,
        problem::{ApiResult, Problem},
        typed::Json,
    },
    shared::{
        bill_views::QuoteView,
        billing::BillingField,
        purchase_body::PurchaseBody,
        taxed_billing::{take_quoted_billing, taxed_by},
    },
};
use agora_domain::{
    Money, Rejection,
    agents::Agent,
    document::{DocumentBody, DocumentId, RefusalCode},
    people::Permission,
    pricing::{DeliveryDays, RuleStatus, ShippingMethod},
    purchase::Purchase,
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::act(Method::POST, "/api/v2/quotes", "getQuote", quote)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::Customers)
            .for_one_account()
            .requires(Access::Shop)
            .about("Returns what an order would cost, and why each promotion or coupon applies or does not.")
            .body_also::<BillingField>(),
        Endpoint::act(Method::POST, "/api/v2/shipping/quote", "getShippingQuote", quote_shipping)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::Customers)
            .for_one_account()
            .requires(Access::Shop)
            .about("Returns the shipping methods that deliver an order, with their fees, the cheapest first.")
            .body_also::<BillingField>(),
    ]
}

async fn quote(call: Call, sent: SentBody<PurchaseBody<'static>>) -> ApiResult<Json<QuoteView<'static>>> {
    let purchase = requested_purchase(&call, &sent).await?;
    let view = call.view(Reading::One).await?;
    let options =
        QuoteOptions { now_ms: call.api.shop.now_ms(), simulation: None, for_visitor: call.caller.is_buyer() };
    call.price_basket(purchase.items.len(), move |call| quote_reply(call, &view, &purchase, &options)).await
}

/// # Errors
/// The rejection of an order that cannot be priced.
pub fn quote_reply(
    call: &Call,
    view: &ReadView,
    purchase: &Purchase,
    options: &QuoteOptions,
) -> ApiResult<Json<QuoteView<'static>>> {
    let quote = call.api.shop.quote(view, purchase, options)?;
    let mut quote = quote.map_err(|rejection| Box::new(Problem::from(&rejection)))?;
    call.translate_quote(view, &mut quote)?;
    Ok(Json::new(&QuoteView::of(&quote, view.index())).read(view))
}

async fn quote_shipping(call: Call, sent: SentBody<PurchaseBody<'static>>) -> ApiResult<Json<ShippingOptions>> {
    let purchase = requested_purchase(&call, &sent).await?;
    let view = call.view(Reading::One).await?;
    let reply = call.price_basket(purchase.items.len(), move |call| {
        let options = shipping_options(call, &view, &purchase, None)?;
        let options = options.map_err(|rejection| Box::new(Problem::from(&rejection)))?;
        Ok(Json::new(&ShippingOptions { data: options }).read(&view))
    });
    reply.await
}

async fn requested_purchase(call: &Call, sent: &SentBody<PurchaseBody<'static>>) -> ApiResult<Purchase> {
    let (bytes, billing) = take_quoted_billing(sent.bytes().clone())?;
    let mut check = Check::default();
    let mut given = body::parse::<PurchaseBody>(&bytes)?;
    let seller = call.seller(&mut check, "", given.agent_id.take())?;
    let purchase = call.purchase(&mut check, "", given);
    let mut purchase = check.done(purchase)?;
    // The agent changes no price, but an order with an unknown one would be rejected.
    if let Some(id) = seller.map(DocumentId::<Agent>::from) {
        let agent = call.view(Reading::One).await?.document(id)?;
        agent.ok_or_else(|| Problem::not_found(Agent::KIND.name, id.to_string()))?;
    }
    purchase.account = purchase.account.or(call.caller.account);
    if let Some(account) = purchase.account {
        call.check_account(account)?;
    }
    call.check_guesses(&purchase.coupon_codes).await?;
    purchase.taxed_by = taxed_by(call, billing).await;
    call.fetch_rates(&purchase, false).await;
    Ok(purchase)
}

#[derive(Serialize, JsonSchema)]
struct ShippingOptions {
    data: Vec<ShippingOptionView>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ShippingOption")]
pub struct ShippingOptionView {
    pub shipping_method_id: DocumentId<ShippingMethod>,
    /// The code of the method.
    code: String,
    name: String,
    /// Before promotions of free shipping.
    fee: MoneyView,
    /// After discounts, including tax.
    payable: MoneyView,
    /// The delivery time of these goods in working days, if the shop knows it.
    #[serde(skip_serializing_if = "Option::is_none")]
    delivery_days: Option<DeliveryDays>,
}

/// Returns the methods that deliver a purchase, the cheapest first. Each takes a whole quote,
/// because discounts decide whether shipping is free. `own_quote` saves that of the purchase's own method.
///
/// # Errors
/// The rows cannot be read.
pub fn shipping_options(
    call: &Call,
    view: &ReadView,
    purchase: &Purchase,
    own_quote: Option<&Quote>,
) -> ApiResult<Result<Vec<ShippingOptionView>, Rejection>> {
    let shop = &call.api.shop;
    let rules = shop.rules()?;
    let methods = rules.pricing.set().shipping_methods.iter().filter(|(_, method)| method.status == RuleStatus::Active);
    let (own, others): (Vec<_>, Vec<_>) =
        methods.partition(|(id, _)| own_quote.is_some() && purchase.shipping_method == Some(**id));
    let purchases: Vec<Purchase> =
        others.iter().map(|(id, _)| Purchase { shipping_method: Some(**id), ..purchase.clone() }).collect();
    let options = &QuoteOptions { now_ms: shop.now_ms(), simulation: None, for_visitor: call.caller.is_buyer() };
    let quotes = shop.quote_each(view, &purchases, options)?;

    let mut quoted: Vec<_> = own.into_iter().zip(own_quote).collect();
    for (method, quote) in others.into_iter().zip(&quotes) {
        match quote {
            Ok(quote) => quoted.push((method, quote)),
            Err(Rejection::Coded(refusal)) if refusal.code == RefusalCode::NotDeliverable.as_str() => {}
            Err(rejection) => return Ok(Err(rejection.clone())),
        }
    }

    let mut options = BTreeMap::new();
    for ((id, method), quote) in quoted {
        let bill = &quote.priced.bill;
        let Some(shipping) = &bill.shipping else { continue };
        let option = ShippingOptionView {
            shipping_method_id: (*id).into(),
            code: method.code.clone(),
            name: call.shown_name(&shipping.name)?,
            fee: Money::new(shipping.fee_minor, bill.currency).into(),
            payable: Money::new(shipping.payable_minor, bill.currency).into(),
            delivery_days: quote.delivery_days,
        };
        options.insert((shipping.payable_minor, &method.code), option);
    }
    Ok(Ok(options.into_values().collect()))
}
