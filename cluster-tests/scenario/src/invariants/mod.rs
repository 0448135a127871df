//! The promises. Each file states one, and defines the scenario that tries to break it.
//!
//! A scenario lists workloads, attacks and checkers, and is scaled to its harness. All checkers
//! judge every run; the scenario lists those that it was made for.

mod acknowledged_survives;
mod books_match_the_provider;
mod documents_fit_together;
mod feed_has_no_gaps;
mod forgetful_stay_out;
mod keys_are_revoked;
mod locations;
mod members_are_safe;
mod money_is_conserved;
mod never_oversell;
mod old_leaders_are_fenced;
mod one_key_one_effect;
mod operators_at_work;
mod overload_is_bounded;
mod reads_are_current;
mod refunds_match_payments;
mod replicas_are_equal;
mod rows_are_disposable;
mod rules_are_in_force;
mod service_returns;
mod time_is_the_logs;
mod unknown_is_not_no;

use std::{sync::Arc, time::Duration};

use crate::{
    cluster::{Act, Cluster},
    nemesis::{Campaign, missing, named},
    report,
    rng::Rng,
    runner::Plan,
    schedule::{Calm, Nemesis},
    workloads::{Catalogue, Kind, Load},
};

/// The harness and duration for which a scenario is scaled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Size {
    /// One seed of about 30 simulated seconds.
    Simulation,
    /// Real processes that are attacked for this time.
    Real(Duration),
}

/// Duration of the attack in a simulated seed. The shop is created before it, and the cluster heals
/// and is compared after it.
const SIMULATED_CHAOS: Duration = Duration::from_secs(20);

impl Size {
    /// Returns the first figure for the simulation, the second for real processes.
    pub fn scaled<T>(self, simulation: T, real: T) -> T {
        match self {
            Size::Simulation => simulation,
            Size::Real(_) => real,
        }
    }

    /// Returns the duration of the attack.
    pub fn chaos(self) -> Duration {
        match self {
            Size::Simulation => SIMULATED_CHAOS,
            Size::Real(chaos) => chaos,
        }
    }

    /// Returns a load with clients and pace in milliseconds, each for (simulation, real processes).
    fn load(self, kind: Kind, clients: (u32, u32), pace_ms: (u64, u64)) -> Load {
        let pace = Duration::from_millis(self.scaled(pace_ms.0, pace_ms.1));
        Load::new(kind, self.scaled(clients.0, clients.1), pace)
    }
}

/// The configuration of the nodes that a scenario needs, so that the expected events happen within
/// its time. `None` is the default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NodeSettings {
    /// `[shop] order_ttl_ms`: time after which unpaid orders expire.
    pub order_ttl_ms: Option<u64>,
    /// `[raft] log_bytes_max`: size at which the log is purged. `snapshot_log_bytes` is a sixteenth
    /// of it.
    pub log_bytes_max: Option<u64>,
    /// `[shop] admission_max`: number of pending requests above which others are rejected.
    pub admission_max: Option<u64>,
}

/// Minimum value of `log_bytes_max` in the product.
const SHORT_LOG: u64 = 1 << 20;

impl NodeSettings {
    const NONE: NodeSettings = NodeSettings { order_ttl_ms: None, log_bytes_max: None, admission_max: None };

    /// Sets the time after which unpaid orders expire.
    const fn expiring(order_ttl_ms: u64) -> NodeSettings {
        NodeSettings { order_ttl_ms: Some(order_ttl_ms), ..NodeSettings::NONE }
    }

    /// Uses the shortest possible log.
    const fn short_log(self) -> NodeSettings {
        NodeSettings { log_bytes_max: Some(SHORT_LOG), ..self }
    }

    /// Returns the matching `[raft] snapshot_log_bytes`.
    pub fn snapshot_log_bytes(&self) -> Option<u64> {
        self.log_bytes_max.map(|bytes| bytes / 16)
    }
}

