//! A cart in a response: its contents with current prices, the choices for checking out, and warnings.

use agora_actors::{CartQuote, ReadView, ShopRules};
use agora_api_base::{
    access::{auth::Principal, order_tokens::order_token},
    endpoint::Call,
    response::{
        money::MoneyView,
        problem::{ApiResult, Code, Problem},
        text::Text,
        typed::TypedReply,
    },
    shared::{
        approvals::approval_rules,
        bill_views::QuoteView,
        buyers::{cart_access::StoredCart, language::buyer_language},
    },
};
use agora_api_pricing::quotes::ShippingOptionView;
use agora_api_providers::registry::is_connected;
use agora_domain::{
    AccountId, Money, OrderId, SkuId,
    buyers::{Cart, CartArea, CartLine, CartStatus},
    document::DocumentId,
    fields::{FieldOwner, FieldValues, OwnFields},
    order::PaymentMethod,
    payments::ShownPaymentMethod,
    pricing::{MissedBalance, ShippingMethod},
    shop::{MethodObstacle, ShippedGoods},
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::Serialize;

use super::cart_quote::CartPrices;

/// Number of orderable units at or below which a cart warns.
const LOW_STOCK_UNITS: u64 = 5;

/// It reserves no stock and fixes no price.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Cart")]
pub struct CartView<'a> {
    id: DocumentId<Cart>,
    /// The bearer token of a guest's new cart.
    #[serde(skip_serializing_if = "Option::is_none")]
    token: Option<String>,
    status: CartStatus,
    /// Null for a guest.
    user_id: Option<Text<AccountId>>,
    /// That of a guest. Null for a client without `customers:read` or `orders:write`.
    email: Option<String>,
    /// An agent's code. It counts for one order of a guest, and binds a customer who has no agent
    /// at the checkout.
    #[serde(skip_serializing_if = "Option::is_none")]
    invite_code: Option<String>,
    /// For `cart_version` of the checkout.
    version: u64,
    /// When it is deleted, unless it changes before.
    expires_at: Timestamp,
    /// The order that its checkout has placed.
    order_no: Option<String>,
    /// For a guest who has lost the response to the checkout.
    #[serde(skip_serializing_if = "Option::is_none")]
    order_token: Option<String>,
    /// In the order in which they were added.
    lines: Vec<CartLineView>,
    /// The values of the order's own fields. Absent without any.
    #[serde(skip_serializing_if = "FieldValues::is_empty")]
    fields: FieldValues,
    /// The keys of the order's own fields that the checkout asks for. Absent without any.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    asked_fields: Vec<String>,
    coupon_codes: Vec<String>,
    /// Its country and region decide tax and shipping fee.
    destination: Option<CartArea>,
    shipping_method_id: Option<DocumentId<ShippingMethod>>,
    /// Calculated for this response. It can be null, see `warnings`.
    quote: Option<QuoteView<'a>>,
    /// False if neither a line nor a gift needs shipping.
    has_goods_to_ship: bool,
    /// Whether the checkout requires an address with at least `country`, and `region` where tax
    /// rates name regions.
    needs_country: bool,
    /// Whether the checkout requires an address with `name` and `line1`.
    needs_address: bool,
    /// Whether the checkout requires a shipping method.
    needs_shipping: bool,
    /// Those that deliver to `destination`, with their fees.
    shipping_methods: Vec<ShippingOptionView>,
    /// Those that the checkout accepts.
    payment_methods: Vec<PaymentMethod>,
    /// Those that the shop offers, but not for this cart.
    unavailable_payment_methods: Vec<UnavailablePaymentMethod>,
    /// The texts of the methods in both lists that the shop has defined.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    own_payment_methods: Vec<ShownPaymentMethod>,
    /// The part of the total, or of a presale's deposit, that gift cards can pay. Absent if the shop has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    payable_by_gift_cards: Option<MoneyView>,
    /// Only in a presale: whether the deposit is paid back if the balance is never paid.
    #[serde(skip_serializing_if = "Option::is_none")]
    deposit_refundable: Option<bool>,
    /// What the buyer should know before the checkout. Exceeded limits are in `quote.warnings`.
    warnings: Vec<CartWarning>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "CartLine")]
struct CartLineView {
    /// Names a line with values in paths. Absent for other lines, which their `sku_id` names.
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<String>,
    /// The values of own fields. Absent without any.
    #[serde(skip_serializing_if = "FieldValues::is_empty")]
    fields: FieldValues,
    /// Whether a value makes it for the buyer, who then cannot return it without a reason. Absent if false.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    personalised: bool,
    sku_id: Text<SkuId>,
    /// The `sku_code`.
    code: String,
    name: String,
    quantity: u32,
    /// If false, the quote omits the line. Remove it to check out.
    sellable: bool,
    unit_price: MoneyView,
    /// For a link to its product; null without one.
    product_slug: Option<String>,
    picture: Option<String>,
}

