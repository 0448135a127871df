//! `/pages/outlines`: headings and prompts from which a merchant writes the legal pages.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    response::{
        problem::{ApiResult, Success},
        reply::Reply,
        schema::{self, about, list, object, one_of, string},
    },
};
use agora_domain::{content::LegalRole, people::Permission};
use agora_language::TextArea::Outlines;
use serde_json::{Value, json};

pub fn endpoint() -> Endpoint {
    Endpoint::get("/api/v2/pages/outlines", Access::Shop, "listPageOutlines", |call: Call| async move { read(&call) })
        .needs(Permission::CatalogRead)
        .about("Lists outlines for the legal pages. They are not legal advice.")
        .reads(&["lang"])
        .describes(|name| (name == "lang").then(|| about(schema::language(), "Default: the shop's language.")))
        .gives("PageOutlines")
}

pub fn schemas() -> Value {
    let body = about(string(), "Markdown with a `[[prompt]]` for everything that the merchant has to write.");
    json!({
        "PageOutlines": object([("data", list("PageOutline"))]),
        "PageOutline": object([("role", one_of(LegalRole::NAMES)), ("title", string()), ("body", body)]),
    })
}

fn read(call: &Call) -> ApiResult<Reply> {
    let languages = call.api.languages();
    let given = call.query()?.read_given("lang", "a language such as de", |tag| languages.nearest(tag))?;
    let language = languages.get(given.unwrap_or(call.api.shop.rules()?.languages.own));

    let warning = language.named(Outlines, "all", "warning");
    let data = LegalRole::ALL.map(|role| {
        let title = language.named(Outlines, role.as_str(), "title");
        let body = language.paragraphs(Outlines, role.as_str(), "body").join("\n\n");
        json!({"role": role, "title": title, "body": format!("{warning}\n\n{body}")})
    });
    Ok(Reply::json(Success::Ok, &json!({"data": data})))
}
