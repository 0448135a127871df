//! `/orders/{order_no}/fields`: staff and programs correct the values of own fields.

use agora_actors::Consistency;
use agora_api_base::{
    access::identity,
    documents::json_text,
    endpoint::{Call, Endpoint, JsonBody},
    request::{as_sent::SentRequest, check::Check, inputs::Ranged},
    response::{problem::ApiResult, typed::Json},
};
use agora_domain::{
    OrderId,
    fields::{FieldCorrection, FieldEntry, FieldOwner, FieldValues, GivenValues},
    order::{LINES_MAX, StaffOrderAction},
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{replies::shown, staff_bodies::staff_command, views::OrderView};

pub fn endpoint() -> Endpoint {
    Endpoint::write(Method::POST, "/api/v2/orders/{order_no}/fields", "setOrderFields", correct)
        .needs(Permission::OrdersWrite)
        .about("Changes the values of own fields of an order or of one line, in any status. No price changes.")
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct OrderFieldsChange {
    /// The position of the line, from 1. Without it, the values are those of the order itself.
    line_id: Option<Ranged<u32, 1, { LINES_MAX as i64 }>>,
    /// The values that change. Null removes one, unless a surcharge was charged for it.
    fields: GivenValues,
    /// Accepts values with a higher surcharge, which is not charged. It counts towards the limits of manual orders.
    #[serde(default)]
    waive_surcharge: bool,
}

async fn correct(
    call: Call,
    order: OrderId,
    JsonBody(given): JsonBody<OrderFieldsChange>,
) -> ApiResult<Json<OrderView<'static>>> {
    let mut check = Check::default();
    let line_id: Option<u32> = check.value("/line_id", given.line_id);

    let view = identity::read(&call.api, Consistency::Linearizable, None).await?;
    let waives_surcharge = given.waive_surcharge;
    let content = json_text(&(order.number(), line_id, &given.fields.0, waives_surcharge));
    let sent = SentRequest::of_content(&call, &view, content.as_bytes())?;
    if let Some(written) = sent.answer()? {
        return shown(&call, &written);
    }

    let fields = view.own_fields()?;
    let on = if line_id.is_some() { FieldOwner::Line } else { FieldOwner::Order };
    let values = fields.merge(&mut check, "/fields", on, false, &given.fields, &FieldValues::new());
    let removed_keys = given.fields.0.into_keys().filter(|key| !values.contains_key(key)).collect();
    let set =
        values.into_iter().filter_map(|(key, value)| Some(FieldEntry::new(fields.find(on, &key)?, value))).collect();
    let correction = check.done(Some(FieldCorrection { line_id, set, removed_keys, waives_surcharge }))?;

    let command = staff_command(order, StaffOrderAction::CorrectFields(Box::new(correction)));
    shown(&call, &call.write_under(sent.key, command).await?)
}
