//! Withdrawals in responses, as their caller may see them.

use agora_actors::Written;
use agora_api_base::{
    documents::DocumentView,
    endpoint::{Call, written_document},
    response::{problem::ApiResult, typed::TypedReply},
};
use agora_domain::{
    Document, KeyRef, OrderId, Uid,
    aftersales::{OrderRevocation, RevocationDoubt},
    document::DocumentRequest,
    people::Permission,
};
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "OrderRevocation")]
pub struct RevocationView {
    #[serde(flatten)]
    document: DocumentView<OrderRevocation>,
    /// Null while no order is known.
    order_no: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    short_no: Option<String>,
    /// What the consumer has entered. Null without `customers:read`.
    statement: Option<StatedWords>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct StatedWords {
    name: String,
    /// Masked like other contact data.
    email: Option<String>,
    /// The number of the order, as it was typed.
    stated_no: String,
    /// The items in words; empty if none were named.
    items: String,
}

pub fn shown(call: &Call, document: &Document) -> ApiResult<RevocationView> {
    let mut stored: OrderRevocation = document.read()?;
    if call.caller.account.is_some() {
        stored.decided_by = None;
        stored.note.clear();
    }

    let statement = call.may(Permission::CustomersRead).then(|| StatedWords {
        name: stored.name.clone(),
        email: stored.email.clone().map(|email| call.caller.shown_email(email)),
        stated_no: stored.stated_no.clone(),
        items: stored.items.clone(),
    });
    Ok(RevocationView {
        order_no: stored.order_id.map(OrderId::number),
        short_no: stored.order_id.and_then(|order| call.api.shop.short_no(order)),
        statement,
        document: DocumentView::with(stored, document, document.index),
    })
}

/// Creates or decides a withdrawal. `request` identifies a retry, whose content may have other deadlines.
pub async fn write<const STATUS: u16>(
    call: &Call,
    request: &str,
    id: Option<Uid>,
    content: &OrderRevocation,
) -> ApiResult<TypedReply<RevocationView, STATUS>> {
    let written = store(call, call.key_of_content(request.as_bytes())?, id, content).await?;
    let document = written_document(&written)?;
    Ok(TypedReply::new(&shown(call, document)?).version(document.version).written(&written))
}

/// An addition or an agent's balance can refuse after the order has agreed. A consumer's statement is then
/// stored without an effect, under a second key that a retry finds too.
pub async fn store(call: &Call, key: KeyRef, id: Option<Uid>, content: &OrderRevocation) -> ApiResult<Written> {
    let request = |content: &OrderRevocation| match id {
        Some(id) => DocumentRequest::perform::<OrderRevocation>(id, content),
        None => DocumentRequest::create(content),
    };

    match call.write_under(key, request(content)).await {
        Err(refusal) if refusal.log_index.is_some() && content.decided_by.is_none() => {
            let mut referred = content.clone();
            referred.refer(RevocationDoubt::Elsewhere);
            call.write_under(KeyRef { hash: !key.hash, ..key }, request(&referred)).await
        }
        result => result,
    }
}
