//! What the receiver of a webhook gets, and its description in the OpenAPI document.

use agora_api_base::response::{
    text::{Text, Trace},
    time::Time,
};
use agora_api_feed::event_schemas::{DerivedSchema, pushed_schema};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value, json};

pub const PING: &str = "webhook.ping";
pub const HISTORY_CHANGED: &str = "cluster.history.changed";

/// A message that is not in the feed.
#[derive(Serialize, JsonSchema)]
pub struct OwnMessage<'a> {
    pub id: &'a str,
    #[serde(rename = "type")]
    #[schemars(extend("enum" = [PING, HISTORY_CHANGED]))]
    pub event_type: &'a str,
    pub timestamp: Time,
    pub lineage: Text<Trace>,
    pub previous_id: Option<&'a str>,
    /// Always empty.
    pub data: Map<String, Value>,
}

/// Returns the operation that a receiver implements.
pub fn message_operation() -> Value {
    let of_delivery = json!({
        "type": "object",
        "properties": {
            "previous_id": {"type": ["string", "null"], "description": "The webhook's preceding event, of any object."},
            "test": {"type": "boolean", "description": "True in tests and pings; otherwise absent."},
        },
        "required": ["previous_id"],
    });
    let own = DerivedSchema::new(OwnMessage::json_schema).inlined();
    let message = json!({"allOf": [of_delivery, {"oneOf": [pushed_schema(), own]}]});

    let header = |name| json!({"name": name, "in": "header", "required": true, "schema": {"type": "string"}});
    let headers = ["webhook-id", "webhook-timestamp", "webhook-signature"].map(header);
    json!({
        "operationId": "receiveEvent",
        "summary": "Receives a message of a webhook. Verify its headers with a library of Standard Webhooks.",
        "parameters": headers,
        "requestBody": {"required": true, "content": {"application/json": {"schema": message}}},
        "responses": {"2XX": {"description": "The message is accepted."}},
    })
}
