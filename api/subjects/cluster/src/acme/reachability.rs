//! `/cluster/reachability`: whether buyers can connect to the shop.
//!
//! A node requests its own domain. That may bypass a firewall, or fail only behind a router, so the
//! request to this endpoint is evidence too, if it has come by the domain from another host.
//! Deliberately absent: requests to a host that staff can choose, and to a service of a third party.

use std::time::Duration;

use agora_api_base::{
    access::auth::Access,
    config::ApiConfig,
    endpoint::{Call, Endpoint},
    hosts::is_console_host,
    parts::Part,
    response::{problem::ApiResult, typed::Json},
    shared::settings::settings_in,
    state::ApiState,
    web,
};
use agora_domain::people::Permission;
use reqwest::Url;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::{sync::Mutex, time::Instant};

use super::{
    probe::{self, ProbeOutcome, ProbedAddress, is_of_this_host},
    serving::mark,
    stored::content,
};

/// Time for which a probe is reused. The console repeats its reads after each order.
const PROBE_AGE_MAX: Duration = Duration::from_secs(10);
const UNCONFIRMED: &str = "UNCONFIRMED";
const UNREACHABLE: &str = "UNREACHABLE";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/cluster/reachability", Access::Admin, "getReachability", read)
            .needs(Permission::ClusterRead)
            .about("Returns whether buyers can connect to the shop. The node tries each address of its domain."),
    ]
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Reachability {
    /// `LOCAL` without a public address. `REACHABLE` needs a request that has left or entered the host.
    #[schemars(extend("enum" = ["LOCAL", "REACHABLE", "UNCONFIRMED", "UNREACHABLE"]))]
    pub status: String,
    /// Why the status is not `REACHABLE`. `NOT_CHECKED`: the node orders no certificate for the
    /// address, or has `outbound.proxy`. `ONLY_INSIDE`: nothing has failed, but no firewall was passed.
    #[schemars(extend("enum" = [
        "NONE", "NO_ADDRESS", "NOT_CHECKED", "ONLY_INSIDE", "NO_RESPONSE", "NO_CERTIFICATE", "NO_RECORD",
        "OTHER_SERVER", "BAD_CERTIFICATE"
    ]))]
    pub reason: String,
    /// The address for buyers; null if the status is `LOCAL`.
    pub url: Option<String>,
    /// What has failed and what to change, in English.
    pub problems: Vec<String>,
}

impl Reachability {
    fn new(status: &str, reason: &str, problems: Vec<String>) -> Self {
        Self { status: status.to_owned(), reason: reason.to_owned(), url: None, problems }
    }

    pub fn is_unreachable(&self) -> bool {
        self.status == UNREACHABLE
    }
}

struct LatestProbe(Mutex<Option<(Instant, Url, Vec<ProbedAddress>)>>);

impl Part for LatestProbe {
    fn new(_: &ApiConfig) -> Self {
        Self(Mutex::default())
    }
}

/// Returns the shop's `public_url` if that has HTTPS, or else its first domain.
///
/// # Errors
/// The settings cannot be read.
pub fn public_origin(api: &ApiState) -> ApiResult<Option<String>> {
    let chosen = settings_in(&api.shop.read_local()?, &api.shop)?.public_url;
    let first = domains(api).first().map(|name| format!("https://{name}"));
    Ok(chosen.filter(|url| url.starts_with("https://")).or(first))
}

fn domains(api: &ApiState) -> &[String] {
    api.config.acme.as_ref().map_or(&[], |acme| &acme.terms.domains)
}

async fn read(call: Call) -> ApiResult<Json<Reachability>> {
    let url = public_origin(&call.api)?;
    let is_from_outside = || call.requester().address.is_some_and(|address| !is_of_this_host(address));
    let is_at_shop = web::shop_address(&call.headers) == url || is_console_host(&call.api, &call.headers);
    let is_witness = url.is_some() && is_at_shop && is_from_outside();

    let found = match url.as_deref().and_then(|url| Url::parse(url).ok()) {
        Some(origin) => check(&call.api, &origin, is_witness).await?,
        None => Reachability::new("LOCAL", "NO_ADDRESS", Vec::new()),
    };
    Ok(Json::new(&Reachability { url, ..found }))
}

