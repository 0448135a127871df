//! Chooses the scenario and the settings of a seed.

use std::{sync::Arc, time::Duration};

use agora_actors::{RaftConfig, ShopConfig};
use agora_scenario::{
    invariants::{self, NodeSettings, Size},
    nemesis::{self, Campaign},
    rng::Rng,
    runner::Plan,
    schedule::{Calm, Nemesis},
    workloads::{Kind, Load},
};

use crate::cluster::SimCluster;

/// Maximum number of operations that the clients begin per second.
const RATE_MAX: f64 = 90.0;
/// Pause of a client between batches of a hundred orders.
const BULK_PACE: Duration = Duration::from_millis(1_500);
/// Default duration of the attack.
pub const CHAOS: Duration = Duration::from_secs(30);

/// Returns the default scenario of a seed. Every second seed has the scenario of a promise. The
/// others mix attacks and workloads at random, in combinations that no scenario has.
pub fn scenario(seed: u64) -> Option<String> {
    seed.is_multiple_of(2).then(|| invariants::pick(seed).0.name.to_owned())
}

/// A log size that is exceeded during a seed.
const LOG_BYTES_SHORT: u64 = 64 * 1024;

/// Returns the time in milliseconds after which a node abandons a request. In every second seed
/// that is earlier than the client does, so that the client receives the node's response *unknown*.
pub fn request_timeout_ms(seed: u64) -> u64 {
    let mut rng = Rng::new(seed).fork("request timeout");
    if rng.per_mille(500) { rng.between(700, 2_500) } else { 10_000 }
}

/// Returns the number of nodes of a seed, usually three.
pub fn nodes(seed: u64, scenario: Option<&str>) -> u64 {
    if scenario.is_some_and(|name| name.split(['@', '+']).any(nemesis::begins_alone)) {
        return 1;
    }
    if Rng::new(seed).fork("nodes").per_mille(800) { 3 } else { 5 }
}

/// Returns the configuration that a scenario needs; `None` leaves it to the seed. N13 needs a short
/// log.
fn settings(scenario: Option<&str>) -> NodeSettings {
    let name = scenario.unwrap_or_default();
    let named = invariants::by_name(name.split('@').next().unwrap_or_default());
    let settings = named.map(|scenario| scenario.settings).unwrap_or_default();
    let purges = name.split(['@', '+']).any(|attack| attack.eq_ignore_ascii_case("N13"));
    if purges { NodeSettings { log_bytes_max: Some(LOG_BYTES_SHORT), ..settings } } else { settings }
}

/// Returns whether the nodes of this scenario have the shortest possible log.
pub fn has_short_log(scenario: Option<&str>) -> bool {
    settings(scenario).log_bytes_max.is_some()
}

/// Returns the configuration of the shop. In some seeds few entities fit into memory, so that they
/// are evicted and loaded all the time.
pub fn shop(seed: u64, scenario: Option<&str>) -> ShopConfig {
    let mut rng = Rng::new(seed).fork("shop");
    let settings = settings(scenario);
    let usual = ShopConfig::default();
    ShopConfig {
        // Orders expire within a run.
        order_ttl_ms: settings.order_ttl_ms.unwrap_or(6_000),
        live_entities_max: if rng.per_mille(300) { 8 } else { usual.live_entities_max },
        admission_max: settings.admission_max.unwrap_or(usual.admission_max),
        ..usual
    }
}

/// Returns the sizes of log and cache. In some seeds they are so small that purges and snapshots
/// are frequent.
pub fn raft(seed: u64, scenario: Option<&str>, usual: RaftConfig) -> RaftConfig {
    let settings = settings(scenario);
    if settings.log_bytes_max.is_some() {
        // The shortest possible log, because a seed has little load.
        return RaftConfig {
            log_bytes_max: LOG_BYTES_SHORT,
            snapshot_log_bytes: LOG_BYTES_SHORT / 16,
            snapshot_age_ms: 2_000,
            ..usual
        };
    }
    let mut rng = Rng::new(seed).fork("raft");
    if rng.per_mille(600) {
        return RaftConfig { snapshot_age_ms: rng.between(500, 5_000), ..usual };
    }
    RaftConfig {
        log_bytes_max: LOG_BYTES_SHORT * rng.between(1, 8),
        snapshot_log_bytes: rng.between(4 * 1024, 48 * 1024),
        log_cache_bytes_max: usize::try_from(rng.between(1, 64) * 1024).unwrap_or(64 * 1024),
        snapshot_age_ms: rng.between(500, 3_000),
        checkpoint_entries: rng.between(20, 500),
        ..usual
    }
}

/// Returns whether a checker judges many runs together, because a short run cannot hit everything.
pub fn is_about_many_runs(checker: &str) -> bool {
    checker == "C11"
}

/// Returns a campaign of the supported attacks. Each has only a few rounds, so the seed decides
/// whether the first one hits a leader or a follower.
fn campaign(seed: u64, names: &[&str], cluster: &SimCluster) -> Result<Campaign, String> {
    let campaign = Campaign::that_fits(names, cluster).ok_or("none of these attacks is supported here")?;
    Ok(campaign.from_turn(Rng::new(seed).fork("turn").below(2)))
}

