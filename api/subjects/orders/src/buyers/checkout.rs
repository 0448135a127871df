//! `/carts/{cart_id}/checkout`: orders the contents of a cart.
//!
//! This node reads the cart and makes a purchase of it. The leader places the order and closes the
//! cart in one transaction, and only if the cart still has the version that was read.

use agora_actors::{Consistency, ReadView, extras_of, purchase_of};
use agora_api_base::{
    access::{identity::read, permissions::OpenTo},
    documents::json_text,
    endpoint::{Call, Endpoint, SentBody, odd_answer, written_document},
    request::{
        body::parse,
        check::{Check, check_whole},
        fields::Whole,
        inputs::{FreeText, GivenPaymentMethod},
    },
    response::{
        money::GivenMoney,
        problem::{ApiResult, Code, FieldError, Problem, WasApplied},
        typed::Created,
    },
    shared::{
        approvals::approval_rules,
        billing::{BillingField, billed, take_billing},
        buyers::{
            cart_access::{StoredCart, check_not_disabled},
            check_buyer_email,
            language::{buyer_language, remember_language},
        },
        postal_address::{AddressBody, check_postal_rules},
        purchase_body::{check_shipping_method, read_destination},
        vat_checks::verify_for_order,
    },
};
use agora_domain::{
    AccountId, Answer, Command,
    buyers::{BuyerRequest, Cart, Customer, NewGuest},
    command::CODE_CHARS_MAX,
    document::{DocumentId, TERMS_LEVEL},
    fields::{FieldOwner, FieldValues, GivenValues},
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
use crate::orders::{OrderView, hidden_codes::has_hidden_code, replies::ORDERS};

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

/// A valid [`CartCheckout`].
struct CheckoutChoices {
    seen_version: Option<u64>,
    email: Option<String>,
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

impl CartCheckout {
    fn into_choices(self, call: &Call) -> ApiResult<CheckoutChoices> {
        let mut check = Check::default();
        let version = self
            .cart_version
            .and_then(|given| check_whole(&mut check, format_args!("/cart_version"), given, 1, i64::MAX));
        let email = self.email.and_then(|email| check_buyer_email(&mut check, &email));
        let purchase = Purchase {
            destination: read_destination(&mut check, "", self.address, self.address_id),
            shipping_method: check_shipping_method(&mut check, "", self.shipping_method_id),
            expected_total: check.value("/expected_total", self.expected_total),
            payment_method: check.value("/payment_provider", self.payment_provider),
            queue_passes: call.queue_passes(&mut check, "", &self.queue_tokens.unwrap_or_default()),
            note: check.value("/note", self.note).unwrap_or_default(),
            ..Purchase::default()
        };
        Ok(check.done(Some(CheckoutChoices { seen_version: version.map(i64::unsigned_abs), email, purchase }))?)
    }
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

async fn check_out(call: Call, sent: SentBody<CartCheckout>) -> ApiResult<Created<CartOrderView<'static>>> {
    let sent = sent.bytes();
    let (bytes, billing) = take_billing(sent.clone()).map_err(|problem| with_address_errors(&call, sent, problem))?;
    let mut given = parse::<CartCheckout>(&bytes)?;
    let accepted_terms = given.accepted_terms.take();
    let fields = given.fields.take().unwrap_or_default();
    let chosen = given.into_choices(&call)?;
    let (StoredCart { id, version, cart }, view) = StoredCart::latest(&call).await?;
    let command =
        |version, purchase| Command::Buyer(BuyerRequest::CheckOut { cart: id, version, purchase: Box::new(purchase) });
    // The fingerprint contains the whole request and nothing of the cart, which a retry finds closed.
    let requested = Purchase { note: json_text(&(&chosen.purchase.note, &chosen.email)), ..chosen.purchase.clone() };
    let sent_values = PurchaseExtras::of(fields.applied_to(FieldValues::new()), Vec::new());
    let requested = command(chosen.seen_version.unwrap_or(NO_VERSION), requested).extended(&[sent_values]);
    let key = call.key(&billed(&call.api, requested, billing.clone()))?;
    let mut extras = None;
    let is_as_seen = chosen.seen_version.is_none_or(|seen| seen == version);
    let hides_code = has_hidden_code(&call, &cart.coupon_codes)?;
    let command = if call.is_retry(&view)? {
        command(NO_VERSION, Purchase::default())
    } else if cart.check_orderable(is_as_seen).is_ok() {
        call.check_consent(&view, accepted_terms.as_deref())?;
        let stored = call.api.shop.rules()?.cart_values(&cart);
        extras = extras_of(changed_values(&call, "/fields", FieldOwner::Order, &fields, &stored)?, &cart.lines);
        match complete(&call, &view, &cart, chosen, hides_code).await? {
            (purchase, None) => command(version, purchase),
            (purchase, Some(guest)) => Command::Buyer(BuyerRequest::CheckOutAsNewGuest {
                cart: id,
                version,
                purchase: Box::new(purchase),
                guest: Box::new(guest),
            }),
        }
    } else {
        // The leader rejects this command, unless it has the outcome of an earlier attempt.
        command(if is_as_seen { version } else { NO_VERSION }, Purchase::default())
    };
    // The token would show the order with its codes.
    let has_token = cart.account().is_none() && gets_guest_tokens(&call, &view)? && !hides_code;
    drop(view);

    if let Some(vat_id) = billing.as_ref().and_then(|billing| billing.vat_id.as_deref()) {
        verify_for_order(&call, vat_id).await;
    }
    let is_new_guest = matches!(command, Command::Buyer(BuyerRequest::CheckOutAsNewGuest { .. }));
    let command = command.extended(&[extras]);
    let written = call.write_under(key, billed(&call.api, command, billing)).await;
    // A guest who tries again and again in a sale must not use up the new accounts of the network.
    if is_new_guest && written.as_ref().is_err_and(|problem| problem.applied != WasApplied::Unknown) {
        call.api.limits.release_new_account(call.network);
    }

    let written = written?;
    let Answer::Order { order, .. } = &written.answer else { return Err(odd_answer(&written)) };
    let order_token = has_token.then(|| call.api.tokens.orders.token(order.id.0));
    let body =
        CartOrderView { order: OrderView::for_buyer(order, &call.language).numbered(&call.api.shop), order_token };
    let reply = Created::new(&body).at(format!("{ORDERS}/{}", order.id.number()));
    Ok(reply.version(order.version()).written(&written))
}

/// Combines the request with the cart, and checks the result. Also returns the guest whose account
/// the order has to create.
async fn complete(
    call: &Call,
    view: &ReadView,
    cart: &Cart,
    chosen: CheckoutChoices,
    hides_code: bool,
) -> ApiResult<(Purchase, Option<NewGuest>)> {
    call.check_public()?;
    // Staff choose the buyer and the address, so they could spend the code without reading it.
    if hides_code && approval_rules(call, view)?.needs_second_person() {
        let detail = "the cart has a coupon code that you may not read: remove it, or let the buyer check out";
        return Err(Problem::new(Code::Forbidden, detail));
    }
    let in_cart = purchase_of(cart);
    let chosen_method = chosen.purchase.payment_method;
    let mut purchase = Purchase {
        account: in_cart.account,
        items: in_cart.items,
        coupon_codes: in_cart.coupon_codes,
        destination: chosen.purchase.destination.or(in_cart.destination),
        shipping_method: chosen.purchase.shipping_method.or(in_cart.shipping_method),
        payment_method: chosen_method.filter(|method| *method != PaymentMethod::GiftCard),
        ..chosen.purchase
    };
    call.check_delivery(view, &purchase)?;
    purchase.payment_method.map_or(Ok(()), |method| call.check_payment(method))?;
    call.pace_pricing(purchase.items.len()).await?;
    if purchase.account.is_none() {
        let missing = |at: &str| Problem::invalid(FieldError::body(at, "REQUIRED", "is required for a guest"));
        let email = chosen.email.as_ref().or(cart.email.as_ref()).ok_or_else(|| missing("/email"))?;
        // The leader rejects the order if it is not free after all.
        if purchase.expected_total.is_none_or(|total| total.minor != 0) {
            chosen_method.ok_or_else(|| missing("/payment_provider"))?;
        }

        check_not_disabled(view, email)?;
        purchase.account = view.guest_with(email)?;
        if purchase.account.is_none() {
            let guest = new_guest(call, email, purchase.destination.as_ref())?;
            // The account must exist first for the event that changes its language, and for the wallet,
            // which staff and programs may choose.
            let is_buyer_in_own_language = buyer_language(call)? == Some(call.api.shop.rules()?.languages.own);
            if is_buyer_in_own_language && call.require_level(TERMS_LEVEL).is_ok() {
                return Ok((purchase, Some(guest)));
            }
            purchase.account = Some(register(call, guest).await?);
        }
    }
    if let Some(account) = purchase.account {
        call.check_unpaid(view, account)?;
        remember_language(call, account).await;
    }
    Ok((purchase, None))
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
