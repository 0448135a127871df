//! `/cluster/certificate`: the state of the public certificate, and its renewal on request.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, written_document},
    prometheus::MetricsPage,
    request::{
        body::{Nothing, parse_or_empty},
        headers::Reading,
    },
    response::{
        descriptions::described,
        problem::{ApiResult, Code, Problem, Success},
        reply::Reply,
        schema::{boolean, count, object, one_of, or_null, string, time},
        time::Time,
    },
    state::ApiState,
};
use agora_domain::{
    people::Permission,
    shop::{CertificateAction, PublicCertificate},
};
use http::Method;
use serde_json::{Value, json};

use super::stored::{command, content};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/cluster/certificate", Access::Admin, "getPublicCertificate", read)
            .needs(Permission::ClusterRead)
            .about("Returns the state of the certificate that the cluster orders by ACME.")
            .gives("PublicCertificate"),
        Endpoint::act(Method::POST, "/api/v2/cluster/certificate/renew", "renewPublicCertificate", renew)
            .needs(Permission::ClusterWrite)
            .about("Orders a certificate with a new key now, also during the pause after a failure.")
            .may_take("Nothing")
            .may_fail_with(&[Code::InvalidTransition])
            .accepts("PublicCertificate"),
    ]
}

pub fn schemas() -> Value {
    let terms = object([("directory", string()), ("domains", json!({"type": "array", "items": string()}))]);
    let certificate = object([
        ("status", one_of(&["OFF", "ORDERING", "VALID", "FAILING"])),
        ("issued", or_null(object([("terms", terms), ("valid_from", time()), ("expires_at", time())]))),
        ("next_attempt_at", or_null(time())),
        ("attempts", count()),
        ("last_error", or_null(string())),
        ("renewal_requested", boolean()),
    ]);
    described(json!({"PublicCertificate": certificate}), include_str!("descriptions.txt"))
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    if let Some(config) = &api.config.acme
        && let Ok(view) = api.shop.read_local()
        && let Ok(stored) = content(&view)
    {
        let help = "Attempts to get a public certificate since the last success.";
        page.gauge(
            "agora_acme_attempts",
            help,
            if stored.attempted == config.terms { stored.attempts.into() } else { 0 },
        );
    }
}

async fn read(call: Call) -> ApiResult<Reply> {
    let view = call.view(Reading::One).await?;
    Ok(Reply::json(Success::Ok, &shown(&call.api, content(&view)?)).read(view.index(), view.staleness()))
}

async fn renew(mut call: Call) -> ApiResult<Reply> {
    parse_or_empty::<Nothing>(&call.body().await?)?;
    if call.api.config.acme.is_none() {
        let detail = "this node orders no certificate: set acme.domains on all nodes, and restart them";
        return Err(Problem::new(Code::InvalidTransition, detail));
    }
    let written = call.write_once(command(&CertificateAction::RenewNow, None)).await?;
    Ok(Reply::json(Success::Accepted, &shown(&call.api, written_document(&written)?.read()?)))
}

fn shown(api: &ApiState, mut stored: PublicCertificate) -> Value {
    let (wanted, now_ms) = (api.config.acme.as_ref().map(|config| &config.terms), api.shop.wall_ms());
    if wanted != Some(&stored.attempted) {
        (stored.attempts, stored.last_error) = (0, None);
    }
    let next_ms = wanted.map(|terms| stored.next_attempt_ms(terms).max(now_ms));
    let status = match next_ms {
        None => "OFF",
        Some(at_ms) if at_ms > now_ms && stored.last_error.is_some() => "FAILING",
        Some(at_ms) if at_ms > now_ms && stored.attempts == 0 => "VALID",
        Some(_) => "ORDERING",
    };
    json!({
        "status": status,
        "issued": stored.issued,
        "next_attempt_at": next_ms.map(Time),
        "attempts": stored.attempts,
        "last_error": stored.last_error,
        "renewal_requested": stored.renewal_requested,
    })
}
