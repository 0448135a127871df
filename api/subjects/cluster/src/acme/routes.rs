//! `/cluster/certificate`: the state of the public certificate, and its renewal on request.

use std::time::Duration;

use agora_actors::Consistency;
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, NoBody, written_document},
    prometheus::MetricsPage,
    request::headers::Reading,
    response::{
        problem::{ApiResult, Code, Problem},
        time::Time,
        typed::{Accepted, Json},
    },
    state::ApiState,
};
use agora_domain::{AUDIT_LEVEL, people::Permission};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    certificate::{CertificateAction, IssuedCertificate, PublicCertificate},
    stored::{StoredCertificate, command, content},
};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/cluster/certificate", Access::Admin, "getPublicCertificate", read)
            .needs(Permission::ClusterRead)
            .about("Returns the state of the certificate that the cluster orders by ACME."),
        Endpoint::act(Method::POST, "/api/v2/cluster/certificate/renew", "renewPublicCertificate", renew)
            .needs(Permission::ClusterWrite)
            .about(
                "Orders a certificate with a new key now, unless an order is open. Before `renewable_at`, it gets 429.",
            )
            .may_fail_with(&[Code::InvalidTransition, Code::RateLimited]),
    ]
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

async fn read(call: Call) -> ApiResult<Json<CertificateView>> {
    let view = call.view(Reading::One).await?;
    Ok(Json::new(&shown(&call.api, content(&view)?)).read(&view))
}

async fn renew(call: Call, _: NoBody) -> ApiResult<Accepted<CertificateView>> {
    let Some(config) = &call.api.config.acme else {
        let detail = "this node orders no certificate: set acme.domains on all nodes, and restart them";
        return Err(Problem::new(Code::InvalidTransition, detail));
    };
    call.require_level(AUDIT_LEVEL)?;
    call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
    let (stored, now_ms) = (StoredCertificate::read(&call.api)?, call.api.shop.wall_ms());
    if stored.content.next_attempt_ms(&config.terms) <= now_ms {
        return Ok(Accepted::new(&shown(&call.api, stored.content)));
    }
    let wait_ms = stored.content.renewable_ms() - now_ms;
    if wait_ms > 0 {
        return Err(too_early(wait_ms));
    }
    let written = call.write_once(command(&CertificateAction::RenewNow, stored.version)).await;
    let written =
        written.map_err(|problem| if problem.code == Code::VersionMismatch { too_early(1) } else { problem })?;
    Ok(Accepted::new(&shown(&call.api, written_document(&written)?.read()?)))
}

fn too_early(wait_ms: i64) -> Box<Problem> {
    let wait = Duration::from_millis(wait_ms.unsigned_abs());
    let detail = format!("authorities limit orders: request the next one in {} min", wait.as_secs() / 60 + 1);
    Problem::new(Code::RateLimited, detail).after(wait)
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "PublicCertificate")]
struct CertificateView {
    /// `OFF` without `acme.domains` on this node. While `ORDERING` or `FAILING`, the issued
    /// certificate stays in use.
    #[schemars(extend("enum" = ["OFF", "ORDERING", "VALID", "FAILING"]))]
    status: &'static str,
    /// The certificate in use; null before the first one.
    issued: Option<IssuedCertificate>,
    /// The time of the renewal, or of the next attempt after a failure.
    next_attempt_at: Option<Time>,
    /// The time from which a renewal can be requested; null if that is possible now.
    renewable_at: Option<Time>,
    /// The number of attempts since the last success.
    attempts: u32,
    /// Why the latest attempt has failed.
    last_error: Option<String>,
    /// Whether a requested renewal is still to be done.
    renewal_requested: bool,
}

fn shown(api: &ApiState, mut stored: PublicCertificate) -> CertificateView {
    let (wanted, now_ms) = (api.config.acme.as_ref().map(|config| &config.terms), api.shop.wall_ms());
    stored.forget_postdated_waits(now_ms);
    let renewable_ms = stored.renewable_ms();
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
    CertificateView {
        status,
        issued: stored.issued,
        next_attempt_at: next_ms.map(Time),
        renewable_at: (renewable_ms > now_ms).then_some(Time(renewable_ms)),
        attempts: stored.attempts,
        last_error: stored.last_error,
        renewal_requested: stored.renewal_requested,
    }
}
