//! `/pages/outlines`: headings and prompts from which a merchant writes the legal pages.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    response::{
        problem::ApiResult,
        schema::{self, about},
        typed::Json,
    },
};
use agora_domain::{content::LegalRole, people::Permission};
use agora_language::TextArea::Outlines;
use schemars::JsonSchema;
use serde::Serialize;

pub fn endpoint() -> Endpoint {
    Endpoint::get("/api/v2/pages/outlines", Access::Shop, "listPageOutlines", |call: Call| async move { read(&call) })
        .needs(Permission::CatalogRead)
        .about("Lists outlines for the legal pages. They are not legal advice.")
        .reads(&["lang"])
        .describes(|name| (name == "lang").then(|| about(schema::language(), "Default: the shop's language.")))
}

#[derive(Serialize, JsonSchema)]
struct PageOutlines {
    data: Vec<PageOutline>,
}

#[derive(Serialize, JsonSchema)]
struct PageOutline {
    role: LegalRole,
    title: String,
    /// Markdown with a `[[prompt]]` for everything that the merchant has to write.
    body: String,
}

fn read(call: &Call) -> ApiResult<Json<PageOutlines>> {
    let languages = call.api.languages();
    let given = call.query()?.read_given("lang", "a language such as de", |tag| languages.nearest(tag))?;
    let language = languages.get(given.unwrap_or(call.api.shop.rules()?.languages.own));

    let warning = language.named(Outlines, "all", "warning");
    let data = LegalRole::ALL.map(|role| {
        let title = language.named(Outlines, role.as_str(), "title");
        let body = language.paragraphs(Outlines, role.as_str(), "body").join("\n\n");
        PageOutline { role, title: title.to_owned(), body: format!("{warning}\n\n{body}") }
    });
    Ok(Json::new(&PageOutlines { data: data.into() }))
}
