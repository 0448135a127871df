//! `/storefront/pages`: the published pages, and the consent that the checkout asks for.

use agora_api_base::{
    request::parameters::like,
    response::{
        problem::{ApiResult, Problem},
        schema::{self, about, id, list, object, one_of, or_null, string},
    },
    shared::markdown,
};
use agora_domain::{
    Uid,
    catalogue::slug_of,
    content::{ConsentMode, LegalRole, Page},
    document::{DocumentBody, DocumentId},
    shop::ShopLanguage,
};
use serde_json::{Value, json};

use super::views::CatalogueJson;
use crate::page::consent;

pub fn parameter(name: &str) -> Option<Value> {
    match name {
        "slug" => Some(like("about-us", "The slug of the page, or a former one.")),
        "lang" => Some(about(schema::language(), "The language of the texts. Default: by `Accept-Language`.")),
        _ => None,
    }
}

pub fn schemas() -> Value {
    let link = [
        ("id", id(Page::KIND.id_prefix)),
        ("slug", about(string(), "The page's current name in addresses.")),
        ("title", string()),
        ("url", about(string(), "The address of the page in the storefront.")),
        ("role", or_null(one_of(LegalRole::NAMES))),
    ];
    let texts = [
        ("description", string()),
        ("body", about(string(), "Markdown.")),
        ("body_html", about(string(), "The body as HTML, without scripts.")),
    ];
    let roles = json!({"type": "array", "items": one_of(LegalRole::NAMES)});
    let consent = object([
        ("mode", about(one_of(ConsentMode::NAMES), "With `CHECKBOX`, the checkout requires `accepted_terms`.")),
        ("revision", about(string(), "The value of `accepted_terms`. It changes with the pages.")),
        ("roles", about(roles, "The roles of the pages that the buyer accepts.")),
    ]);
    json!({
        "StorefrontPageLink": object(link.clone()),
        "StorefrontPage": object(link.into_iter().chain(texts)),
        "StorefrontPages": object([
            ("data", list("StorefrontPageLink")),
            ("consent", about(or_null(consent), "Null if buyers are not asked to accept anything.")),
        ]),
    })
}

fn link(shown: &CatalogueJson<'_>, id: Uid, page: &Page, language: ShopLanguage) -> Value {
    json!({
        "id": DocumentId::<Page>::from(id),
        "slug": page.slug,
        "title": page.title_in(language),
        "url": format!("{}{}", shown.origin, page.path()),
        "role": page.role,
    })
}

pub fn all(shown: &CatalogueJson<'_>, language: ShopLanguage, only_legal: bool) -> ApiResult<Value> {
    let mut pages = shown.rows.view().published_pages()?;
    pages.retain(|(_, page)| !only_legal || page.role.is_some());
    let data: Vec<Value> = pages.iter().map(|(id, page)| link(shown, *id, page, language)).collect();
    Ok(json!({"data": data, "consent": consent(shown.rows)?}))
}

pub fn one(shown: &CatalogueJson<'_>, slug: &str, language: ShopLanguage) -> ApiResult<Value> {
    let (own, slug) = (shown.rows.offers.rules.languages.own, slug_of(slug));
    let (id, page) = shown.rows.view().page_at(&slug)?.ok_or_else(|| Problem::not_found("page", slug))?;
    let (body, _) = page.body_in(language, own);
    let mut fields = link(shown, id, &page, language);
    fields["description"] = page.description_in(language).into();
    fields["body"] = body.into();
    fields["body_html"] = markdown::to_html(body).into();
    Ok(fields)
}
