//! A cart in a response: its contents with current prices, the choices for checking out, and warnings.

use agora_actors::{ReadView, ShopRules};
use agora_api_base::{
    access::{auth::Principal, order_tokens::order_token},
    endpoint::Call,
    response::{
        money::MoneyView,
        problem::{ApiResult, Code, Problem, Success},
        reply::Reply,
        schema::{boolean, count, id, list, object, of, one_of, or_null, string, time},
        text::Text,
    },
    shared::{
        approvals::approval_rules,
        bill_views::QuoteView,
        buyers::{cart_access::StoredCart, language::buyer_language},
    },
};
use agora_api_pricing::quotes::{ShippingOptionView, shipping_options};
use agora_api_providers::registry::is_connected;
use agora_domain::{
    AccountId, Money, OrderId, SkuId,
    buyers::{Cart, CartArea, CartLine, CartStatus},
    document::{DocumentBody, DocumentId},
    order::PaymentMethod,
    pricing::ShippingMethod,
    shop::{MethodObstacle, ShippedGoods},
    time::Timestamp,
};
use serde::Serialize;
use serde_json::{Value, json};

use super::cart_quote::{CartQuote, find_sku, is_for_sale};

/// Number of orderable units at or below which a cart warns.
const LOW_STOCK_UNITS: u64 = 5;

pub fn schemas() -> Value {
    json!({
        "Cart": object([
            ("id", id(Cart::KIND.id_prefix)),
            ("token?", string()),
            ("status", one_of(&["OPEN", "MERGED", "CHECKED_OUT"])),
            ("user_id", or_null(id("acc_"))),
            ("email", or_null(string())),
            ("invite_code?", string()),
            ("version", count()),
            ("expires_at", time()),
            ("order_no", or_null(string())),
            ("order_token?", string()),
            ("lines", list("CartLine")),
            ("coupon_codes", json!({"type": "array", "items": string()})),
            ("destination", or_null(object([("country", string()), ("region", or_null(string()))]))),
            ("shipping_method_id", or_null(string())),
            ("quote", or_null(of("Quote"))),
            ("has_goods_to_ship", boolean()),
            ("needs_country", boolean()),
            ("needs_address", boolean()),
            ("needs_shipping", boolean()),
            ("shipping_methods", list("ShippingOption")),
            ("payment_methods", list("PaymentMethod")),
            ("unavailable_payment_methods", list("UnavailablePaymentMethod")),
            ("warnings", list("CartWarning")),
        ]),
        "UnavailablePaymentMethod": object([
            ("provider", of("PaymentMethod")),
            ("reason", string()),
            ("max?", of("Money")),
            ("minimum?", of("Money")),
            ("sku_id?", id("sku_")),
            ("quantity_max?", count()),
        ]),
        "CartLine": object([
            ("sku_id", id("sku_")),
            ("code", string()),
            ("name", string()),
            ("quantity", count()),
            ("sellable", boolean()),
            ("unit_price", of("Money")),
            ("product_slug", or_null(string())),
            ("picture", or_null(string())),
        ]),
        "CartWarning": object([
            ("code", string()),
            ("detail", string()),
            ("sku_id?", id("sku_")),
            ("available?", count()),
            ("previous?", of("Money")),
            ("current?", of("Money")),
        ]),
    })
}

#[derive(Serialize)]
struct CartView<'a> {
    id: DocumentId<Cart>,
    #[serde(skip_serializing_if = "Option::is_none")]
    token: Option<String>,
    status: CartStatus,
    user_id: Option<Text<AccountId>>,
    email: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    invite_code: Option<String>,
    version: u64,
    expires_at: Timestamp,
    order_no: Option<String>,
    /// For a guest who has lost the response to the checkout.
    #[serde(skip_serializing_if = "Option::is_none")]
    order_token: Option<String>,
    lines: Vec<CartLineView>,
    coupon_codes: Vec<String>,
    destination: Option<CartArea>,
    shipping_method_id: Option<DocumentId<ShippingMethod>>,
    quote: Option<QuoteView<'a>>,
    has_goods_to_ship: bool,
    needs_country: bool,
    needs_address: bool,
    needs_shipping: bool,
    shipping_methods: Vec<ShippingOptionView>,
    payment_methods: Vec<PaymentMethod>,
    unavailable_payment_methods: Vec<Value>,
    warnings: Vec<Value>,
}

