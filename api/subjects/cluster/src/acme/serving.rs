//! The work of every node: it answers challenges, and presents the stored certificate.

use std::time::Duration;

use agora_actors::{Consistency, JobResult};
use agora_api_base::{config::AcmeConfig, response::problem::ApiResult, state::ApiState};
use agora_domain::document::DocumentBody;
use axum::{Router, extract::Path, routing::get};
use http::{StatusCode, header::CACHE_CONTROL};
use tokio::time::Instant;

use super::{
    certificate::PublicCertificate,
    probe,
    stored::{CERTIFICATE_KEY, StoredCertificate, content},
};

pub fn start(api: &ApiState, config: &AcmeConfig) {
    // A restarted node needs the certificate for its first connection. The job reports any error.
    let _ = present(api, config);
    let (state, config) = (api.clone(), config.clone());
    api.shop.start_node_job("public certificate", move || follow(state.clone(), config.clone()));
}

async fn follow(api: ApiState, config: AcmeConfig) -> JobResult {
    let mut changes = api.shop.watch_document(PublicCertificate::KIND.only_id());
    loop {
        present(&api, &config)?;
        changes.changed().await;
    }
}

fn present(api: &ApiState, config: &AcmeConfig) -> JobResult {
    let stored = StoredCertificate::read(api).map_err(|problem| problem.detail.to_string())?;
    let Some(issued) = &stored.content.issued else { return Ok(()) };
    let key = stored.keys.0.get(CERTIFICATE_KEY).ok_or("this node cannot decrypt the key of the certificate")?;
    config.port.present(&issued.terms.domains, &stored.content.chain, key)
}

/// Needs neither a key nor TLS. A node without `[acme]` answers too, so that the section can be added
/// to one node after the other.
pub fn challenge_router(api: &ApiState) -> Router {
    let probed = api.clone();
    let identify = move || async move { ([(CACHE_CONTROL, "no-store")], mark(&probed)) };

    let api = api.clone();
    let answer = move |Path(token): Path<String>| async move {
        let (status, text) = match response_to(&api, &token).await {
            Ok(Some(response)) => (StatusCode::OK, response),
            Ok(None) => (StatusCode::NOT_FOUND, probe::NO_CHALLENGE.to_owned()),
            Err(_) => (StatusCode::SERVICE_UNAVAILABLE, "this node cannot read the challenges".to_owned()),
        };
        (status, [(CACHE_CONTROL, "no-store")], text)
    };
    Router::new().route("/.well-known/acme-challenge/{token}", get(answer)).route(probe::PATH, get(identify))
}

/// Returns the response to a probe, which is the same on all nodes of a shop.
pub fn mark(api: &ApiState) -> String {
    blake3::hash(&api.status().lineage.to_be_bytes()).to_string()
}

async fn response_to(api: &ApiState, token: &str) -> ApiResult<Option<String>> {
    let deadline = Instant::now() + Duration::from_millis(api.config.read_timeout_ms);
    let find =
        |stored: PublicCertificate| stored.challenges.into_iter().find(|one| one.split('.').next() == Some(token));
    // The local rows answer during an election. The authority can also be faster than they are.
    let known = find(content(&api.shop.read_local()?)?);
    if known.is_some() {
        return Ok(known);
    }
    Ok(find(content(&api.shop.read(Consistency::Linearizable, None, deadline).await?)?))
}
