//! `/pages/{slug}`: a page that the merchant has written, and what scripts need of the legal ones.

use agora_api_base::{response::problem::ApiResult, state::ApiState};
use agora_domain::{
    Uid,
    content::{ConsentMode, LegalRole, Page, PageLink},
};
use maud::{Html, html};
use minijinja::context;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

use crate::{
    layout::{PageHead, ShopFrame},
    memory::{MemoryKey, PartVersion, remembered},
    rows::StoreRows,
    visit::Visit,
};

/// Number of characters at the beginning of a body from which the default description is made.
const SUMMARY_CHARS_MAX: usize = 1_000;

/// Returns the published page whose present slug this is.
pub fn written_page(
    api: &ApiState,
    visit: &Visit,
    shop: &ShopFrame,
    rows: &StoreRows,
    slug: &str,
) -> ApiResult<Option<(PageHead, Html)>> {
    let Some(document) = rows.view().document_by_code::<Page>(slug)? else { return Ok(None) };
    let own_language = Uid::hash_of(visit.offered.own.tag().as_bytes()).0 as u64;
    let version = PartVersion { stamps: [document.index, own_language], is_of_rows: true };
    let written = remembered(api, (MemoryKey::Written(document.id), Some(visit.language)), Some(version), || {
        let page: Page = document.read()?;
        let written = page.is_published().then(|| rendered(visit, &page));
        let bytes = written.as_ref().map_or(0, |one| one.bytes);
        Ok((written, bytes))
    })?;
    Ok(written.filter(|page| page.slug == slug).map(|WrittenPage { path, title, description, variables, .. }| {
        let head = PageHead { title: Some(title), ..PageHead::new(path, description) };
        (head, shop.render(visit, "page.html", variables))
    }))
}

#[derive(Clone)]
struct WrittenPage {
    slug: String,
    path: String,
    title: String,
    description: String,
    variables: minijinja::Value,
    bytes: usize,
}

fn rendered(visit: &Visit, page: &Page) -> WrittenPage {
    let (title, (body, language)) = (page.title_in(visit.language), page.body_in(visit.language, visit.offered.own));
    let description = match page.description_in(visit.language) {
        "" => page.render(&body.chars().take(SUMMARY_CHARS_MAX).collect::<String>(), "").plain,
        own => own.to_owned(),
    };

    let html = page.render(body, "").html;
    let bytes = html.len();
    let shown = context! {
        slug => &page.slug,
        title,
        body => minijinja::Value::from_safe_string(html),
        language => language.tag(),
        is_plain => page.body_format.is_some_and(|format| format.is_plain()),
    };
    let variables = context! { page => shown };
    WrittenPage { slug: page.slug.clone(), path: page.path(), title: title.to_owned(), description, variables, bytes }
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
pub struct AskedConsent {
    /// With `CHECKBOX`, the checkout requires `accepted_terms`.
    mode: ConsentMode,
    /// The value of `accepted_terms`. It changes with the pages.
    revision: String,
    /// The roles of the pages that the buyer accepts.
    roles: Vec<LegalRole>,
}

/// Returns how buyers accept the terms: `None` if they are not asked, or if there are no terms.
pub fn consent(rows: &StoreRows) -> ApiResult<Option<AskedConsent>> {
    let Some(mode) = rows.offers.rules.checkout.consent else { return Ok(None) };
    let links = rows.view().pages_with(&LegalRole::ACCEPTED)?;
    let roles: Vec<_> = links.iter().filter_map(|link| link.page.as_ref()?.role).collect();
    Ok((!links.is_empty()).then(|| AskedConsent { mode, revision: PageLink::revision(&links), roles }))
}

/// Returns the element that `buying/legal.js` reads, if the shop has legal pages.
pub fn legal_data(visit: &Visit, rows: &StoreRows) -> ApiResult<Html> {
    let link = |page: &Page| {
        let (title, href) = (page.title_in(visit.language), visit.link(&page.path(), &[]));
        json!({"role": page.role, "title": title, "href": href})
    };
    let pages: Vec<Value> = rows.view().legal_pages()?.iter().map(link).collect();
    let data = json!({"pages": pages, "consent": consent(rows)?});
    Ok(html! { @if !pages.is_empty() { template data-legal=(data.to_string()) {} } })
}
