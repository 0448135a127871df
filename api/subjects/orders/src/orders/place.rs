//! Placing orders, and changing what an unpaid order contains.

use std::{borrow::Cow, fmt};

use agora_actors::{Consistency, Written};
use agora_api_base::{
    access::{identity, permissions::OpenTo},
    endpoint::{Call, Endpoint, JsonBody, SentBody, Valid, odd_answer},
    request::{
        body::parse,
        checked_body::{Check, Unchecked, ValidFields, apply},
    },
    response::{
        money::GivenMoney,
        problem::{ApiResult, Code, Problem},
        schema::{about, id},
        typed::{Created, Json},
    },
    shared::{
        billing::{BillingField, take_billing},
        items::{GivenItems, ValuedItems, check_items},
        postal_address::AddressBody,
        purchase_body::{CouponCodes, PurchaseBody, check_coupon_codes, check_shipping_method, read_destination},
    },
};
use agora_domain::{
    Answer, Command, ErrorText, ItemAnswer, Order, OrderId,
    command::{BATCH_ORDERS_MAX, CODE_CHARS_MAX},
    document::{DocumentBody, DocumentId, TERMS_LEVEL},
    fields::FieldValues,
    id::PrefixedId,
    people::Permission,
    pricing::ShippingMethod,
    purchase::{OrderAddition, OrderEdit, PurchaseExtras, PurchaseRequest},
    stock::Reservation,
};
use http::{Method, StatusCode};
use schemars::{JsonSchema, Schema};
use serde::Deserialize;

use super::{
    hidden_codes::{check_destination, codes_of},
    manual::check_may_set,
    replies::{ORDERS, shown},
    views::{BatchItemView, BatchView, OrderView},
};
use crate::whole_purchase::{PurchaseOrigin, WholePurchase};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, ORDERS, "placeOrder", place)
            .needs(Permission::OrdersWrite)
            .open_to(OpenTo::Customers)
            .for_one_account()
            .about("Places an order and reserves its stock. A rejection lists every SKU without enough stock.")
            .body_also::<BillingField>()
            .may_fail_with(&[Code::ConsentRequired]),
        Endpoint::write(Method::POST, "/api/v2/orders/batch", "placeOrders", place_many)
            .needs(Permission::OrdersWrite)
            .for_one_account()
            .about("Places up to 100 orders under one idempotency key. Each is accepted or rejected independently."),
        Endpoint::write(Method::POST, "/api/v2/orders/{order_no}/lines:edit", "editOrder", edit)
            .needs(Permission::OrdersWrite)
            .about("Replaces the items of an unpaid order. It keeps its terms, and added units have today's price."),
        Endpoint::write(Method::POST, "/api/v2/orders/{order_no}/lines:add", "addToOrder", add)
            .needs(Permission::OrdersWrite)
            .about(
                "Adds items to a paid or confirmed order before its shipment, as a linked order for the difference.",
            ),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(transform = add_reservation)]
struct NewOrder<'a>(
    #[serde(borrow)]
    #[schemars(schema_with = "PurchaseBody::<String>::json_schema")]
    PurchaseBody<'a, Cow<'a, str>>,
);

fn add_reservation(schema: &mut Schema) {
    let text = "A reservation whose units the order takes over. Needs `stock:write`.";
    schema.ensure_object()["properties"]["reservation_id"] = about(id(Reservation::KIND.id_prefix), text);
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewOrders<'a> {
    /// Each is placed or rejected by itself. None may have `billing` or `reservation_id`.
    #[serde(borrow)]
    #[schemars(length(min = 1, max = BATCH_ORDERS_MAX))]
    orders: Vec<NewOrder<'a>>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "OrderEdit")]
struct EditBody {
    /// All purchased items, without gifts.
    items: GivenItems,
    /// Default: that of the order.
    #[schemars(with = "Option<CouponCodes>")]
    coupon_codes: Option<Vec<String>>,
    /// Default: that of the order.
    address: Option<AddressBody>,
    #[schemars(length(min = 1, max = CODE_CHARS_MAX))]
    address_id: Option<String>,
    /// Default: that of the order.
    #[schemars(with = "Option<DocumentId<ShippingMethod>>")]
    shipping_method_id: Option<String>,
    /// Prices the whole order by the current rules, instead of keeping its terms. Default: false.
    reprice: Option<bool>,
    expected_total: Option<GivenMoney>,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "OrderAddition")]
struct AdditionBody {
    /// Only the further items.
    items: AddedItems,
    expected_total: Option<GivenMoney>,
}

/// Items that may have values of own fields.
#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "")]
struct AddedItems(GivenItems);

impl Unchecked for AddedItems {
    type Valid = ValuedItems;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<ValuedItems> {
        check_items(check, at, &self.0.0, false)
    }
}