/// A promise and the run that tries to break it.
#[derive(Clone, Copy)]
pub struct Scenario {
    /// Name in reports and on the command line.
    pub name: &'static str,
    pub promise: &'static str,
    /// `N1` … `N18`, or empty for a run without faults.
    pub attacks: &'static [&'static str],
    /// The checkers that it was made for, such as `C1`. With `C14`, real processes get a webhook and a
    /// mail channel.
    pub checkers: &'static [&'static str],
    pub settings: NodeSettings,
    pub catalogue: fn(Size) -> Catalogue,
    pub loads: fn(Size) -> Vec<Load>,
}

impl Scenario {
    /// Returns the unsupported actions for each attack: those that it needs, and those that only
    /// some variants need.
    pub fn missing(&self, cluster: &dyn Cluster) -> Vec<(&'static str, Vec<Act>, Vec<Act>)> {
        let attacks = self.attacks.iter().filter_map(|name| named(name));
        let lacks = attacks.map(|attack| {
            let (needs, wants) = missing(&*attack, cluster);
            (attack.name(), needs, wants)
        });
        lacks.filter(|(_, needs, wants)| !needs.is_empty() || !wants.is_empty()).collect()
    }

    /// Returns the run with all attacks. An unsupported attack fails it before it begins.
    ///
    /// # Errors
    /// An attack that does not exist.
    pub fn plan(&self, seed: u64, size: Size) -> Result<Plan, String> {
        let nemesis: Arc<dyn Nemesis> =
            if self.attacks.is_empty() { Arc::new(Calm) } else { Arc::new(Campaign::of(self.attacks)?) };
        Ok(self.plan_with(seed, size, nemesis))
    }

    /// Returns the run with the attacks that this cluster supports.
    ///
    /// # Errors
    /// If it supports none of them.
    pub fn plan_for(&self, seed: u64, size: Size, cluster: &dyn Cluster) -> Result<Plan, String> {
        if self.attacks.is_empty() {
            return self.plan(seed, size);
        }
        let campaign = Campaign::that_fits(self.attacks, cluster);
        let campaign =
            campaign.ok_or_else(|| format!("{}: none of {:?} is supported here", self.name, self.attacks))?;
        Ok(self.plan_with(seed, size, Arc::new(campaign)))
    }

    /// Returns the run with another attack.
    pub fn plan_with(&self, seed: u64, size: Size, nemesis: Arc<dyn Nemesis>) -> Plan {
        let mut plan = Plan::new(self.name, seed, nemesis, size.chaos());
        plan.catalogue = (self.catalogue)(size);
        plan.loads = (self.loads)(size);
        plan
    }
}

pub fn all() -> Vec<Scenario> {
    vec![
        acknowledged_survives::SCENARIO,
        books_match_the_provider::SCENARIO,
        documents_fit_together::SCENARIO,
        feed_has_no_gaps::SCENARIO,
        forgetful_stay_out::SCENARIO,
        keys_are_revoked::SCENARIO,
        locations::SCENARIO,
        members_are_safe::SCENARIO,
        money_is_conserved::SCENARIO,
        never_oversell::SCENARIO,
        old_leaders_are_fenced::SCENARIO,
        one_key_one_effect::SCENARIO,
        operators_at_work::SCENARIO,
        overload_is_bounded::SCENARIO,
        reads_are_current::SCENARIO,
        refunds_match_payments::SCENARIO,
        replicas_are_equal::SCENARIO,
        rows_are_disposable::SCENARIO,
        rules_are_in_force::SCENARIO,
        service_returns::SCENARIO,
        time_is_the_logs::SCENARIO,
        unknown_is_not_no::SCENARIO,
    ]
}

/// Returns the table of all scenarios in Markdown.
pub fn table() -> String {
    let row = |scenario: &Scenario| {
        let name = format!("`{}`", scenario.name);
        vec![scenario.promise.to_owned(), name, scenario.attacks.join(" "), scenario.checkers.join(" ")]
    };
    let rows: Vec<Vec<String>> = all().iter().map(row).collect();
    report::table(&["promise", "scenario", "attacks", "made for"], &rows)
}