#[derive(Default, Serialize, JsonSchema)]
struct CartWarning {
    /// `PRICE_CHANGED`, `LOW_STOCK`, or the code with which an order would be rejected.
    code: &'static str,
    /// The reason, in English.
    detail: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    sku_id: Option<Text<SkuId>>,
    /// The `id` of the line whose price has changed, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    cart_line_id: Option<String>,
    /// The units that can be ordered.
    #[serde(skip_serializing_if = "Option::is_none")]
    available: Option<u64>,
    /// The unit price before and after it has changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    previous: Option<MoneyView>,
    /// The unit price before and after it has changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    current: Option<MoneyView>,
}

#[derive(Serialize, JsonSchema)]
struct UnavailablePaymentMethod {
    provider: PaymentMethod,
    /// As in `details.reason` of the rejection, such as `BELOW_MINIMUM`.
    reason: &'static str,
    /// The limit that the total misses.
    #[serde(skip_serializing_if = "Option::is_none")]
    max: Option<MoneyView>,
    /// The limit that the total misses.
    #[serde(skip_serializing_if = "Option::is_none")]
    minimum: Option<MoneyView>,
    /// With `UNPAID_STOCK`, the first SKU with too many units. It can be a gift or a component of a
    /// bundle.
    #[serde(skip_serializing_if = "Option::is_none")]
    sku_id: Option<Text<SkuId>>,
    /// The units of this SKU that can be ordered with this method.
    #[serde(skip_serializing_if = "Option::is_none")]
    quantity_max: Option<u64>,
    /// With `CHECKOUT_RULE`, the merchant's reason in the buyer's language.
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<String>,
}

fn show_obstacle(
    obstacle: MethodObstacle,
    provider: PaymentMethod,
    priced: &CartQuote,
    message: Option<String>,
) -> UnavailablePaymentMethod {
    // A huge quantity, which another limit refuses, must not disclose the stock.
    let quote = priced.quote.as_ref().filter(|quote| quote.exceeded.is_empty());
    let limit = quote.and_then(|quote| quote.unpaid_limit).filter(|_| obstacle == MethodObstacle::UnpaidStock);

    UnavailablePaymentMethod {
        provider,
        reason: obstacle.reason(),
        max: if let MethodObstacle::TotalAbove(max) = obstacle { Some(max.into()) } else { None },
        minimum: if let MethodObstacle::BelowMinimum(minimum) = obstacle { Some(minimum.into()) } else { None },
        sku_id: limit.map(|(sku, _)| Text(sku)),
        quantity_max: limit.map(|(_, units)| units),
        message,
    }
}

pub type CartReply<const STATUS: u16 = 200> = TypedReply<CartView<'static>, STATUS>;

/// Prices a cart, and returns the response with it.
pub fn show_cart<const STATUS: u16>(
    call: &Call,
    view: ReadView,
    mut stored: StoredCart,
) -> ApiResult<CartReply<STATUS>> {
    if stored.cart.status != CartStatus::Open {
        stored.cart.lines.clear();
    }
    show_priced(call, CartPrices::new(call, view, &stored.cart)?, stored)
}

