//! `/carts/{cart_id}/checkout`: orders the contents of a cart.
//!
//! This node reads the cart and makes a purchase of it. The leader places the order and closes the
//! cart in one transaction, and only if the cart still has the version that was read.

use agora_actors::{Consistency, ReadView, Written, extras_of, purchase_of};
use agora_api_base::{
    access::{identity::read, permissions::OpenTo},
    endpoint::{Call, Endpoint, SentBody, odd_answer, written_document},
    request::{
        body::parse,
        check::{Check, check_whole},
        fields::Whole,
        inputs::{BuyerEmail, FreeText, GivenPaymentMethod},
    },
    response::{
        money::GivenMoney,
        problem::{ApiResult, Code, FieldError, Problem, WasApplied},
        typed::Created,
    },
    shared::{
        approvals::approval_rules,
        billing::{BillingField, take_billing},
        buyers::{
            cart_access::{StoredCart, check_not_disabled},
            language::{buyer_language, remember_language},
        },
        postal_address::{AddressBody, check_postal_rules},
        purchase_body::{check_shipping_method, read_destination},
    },
};
use agora_domain::{
    AccountId, Answer, Command, KeyRef, Uid,
    buyers::{BuyerRequest, Cart, Customer, NewGuest},
    command::CODE_CHARS_MAX,
    document::{DocumentId, TERMS_LEVEL},
    fields::{FieldOwner, FieldValues, GivenValues},
    invoices::BillingDetails,
    order::PaymentMethod,
    people::Permission,
    pricing::ShippingMethod,
    purchase::{Destination, Purchase, PurchaseExtras, QUEUE_PASSES_MAX},
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{cart_contents::changed_values, cart_view::gets_guest_tokens};
use crate::{
    orders::{OrderView, hidden_codes::has_hidden_code, replies::ORDERS},
    whole_purchase::{PurchaseOrigin, WholePurchase},
};

/// A version that no cart has.
const NO_VERSION: u64 = 0;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, "/api/v2/carts/{cart_id}/checkout", "checkOutCart", check_out)
            .needs(Permission::OrdersWrite)
            .open_to(OpenTo::AlsoCartToken)
            .about("Orders the contents of a cart and closes it. A guest also gets the token of the order.")
            .body_also::<BillingField>()
            .may_fail_with(&[Code::ConsentRequired]),
    ]
}

/// No field is required of every buyer. A guest must send `payment_provider`, and `email` unless
/// the cart has one. The cart's `needs_country`, `needs_address` and `needs_shipping` say what its
/// delivery requires.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct CartCheckout {
    /// The `version` that the buyer has seen. Any other is rejected with 409 `QUOTE_STALE`.
    #[schemars(range(min = 1))]
    cart_version: Option<Whole>,
    /// Required if `consent.mode` of `/storefront/pages` is `CHECKBOX`: its `consent.revision`,
    /// once the buyer has ticked the box.
    accepted_terms: Option<String>,
    expected_total: Option<GivenMoney>,
    /// Required for a guest, unless the cart has one.
    email: Option<String>,
    /// Required if the cart has `needs_address`, or `needs_country` and no `destination`, unless
    /// `address_id` is given.
    address: Option<AddressBody>,
    #[schemars(length(min = 1, max = CODE_CHARS_MAX))]
    address_id: Option<String>,
    /// Required if the cart has `needs_shipping` and no method.
    #[schemars(with = "Option<DocumentId<ShippingMethod>>")]
    shipping_method_id: Option<String>,
    /// Required for a guest, unless `expected_total` is 0. One of the cart's `payment_methods`, or `gift_card`
    /// if the buyer pays with cards first and then chooses a method for the rest.
    payment_provider: Option<GivenPaymentMethod>,
    #[schemars(length(max = QUEUE_PASSES_MAX))]
    queue_tokens: Option<Vec<String>>,
    /// The buyer's note.
    note: Option<FreeText>,
    /// The values of the order's own fields that differ from those of the cart. Null removes one.
    fields: Option<GivenValues>,
}