async fn place(call: Call, sent: SentBody<NewOrder<'static>>) -> ApiResult<Created<OrderView<'static>>> {
    let (body, billing) = take_billing(sent.bytes().clone())?;
    let mut check = Check::default();
    let NewOrder(mut given) = parse(&body)?;
    let reservation = given.reservation_id.take();
    let reservation =
        reservation.and_then(|id| check.id::<DocumentId<Reservation>>(format_args!("/reservation_id"), &id));
    let seller = call.seller(&mut check, "", given.agent_id.take())?;
    let purchase = call.purchase(&mut check, "", given);
    let purchase = check.done(purchase)?;

    call.check_purchase(&purchase).await?;
    call.check_without_consent().await?;
    // Ids can be guessed, so buyers could take each other's units.
    let may_name_reservation = call.caller.account.is_none() && call.may(Permission::StockWrite);
    if reservation.is_some() && !may_name_reservation {
        let detail = "reservation_id needs the permission stock:write: omit it to use the buyer's own reservation";
        return Err(Problem::new(Code::Forbidden, detail));
    }

    let origin = PurchaseOrigin::Plain { reservation: reservation.map(PrefixedId::uid), seller };
    let whole = WholePurchase { purchase, billing, origin };
    whole.verify_vat_id(&call).await;
    let written = call.write_unboxed(whole.into_command(&call.api)).await?;

    let Answer::Order { order, .. } = &written.answer else { return Err(odd_answer(&written)) };
    Ok(shown(&call, &written)?.at(format!("{ORDERS}/{}", order.id.0)))
}

async fn place_many(mut call: Call, sent: SentBody<NewOrders<'static>>) -> ApiResult<Json<BatchView<'static>>> {
    let NewOrders { orders } = parse(sent.bytes())?;
    let mut check = Check::default();
    if !(1..=BATCH_ORDERS_MAX).contains(&orders.len()) {
        let message = ErrorText::new("must have 1 to {max} orders, has {count}")
            .with("max", BATCH_ORDERS_MAX)
            .with("count", orders.len());
        check.wrong("/orders", "WRONG_LENGTH", message);
        return Ok(check.done(None)?);
    }
    let (mut purchases, mut sellers) = (Vec::with_capacity(orders.len()), Vec::with_capacity(orders.len()));
    for (row, NewOrder(mut order)) in orders.into_iter().enumerate() {
        let at = format!("/orders/{row}");
        sellers.push(call.seller(&mut check, &at, order.agent_id.take())?);
        purchases.extend(call.purchase(&mut check, &at, order));
    }
    // One invalid order makes the whole batch invalid.
    let mut purchases = check.done(Some(purchases))?;
    for purchase in &purchases {
        call.check_purchase(purchase).await?;
    }
    let extras = Vec::from_iter(purchases.iter_mut().map(|purchase| purchase.extras.take()));
    let annotations = std::mem::take(&mut call.batch_annotations);
    let command = if sellers.iter().any(Option::is_some) {
        Command::Purchase(PurchaseRequest::PlaceManyWithAgents { purchases, sellers, annotations })
    } else if annotations.is_empty() {
        Command::place_many(purchases)
    } else {
        Command::Purchase(PurchaseRequest::PlaceAnnotated { purchases, annotations })
    };
    let command = command.extended(&extras);
    let written = call.write(command).await?;
    let Answer::Orders(items) = &written.answer else { return Err(odd_answer(&written)) };
    Ok(batch(&call, items, &written).written(&written))
}

fn batch(call: &Call, items: &[ItemAnswer], written: &Written) -> Json<BatchView<'static>> {
    let problems: Vec<Option<Problem>> = items.iter().map(|item| item.as_ref().err().map(Problem::from)).collect();
    let results = items.iter().zip(&problems).map(|(item, problem)| BatchItemView {
        status: problem.as_ref().map_or(StatusCode::CREATED, |problem| problem.code.status()).as_u16(),
        order: item
            .as_ref()
            .ok()
            .map(|order| OrderView::new(order, false, written.index, &call.language).numbered(&call.api.shop)),
        problem: problem.as_ref().map(|problem| problem.view(ORDERS, written.trace, &call.language)),
    });
    Json::new(&BatchView { results: results.collect(), log_index: written.index })
}

async fn edit(call: Call, order: OrderId, JsonBody(given): JsonBody<EditBody>) -> ApiResult<Json<OrderView<'static>>> {
    let mut check = Check::default();
    let (items, values) = check_items(&mut check, format_args!("/items"), &given.items.0, true).unwrap_or_default();
    let extras = [PurchaseExtras::of(FieldValues::new(), values)];
    let edit = OrderEdit {
        order,
        items,
        coupon_codes: given.coupon_codes.map(|codes| check_coupon_codes(&mut check, "", codes)),
        destination: read_destination(&mut check, "", given.address, given.address_id),
        shipping_method: check_shipping_method(&mut check, "", given.shipping_method_id),
        expected_total: check.value("/expected_total", given.expected_total),
    };
    let mut edit = check.done(Some(edit))?;
    // An edit applies own prices and discounts to further goods.
    if !call.may(Permission::RefundsWrite) {
        let stored = identity::read(&call.api, Consistency::Linearizable, None).await?.order(order)?;
        stored.as_ref().and_then(Order::manual_terms).map_or(Ok(()), |(terms, _)| check_may_set(&call, terms))?;
    }
    let request = if given.reprice == Some(true) { PurchaseRequest::Reprice } else { PurchaseRequest::Edit };
    let command = |edit| Command::Purchase(request(Box::new(edit)));
    // The fingerprint has the masks, because a retry may find other codes in the order.
    let key = call.key(&command(edit.clone()).extended(&extras))?;
    if let Some(sent) = edit.coupon_codes.as_mut().filter(|_| call.caller.may_be_staff) {
        let stored = identity::read(&call.api, Consistency::Linearizable, None).await?.order(order)?;
        let codes = stored.as_ref().map(codes_of).unwrap_or_default();
        call.code_masks()?.map_or(Ok(()), |masks| masks.unmask(sent, &codes))?;
    }
    if let Some(to) = &edit.destination {
        check_destination(&call, order, to, edit.coupon_codes.as_deref()).await?;
    }
    // Until the upgrade is finished, every edit prices the order again.
    let is_upgrading = given.reprice == Some(true)
        && identity::read(&call.api, Consistency::Linearizable, None).await?.state().feature_level < TERMS_LEVEL;
    let command = if is_upgrading { Command::Purchase(PurchaseRequest::Edit(Box::new(edit))) } else { command(edit) };
    let command = command.extended(&extras);
    let written = call.write_under(key, command).await?;
    shown(&call, &written)
}

