//! The servers that a shop asks for the time. It uses them anyway, so nobody else learns of it.

use std::time::Duration;

use agora_api_base::{config::BackupPlace, state::ApiState};
use agora_api_providers::registry::active_account;
use agora_connectors::{TargetRules, witnessed_ms};
use agora_domain::order::PaymentMethod;
use agora_raft::contradict;
use futures_util::{StreamExt, stream::FuturesUnordered};
use reqwest::Url;
use tokio::time::{Instant, timeout_at};

use crate::backups::backups_in_force;

/// Maximum time for one round of requests. It is shorter than the wait of a start.
const ROUND_TIMEOUT: Duration = Duration::from_secs(4);

pub struct TimeWitness {
    pub origin: String,
    /// Only the operator's own choice may be in a private network, where servers often share one clock.
    is_chosen: bool,
}

pub fn of_shop(api: &ApiState) -> Vec<TimeWitness> {
    let services = &api.config.services;
    let mut used = Vec::from_iter(api.config.acme.as_ref().map(|acme| acme.terms.directory.clone()));
    if let BackupPlace::Bucket(bucket) = backups_in_force(api).place {
        used.push(bucket.request_endpoint().unwrap_or_else(|| format!("https://s3.{}.amazonaws.com", bucket.region)));
    }

    let providers = [
        (PaymentMethod::Stripe, &services.stripe),
        (PaymentMethod::Paypal, &services.paypal),
        (PaymentMethod::Wechat, &services.wechat),
        (PaymentMethod::Alipay, &services.alipay),
        (PaymentMethod::Unionpay, &services.unionpay),
    ];
    if let Ok(view) = api.shop.read_local() {
        let is_used = |method| active_account(&view, method).is_ok_and(|account| account.is_some());
        used.extend(providers.into_iter().filter(|(method, _)| is_used(*method)).map(|(_, url)| url.clone()));
    }

    let secure = used.iter().filter_map(|url| Url::parse(url).ok()).filter(|url| url.scheme() == "https");
    let found = secure.map(|url| TimeWitness { origin: url.origin().ascii_serialization(), is_chosen: false });
    let chosen = TimeWitness { origin: services.time_witness.clone(), is_chosen: true };
    Some(chosen).filter(|chosen| !chosen.origin.is_empty()).into_iter().chain(found).collect()
}

/// Returns the present time of the first witness that agrees with one of the times in question. If all that
/// respond have another one, it returns the earliest, because log time cannot go back.
pub async fn ask(api: &ApiState, in_question_ms: &[i64]) -> Option<i64> {
    let witnesses = of_shop(api);
    let mut requests = FuturesUnordered::new();
    for witness in &witnesses {
        let rules = TargetRules { private_networks: witness.is_chosen, section: "outbound" };
        for assumed_ms in in_question_ms {
            requests.push(witnessed_ms(&api.config.services.client, rules, &witness.origin, *assumed_ms));
        }
    }

    let deadline = Instant::now() + ROUND_TIMEOUT;
    let mut others = Vec::new();
    while let Ok(Some(response)) = timeout_at(deadline, requests.next()).await {
        let Some(time_ms) = response else { continue };
        if in_question_ms.iter().any(|known_ms| !contradict(time_ms, *known_ms)) {
            return Some(time_ms);
        }
        others.push((time_ms, Instant::now()));
    }
    others.into_iter().map(|(time_ms, received)| time_ms + received.elapsed().as_millis() as i64).min()
}
