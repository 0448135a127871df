//! `/pages`: the pages that the merchant writes, and what buyers have accepted of them.

mod consent;
mod outlines;

use agora_api_base::{
    documents::{self, DocumentView},
    endpoint::Endpoint,
    forms::{Form, RuleReader, routes},
    response::problem::ApiResult,
};
use agora_domain::{check::CheckedRule, content::Page, document::ListKey, people::Permission};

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
            .about("Creates a page of the storefront."),
        list.needs(Permission::CatalogRead).about("Lists pages without their bodies, oldest first."),
        outlines::endpoint(),
        documents::read::<Page>(ONE, "getPage").needs(Permission::CatalogRead).about("Returns a page."),
        routes::patch(&FORM, ONE, "changePage")
            .needs(Permission::CatalogWrite)
            .about("Changes, publishes or hides a page, if `If-Match` names its version."),
        documents::delete::<Page>(ONE, "deletePage")
            .needs(Permission::CatalogWrite)
            .about("Deletes a page. Menus no longer show it."),
        consent::endpoint(),
    ]
}

static FORM: Form<Page> = Form::new(checked);

fn checked(page: Page, reader: &mut RuleReader<'_>) -> ApiResult<Page> {
    let page = page.with_slug();
    reader.report(page.faults());
    for (at, body) in page.bodies() {
        if let Some(advice) = page.render(body, "").fault {
            reader.wrong(at, "INVALID", advice);
        }
    }
    Ok(page)
}
