//! `/orders/manual`: orders on terms that staff agree with the buyer, and the links that open an order.

use std::sync::Arc;

use agora_actors::{QuoteOptions, ReadView};
use agora_api_base::{
    access::{auth::Access, order_tokens::passed_token, tokens::pay_token_is_valid},
    endpoint::{Call, Endpoint, SentBody, odd_answer},
    request::{
        body::parse,
        check::Check,
        headers::Reading,
        inputs::{GivenId, Label, Ranged},
    },
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        time::Time,
        typed::{Created, Json},
    },
    shared::{
        approvals::approval_rules,
        bill_views::QuoteView,
        billing::{BillingField, take_billing},
        purchase_body::PurchaseBody,
        settings::settings_in,
        taxed_billing::{take_quoted_billing, taxed_by},
    },
};
use agora_domain::{
    Answer, ErrorText, Money, Order, OrderId, SkuId, Uid,
    command::NAME_CHARS_MAX,
    id::PrefixedId,
    money::AMOUNT_MINOR_MAX,
    order::LINES_MAX,
    people::Permission,
    pricing::{ManualDiscount, ManualTerms, WHOLE_BPS},
    purchase::Purchase,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    checkout_settings::TimeToPay,
    hidden_codes::{codes_of, has_hidden_code},
    replies::{ORDERS, shown},
    views::OrderView,
};
use crate::whole_purchase::{PurchaseOrigin, WholePurchase};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, "/api/v2/orders/manual", "placeManualOrder", place)
            .needs(Permission::OrdersWrite)
            .about("Places an order with days to pay. Own prices, a discount and an own fee also need `refunds:write`.")
            .body_also::<BillingField>(),
        Endpoint::act(Method::POST, "/api/v2/orders/manual/quote", "getManualQuote", quote)
            .needs(Permission::OrdersWrite)
            .requires(Access::Shop)
            .about("Returns what a manual order would cost, and warns if it waives more than you may.")
            .body_also::<BillingField>(),
        Endpoint::get("/api/v2/orders/{order_no}/payment-link", Access::Shop, "getPaymentLink", payment_link)
            .needs(Permission::OrdersWrite)
            .about("Returns the link with which the buyer pays an order in any browser.")
            .may_fail_with(&[Code::InvalidTransition]),
        Endpoint::get("/api/v2/orders/{order_no}/link", Access::Shop, "getOrderLink", order_link)
            .needs(Permission::OrdersWrite)
            .about("Returns the link that opens an order in any browser, for a buyer who has lost it."),
    ]
}

/// Amounts are in minor units of the order's currency, and include tax if the shop's prices do.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewManualOrder<'a> {
    /// As for `POST /orders`. A quote needs no `user_id`.
    #[serde(borrow)]
    #[schemars(schema_with = "PurchaseBody::<String>::json_schema")]
    order: PurchaseBody<'a>,
    /// Replace the prices of some of the SKUs. The surcharges of own fields are added.
    #[schemars(length(max = LINES_MAX))]
    unit_prices: Option<Vec<OwnPriceBody>>,
    /// Comes off the goods after all promotions and coupons.
    discount: Option<OwnDiscountBody>,
    /// Replaces the fee of the shipping method, and automatic free shipping.
    shipping_fee_minor: Option<Ranged<i64, 0, AMOUNT_MINOR_MAX>>,
    /// Whether promotions without a coupon apply. Default: true without `unit_prices`.
    automatic_promotions: Option<bool>,
    /// Default: `bank_transfer_overtime`, or the shorter time of a flash sale.
    #[schemars(extend("examples" = ["7d"]))]
    time_to_pay: Option<TimeToPay>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