/// Checks the name of a scenario: `never_oversell`, `never_oversell@N6` (its load under another
/// attack), `N1+N6` or `calm`.
///
/// # Errors
/// The valid names.
pub fn check_name(text: &str) -> Result<(), String> {
    let (name, attacks) = match text.split_once('@') {
        Some((name, attacks)) => (Some(name), attacks),
        None if invariants::by_name(text).is_some() => return Ok(()),
        None => (None, text),
    };
    let is_known = name.is_none_or(|name| invariants::by_name(name).is_some());
    if is_known && (attacks == "calm" || attacks.split('+').all(|attack| nemesis::named(attack).is_some())) {
        return Ok(());
    }
    let names: Vec<&str> = invariants::all().iter().map(|scenario| scenario.name).collect();
    Err(format!("give one of {}, attacks as in N1+N6, both as in never_oversell@N6, or calm", names.join(", ")))
}

/// Returns the scenario with this name, if there is one. `never_oversell@N3` is its load under
/// another attack, or in `calm`.
fn named(seed: u64, name: &str, cluster: &SimCluster) -> Option<Result<Plan, String>> {
    let (name, attacks) = name.split_once('@').unwrap_or((name, ""));
    let scenario = invariants::by_name(name)?;
    Some(match attacks {
        "calm" => Ok(scenario.plan_with(seed, Size::Simulation, Arc::new(Calm))),
        "" if scenario.attacks.is_empty() => scenario.plan(seed, Size::Simulation),
        names => {
            let names: Vec<&str> =
                if names.is_empty() { scenario.attacks.to_vec() } else { names.split('+').collect() };
            let campaign = campaign(seed, &names, cluster);
            campaign.map(|campaign| scenario.plan_with(seed, Size::Simulation, Arc::new(campaign)))
        }
    })
}

/// Slows the clients down, so that a seed has a few thousand operations. Every node returns every
/// order at the end, and many short seeds find more than a few long ones.
fn paced(mut plan: Plan) -> Plan {
    for load in plan.loads.iter_mut().filter(|load| load.kind == Kind::Bulk) {
        load.pace = load.pace.max(BULK_PACE);
    }
    let per_second = |load: &Load| f64::from(load.clients) / load.pace.as_secs_f64().max(0.001);
    let rate: f64 = plan.loads.iter().map(per_second).sum();
    if rate > RATE_MAX {
        for load in &mut plan.loads {
            load.pace = load.pace.mul_f64(rate / RATE_MAX);
        }
    }
    plan
}

/// Returns the workloads and attacks of a seed.
///
/// # Errors
/// An unknown scenario, or one that is not supported here.
pub fn plan(seed: u64, scenario: Option<&str>, chaos: Duration, cluster: &SimCluster) -> Result<Plan, String> {
    if let Some(plan) = scenario.and_then(|name| named(seed, name, cluster)) {
        return plan.map(|plan| paced(Plan { chaos, ..plan }));
    }
    let mut rng = Rng::new(seed).fork("plan");
    let (name, nemesis): (String, Arc<dyn Nemesis>) = match scenario {
        Some("calm") => ("calm".to_owned(), Arc::new(Calm)),
        Some(names) => {
            let names: Vec<&str> = names.split('+').collect();
            (names.join("+"), Arc::new(campaign(seed, &names, cluster)?))
        }
        None => {
            let all = nemesis::all();
            let mut fitting: Vec<_> =
                all.iter().filter(|attack| nemesis::missing(&***attack, cluster).0.is_empty()).collect();
            rng.shuffle(&mut fitting);
            let count = usize::try_from(rng.between(1, 3)).unwrap_or(1);
            let names: Vec<&str> = fitting.iter().take(count).map(|attack| attack.name()).collect();
            (names.join("+"), Arc::new(campaign(seed, &names, cluster)?))
        }
    };
    let mut plan = Plan::new(&name, seed, nemesis, chaos);
    plan.warm_up = Duration::from_millis(500);
    if has_short_log(scenario) {
        // Makes the log exceed its limit, so that it is purged.
        plan = plan.load(Load::new(Kind::Bulk, 1, BULK_PACE));
    }
    let loads = [
        (Kind::Rush, 6, 250),
        (Kind::Baskets, 3, 300),
        (Kind::Payments, 3, 300),
        (Kind::Storm, 2, 300),
        (Kind::Receiving, 2, 400),
        (Kind::Feed, 1, 400),
        (Kind::Reads, 2, 200),
        (Kind::Documents, 2, 400),
        (Kind::Selling, 3, 300),
        (Kind::Providers, 3, 300),
        (Kind::ApiKeys, 2, 400),
    ];
    for (kind, clients, pace_ms) in loads {
        // Every seed has its own mixture.
        if kind == Kind::Rush || rng.per_mille(650) {
            plan = plan.load(Load::new(kind, clients, Duration::from_millis(pace_ms)));
        }
    }
    Ok(plan)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_names_are_rejected_in_advance() {
        for name in ["never_oversell", "never_oversell@N6", "never_oversell@calm", "N1+n6", "calm"] {
            assert_eq!(check_name(name), Ok(()), "{name}");
        }
        for name in ["", "nonsense", "N20", "W1+W7", "never_oversell@", "never_oversell@N20", "nonsense@N6"] {
            assert!(check_name(name).is_err_and(|error| error.contains("unknown_is_not_no")), "{name}");
        }
    }
}