pub fn by_name(name: &str) -> Option<Scenario> {
    all().into_iter().find(|scenario| scenario.name == name)
}

/// Returns the scenario of a seed and its number of nodes: three, or five for every fifth seed.
pub fn pick(seed: u64) -> (Scenario, u64) {
    let mut rng = Rng::new(seed).fork("scenario");
    let scenarios = all();
    let scenario = rng.pick(&scenarios).copied().unwrap_or(never_oversell::SCENARIO);
    let nodes = if rng.per_mille(200) { 5 } else { 3 };
    (scenario, nodes)
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use agora_history::RunData;

    use super::*;

    #[test]
    fn names_are_unique_and_found() {
        let names: BTreeSet<&str> = all().iter().map(|scenario| scenario.name).collect();
        assert_eq!(names.len(), all().len());
        assert!(names.iter().all(|name| by_name(name).is_some_and(|scenario| scenario.name == *name)));
        assert!(by_name("nothing").is_none());
    }

    #[test]
    fn every_scenario_can_be_planned_for_both() {
        for scenario in all() {
            for size in [Size::Simulation, Size::Real(Duration::from_secs(60))] {
                let plan = scenario.plan(7, size).expect(scenario.name);
                assert_eq!((plan.scenario.as_str(), plan.seed, plan.chaos), (scenario.name, 7, size.chaos()));
                assert!(!plan.loads.is_empty() && plan.loads.iter().all(|load| load.clients > 0), "{}", scenario.name);
                assert!(!scenario.promise.is_empty() && !scenario.checkers.is_empty(), "{}", scenario.name);
            }
        }
    }

    #[test]
    fn every_attack_load_and_checker_is_in_some_scenario() {
        let attacks: BTreeSet<&str> = all().iter().flat_map(|scenario| scenario.attacks).copied().collect();
        for attack in crate::nemesis::all() {
            assert!(attacks.contains(attack.name()), "{} is in no scenario", attack.name());
        }
        let loads: BTreeSet<Kind> =
            all().iter().flat_map(|scenario| (scenario.loads)(Size::Simulation)).map(|load| load.kind).collect();
        for kind in Kind::ALL {
            assert!(loads.contains(&kind), "{} is in no scenario", kind.name());
        }
        let checkers: BTreeSet<&str> = all().iter().flat_map(|scenario| scenario.checkers).copied().collect();
        // C12 checks every run.
        for checker in agora_checkers::all() {
            let name = checker(&RunData::default()).checker;
            assert!(name == "C12" || checkers.contains(name.as_str()), "no scenario is made for {name}");
        }
    }

    #[test]
    fn operators_do_not_work_while_logs_are_destroyed() {
        // Both change members, and an attack that destroys a log needs all other nodes.
        for scenario in all() {
            let operates = (scenario.loads)(Size::Simulation).iter().any(|load| load.kind == Kind::Operators);
            let destroys = |name: &&str| named(name).is_some_and(|attack| attack.is_destroying());
            assert!(!operates || !scenario.attacks.iter().any(destroys), "{}", scenario.name);
        }
    }

    #[test]
    fn seeds_pick_every_scenario_about_as_often() {
        let mut picked: BTreeMap<&str, u32> = BTreeMap::new();
        let mut large = 0;
        for seed in 0..3_200 {
            let (scenario, nodes) = pick(seed);
            assert_eq!(pick(seed).0.name, scenario.name);
            *picked.entry(scenario.name).or_default() += 1;
            large += u32::from(nodes == 5);
        }
        assert_eq!(picked.len(), all().len());
        assert!(picked.values().all(|count| (100..260).contains(count)), "{picked:?}");
        assert!((500..800).contains(&large), "{large}");
    }
}
