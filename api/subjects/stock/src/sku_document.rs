//! Documents of which each SKU has at most one, such as its cost.

use agora_actors::ReadView;
use agora_api_base::{
    endpoint::Call,
    response::{
        problem::{ApiResult, Problem},
        time::Time,
        typed::Json,
    },
};
use agora_domain::{Document, SkuId, document::DocumentBody, id::PrefixedId};
use schemars::JsonSchema;
use serde::Serialize;

pub fn existing_sku(call: &Call, view: &ReadView) -> ApiResult<SkuId> {
    let id: SkuId = call.id("sku_id")?;
    view.sku(id)?.map(|_| id).ok_or_else(|| Problem::not_found(SkuId::KIND, id.to_string()))
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "{T}")]
pub struct SkuDocumentView<T> {
    #[serde(flatten)]
    body: T,
    version: u64,
    log_index: u64,
    updated_at: Option<Time>,
}

/// Responds with the document or, if there is none, with `default` as version 0.
pub fn show<T: DocumentBody>(document: Option<&Document>, default: T) -> ApiResult<Json<SkuDocumentView<T>>> {
    let view = SkuDocumentView {
        body: document.map_or(Ok(default), Document::read)?,
        version: document.map_or(0, |document| document.version),
        log_index: document.map_or(0, |document| document.index),
        updated_at: document.map(|document| Time(document.updated_ms)),
    };
    Ok(Json::new(&view).version(view.version))
}