struct OwnPriceBody {
    sku_id: GivenId<SkuId>,
    /// For one unit.
    price_minor: Ranged<i64, 0, AMOUNT_MINOR_MAX>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
struct OwnDiscountBody {
    /// An amount. If the goods cost less, they become free.
    off_minor: Option<Ranged<i64, 1, AMOUNT_MINOR_MAX>>,
    /// A percentage in basis points: 1000 is 10%.
    off_bps: Option<Ranged<u32, 1, { WHOLE_BPS as i64 }>>,
    /// The name of the discount, which the buyer sees.
    reason: Label<NAME_CHARS_MAX>,
}

#[derive(Serialize, JsonSchema)]
struct PaymentLink {
    /// Only a path without the setting `public_url`. Staff who need a second person get one only
    /// for a manual order, and it only reads and pays. Null for their other orders, and for staff
    /// who may not read a coupon code of the order.
    url: Option<String>,
    /// The end of the time to pay.
    pay_by: Time,
}

#[derive(Serialize, JsonSchema)]
struct LinkToOrder {
    /// Only a path without the setting `public_url`. It has the same token as the link to pay, and
    /// is null for the same staff.
    url: Option<String>,
}

fn read_prices(check: &mut Check, given: Vec<OwnPriceBody>, items: &[(SkuId, u32)]) -> Vec<(SkuId, i64)> {
    if given.len() > LINES_MAX {
        check.wrong("/unit_prices", "TOO_MANY", ErrorText::new("must have at most {max} items").with("max", LINES_MAX));
    }
    let mut prices: Vec<(SkuId, i64)> = Vec::new();
    for (row, price) in given.into_iter().take(LINES_MAX).enumerate() {
        let sku = check.read(format_args!("/unit_prices/{row}/sku_id"), price.sku_id);
        let minor = check.read(format_args!("/unit_prices/{row}/price_minor"), price.price_minor);
        let Some((sku, minor)) = sku.zip(minor) else { continue };
        if items.iter().all(|item| item.0 != sku) || prices.iter().any(|known| known.0 == sku) {
            let message = "must be an item of the order that has no other price";
            check.wrong(format_args!("/unit_prices/{row}/sku_id"), "INVALID", message);
        }
        prices.push((sku, minor));
    }
    prices
}

fn read_discount(check: &mut Check, given: &OwnDiscountBody) -> Option<ManualDiscount> {
    if given.off_minor.is_some() == given.off_bps.is_some() {
        check.wrong("/discount", "INVALID", "must have either an amount or a percentage");
    }
    Some(ManualDiscount {
        off_minor: check.value("/discount/off_minor", given.off_minor),
        off_bps: check.value("/discount/off_bps", given.off_bps),
        reason: check.label(format_args!("/discount/reason"), given.reason.0.trim(), NAME_CHARS_MAX)?,
    })
}

pub(super) fn check_may_set(call: &Call, terms: &ManualTerms) -> ApiResult<()> {
    if terms.changes_prices() && !call.may(Permission::RefundsWrite) {
        let detail = "own prices, discounts and fees need the permission refunds:write: order without them";
        return Err(Problem::new(Code::Forbidden, detail));
    }
    Ok(())
}

/// Returns the purchase, its terms and its agent.
fn read(call: &Call, bytes: &[u8]) -> ApiResult<(Purchase, Arc<ManualTerms>, Option<Uid>)> {
    let mut check = Check::default();
    let given = parse::<NewManualOrder>(bytes)?;
    let mut order = given.order;
    if given.shipping_fee_minor.is_some() && order.shipping_method_id.is_none() {
        let message = "is required for an own shipping fee";
        check.wrong("/order/shipping_method_id", "REQUIRED", message);
    }
    let seller = call.seller(&mut check, "/order", order.agent_id.take())?;
    let purchase = call.purchase(&mut check, "/order", order);
    let items = purchase.as_ref().map_or(&[][..], |purchase| &purchase.items[..]);
    let unit_prices = read_prices(&mut check, given.unit_prices.unwrap_or_default(), items);
    let time_to_pay = check.value("/time_to_pay", given.time_to_pay);
    let terms = ManualTerms {
        automatic_promotions: given.automatic_promotions.unwrap_or(unit_prices.is_empty()),
        unit_prices,
        discount: given.discount.and_then(|discount| read_discount(&mut check, &discount)),
        shipping_fee_minor: check.value("/shipping_fee_minor", given.shipping_fee_minor),
        time_to_pay_ms: time_to_pay.map(|span| span.ms),
    };
    let purchase = check.done(purchase)?;
    check_may_set(call, &terms)?;
    Ok((purchase, Arc::new(terms), seller))
}

async fn place(call: Call, sent: SentBody<NewManualOrder<'static>>) -> ApiResult<Created<OrderView<'static>>> {
    let (bytes, billing) = take_billing(sent.bytes().clone())?;
    let (purchase, terms, seller) = read(&call, &bytes)?;
    if purchase.account.is_none() {
        return Err(Problem::invalid(FieldError::body("/order/user_id", "REQUIRED", "is required")));
    }

    let whole = WholePurchase { purchase, billing, origin: PurchaseOrigin::Manual { terms, seller } };
    whole.verify_vat_id(&call).await;
    let written = call.write(whole.into_command(&call.api)).await?;

    let Answer::Order { order, .. } = &written.answer else { return Err(odd_answer(&written)) };
    Ok(shown(&call, &written)?.at(format!("{ORDERS}/{}", order.id.number())))
}

async fn quote(call: Call, sent: SentBody<NewManualOrder<'static>>) -> ApiResult<Json<QuoteView<'static>>> {
    let (bytes, billing) = take_quoted_billing(sent.bytes().clone())?;
    let (purchase, terms, _) = read(&call, &bytes)?;
    call.check_guesses(&purchase.coupon_codes).await?;
    let taxed_by = taxed_by(&call, billing).await;
    let options = QuoteOptions { now_ms: call.api.shop.now_ms(), simulation: None, for_visitor: false };
    let purchase = Purchase { manual: Some(terms), taxed_by, ..purchase };
    call.fetch_rates(&purchase, false).await;
    let view = call.view(Reading::One).await?;
    let quote = call.api.shop.quote(&view, &purchase, &options)?;
    let mut quote = quote.map_err(|rejection| Box::new(Problem::from(&rejection)))?;
    let waived = Money::new(quote.priced.waived_minor, quote.priced.bill.currency);
    quote.exceeded.extend(approval_rules(&call, &view)?.check_waived(waived).err());
    Ok(Json::new(&QuoteView::of(&quote, view.index())).read(&view))
}

async fn payment_link(call: Call, id: OrderId) -> ApiResult<Json<PaymentLink>> {
    let view = call.view(Reading::One).await?;
    let order = view.order(id)?.ok_or_else(|| Problem::not_found(OrderId::KIND, id.number()))?;
    let until_ms =
        order.pay_until_ms().ok_or_else(|| Problem::new(Code::InvalidTransition, "the order waits for no payment"))?;

    let url = url_for_staff(&call, &view, &order)?;
    Ok(Json::new(&PaymentLink { url, pay_by: Time(until_ms) }).read(&view))
}

async fn order_link(call: Call, id: OrderId) -> ApiResult<Json<LinkToOrder>> {
    let view = call.view(Reading::One).await?;
    let order = view.order(id)?.ok_or_else(|| Problem::not_found(OrderId::KIND, id.number()))?;

    let url = url_for_staff(&call, &view, &order)?;
    Ok(Json::new(&LinkToOrder { url }).read(&view))
}

/// With the order's token, staff could act as the buyer and read gift codes. With either token, they could read hidden codes.
fn url_for_staff(call: &Call, view: &ReadView, order: &Order) -> ApiResult<Option<String>> {
    let id = order.id;
    let rights = approval_rules(call, view)?;
    let token = if rights.needs_second_person() || (order.has_gift_cards() && !call.may_pass_gift_codes()) {
        (order.manual_terms().is_some() && pay_token_is_valid(id, call.api.shop.now_ms()))
            .then(|| call.api.tokens.payers.token(id.0))
    } else {
        // The order may still be refunded to a card.
        Some(passed_token(&call.api, view, id, call.is_staff_below_owner())?)
    };
    let may_copy = !has_hidden_code(call, &codes_of(order))?;

    let start = settings_in(view, &call.api.shop)?.public_url.unwrap_or_default();
    let rules = call.api.shop.rules()?;
    Ok(token.filter(|_| may_copy).map(|token| rules.web.address(&start, &format!("/o/{}#{token}", id.number()))))
}