/// A valid [`CartCheckout`], with its billing data.
struct CheckoutChoices {
    seen_version: Option<u64>,
    accepted_terms: Option<String>,
    email: Option<String>,
    fields: GivenValues,
    billing: Option<BillingDetails>,
    /// Without anything that the cart provides.
    purchase: Purchase,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "CartOrder")]
struct CartOrderView<'a> {
    #[serde(flatten)]
    order: OrderView<'a>,
    /// Lets a guest read, pay and cancel this order. It does not expire.
    #[serde(skip_serializing_if = "Option::is_none")]
    order_token: Option<String>,
}

async fn check_out(call: Call, sent: SentBody<CartCheckout>) -> ApiResult<Created<CartOrderView<'static>>> {
    let chosen = parse_choices(&call, &sent)?;
    let (stored, view) = StoredCart::latest(&call).await?;
    let key = key_of(&call, stored.id, &chosen)?;

    let hides_code = has_hidden_code(&call, &stored.cart.coupon_codes)?;
    let is_retry = call.is_retry(&view)?;
    let is_as_seen = chosen.seen_version.is_none_or(|seen| seen == stored.version);
    let is_new_order = !is_retry && stored.cart.check_orderable(is_as_seen).is_ok();

    let whole = if is_new_order {
        call.check_consent(&view, chosen.accepted_terms.as_deref())?;
        let values = order_values(&call, &stored.cart, &chosen.fields)?;
        check_caller(&call, &view, hides_code)?;
        complete(&call, &view, &stored, chosen, values).await?
    } else {
        // The leader rejects this, unless it has the outcome of an earlier attempt.
        let version = if is_as_seen && !is_retry { stored.version } else { NO_VERSION };
        let origin = PurchaseOrigin::Cart { id: stored.id, version, new_guest: None };
        WholePurchase { purchase: Purchase::default(), billing: chosen.billing, origin }
    };

    // The token would show the order with its codes.
    let has_token = stored.cart.account().is_none() && gets_guest_tokens(&call, &view)? && !hides_code;
    drop(view);

    let written = write(&call, key, whole).await?;
    answer(&call, &written, has_token)
}

fn parse_choices(call: &Call, sent: &SentBody<CartCheckout>) -> ApiResult<CheckoutChoices> {
    let (bytes, billing) =
        take_billing(sent.bytes().clone()).map_err(|problem| with_address_errors(call, sent.bytes(), problem))?;
    let given = parse::<CartCheckout>(&bytes)?;

    let mut check = Check::default();
    let version =
        given.cart_version.and_then(|given| check_whole(&mut check, format_args!("/cart_version"), given, 1, i64::MAX));
    let email = given.email.and_then(|email| check.read("/email", BuyerEmail(email)));
    let purchase = Purchase {
        destination: read_destination(&mut check, "", given.address, given.address_id),
        shipping_method: check_shipping_method(&mut check, "", given.shipping_method_id),
        expected_total: check.value("/expected_total", given.expected_total),
        payment_method: check.value("/payment_provider", given.payment_provider),
        queue_passes: call.queue_passes(&mut check, "", &given.queue_tokens.unwrap_or_default()),
        note: check.value("/note", given.note).unwrap_or_default(),
        ..Purchase::default()
    };

    Ok(check.done(Some(CheckoutChoices {
        seen_version: version.map(i64::unsigned_abs),
        accepted_terms: given.accepted_terms,
        email,
        fields: given.fields.unwrap_or_default(),
        billing,
        purchase,
    }))?)
}

