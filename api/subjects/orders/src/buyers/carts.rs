//! `/carts`: creating, changing and merging carts.

use agora_actors::{Consistency, ReadView, Written};
use agora_api_base::{
    access::{
        auth::{Access, Principal},
        identity,
        permissions::OpenTo,
    },
    documents::json_text,
    endpoint::{Call, Endpoint, JsonBody, Later, OptionalSentBody, Valid, written_document},
    kinds::CartReminder,
    request::{
        as_sent::SentRequest,
        checked_body::{Check, ValidFields, apply},
        headers::Reading,
        inputs::{GivenId, Plain, Ranged},
    },
    response::problem::{ApiResult, Code, FieldError, Problem},
    shared::buyers::cart_access::StoredCart,
};
use agora_domain::{
    AccountId, Command, KeyRef, Rejection, SkuId, Uid,
    buyers::{BuyerRequest, Cart, CartAction, CartChoice, CartLine, CartStatus},
    document::{DocumentId, DocumentRequest, TERMS_LEVEL},
    fields::{FieldOwner, FieldValues, GivenValues},
    id::PrefixedId,
    people::Permission,
    sku::QUANTITY_UNITS_MAX,
    time::Timestamp,
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{
    cart_contents::{CartContents, CartPatch, NewCart, changed_values, check_codes, prepare_choices, remove_repeats},
    cart_freshness::{recent_cart, view_after},
    cart_quote::{CartPrices, find_sku, is_for_sale},
    cart_view::{CartReply, show_cart, show_priced},
};

const ONE: &str = "/api/v2/carts/{cart_id}";
const LINE: &str = "/api/v2/carts/{cart_id}/lines/{sku_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        // Without an idempotency key: anonymous clients cannot be told apart, so two with the same
        // key would get the same cart.
        Endpoint::act(Method::POST, "/api/v2/carts", "openCart", open)
            .needs(Permission::OrdersWrite)
            .open_to(OpenTo::Customers)
            .requires(Access::Visitor)
            .about("Creates a guest's cart with its token. For an account, returns its open cart or creates one.")
            .may_fail_with(&[Code::NotFound, Code::SkuNotSellable]),
        Endpoint::get(ONE, Access::Shop, "getCart", read)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::AlsoCartToken)
            .about("Returns a cart with current prices and warnings."),
        Endpoint::write(Method::PATCH, ONE, "changeCart", patch)
            .needs(Permission::OrdersWrite)
            .open_to(OpenTo::AlsoCartToken)
            .about("Sets the coupon codes, the destination, the shipping method, an invite code or a guest's e-mail address."),
        Endpoint::write(Method::POST, "/api/v2/carts/{cart_id}/lines", "addCartLine", add_line)
            .needs(Permission::OrdersWrite)
            .open_to(OpenTo::AlsoCartToken)
            .about("Adds units with the values of own fields. They join a line only if it has the same SKU and values."),
        Endpoint::write(Method::PUT, LINE, "setCartLine", put_line)
            .needs(Permission::OrdersWrite)
            .open_to(OpenTo::AlsoCartToken)
            .about("Sets the quantity of a line and accepts its current price. 0 removes the line.")
            .describes(line_parameter),
        Endpoint::write(Method::DELETE, LINE, "deleteCartLine", async |call: Call| set_line(&call, 0, None).await)
            .needs(Permission::OrdersWrite)
            .open_to(OpenTo::AlsoCartToken)
            .about("Removes a line from a cart.")
            .describes(line_parameter),
        Endpoint::write(Method::POST, "/api/v2/carts/{cart_id}/merge", "mergeCarts", merge)
            .needs(Permission::OrdersWrite)
            .open_to(OpenTo::Customers)
            .about("Moves a guest's cart into this one. A line that is in both gets the larger quantity."),
        Endpoint::write(Method::POST, "/api/v2/carts/{cart_id}/restore", "restoreCart", restore)
            .needs(Permission::OrdersWrite)
            .open_to(OpenTo::AlsoCartToken)
            .about("Copies the lines and codes of an abandoned cart into this one, as a merge does.")
            .may_fail_with(&[Code::LinkExpired]),
    ]
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct CartQuantity {
    /// Replaces the quantity of the line. 0 removes it.
    quantity: Ranged<u32, 0, { QUANTITY_UNITS_MAX as i64 }>,
    /// The values of own fields that change. Null removes one. The line then has another id.
    fields: Option<Plain<GivenValues>>,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewCartLine {
    sku_id: GivenId<SkuId>,
    quantity: Ranged<u32, 1, { QUANTITY_UNITS_MAX as i64 }>,
    /// The values of own fields.
    fields: Option<Plain<GivenValues>>,
}

fn line_parameter(name: &str) -> Option<Value> {
    let description = "The `id` of the line. For a line without values of own fields, that is the id of its SKU.";
    let pattern = "^(lin_|sku_)[0-7][0-9a-hjkmnp-tv-z]{25}$";
    (name == "sku_id").then(|| json!({"type": "string", "pattern": pattern, "description": description}))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct CartMerge {
    /// The token of the guest's cart that is merged into this one.
    cart_token: String,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct CartRestoration {
    /// The text after `#cart=` in the reminder.
    token: String,
}

async fn open(mut call: Call, sent: Later<OptionalSentBody<NewCart>>) -> ApiResult<CartReply<201>> {
    call.check_public()?;
    let mut given = sent.receive(&mut call).await?.parse()?;
    let mut check = Check::default();
    let named = check.value("/user_id", given.user_id.take());
    let own = if let Principal::Customer(own) = call.principal() { Some(own) } else { None };
    let account = named.or(own);
    let is_separate = given.separate;
    // An account also needs its own cart when a guest signs in during the checkout.
    if account.is_none() || is_separate {
        call.api.shop.admit_new_cart()?;
    }

    let typed_code = given.invite_code.take();
    let contents = given.into_contents(check)?;
    if account.is_some() && !is_separate && contents != CartContents::default() {
        let message = "an account may have a cart already: open it without lines and choices, then change it";
        return Err(Problem::invalid(FieldError::body("", "INVALID", message)));
    }

    let invite_code = match typed_code {
        // An old link must not keep a buyer from shopping, so an invalid code is left out.
        Some(typed) => call.inviter(&typed).await?.map(|(_, agent)| agent.invite_code),
        None => None,
    };
    let invite_code = invite_code.as_deref();
    let mut empty = Cart::new(account, Timestamp::clamped(call.api.shop.now_ms()));
    let Some(account) = account else { return create(&call, empty, invite_code, contents).await };
    call.check_account(account)?;
    if is_separate {
        call.require_level(TERMS_LEVEL)?;
        view_with(&call, account).await?;
        empty.separate = true;
        return create(&call, empty, invite_code, contents).await;
    }

    if let Some(reply) = open_cart_of(&call, account, invite_code).await? {
        return Ok(reply);
    }
    match create(&call, empty, invite_code, contents).await {
        // Another request has created the account's cart at the same time.
        Err(problem) if problem.code == Code::DuplicateExternalId => {
            open_cart_of(&call, account, invite_code).await?.ok_or(problem)
        }
        created => created,
    }
}

/// Returns the latest view, if it has the account.
async fn view_with(call: &Call, account: AccountId) -> ApiResult<ReadView> {
    let view = identity::read(&call.api, Consistency::Linearizable, None).await?;
    view.account(account)?.ok_or_else(|| Problem::not_found(AccountId::KIND, account.to_string()))?;
    Ok(view)
}

async fn open_cart_of(call: &Call, account: AccountId, invite_code: Option<&str>) -> ApiResult<Option<CartReply<201>>> {
    let view = view_with(call, account).await?;
    let Some(document) = view.document_by_code::<Cart>(&account.to_string())? else { return Ok(None) };
    let stored = StoredCart::new(&document)?;
    if invite_code.is_some() && invite_code != stored.cart.invite_code.as_deref() {
        call.count_write()?;
        count_size(call, &stored.cart)?;
        let action = CartAction::Choose(vec![CartChoice::InviteCode(invite_code.map(str::to_owned))]);
        let written = call.write_once(command(stored.id, action, call.api.shop.now_ms())).await?;
        return show_written(call, view, &written).await.map(Some);
    }
    show_read(call, view, stored).await.map(Some)
}

async fn create(
    call: &Call,
    empty: Cart,
    invite_code: Option<&str>,
    contents: CartContents,
) -> ApiResult<CartReply<201>> {
    call.count_write()?;
    let now = Timestamp::clamped(call.api.shop.now_ms());
    let (mut cart, prices) = contents.fill(call, empty).await?;
    cart.invite_code = invite_code.map(str::to_owned);
    count_size(call, &cart)?;

    let written = call.write_once(DocumentRequest::create(&cart.changed_at(now.ms()))).await?;
    show_predicted(call, prices, &written).await
}

async fn read(call: Call) -> ApiResult<CartReply> {
    call.count_write()?;
    let view = call.view(Reading::One).await?;
    let stored = StoredCart::in_view(&call, &view)?;
    show_read(&call, view, stored).await
}

async fn patch(call: Call, JsonBody(mut given): JsonBody<CartPatch>) -> ApiResult<CartReply> {
    let fields = given.fields.take();
    let wants_cheapest = given.cheapest_shipping;
    let mut choices = given.into_choices(Check::default())?;
    if let Some(given) = fields {
        let values = changed_values(&call, "/fields", FieldOwner::Order, &given, &FieldValues::new())?;
        choices.push(CartChoice::Fields(given.0.into_keys().collect(), values));
    }
    prepare_choices(&call, &mut choices).await?;

    // The check of codes and the choice of the cheapest method depend on the cart's contents.
    let has_codes =
        choices.iter().any(|choice| matches!(choice, CartChoice::CouponCodes(_) | CartChoice::InviteCode(_)));
    let recent = if has_codes || wants_cheapest { None } else { recent_cart(&call).await };
    let is_latest = recent.is_none();
    let (StoredCart { id, mut cart, .. }, view) = match recent {
        Some(recent) => recent,
        None => StoredCart::latest(&call).await?,
    };

    let mut requested = choices.clone();
    for pair in requested.iter_mut().zip(&mut choices) {
        if let (CartChoice::CouponCodes(sent), CartChoice::CouponCodes(codes)) = pair {
            remove_repeats(sent);
            check_codes(&call, codes, &cart.coupon_codes).await?;
        }
    }
    for choice in &choices {
        if let CartChoice::InviteCode(Some(code)) = choice
            && cart.invite_code.as_ref() != Some(code)
        {
            call.check_invite_code(code).await?;
        }
    }
    if !call.api.shop.rules()?.agents.enabled {
        choices.retain(|choice| *choice != CartChoice::InviteCode(None) || cart.invite_code.is_some());
    }
    count_size(&call, &cart)?;

    let write = |key, choices| call.write_under(key, command(id, CartAction::Choose(choices), call.api.shop.now_ms()));
    if !wants_cheapest {
        let written = write(key_of(&call, id, CartAction::Choose(requested))?, choices).await?;
        let view = if is_latest { view } else { view_after(&call, &written).await? };
        return show_written(&call, view, &written).await;
    }

    for choice in &choices {
        cart.choose(choice.clone());
    }
    let view = call.fetch_cart_rates(&cart, view).await?;
    let pricing = call.price_basket(cart.lines.len(), move |call| {
        let mut prices = CartPrices::new(call, view, &cart)?;
        choices.extend(prices.choose_cheapest(call, &mut cart)?);
        Ok((choices, prices))
    });
    let (choices, prices) = pricing.await?;

    let key = call.key_of_content(json_text(&(id.to_string(), requested, "cheapest_shipping")).as_bytes())?;
    let written = write(key, choices).await?;
    show_predicted(&call, prices, &written).await
}

async fn put_line(call: Call, Valid(given): Valid<CartQuantity>) -> ApiResult<CartReply> {
    set_line(&call, given.quantity, given.fields).await
}

async fn add_line(call: Call, Valid(given): Valid<NewCartLine>) -> ApiResult<CartReply> {
    replace_line(&call, None, Some(given.sku_id), given.quantity, Some(given.fields.unwrap_or_default())).await
}

/// Adds units, or replaces the line `old_id`. Only new values are checked, so a buyer can always change a quantity.
async fn replace_line(
    call: &Call,
    old_id: Option<&str>,
    sku_id: Option<SkuId>,
    quantity: u32,
    given: Option<GivenValues>,
) -> ApiResult<CartReply> {
    call.require_level(TERMS_LEVEL)?;
    let (StoredCart { id, mut cart, .. }, view) = StoredCart::latest(call).await?;
    let content = json_text(&(id.to_string(), old_id, sku_id.map(|id| id.to_string()), quantity, &given));
    let sent = SentRequest::of_content(call, &view, content.as_bytes())?;
    let key = sent.key;
    let write = |new| {
        let action = CartAction::ReplaceLine { old_id: old_id.map(str::to_owned), new };
        call.write_under(key, command(id, action, call.api.shop.now_ms()))
    };
    // The leader answers a retry with its stored outcome, and rejects any change of a closed cart.
    if quantity == 0 || sent.is_key_used() || cart.status != CartStatus::Open {
        count_size(call, &cart)?;
        return show_written(call, view, &write(None).await?).await;
    }

    let old = old_id.and_then(|id| cart.lines.iter().find(|line| line.id() == id));
    let missing = || Problem::not_found("line", format!("{:.30}", old_id.unwrap_or_default()));
    let sku = find_sku(&view, sku_id.or(old.map(|line| line.sku_id)).ok_or_else(missing)?)?;
    if !is_for_sale(call, &view, &sku)? {
        return Err(Box::new(Problem::from(&Rejection::NotSellable(vec![sku.id]))));
    }

    let mut fields = old.map(|line| line.fields.clone()).unwrap_or_default();
    if let Some(given) = &given {
        // The value of a field that buyers no longer fill in is dropped, whether or not the request removes it.
        let rules = call.api.shop.rules()?;
        let open = rules.open_fields(FieldOwner::Line, true);
        let is_open = |key: &String| open.iter().any(|field| field.key == *key);
        let mut given = given.clone();
        given.0.retain(|key, value| is_open(key) || !value.is_null());
        fields.retain(|key, _| is_open(key));
        fields = changed_values(call, "/fields", FieldOwner::Line, &given, &fields)?;
    }
    let mut line = CartLine { sku_id: sku.id, quantity, seen_price: sku.terms.price.into(), fields };
    cart.replace_line(old_id, Some(line.clone()));
    count_size(call, &cart)?;

    let view = call.fetch_cart_rates(&cart, view).await?;
    let prices = call.price_basket(cart.lines.len(), move |call| CartPrices::new(call, view, &cart)).await?;
    if given.is_some() {
        prices.check_values(&line)?;
    }
    line.seen_price = prices.priced.unit_price(&line).map_or(line.seen_price, Into::into);
    let written = write(Some(line)).await?;
    show_predicted(call, prices, &written).await
}

async fn set_line(call: &Call, quantity: u32, fields: Option<GivenValues>) -> ApiResult<CartReply> {
    let line_id = call.param("sku_id");
    if fields.is_some() || line_id.starts_with(CartLine::ID_PREFIX) {
        return Box::pin(replace_line(call, Some(line_id), SkuId::parse_prefixed(line_id).ok(), quantity, fields))
            .await;
    }

    let sku_id = call.id::<SkuId>("sku_id")?;
    let action = |price| CartAction::SetLine { sku_id, quantity, price };

    if call.require_level(TERMS_LEVEL).is_ok()
        && let Some((StoredCart { id, mut cart, .. }, view)) = recent_cart(call).await
        && let Some(sku) = view.sku(sku_id)?
        && quantity > 0
        && Call::is_quick_to_price(cart.lines.len() + 1)
    {
        cart.set_line(CartLine::new(sku_id, quantity, sku.terms.price.into()));
        count_size(call, &cart)?;

        let request = BuyerRequest::SetCartLine { cart: id, sku_id, quantity, now_ms: call.api.shop.now_ms() };
        let written = call.write_under(key_of(call, id, action(None))?, Command::Buyer(request)).await?;
        return show_written(call, view_after(call, &written).await?, &written).await;
    }

    let (StoredCart { id, mut cart, .. }, view) = StoredCart::latest(call).await?;
    let sku = find_sku(&view, sku_id)?;
    let key = key_of(call, id, action(None))?;
    let write = |price| call.write_under(key, command(id, action(price), call.api.shop.now_ms()));
    if quantity == 0 || !is_for_sale(call, &view, &sku)? {
        count_size(call, &cart)?;
        return show_written(call, view, &write(None).await?).await;
    }

    let line = CartLine::new(sku_id, quantity, sku.terms.price.into());
    cart.set_line(line.clone());
    let view = call.fetch_cart_rates(&cart, view).await?;
    let pricing = call.price_basket(cart.lines.len(), move |call| Ok((CartPrices::new(call, view, &cart)?, cart)));
    let (prices, cart) = pricing.await?;
    count_size(call, &cart)?;

    let price = prices.priced.unit_price(&line).unwrap_or(sku.terms.price);
    let written = write(Some(price.into())).await?;
    show_predicted(call, prices, &written).await
}

/// A checkout is not counted, so a buyer who has reached the limit can still order.
fn count_size(call: &Call, cart: &Cart) -> ApiResult<()> {
    if !call.api.shop.rules()?.is_set_up {
        return Ok(());
    }
    call.api.limits.count_cart(call.principal(), call.network.filter(|_| call.caller.is_buyer()), json_text(cart).len())
}

fn command(id: Uid, action: CartAction, now_ms: i64) -> Command {
    DocumentRequest::perform::<Cart>(id, &(action, now_ms)).into()
}

/// The fingerprint contains only the `requested` part of an action, because a retry has another time
/// and may find another price.
fn key_of(call: &Call, id: Uid, requested: CartAction) -> ApiResult<KeyRef> {
    call.key(&command(id, requested, 0))
}

async fn merge(call: Call, JsonBody(given): JsonBody<CartMerge>) -> ApiResult<CartReply> {
    let (StoredCart { id: into, cart, .. }, view) = StoredCart::latest(&call).await?;
    let invalid = || Problem::invalid(FieldError::body("/cart_token", "INVALID", "must be the token of another cart"));
    let from = call.api.tokens.carts.open(&given.cart_token).filter(|from| *from != into).ok_or_else(invalid)?;
    count_size(&call, &cart)?;
    let written = call.write(Command::Buyer(BuyerRequest::MergeCarts { from, into })).await?;
    show_written(&call, view, &written).await
}

/// The link never opens the abandoned cart itself. A stranger may have made that one, and its token would
/// then open the recipient's order.
async fn restore(call: Call, JsonBody(CartRestoration { token }): JsonBody<CartRestoration>) -> ApiResult<CartReply> {
    let (StoredCart { id, cart, .. }, view) = StoredCart::latest(&call).await?;
    let key = call.key_of_content(json_text(&(id.to_string(), &token)).as_bytes())?;

    let expired = || Problem::new(Code::LinkExpired, "this cart was ordered, emptied or has expired: fill a new one");
    let reminder_id = call.api.tokens.linked_id(CartReminder::LINK, &token).ok_or_else(expired)?;
    let reminder = view.content::<CartReminder>(reminder_id)?.ok_or_else(expired)?;
    let abandoned_id = DocumentId::<Cart>::parse_prefixed(&reminder.cart_id).map_err(|_| expired())?;
    let abandoned = view.content::<Cart>(abandoned_id.uid())?.ok_or_else(expired)?;
    if !abandoned.awaits_checkout() && !call.is_retry(&view)? {
        return Err(expired());
    }
    count_size(&call, &cart)?;
    count_size(&call, &abandoned)?;

    let now = Timestamp::clamped(call.api.shop.now_ms());
    if reminder.restored_at.is_none() {
        call.write_once(DocumentRequest::patch::<CartReminder>(reminder_id, &json!({"restored_at": now}))).await?;
    }
    let action = CartAction::Absorb(Box::new(abandoned.without_buyer()));
    let written = call.write_under(key, command(id, action, now.ms())).await?;
    show_written(&call, view, &written).await
}

async fn show_read<const STATUS: u16>(call: &Call, view: ReadView, stored: StoredCart) -> ApiResult<CartReply<STATUS>> {
    let lines = stored.cart.lines.len();
    let index = view.index();
    let staleness = view.staleness();
    let view = call.fetch_cart_rates(&stored.cart, view).await?;
    let show = move |call: &Call| Ok(show_cart(call, view, stored)?.read_at(index, staleness));
    call.price_basket(lines, show).await
}

async fn show_written<const STATUS: u16>(
    call: &Call,
    view: ReadView,
    written: &Written,
) -> ApiResult<CartReply<STATUS>> {
    let stored = StoredCart::new(written_document(written)?)?;
    let view = call.fetch_cart_rates(&stored.cart, view).await?;
    let reply = call.price_written(stored.cart.lines.len(), move |call| show_cart(call, view, stored)).await?;
    Ok(reply.written(written))
}

/// Shows a written cart with the prices from before the write. After a retry or a simultaneous change,
/// it can have other contents. It is then priced again.
async fn show_predicted<const STATUS: u16>(
    call: &Call,
    prices: CartPrices,
    written: &Written,
) -> ApiResult<CartReply<STATUS>> {
    let stored = StoredCart::new(written_document(written)?)?;
    if !prices.apply_to(&stored.cart) {
        return show_written(call, prices.view, written).await;
    }

    let reply = call.price_written(stored.cart.lines.len(), move |call| show_priced(call, prices, stored));
    Ok(reply.await?.written(written))
}
