//! Routes for an editor of the look: a real page with a look that is not saved, and the targets of links.
//!
//! A preview stores nothing and has no address, so any node makes it, and only staff see it.

use std::sync::Arc;

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, Later, SentBody},
    forms::{NewBody, RuleWrite, replace::IGNORED},
    kinds::{LinkTarget, SectionKind, ShopLook},
    long_work::WorkTurn,
    request::{headers::Reading, parameters::like},
    response::{
        problem::{ApiResult, Problem},
        typed::Json,
    },
    state::ApiState,
};
use agora_api_content::LOOK_FORM;
use agora_domain::{
    catalogue::{Category, Product},
    content::Page,
    id::PrefixedId,
    people::Permission,
    shop::WebLink,
};
use axum::{body::to_bytes, response::Response};
use http::{Method, Request, header::LOCATION};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use crate::{look::ShownLook, menus::ShownLink, rows::StoreRows, visit::Visit};

/// Maximum size of a page, in bytes.
const PAGE_BYTES_MAX: usize = 8 * 1_024 * 1_024;

/// Makes the page that a visit requests.
pub type MakePage = fn(&ApiState, &Visit, &StoreRows) -> ApiResult<Response>;

pub fn endpoints(make: MakePage) -> Vec<Endpoint> {
    let path = |name: &str| (name == "path").then(|| like("/?lang=en", "The page of the shop to show. Default: `/`."));
    let handler = move |call: Call, sent: Later<SentBody<NewBody<ShopLook>>>| preview(call, sent, make);
    vec![
        Endpoint::act(Method::POST, "/api/v2/config/look/preview", "previewLook", handler)
            .requires(Access::Shop)
            .needs(Permission::CatalogRead)
            .about("Checks a look, and returns a page of the storefront with it. Stores nothing.")
            .reads(&["path"])
            .describes(path),
        Endpoint::get("/api/v2/config/look/links", Access::Shop, "listLookLinks", saved_links)
            .needs(Permission::CatalogRead)
            .about("Lists the pages, categories and products that the look names, and whether buyers see them."),
    ]
}

#[derive(Serialize, JsonSchema)]
struct LookLink {
    /// JSON Pointer to the id in the look.
    pointer: String,
    id: String,
    /// The target's present name; null if it was deleted.
    name: Option<String>,
    /// Buyers see only those that are `SHOWN`.
    #[schemars(extend("enum" = ["SHOWN", "UNPUBLISHED", "DELETED"]))]
    status: &'static str,
}

#[derive(Serialize, JsonSchema)]
struct LookLinks {
    data: Vec<LookLink>,
}

#[derive(Serialize, JsonSchema)]
struct LookPreview<'a> {
    /// The whole page, for the attribute `srcdoc` of a frame on the shop's origin.
    html: &'a str,
    /// The HTTP status of the page.
    status: u16,
    /// With status 301: the path to request instead.
    location: Option<&'a str>,
    /// The pages, categories and products that the look names.
    links: Vec<LookLink>,
}

/// Runs `work` as a page is made: in its turn, and on a thread that may block.
async fn with_rows<T: Send + 'static>(
    call: &Call,
    work: impl FnOnce(&ApiState, StoreRows) -> ApiResult<T> + Send + 'static,
) -> ApiResult<T> {
    let (view, api) = (call.view(Reading::One).await?, call.api.clone());
    let turn = WorkTurn::wait(&api, None).await?;
    turn.run(move || work(&api, StoreRows::new(&api, view, None)?)).await?
}

async fn saved_links(call: Call) -> ApiResult<Json<LookLinks>> {
    with_rows(&call, |_, rows| {
        let body = LookLinks { data: links(&rows)? };
        Ok(Json::new(&body).read(rows.view()))
    })
    .await
}

async fn preview(
    mut call: Call,
    sent: Later<SentBody<NewBody<ShopLook>>>,
    make: MakePage,
) -> ApiResult<Json<LookPreview<'static>>> {
    let request = call.query()?.read_given("path", "a path of the shop such as /search", |text| {
        let link = WebLink::parse(text).filter(|link| link.origin.is_empty())?;
        Request::get(link.encoded()).body(()).ok()
    })?;
    let (parts, ()) = request.unwrap_or_default().into_parts();
    let content = {
        let sent = sent.receive(&mut call).await?;
        let mut write = RuleWrite::new(&call, &sent).await?;
        if let Value::Object(fields) = &mut write.given {
            fields.retain(|name, _| !IGNORED.contains(&name.as_str()));
        }
        write.content(&LOOK_FORM)?
    };
    let (response, links) = with_rows(&call, move |api, mut rows| {
        rows.look = Some(Arc::new(ShownLook::new(rows.view(), content)?)).filter(|look| !look.is_empty());
        let visit = Visit::new(parts, rows.offers.rules.languages.clone(), api.languages());
        let rows = rows.in_language(visit.language)?;
        Ok((make(api, &visit, &rows)?, links(&rows)?))
    })
    .await?;
    let (head, body) = response.into_parts();
    let html = to_bytes(body, PAGE_BYTES_MAX).await.map_err(Problem::storage)?;
    let shown = LookPreview {
        html: &String::from_utf8_lossy(&html),
        status: head.status.as_u16(),
        location: head.headers.get(LOCATION).and_then(|address| address.to_str().ok()),
        links,
    };
    Ok(Json::new(&shown))
}

/// Returns every link and every id that is in use, after its JSON Pointer.
fn targets(look: &ShopLook) -> Vec<(String, String)> {
    let entries = look.entries().into_iter();
    let mut all = Vec::from_iter(entries.filter_map(|(at, entry)| Some((format!("{at}/link"), entry.link.clone()?))));
    for (row, section) in look.sections.iter().enumerate() {
        let (name, ids): (&str, Vec<String>) = match section.kind {
            SectionKind::Picture | SectionKind::Text => continue,
            SectionKind::Categories => ("category_ids", section.category_ids.iter().map(ToString::to_string).collect()),
            SectionKind::Products => {
                all.extend(section.category_id.map(|id| (format!("/sections/{row}/category_id"), id.to_string())));
                ("product_ids", section.product_ids.iter().map(ToString::to_string).collect())
            }
        };
        all.extend(ids.into_iter().enumerate().map(|(at, id)| (format!("/sections/{row}/{name}/{at}"), id)));
    }
    all
}

fn links(rows: &StoreRows) -> ApiResult<Vec<LookLink>> {
    let mut links = Vec::new();
    for (pointer, id) in rows.look.as_deref().map(|look| targets(&look.content)).unwrap_or_default() {
        let Some(target) = LinkTarget::parse(&id) else { continue };
        let mut is_shown = ShownLink::of_target(rows, &target)?.is_some();
        let name = match target {
            LinkTarget::Page(id) => rows.view().content::<Page>(id.uid())?.map(|page| page.title),
            LinkTarget::Category(id) => rows.view().content::<Category>(id.uid())?.map(|category| category.name),
            LinkTarget::Product(id) => {
                let product = rows.view().content::<Product>(id.uid())?;
                // A hidden product opens from a link, but is in no list.
                is_shown &= pointer.ends_with("/link") || product.as_ref().is_some_and(|product| !product.hidden);
                product.map(|product| product.title)
            }
            LinkTarget::Web(_) => continue,
        };
        let reason = if name.is_some() { "UNPUBLISHED" } else { "DELETED" };
        let status = if is_shown { "SHOWN" } else { reason };
        links.push(LookLink { pointer, id, name, status });
    }
    Ok(links)
}
