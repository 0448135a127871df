//! Accepts `customer_id` in the request bodies that have an older name for the buyer.

use agora_domain::{AccountId, ErrorText, id::PrefixedId};
use schemars::JsonSchema;
use serde_json::{Map, Value};

use crate::{
    endpoint::{Call, Endpoint, Handler},
    request::{body::fields_if_any, check::Check},
    response::{problem::ApiResult, reply::Reply},
};

/// The schemas of requests, each with its name for the buyer.
const OLDER_NAMES: [(&str, &str); 7] = [
    ("NewOrder", "user_id"),
    ("NewCart", "user_id"),
    ("QuoteRequest", "user_id"),
    ("SimulationRequest", "user_id"),
    ("NewApiKey", "account_id"),
    ("NewStaff", "account_id"),
    ("StaffPatch", "account_id"),
];

#[derive(JsonSchema)]
pub struct BuyerField {
    /// Another name for the `user_id` or `account_id` of this request.
    pub customer_id: Option<AccountId>,
}

pub fn wrap(mut endpoint: Endpoint) -> Endpoint {
    let schema = endpoint.request_name().map(|schema| if schema == "NewOrders" { "NewOrder" } else { schema });
    if let Some((_, older)) = OLDER_NAMES.into_iter().find(|(name, _)| Some(*name) == schema) {
        let is_batch = schema != endpoint.request_name();
        endpoint.wrap(move |call, next| handle(call, next, older, is_batch));
        if !is_batch {
            return endpoint.body_also::<BuyerField>();
        }
    }
    endpoint
}

async fn handle(mut call: Call, next: Handler, older: &'static str, is_batch: bool) -> ApiResult<Reply> {
    let given = fields_if_any(call.peek_body().await?, &["\"customer_id\""]);
    if let Some(mut given) = given {
        let mut check = Check::default();
        if is_batch {
            let orders = given.get_mut("orders").and_then(Value::as_array_mut).into_iter().flatten();
            for (row, order) in orders.enumerate() {
                if let Value::Object(order) = order {
                    rename(&mut check, &format!("/orders/{row}"), order, older);
                }
            }
        } else {
            rename(&mut check, "", &mut given, older);
        }
        call.replace_body(Value::Object(check.done(Some(given))?).to_string());
    }
    next(call).await
}

fn rename(check: &mut Check, at: &str, fields: &mut Map<String, Value>, older: &str) {
    let Some(buyer) = fields.remove("customer_id") else { return };
    let is_id = buyer.as_str().is_some_and(|id| AccountId::parse_prefixed(id).is_ok());
    if !is_id && !buyer.is_null() {
        check.wrong(format_args!("{at}/customer_id"), "INVALID_ID", "must be an id such as acc_01…");
    } else if fields.get(older).is_some_and(|other| *other != buyer) {
        let message =
            ErrorText::new("differs from {older}, which means the same: send only one of them").with("older", older);
        check.wrong(format_args!("{at}/customer_id"), "INVALID", message);
    }
    fields.insert(older.to_owned(), buyer);
}