#[derive(Serialize)]
struct CartLineView {
    sku_id: Text<SkuId>,
    code: String,
    name: String,
    quantity: u32,
    sellable: bool,
    unit_price: MoneyView,
    product_slug: Option<String>,
    picture: Option<String>,
}

fn show_obstacle(obstacle: MethodObstacle, method: PaymentMethod, priced: &CartQuote) -> Value {
    let mut details = obstacle.details(method);
    // A huge quantity, which another limit refuses, must not disclose the stock.
    let limit = priced.quote.as_ref().filter(|quote| quote.exceeded.is_empty()).and_then(|quote| quote.unpaid_limit);
    if let (MethodObstacle::UnpaidStock, Some((sku, units))) = (obstacle, limit) {
        details["sku_id"] = sku.to_string().into();
        details["quantity_max"] = units.into();
    }
    details
}

/// Returns the response with a cart. Only that for a new cart of a guest contains its token, so that
/// a client that may only read cannot obtain it.
pub fn show_cart(call: &Call, view: &ReadView, stored: StoredCart, success: Success) -> ApiResult<Reply> {
    let StoredCart { id, version, mut cart } = stored;
    if cart.status != CartStatus::Open {
        cart.lines.clear();
    }
    let rules = call.api.shop.rules()?;
    let mut priced = CartQuote::new(call, view, &cart)?;
    let mut lines: Vec<CartLineView> =
        cart.lines.iter().map(|line| show_line(call, view, &priced, line)).collect::<ApiResult<_>>()?;
    if let Some(language) = buyer_language(call)?
        && !lines.is_empty()
        && view.has_translations(language)?
    {
        let quoted = priced.quote.iter_mut().flat_map(|quote| &mut quote.lines).map(|line| (line.sku, &mut line.name));
        for (sku, name) in lines.iter_mut().map(|line| (line.sku_id.0, &mut line.name)).chain(quoted) {
            view.translate_name(sku, name, language)?;
        }
    }
    let is_guest = cart.account().is_none();
    let order = cart.order_no.as_deref().and_then(|number| OrderId::parse_number_or_id(number).ok());
    let order = order.filter(|_| call.principal() == Principal::GuestCart(id));
    let case = priced.quote.as_ref().map(|quote| quote.payment_case(&rules));
    let (mut payment_methods, mut unavailable_payment_methods) = (Vec::new(), Vec::new());
    for &method in &rules.checkout.payment_methods {
        if (is_guest && method == PaymentMethod::Balance) || !is_connected(&call.api, view, method)? {
            continue;
        }
        match case.and_then(|case| rules.checkout.obstacle(method, &case)) {
            Some(obstacle) => unavailable_payment_methods.push(show_obstacle(obstacle, method, &priced)),
            None => payment_methods.push(method),
        }
    }
    let quantity_max = rules.checkout.line_quantity_max.filter(|_| call.caller.is_buyer()).unwrap_or(u32::MAX);
    let shipped = priced.quote.as_ref().map_or(ShippedGoods::Purchased, |quote| quote.shipped);
    let body = CartView {
        id: id.into(),
        token: (is_guest && success == Success::Created && gets_guest_tokens(call, view)?)
            .then(|| call.api.tokens.carts.token(id)),
        user_id: cart.account().map(Text),
        order_token: order.map(|order| order_token(&call.api, view, order)).transpose()?,
        lines,
        quote: priced.quote.as_ref().map(|quote| QuoteView::of(quote, view.index())),
        has_goods_to_ship: shipped != ShippedGoods::Nothing,
        needs_country: rules.for_visitors().shipping(shipped).needs_country(),
        needs_address: rules.for_visitors().shipping(shipped).needs_address(),
        needs_shipping: rules.for_visitors().shipping(shipped).needs_shipping(),
        shipping_methods: deliveries(call, view, &priced)?,
        payment_methods,
        unavailable_payment_methods,
        warnings: warnings(view, &rules, &priced, &cart.lines, quantity_max)?,
        status: cart.status,
        email: cart.email.and_then(|email| call.caller.shown_cart_email(email)),
        invite_code: cart.invite_code,
        version,
        expires_at: cart.expires_at,
        order_no: cart.order_no,
        coupon_codes: cart.coupon_codes,
        destination: cart.destination,
        shipping_method_id: cart.shipping_method_id,
    };
    Ok(Reply::json(success, &body))
}