/// Returns the response with a cart. Only that for a new cart of a guest contains its token, so that
/// a client that may only read cannot obtain it.
pub fn show_priced<const STATUS: u16>(
    call: &Call,
    prices: CartPrices,
    stored: StoredCart,
) -> ApiResult<CartReply<STATUS>> {
    let StoredCart { id, version, cart } = stored;
    let CartPrices { ref view, mut priced, deliveries, .. } = prices;
    let rules = call.api.shop.rules()?;
    let mut lines: Vec<CartLineView> =
        cart.lines.iter().map(|line| show_line(view, &rules.fields, &priced, line)).collect::<ApiResult<_>>()?;
    for line in &mut lines {
        line.name = call.shown_sku_name(view, line.sku_id.0, &line.name)?;
    }
    if let Some(quote) = &mut priced.quote {
        call.translate_quote(view, quote)?;
    }

    let mut fields = rules.cart_values(&cart);
    call.caller.mask_values(&rules.fields, FieldOwner::Order, &mut fields);
    for line in &mut lines {
        call.caller.mask_values(&rules.fields, FieldOwner::Line, &mut line.fields);
    }
    for entry in priced.quote.iter_mut().flat_map(|quote| &mut quote.priced.fields).flatten() {
        call.caller.mask_entry(entry);
    }

    let is_guest = cart.account().is_none();
    let order = cart.order_no.as_deref().and_then(|number| OrderId::parse_number_or_id(number).ok());
    let order = order.filter(|_| call.principal() == Principal::GuestCart(id));
    let case = priced.quote.as_ref().map(|quote| quote.payment_case(&rules));
    let (mut payment_methods, mut unavailable_payment_methods) = (Vec::new(), Vec::new());
    let mut own_payment_methods = Vec::new();
    let missed_balance = priced.quote.as_ref().and_then(|quote| Some(quote.priced.bill.presale.as_ref()?.missed));
    let rejects_cards = case.is_some_and(|case| case.rule_against(PaymentMethod::GiftCard).is_some());
    let payable_by_gift_cards = priced.quote.as_ref().filter(|_| view.has_gift_cards()).map(|quote| {
        let payable = quote.priced.payable_by_cards();
        if rejects_cards { Money::new(0, payable.currency) } else { payable }
    });
    for &method in &rules.checkout.payment_methods {
        if (is_guest && method == PaymentMethod::Balance) || !is_connected(&call.api, view, method)? {
            continue;
        }
        if let Some(own) = view.own_method(method)? {
            own_payment_methods
                .push(own.shown_in(buyer_language(call)?.as_ref().map_or("", |language| language.tag())));
        }
        match case.and_then(|case| rules.checkout.obstacle(method, &case)) {
            Some(obstacle) => {
                let language = buyer_language(call)?;
                let message = case.as_ref().and_then(|case| case.rule_against(method)).map(|rule| {
                    let own = language.and_then(|language| rule.translations.get(language.tag()));
                    own.map_or(&rule.message, |own| &own.message).clone()
                });
                unavailable_payment_methods.push(show_obstacle(obstacle, method, &priced, message));
            }
            None => payment_methods.push(method),
        }
    }
    let quantity_max = rules.checkout.line_quantity_max.filter(|_| call.caller.is_buyer()).unwrap_or(u32::MAX);
    let shipped = priced.quote.as_ref().map_or(ShippedGoods::Purchased, |quote| quote.shipped);
    let needs_shipping = rules.for_visitors().shipping(shipped).needs_shipping();

    let mut warnings = warnings(view, &rules, &priced, &cart.lines, quantity_max)?;
    if needs_shipping && deliveries.is_empty() {
        warnings.extend(cart.destination.as_ref().and_then(|area| delivery_warning(&priced, area)));
    }

    let asked = priced.quote.iter().flat_map(|quote| rules.asked_at_checkout(&quote.unasked_fields));
    let body = CartView {
        asked_fields: asked.map(|field| field.key.clone()).collect(),
        fields,
        id: id.into(),
        token: (is_guest && STATUS == 201 && gets_guest_tokens(call, view)?).then(|| call.api.tokens.carts.token(id)),
        user_id: cart.account().map(Text),
        order_token: order.map(|order| order_token(&call.api, view, order)).transpose()?,
        lines,
        quote: priced.quote.as_ref().map(|quote| QuoteView::of(quote, view.index())),
        has_goods_to_ship: shipped != ShippedGoods::Nothing,
        needs_country: rules.for_visitors().shipping(shipped).needs_country(),
        needs_address: rules.for_visitors().shipping(shipped).needs_address(),
        needs_shipping,
        shipping_methods: deliveries,
        payment_methods,
        unavailable_payment_methods,
        own_payment_methods,
        payable_by_gift_cards: payable_by_gift_cards.map(MoneyView::from),
        deposit_refundable: missed_balance.map(|missed| missed == MissedBalance::Refund),
        warnings,
        status: cart.status,
        email: cart.email.and_then(|email| call.caller.shown_cart_email(email)),
        invite_code: cart.invite_code,
        version,
        expires_at: cart.expires_at,
        order_no: cart.order_no,
        coupon_codes: cart.coupon_codes,
        destination: cart.destination.map(|area| call.caller.shown_order_address(area.into()).into()),
        shipping_method_id: cart.shipping_method_id,
    };
    Ok(TypedReply::new(&body))
}

/// Whether the client gets the tokens of a guest. They stay valid after a member of staff has left,
/// and hide who acts.
pub fn gets_guest_tokens(call: &Call, view: &ReadView) -> ApiResult<bool> {
    Ok(call.caller.is_buyer() || !approval_rules(call, view)?.needs_second_person())
}