/// Adds the errors of a buyer's address to those of the billing data, so that the form shows both at once.
fn with_address_errors(call: &Call, body: &[u8], problem: Box<Problem>) -> Box<Problem> {
    let mut check = Check::default();
    let fields: Value = parse(body).unwrap_or_default();
    if call.caller.is_buyer()
        && call.api.shop.rules().is_ok_and(|rules| rules.is_set_up)
        && let Ok(given) = serde_json::from_value::<AddressBody>(fields["address"].clone())
        && let Some(address) = check.read("/address", given)
        && !address.line1.is_empty()
    {
        check_postal_rules(&mut check, &address);
    }
    match check.done(Some(())).map_err(Box::<Problem>::from) {
        Ok(()) => problem,
        Err(more) => Problem::invalid_all(problem.errors.into_iter().chain(more.errors).collect()),
    }
}

/// The fingerprint contains the request and none of the cart's contents, because a retry finds the cart closed.
fn key_of(call: &Call, cart: Uid, chosen: &CheckoutChoices) -> ApiResult<KeyRef> {
    let extras = PurchaseExtras::of(chosen.fields.applied_to(FieldValues::new()), Vec::new());
    let version = chosen.seen_version.unwrap_or(NO_VERSION);
    let requested = WholePurchase {
        purchase: Purchase { extras, ..chosen.purchase.clone() },
        billing: chosen.billing.clone(),
        origin: PurchaseOrigin::Cart { id: cart, version, new_guest: None },
    };
    requested.into_checkout_key(call, chosen.email.as_deref())
}

/// Checks the given values of the order's own fields, and returns them with those of the cart.
fn order_values(call: &Call, cart: &Cart, given: &GivenValues) -> ApiResult<FieldValues> {
    let in_cart = call.api.shop.rules()?.cart_values(cart);
    changed_values(call, "/fields", FieldOwner::Order, given, &in_cart)
}

fn check_caller(call: &Call, view: &ReadView, hides_code: bool) -> ApiResult<()> {
    call.check_public()?;

    // Staff choose the buyer and the address, so they could spend the code without reading it.
    if hides_code && approval_rules(call, view)?.needs_second_person() {
        let detail = "the cart has a coupon code that you may not read: remove it, or let the buyer check out";
        return Err(Problem::new(Code::Forbidden, detail));
    }
    Ok(())
}

/// Combines the request with the cart, checks the result, and finds the buyer's account.
async fn complete(
    call: &Call,
    view: &ReadView,
    stored: &StoredCart,
    chosen: CheckoutChoices,
    values: FieldValues,
) -> ApiResult<WholePurchase> {
    let cart = &stored.cart;
    let in_cart = purchase_of(cart);
    let chosen_method = chosen.purchase.payment_method;
    let mut purchase = Purchase {
        account: in_cart.account,
        items: in_cart.items,
        coupon_codes: in_cart.coupon_codes,
        destination: chosen.purchase.destination.or(in_cart.destination),
        shipping_method: chosen.purchase.shipping_method.or(in_cart.shipping_method),
        payment_method: chosen_method.filter(|method| *method != PaymentMethod::GiftCard),
        extras: extras_of(values, &cart.lines),
        ..chosen.purchase
    };

    call.check_delivery(view, &purchase)?;
    purchase.payment_method.map_or(Ok(()), |method| call.check_payment(method))?;
    call.pace_pricing(purchase.items.len()).await?;

    let mut new_guest = None;
    if purchase.account.is_none() {
        let email = chosen.email.as_deref().or(cart.email.as_deref());
        let email = check_guest(view, email, chosen_method, &purchase)?;
        match guest_account(call, view, email, purchase.destination.as_ref()).await? {
            GuestAccount::Stored(account) => purchase.account = Some(account),
            GuestAccount::CreatedWithOrder(guest) => new_guest = Some(guest),
        }
    }
    if let Some(account) = purchase.account {
        call.check_unpaid(view, account)?;
        remember_language(call, account).await;
    }

    let origin = PurchaseOrigin::Cart { id: stored.id, version: stored.version, new_guest };
    Ok(WholePurchase { purchase, billing: chosen.billing, origin })
}