/// Whether the client gets the tokens of a guest. They stay valid after a member of staff has left,
/// and hide who acts.
pub fn gets_guest_tokens(call: &Call, view: &ReadView) -> ApiResult<bool> {
    Ok(call.caller.is_buyer() || !approval_rules(call, view)?.needs_second_person())
}

fn show_line(call: &Call, view: &ReadView, priced: &CartQuote, line: &CartLine) -> ApiResult<CartLineView> {
    let sku = find_sku(view, line.sku_id)?;
    let (sellable, terms) = (is_for_sale(call, view, &sku)?, sku.terms);
    // A product that is not for sale may be a draft, whose page and next price are not public.
    let product = view.product_with(line.sku_id)?.filter(|_| sellable);
    let product = product.as_ref().map(|(_, product)| product);
    let picture = product
        .and_then(|product| product.picture_of(product.variants.iter().find(|variant| variant.sku_id == line.sku_id)?));
    Ok(CartLineView {
        sku_id: Text(line.sku_id),
        code: terms.code.to_string(),
        name: terms.name.to_string(),
        quantity: line.quantity,
        sellable,
        unit_price: priced.unit_price(line.sku_id).unwrap_or(line.seen_price.into()).into(),
        picture: picture.map(str::to_owned),
        product_slug: product.map(|product| product.slug.clone()),
    })
}

/// Returns the shipping methods that deliver to the cart's destination.
fn deliveries(call: &Call, view: &ReadView, priced: &CartQuote) -> ApiResult<Vec<ShippingOptionView>> {
    if priced.quote.is_none() || priced.purchase.destination.is_none() {
        return Ok(Vec::new());
    }
    Ok(shipping_options(&call.api.shop, view, &priced.purchase, call.caller.is_buyer())?.unwrap_or_default())
}

/// A line with more units than `quantity_max` has a warning in the quote, and discloses no stock.
fn warnings(
    view: &ReadView,
    rules: &ShopRules,
    priced: &CartQuote,
    lines: &[CartLine],
    quantity_max: u32,
) -> ApiResult<Vec<Value>> {
    let obstacle = priced.obstacle.iter().map(Problem::from);
    let mut all: Vec<Value> =
        obstacle.map(|problem| json!({"code": problem.code.as_str(), "detail": problem.detail})).collect();
    // A presale does not depend on the stock.
    let is_presale =
        priced.quote.as_ref().is_some_and(|quote| quote.priced.bill.presale.is_some() && quote.shortages.is_empty());
    for &CartLine { sku_id, quantity, seen_price } in lines {
        let mut warn = |code: &str, detail: String, mut fields: Value| {
            fields["code"] = code.into();
            fields["detail"] = detail.into();
            fields["sku_id"] = sku_id.to_string().into();
            all.push(fields);
        };
        if !priced.purchase.items.contains(&(sku_id, quantity)) {
            warn(Code::SkuNotSellable.as_str(), "no longer for sale: remove it to check out".into(), json!({}));
            continue;
        }
        let previous = Money::from(seen_price);
        if let Some(current) = priced.unit_price(sku_id).filter(|current| *current != previous) {
            let prices = json!({"previous": MoneyView::from(previous), "current": MoneyView::from(current)});
            warn(Code::PriceChanged.as_str(), format!("the price has changed from {previous} to {current}"), prices);
        }
        let available = view.orderable_units(rules, sku_id, priced.purchase.account)?;
        let is_short = available < u64::from(quantity);
        if !is_presale && quantity <= quantity_max && (is_short || available <= LOW_STOCK_UNITS) {
            let code = if is_short { Code::InventoryShortage.as_str() } else { "LOW_STOCK" };
            warn(code, format!("requested {quantity}, available {available}"), json!({"available": available}));
        }
    }
    Ok(all)
}
