//! `/config/order-numbers`: the prefix of short numbers, and where their count continues.

use agora_api_base::{
    access::auth::Access,
    documents::json_text,
    endpoint::{Call, Endpoint, SentBody},
    forms::{
        Form, PatchBody, RuleWrite,
        replace::{self, ReplacedView},
    },
    request::headers::{Expected, Reading},
    response::{problem::ApiResult, typed::Json},
};
use agora_domain::{
    Command, ErrorText,
    document::{DocumentBody, DocumentOperation},
    id::OrderSerial,
    people::Permission,
    shop::{FIRST_ORDER_NUMBER, NumberingChange, ORDER_PREFIX_CHARS_MAX, OrderNumbering},
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

const PATH: &str = "/api/v2/config/order-numbers";

static FORM: Form<NumberingChange> = Form::plain();

#[derive(Serialize, JsonSchema)]
struct NextNumber {
    /// What the next order will probably get. Only in reads.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_short_no: Option<String>,
}

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "getOrderNumbering", read)
            .needs(Permission::SettingsRead)
            .about("Returns how the short numbers of new orders are made."),
        Endpoint::write(Method::PATCH, PATH, "changeOrderNumbering", change)
            .needs(Permission::SettingsWrite)
            .about("Changes the prefix or the start, if `If-Match` names their version. `null` restores a default."),
    ]
}

async fn read(call: Call) -> ApiResult<Json<ReplacedView<OrderNumbering, NextNumber>>> {
    let rows = call.view(Reading::One).await?;
    let numbering = rows.order_numbering()?;
    let next =
        OrderSerial { count: rows.next_order_count()?.max(numbering.start_at), prefix: numbering.prefix_place() };
    // The next number tells how many orders the whole shop has.
    let more = NextNumber { next_short_no: call.report_scope().is_none().then(|| numbering.text_of(next)) };
    replace::stored(&rows, OrderNumbering::KIND.only_id(), more)
}

/// The change is an action, so that only the leader adds to the list of prefixes.
fn command(write: &RuleWrite) -> ApiResult<Command> {
    let change = write.read(|reader| {
        let read = reader.content(&FORM, &write.given, &Value::Null)?;
        let prefix = read["prefix"].as_str().unwrap_or_default();
        if !OrderNumbering::is_prefix(prefix) {
            let message = ErrorText::new("must be up to {max} of A-Z and 0-9, a letter first");
            reader.wrong("/prefix", "INVALID", message.with("max", ORDER_PREFIX_CHARS_MAX));
        }
        Ok(Some(NumberingChange {
            prefix: write.given.get("prefix").map(|_| prefix.to_owned()),
            start_at: write.given.get("start_at").map(|_| read["start_at"].as_u64().unwrap_or(FIRST_ORDER_NUMBER)),
        }))
    })?;
    write.request::<OrderNumbering>(DocumentOperation::Perform(json_text(&change))).map(Command::Document)
}

async fn change(
    call: Call,
    expected: Expected,
    sent: SentBody<PatchBody<NumberingChange>>,
) -> ApiResult<Json<ReplacedView<OrderNumbering, NextNumber>>> {
    let write = replace::begin(&call, OrderNumbering::KIND.only_id(), expected, &sent).await?;
    replace::written(&write.submit(&call, command).await?, NextNumber { next_short_no: None })
}