async fn check(api: &ApiState, origin: &Url, is_witness: bool) -> ApiResult<Reachability> {
    let name = origin.host_str().unwrap_or_default().to_owned();
    if !domains(api).contains(&name) {
        return Ok(without_fault(is_witness, "NOT_CHECKED"));
    }

    let stored = content(&api.shop.read_local()?)?;
    let valid = stored.issued.filter(|issued| issued.expires_at.ms() > api.shop.wall_ms());
    if !valid.is_some_and(|issued| issued.terms.domains.contains(&name)) {
        let cause = stored.last_error.unwrap_or_else(|| "it is being ordered".to_owned());
        let problem = format!("{name} has no valid certificate: {cause}");
        return Ok(Reachability::new(UNREACHABLE, "NO_CERTIFICATE", vec![problem]));
    }

    if api.config.services.client.through_proxy().is_some() {
        return Ok(without_fault(is_witness, "NOT_CHECKED"));
    }
    Ok(judge(&name, &recent_probe(api, origin).await, is_witness))
}

async fn recent_probe(api: &ApiState, origin: &Url) -> Vec<ProbedAddress> {
    let mut latest = api.part::<LatestProbe>().0.lock().await;
    if let Some((_, _, found)) = latest.as_ref().filter(|(at, of, _)| at.elapsed() < PROBE_AGE_MAX && of == origin) {
        return found.clone();
    }

    let found = probe::visit(&api.config.services.client, origin, &mark(api)).await;
    *latest = Some((Instant::now(), origin.clone(), found.clone()));
    found
}

fn judge(name: &str, found: &[ProbedAddress], is_witness: bool) -> Reachability {
    let problems = Vec::from_iter(found.iter().filter_map(|one| one.problem(name)));
    // A witness says nothing about a second address.
    let is_refuted = is_witness && found.len() <= 1;

    if found.iter().any(|one| one.outcome == ProbeOutcome::OtherServer) {
        Reachability::new(UNREACHABLE, "OTHER_SERVER", problems)
    } else if found.iter().any(|one| matches!(one.outcome, ProbeOutcome::BadCertificate(_))) {
        Reachability::new(UNREACHABLE, "BAD_CERTIFICATE", problems)
    } else if found.is_empty() && !is_refuted {
        Reachability::new(UNREACHABLE, "NO_RECORD", vec![probe::no_record(name)])
    } else if !problems.is_empty() && !is_refuted {
        Reachability::new(UNCONFIRMED, "NO_RESPONSE", problems)
    } else {
        let has_left_host = found.iter().any(|one| !is_of_this_host(one.socket.ip()));
        without_fault(is_witness || has_left_host, "ONLY_INSIDE")
    }
}

fn without_fault(is_confirmed: bool, doubt: &str) -> Reachability {
    if is_confirmed {
        Reachability::new("REACHABLE", "NONE", Vec::new())
    } else {
        Reachability::new(UNCONFIRMED, doubt, Vec::new())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the reasons without and with a witness.
    fn reasons(outcomes: &[ProbeOutcome]) -> [String; 2] {
        let socket = ([127, 0, 0, 1], 443).into();
        let found = Vec::from_iter(outcomes.iter().cloned().map(|outcome| ProbedAddress { socket, outcome }));
        [false, true].map(|is_witness| judge("shop.test", &found, is_witness).reason)
    }

    /// YunoHost/yunohost#349: the host's own view of its name was taken for that of the world.
    #[test]
    fn a_witness_confirms_one_address_and_hides_no_stale_one() {
        let silent = || ProbeOutcome::NoResponse(String::new());
        assert_eq!(reasons(&[ProbeOutcome::ThisShop]), ["ONLY_INSIDE", "NONE"]);
        assert_eq!(reasons(&[silent()]), ["NO_RESPONSE", "NONE"]);
        assert_eq!(reasons(&[]), ["NO_RECORD", "NONE"]);
        assert_eq!(reasons(&[ProbeOutcome::ThisShop, silent()]), ["NO_RESPONSE"; 2]);
        assert_eq!(reasons(&[ProbeOutcome::ThisShop, ProbeOutcome::OtherServer]), ["OTHER_SERVER"; 2]);
        assert_eq!(reasons(&[ProbeOutcome::BadCertificate(String::new())]), ["BAD_CERTIFICATE"; 2]);
    }
}