/// Checks what only a guest must send, and returns the e-mail address.
fn check_guest<'a>(
    view: &ReadView,
    email: Option<&'a str>,
    chosen_method: Option<PaymentMethod>,
    purchase: &Purchase,
) -> ApiResult<&'a str> {
    let missing = |at: &str| Problem::invalid(FieldError::body(at, "REQUIRED", "is required for a guest"));
    let email = email.ok_or_else(|| missing("/email"))?;

    // The leader rejects the order if it is not free after all.
    let is_expected_free = purchase.expected_total.is_some_and(|total| total.minor == 0);
    if chosen_method.is_none() && !is_expected_free {
        return Err(missing("/payment_provider"));
    }

    check_not_disabled(view, email)?;
    Ok(email)
}

enum GuestAccount {
    Stored(AccountId),
    CreatedWithOrder(NewGuest),
}

async fn guest_account(call: &Call, view: &ReadView, email: &str, to: Option<&Destination>) -> ApiResult<GuestAccount> {
    if let Some(account) = view.guest_with(email)? {
        return Ok(GuestAccount::Stored(account));
    }

    let guest = new_guest(call, email, to)?;
    // The account must exist first for the event that changes its language, and for the wallet,
    // which staff and programs may choose.
    let is_buyer_in_own_language = buyer_language(call)? == Some(call.api.shop.rules()?.languages.own);
    if is_buyer_in_own_language && call.require_level(TERMS_LEVEL).is_ok() {
        return Ok(GuestAccount::CreatedWithOrder(guest));
    }
    register(call, guest).await.map(GuestAccount::Stored)
}

fn new_guest(call: &Call, email: &str, to: Option<&Destination>) -> ApiResult<NewGuest> {
    call.api.limits.count_new_account(call.network)?;
    let name = match to {
        Some(Destination::Address(address)) if !address.name.is_empty() => address.name.clone(),
        _ => Customer::GUEST_NAME.to_owned(),
    };
    Ok(NewGuest { email: email.to_owned(), name })
}

/// Creates a guest's account before the order. It remains if the order is then rejected.
async fn register(call: &Call, NewGuest { email, name }: NewGuest) -> ApiResult<AccountId> {
    let request = BuyerRequest::Register { email: email.clone(), name, phone: String::new(), password_hash: None };
    match call.write_once(Command::Buyer(request)).await {
        // Another checkout has created it at the same time.
        Err(problem) if problem.code == Code::DuplicateExternalId => {
            let view = read(&call.api, Consistency::Linearizable, None).await?;
            view.guest_with(&email)?.ok_or(problem)
        }
        written => Ok(AccountId(written_document(&written?)?.id)),
    }
}

async fn write(call: &Call, key: KeyRef, whole: WholePurchase) -> ApiResult<Written> {
    let creates_guest = matches!(whole.origin, PurchaseOrigin::Cart { new_guest: Some(_), .. });
    whole.verify_vat_id(call).await;
    let written = call.write_under(key, whole.into_command(&call.api)).await;

    // A guest who tries again and again in a sale must not use up the new accounts of the network.
    let has_surely_failed = written.as_ref().is_err_and(|problem| problem.applied != WasApplied::Unknown);
    if creates_guest && has_surely_failed {
        call.api.limits.release_new_account(call.network);
    }
    written
}

fn answer(call: &Call, written: &Written, has_token: bool) -> ApiResult<Created<CartOrderView<'static>>> {
    let Answer::Order { order, .. } = &written.answer else { return Err(odd_answer(written)) };
    let body = CartOrderView {
        order: OrderView::for_buyer(order, &call.language).numbered(&call.api.shop),
        order_token: has_token.then(|| call.api.tokens.orders.token(order.id.0)),
    };

    let location = format!("{ORDERS}/{}", order.id.number());
    Ok(Created::new(&body).at(location).version(order.version()).written(written))
}
