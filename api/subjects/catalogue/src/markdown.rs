//! `POST /markdown/preview`: a formatted text as the storefront would show it.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, Valid},
    request::{
        checked_body::{ValidFields, apply},
        inputs::FreeText,
    },
    response::{problem::ApiResult, typed::Json},
};
use agora_domain::{
    document::BODY_BYTES_MAX,
    markdown::{RenderedText, render},
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::act(Method::POST, "/api/v2/markdown/preview", "previewMarkdown", preview)
            .requires(Access::Shop)
            .needs(Permission::CatalogRead)
            .about("Renders a formatted text as the storefront does. Stores nothing."),
    ]
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct MarkdownDraft {
    text: FreeText<BODY_BYTES_MAX>,
}

#[derive(Serialize, JsonSchema)]
struct MarkdownPreview {
    /// Safe to show, also if there is a fault. Its highest heading is `h2`.
    html: String,
    /// The words without marks, as search engines get them.
    plain: String,
    /// Why the text could not be saved, and what to do; null if it can.
    fault: Option<&'static str>,
}

async fn preview(_: Call, Valid(draft): Valid<MarkdownDraft>) -> ApiResult<Json<MarkdownPreview>> {
    let RenderedText { html, plain, fault, .. } = render(&draft.text, "");
    Ok(Json::new(&MarkdownPreview { html, plain, fault }))
}