async fn add(call: Call, order: OrderId, Valid(given): Valid<AdditionBody>) -> ApiResult<Created<OrderView<'static>>> {
    let (items, values) = given.items;
    let extras = [PurchaseExtras::of(FieldValues::new(), values)];
    let addition = OrderAddition { order, items, expected_total: given.expected_total };

    let written = call.write(Command::Purchase(PurchaseRequest::Add(Box::new(addition))).extended(&extras)).await?;
    let Answer::Order { order, .. } = &written.answer else { return Err(odd_answer(&written)) };
    Ok(shown(&call, &written)?.at(format!("{ORDERS}/{}", order.id.number())))
}

#[cfg(test)]
mod tests {
    use super::*;
    use agora_api_base::response::problem::Code;

    #[track_caller]
    fn check(body: &[u8], code: Code, at: &str, error: &str) {
        let problem = parse::<NewOrder>(body).map(|_| ()).unwrap_err();
        let body = String::from_utf8_lossy(body);
        assert_eq!(problem.code, code, "{body}: {}", problem.detail);
        assert_eq!(problem.errors[0].pointer, at, "{body}: {}", problem.detail);
        assert_eq!(problem.errors[0].code, error, "{body}: {}", problem.detail);
    }

    #[test]
    fn a_body_that_does_not_fit_is_told_where() {
        let malformed = Code::MalformedJson;
        for body in [&b""[..], b"{", b"nonsense", b"{\"user_id\":\"a\",}", b"{\"user_id\":\"\xff\"}", b"{} {}", b"[1"] {
            let problem = parse::<NewOrder>(body).map(|_| ()).unwrap_err();
            assert!(matches!(problem.code, Code::MalformedJson | Code::ValidationFailed), "{problem:?}");
        }
        check(b"{", malformed, "", "MALFORMED_JSON");
        check(b"{\"user_id\":\"\xff\"}", malformed, "", "MALFORMED_JSON");
        let deep = [b"{\"items\":".to_vec(), b"[".repeat(100_000)].concat();
        assert!(parse::<NewOrder>(&deep).is_err());

        let bad = Code::ValidationFailed;
        check(b"[]", bad, "", "WRONG_TYPE");
        check(br#"["a",[],null,null,null]"#, bad, "", "WRONG_TYPE");
        check(br#"{"user_id":"a","items":[["s",1]]}"#, bad, "/items/0", "WRONG_TYPE");
        check(b"3", bad, "", "WRONG_TYPE");
        check(br#"{"user_id":"a"}"#, bad, "/items", "REQUIRED");
        check(br#"{"user_id":7,"items":[]}"#, bad, "/user_id", "WRONG_TYPE");
        check(br#"{"user_id":"a","items":[{"sku_id":"s","quantity":"2"}]}"#, bad, "/items/0/quantity", "WRONG_TYPE");
        check(br#"{"user_id":"a","items":[{"sku_id":"s"},{"quantity":1}]}"#, bad, "/items/0/quantity", "REQUIRED");
        check(
            br#"{"user_id":"a","items":[{"sku_id":"s","quantity":1e999}]}"#,
            bad,
            "/items/0/quantity",
            "OUT_OF_RANGE",
        );
        check(br#"{"user_id":"a","user_id":"b","items":[]}"#, bad, "/user_id", "DUPLICATE");

        let unknown = Code::UnknownField;
        check(br#"{"user_id":"a","item":[]}"#, unknown, "/item", "UNKNOWN_FIELD");
        check(br#"{"user_id":"a","items":[{"sku_id":"s","qty":1}]}"#, unknown, "/items/0/qty", "UNKNOWN_FIELD");
        check(br#"{"user_id":"a","a/b~c":[]}"#, unknown, "/a~1b~0c", "UNKNOWN_FIELD");
    }
}
