//! `/pages`: the pages that the merchant writes, and what buyers have accepted of them.

mod consent;
mod outlines;

use agora_api_base::{
    documents::{
        self, DocumentView,
        forms::{
            form::{FieldType, FormField, optional, preset, required},
            reader::{Form, RuleReader},
            routes,
        },
    },
    endpoint::Endpoint,
    response::{
        problem::ApiResult,
        schema::{about, merge, string},
    },
    shared::markdown,
};
use agora_domain::{
    content::{LegalRole, Page},
    document::ListKey,
    people::Permission,
    pricing::CheckedRule,
};
use serde_json::Value;

const ALL: &str = "/api/v2/pages";
const ONE: &str = "/api/v2/pages/{page_id}";

pub fn endpoints() -> Vec<Endpoint> {
    let list = documents::list_as::<Page, _>(
        ALL,
        "listPages",
        |_| Ok(ListKey::ALL),
        |_, document| Ok(DocumentView::with(document.read::<Page>()?.without_bodies(), document, document.index)),
    );
    vec![
        routes::create(&FORM, ALL, "createPage")
            .needs(Permission::CatalogWrite)
            .about("Creates a page of the storefront.")
            .takes("NewPage")
            .makes("Page"),
        list.needs(Permission::CatalogRead)
            .about("Lists pages without their bodies, oldest first.")
            .reads(&["limit", "cursor"])
            .gives("PagePage"),
        outlines::endpoint(),
        documents::read::<Page>(ONE, "getPage").needs(Permission::CatalogRead).about("Returns a page.").gives("Page"),
        routes::patch(&FORM, ONE, "changePage")
            .needs(Permission::CatalogWrite)
            .about("Changes, publishes or hides a page, if `If-Match` names its version.")
            .takes("PagePatch")
            .gives("Page"),
        documents::delete::<Page>(ONE, "deletePage")
            .needs(Permission::CatalogWrite)
            .about("Deletes a page. Menus no longer show it."),
        consent::endpoint(),
    ]
}

pub fn schemas() -> Value {
    let mut pages = routes::schemas(&FORM, "Page", None);
    pages["Page"]["properties"]["slug"] = about(string(), "The page is at `/pages/{slug}`.");
    if let Some(names) = pages["Page"]["required"].as_array_mut() {
        names.push("slug".into());
    }
    merge([pages, outlines::schemas(), consent::schemas()])
}

const FORM: Form<Page> = Form::new(fields, checked);

fn fields() -> Vec<FormField> {
    let body = || {
        optional("body", FieldType::Text("We have sold **tea** since 1998."))
            .about("Markdown of up to 100,000 characters. With a `[[prompt]]`, the page cannot be published.")
    };
    let description = || {
        optional("description", FieldType::Text("Who we are."))
            .about("One line for search engines, of up to 320 characters. Default: the beginning of the body.")
    };
    let translation = vec![optional("title", FieldType::Text("Über uns")), body(), description()];
    vec![
        required("title", FieldType::Name),
        optional("slug", FieldType::Text("about-us"))
            .about("The page is at `/pages/{slug}`. Stored in lower case with hyphens. Default: made from the title."),
        body(),
        description(),
        preset("status", FieldType::Choice(&["DRAFT", "PUBLISHED"]), "DRAFT"),
        optional("role", FieldType::Choice(LegalRole::NAMES))
            .about("Makes it a legal page, which footer, checkout and e-mails link to. Only one page has each role."),
        optional("translations", FieldType::ByLanguage(translation))
            .about("By language. A patch changes only the given texts, and `null` removes one."),
    ]
}

fn checked(page: Page, reader: &mut RuleReader<'_>) -> ApiResult<Page> {
    let page = page.with_slug();
    reader.report(page.faults());
    for (at, body) in page.bodies() {
        if let Err(advice) = markdown::check(body) {
            reader.wrong(at, "INVALID", advice);
        }
    }
    Ok(page)
}