fn own_id(line: &CartLine) -> Option<String> {
    (!line.fields.is_empty()).then(|| line.id())
}

fn show_line(view: &ReadView, fields: &OwnFields, priced: &CartQuote, line: &CartLine) -> ApiResult<CartLineView> {
    // A view from before a write may lack the SKU of a simultaneous one. The write must not fail for it.
    let terms = view.sku(line.sku_id)?.map(|sku| sku.terms);
    let sellable = priced.position(line).is_some();
    // A product that is not for sale may be a draft, whose page and next price are not public.
    let product = view.product_with(line.sku_id)?.filter(|_| sellable);
    let product = product.as_ref().map(|(_, product)| product);
    let picture = product
        .and_then(|product| product.picture_of(product.variants.iter().find(|variant| variant.sku_id == line.sku_id)?));
    Ok(CartLineView {
        id: own_id(line),
        fields: line.fields.clone(),
        personalised: line
            .fields
            .keys()
            .filter_map(|key| fields.find(FieldOwner::Line, key))
            .any(|field| field.personalises),
        sku_id: Text(line.sku_id),
        code: terms.as_ref().map(|terms| terms.code.clone()).unwrap_or_default(),
        name: terms.as_ref().map(|terms| terms.name.clone()).unwrap_or_default(),
        quantity: line.quantity,
        sellable,
        unit_price: priced.paid_unit_price(line).unwrap_or(line.seen_price.into()).into(),
        picture: picture.map(str::to_owned),
        product_slug: product.map(|product| product.slug.clone()),
    })
}

/// Returns the warning that no method delivers to an area, unless another warning has the reason.
fn delivery_warning(priced: &CartQuote, area: &CartArea) -> Option<CartWarning> {
    let code = Code::NotDeliverable.as_str();
    let quote = priced.quote.as_ref()?;
    if priced.obstacle.is_some() || quote.exceeded.iter().any(|refusal| refusal.code == code) {
        return None;
    }

    let detail = match &area.region {
        Some(region) => format!("no shipping method delivers to {region}: give another destination"),
        None => format!("no shipping method delivers to {}: give a region or another country", area.country),
    };
    Some(CartWarning { code, detail, ..CartWarning::default() })
}

/// A line with more units than `quantity_max` has a warning in the quote, and discloses no stock.
fn warnings(
    view: &ReadView,
    rules: &ShopRules,
    priced: &CartQuote,
    lines: &[CartLine],
    quantity_max: u32,
) -> ApiResult<Vec<CartWarning>> {
    let obstacle = priced.obstacle.iter().map(Problem::from);
    let mut all: Vec<CartWarning> = obstacle
        .map(|problem| CartWarning {
            code: problem.code.as_str(),
            detail: problem.detail.into(),
            ..CartWarning::default()
        })
        .collect();
    // A presale does not depend on the stock.
    let is_presale =
        priced.quote.as_ref().is_some_and(|quote| quote.priced.bill.presale.is_some() && quote.shortages.is_empty());
    for (at, line) in lines.iter().enumerate() {
        let CartLine { sku_id, seen_price, .. } = *line;
        let is_first_of_sku = lines[..at].iter().all(|earlier| earlier.sku_id != sku_id);
        let warning = |code, detail| CartWarning { code, detail, sku_id: Some(Text(sku_id)), ..CartWarning::default() };
        if priced.position(line).is_none() {
            let detail = "no longer for sale: remove it to check out";
            all.extend(is_first_of_sku.then(|| warning(Code::SkuNotSellable.as_str(), detail.into())));
            continue;
        }
        let previous = Money::from(seen_price);
        if let Some(current) = priced.changed_unit_price(line, previous) {
            let changed =
                warning(Code::PriceChanged.as_str(), format!("the price has changed from {previous} to {current}"));
            all.push(CartWarning {
                previous: Some(previous.into()),
                current: Some(current.into()),
                cart_line_id: own_id(line),
                ..changed
            });
        }
        if !is_first_of_sku {
            continue;
        }

        let quantity =
            lines.iter().filter(|one| one.sku_id == sku_id).map(|one| one.quantity).fold(0, u32::saturating_add);
        let available = view.orderable_units(rules, sku_id, priced.purchase.account)?;
        let is_short = available < u64::from(quantity);
        if !is_presale && quantity <= quantity_max && (is_short || available <= LOW_STOCK_UNITS) {
            let code = if is_short { Code::InventoryShortage.as_str() } else { "LOW_STOCK" };
            let detail = format!("requested {quantity}, available {available}");
            all.push(CartWarning { available: Some(available), ..warning(code, detail) });
        }
    }
    Ok(all)
}
