//! The list of subjects, from which the router, the OpenAPI document and the metrics are built.

use agora_actors::Shop;
use agora_api_base::{
    access::auth::Access,
    components,
    config::ApiConfig,
    endpoint::{self, Endpoint},
    integrators,
    response::warnings,
    state::ApiState,
    subject::{Chapter, Subject},
};
use agora_api_storefront::Storefront;
use agora_domain::document::kinds::{has_further_kinds, set_further_kinds};
use serde_json::Value;

use crate::{lanes, metrics, openapi, paused_work, smoke};

/// In the order of the API reference.
const SUBJECTS: &[Subject] = &[
    agora_api_catalogue::SUBJECT,
    agora_api_pictures::SUBJECT,
    agora_api_reviews::SUBJECT,
    agora_api_content::SUBJECT,
    agora_api_storefront::SUBJECT,
    agora_api_stock::SUBJECT,
    agora_api_pricing::SUBJECT,
    agora_api_orders::SUBJECT,
    agora_api_automations::SUBJECT,
    agora_api_payments::SUBJECT,
    agora_api_invoices::SUBJECT,
    agora_api_fulfilment::SUBJECT,
    agora_api_people::SUBJECT,
    agora_api_agents::SUBJECT,
    agora_api_providers::SUBJECT,
    agora_api_imports::SUBJECT,
    agora_api_feed::SUBJECT,
    agora_api_graphql::SUBJECT,
    agora_api_webhooks::SUBJECT,
    agora_api_notifications::SUBJECT,
    agora_api_reports::SUBJECT,
    agora_api_base::SUBJECT,
    agora_api_cluster::SUBJECT,
    agora_api_alerts::SUBJECT,
    agora_api_cluster::configuration::SUBJECT,
    agora_api_objectives::SUBJECT,
    Subject { chapter: CHAPTER, write_metrics: lanes::write_metrics, ..Subject::of(lanes::endpoints) },
    Subject { chapter: Chapter { title: CHAPTER.title, tags: &[] }, ..Subject::of(paused_work::endpoints) },
];

const CHAPTER: Chapter = Chapter {
    title: "Operation",
    tags: &[
        ("lanes", "Lanes", "The calls to providers and carriers, and their dead letters."),
        ("paused-work", "Paused work", "The work that waits after a restore until an owner resumes it."),
        ("openapi", "OpenAPI", "The description of this API, for generators of clients."),
    ],
};

/// Gives the document engine the kinds of all subjects, and sets the built-in texts. A program calls it
/// before it starts a shop or reads its files. Further calls have no effect.
pub fn set_kinds() {
    agora_api_base::languages::set_built_in();
    agora_texts::install();
    set_further_kinds(&SUBJECTS.iter().map(|subject| subject.kinds).collect::<Vec<_>>());
}

/// Returns the table of all endpoints.
pub fn endpoints() -> Vec<Endpoint> {
    set_kinds();
    let of_subjects = SUBJECTS.iter().flat_map(|subject| (subject.endpoints)());
    let of_subjects = of_subjects.chain(agora_api_graphql::endpoints(|| (endpoints(), document())));
    let of_subjects = of_subjects.chain([smoke::endpoint(|shop, config| {
        let state = without_jobs(shop, config);
        (state.clone(), router(state))
    })]);
    let all = of_subjects.chain(metrics::endpoints()).chain(agora_api_reference::endpoints(document));
    integrators::extend(all.map(warnings::declare).collect())
}

/// Returns method and path of each endpoint that may have a limit of its own, and its operation. A
/// limit on the others would hide payments, or lock operators out.
pub fn limitable_endpoints() -> Vec<(String, &'static str)> {
    let is_limitable = |one: &Endpoint| {
        !matches!(one.access, Access::Open | Access::Admin)
            && !one.operation.starts_with("receiveCallback")
            && !one.path.contains("/callbacks/")
    };
    endpoints()
        .into_iter()
        .filter(is_limitable)
        .map(|one| (format!("{} {}", one.method, one.path), one.operation))
        .collect()
}

/// Returns an event of a type that is invented from its schema, or `None` if the type is unknown.
pub fn invented_event(event_type: &str, now_ms: i64) -> Option<Value> {
    set_kinds();
    agora_api_feed::event_schemas::samples::sample_event(event_type, now_ms)
}

pub fn document() -> Value {
    let endpoints = endpoints();
    let schemas = components::endpoints::schemas(&endpoints);
    agora_api_reference::complete(openapi::document(&endpoints, &schemas), SUBJECTS)
}

/// Returns a router for all endpoints, the pictures, the console, the API reference and the storefront.
pub fn router(state: ApiState) -> axum::Router {
    let storefront = Storefront::new(&state);
    let api = storefront.as_fallback_of(endpoint::router(&endpoints(), &state));
    let files = agora_api_pictures::router(&state)
        .merge(agora_api_console::router(&state))
        .merge(agora_api_reference::router(&state));
    api.merge(storefront.with_error_pages(files))
        .merge(storefront.router())
        .merge(agora_api_cluster::challenge_router(&state))
}

/// Creates the state of the API for a shop, and starts the lanes and jobs of all subjects.
///
/// # Panics
/// When a key is empty or both keys are the same: a node must not start without access control.
/// Also without [`set_kinds`], because the shop would have skipped due documents.
pub fn start(shop: Shop, config: ApiConfig) -> ApiState {
    let state = without_jobs(shop, config);
    agora_api_cluster::backups::attach_feed_archive(&state);
    if state.config.backups.is_copy {
        // Without the earlier keys, only stored secrets are unreadable.
        let _ = state.shop.read_local().map(|view| state.config.keyring.follow(&view));
        return state;
    }
    for subject in SUBJECTS {
        (subject.start)(&state);
    }
    state
}

pub fn without_jobs(shop: Shop, config: ApiConfig) -> ApiState {
    assert!(has_further_kinds(), "call `set_kinds` before the shop starts");
    let endpoints = endpoints().into_iter().map(|one| (one.method, one.path, one.rules));
    let paused = SUBJECTS.iter().map(|subject| subject.paused).collect();
    ApiState::with_endpoints(shop, config, paused, endpoints.collect(), |api, page| metrics::page(api, SUBJECTS, page))
}

#[cfg(test)]
mod tests {
    use agora_api_base::access::auth::Access;

    /// Otherwise `X-HTTP-Method-Override` would be ignored there.
    #[test]
    fn no_path_has_both_post_and_patch() {
        let all = super::endpoints();
        for patch in all.iter().filter(|one| one.method == "PATCH") {
            assert!(!all.iter().any(|one| one.method == "POST" && one.path == patch.path), "{}", patch.path);
        }
    }

    #[test]
    fn every_endpoint_for_keys_declares_its_permission() {
        for endpoint in super::endpoints() {
            let is_for_keys = matches!(endpoint.access, Access::Shop | Access::Visitor | Access::Admin);
            assert_eq!(endpoint.rules.permission.is_some(), is_for_keys, "{} {}", endpoint.method, endpoint.path);
        }
    }
}
