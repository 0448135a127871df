//! The attacks N1 to N19 on a cluster that clients are using.
//!
//! Each attack has a file and generates rounds: from a random stream and the state of the cluster
//! it plans a fault, causes it, waits, and heals it. A [`Campaign`] runs one or several attacks
//! until the time is over. Before each round, the cluster must be healthy again. If it does not
//! recover after everything was healed, the run fails.
//!
//! An attack that destroys a log (an emptied or damaged directory, an old copy) repairs the cluster
//! as the manual describes: the node is removed, and a new one with a new id is added and promoted.
//! The logs of a majority are never destroyed, because no promise covers that.

mod campaign;
#[cfg(test)]
mod fake;
mod n01_partition;
mod n02_one_way;
mod n03_bad_link;
mod n04_pause;
mod n05_kill;
mod n06_power_loss;
mod n07_crash_point;
mod n08_disk;
mod n09_quick_return;
mod n10_rot;
mod n11_forgetful;
mod n12_churn;
mod n13_snapshot;
mod n14_versions;
mod n15_clock;
mod n16_old_copy;
mod n17_strangers;
mod n18_overlap;
mod n19_growth;
mod probe;
mod purges;
mod recover;
mod round;
mod scene;
#[cfg(test)]
mod tests;
mod watch;

use std::{sync::Arc, time::Duration};

pub use campaign::Campaign;
pub use purges::Purges;
pub use recover::{Recovery, heal_all, recover};
pub use round::{AdminRequest, Round, Step};
pub use scene::Scene;

use crate::{
    cluster::{Act, BoxFuture, Cluster},
    rng::Rng,
    schedule::Context,
};

/// The input of a round.
pub struct Turn<'a> {
    pub context: &'a Context,
    pub rng: &'a mut Rng,
    /// The state of the cluster before the round.
    pub scene: &'a Scene,
}

pub type Done<'a> = BoxFuture<'a, Result<(), String>>;

/// A kind of attack.
pub trait Attack: Send + Sync + 'static {
    /// `N1` … `N19`.
    fn name(&self) -> &'static str;

    /// Returns an example of each action that the attack needs.
    fn needs(&self) -> Vec<Act>;

    /// Returns an example of each action that only some variants need. They are skipped if the
    /// harness does not support it.
    fn wants(&self) -> Vec<Act> {
        Vec::new()
    }

    /// Returns the minimum remaining time for a new round.
    fn longest(&self) -> Duration {
        Duration::from_secs(4)
    }

    /// Returns whether a round destroys data that healing cannot restore, so that it must not be
    /// combined with others.
    fn is_destroying(&self) -> bool {
        false
    }

    /// Returns the next round as data, if it can be planned in advance.
    fn plan(&self, rng: &mut Rng, scene: &Scene) -> Option<Round> {
        let _ = (rng, scene);
        None
    }

    /// Runs the next round.
    fn round<'a>(&'a self, turn: Turn<'a>) -> Done<'a> {
        Box::pin(async move {
            let Turn { context, rng, scene } = turn;
            match self.plan(rng, scene) {
                Some(round) => round::perform(context, self.name(), &round).await,
                None => Ok(()),
            }
        })
    }
}

/// Returns the attacks that seeds draw from. N19 needs its own cluster, and runs only by name.
pub fn all() -> Vec<Arc<dyn Attack>> {
    vec![
        Arc::new(n01_partition::Partition),
        Arc::new(n02_one_way::OneWay),
        Arc::new(n03_bad_link::BadLink),
        Arc::new(n04_pause::Pause),
        Arc::new(n05_kill::Kill),
        Arc::new(n06_power_loss::PowerLoss),
        Arc::new(n07_crash_point::CrashPoint),
        Arc::new(n08_disk::Disk),
        Arc::new(n09_quick_return::QuickReturn),
        Arc::new(n10_rot::Rot),
        Arc::new(n11_forgetful::Forgetful),
        Arc::new(n12_churn::Churn),
        Arc::new(n13_snapshot::Snapshot),
        Arc::new(n14_versions::Versions),
        Arc::new(n15_clock::Clock),
        Arc::new(n16_old_copy::OldCopy),
        Arc::new(n17_strangers::Strangers),
        Arc::new(n18_overlap::Overlap),
    ]
}

/// Returns the attack with this name, such as `N6`, in upper or lower case.
pub fn named(name: &str) -> Option<Arc<dyn Attack>> {
    let growth: Arc<dyn Attack> = Arc::new(n19_growth::Growth);
    all().into_iter().chain([growth]).find(|attack| attack.name().eq_ignore_ascii_case(name.trim()))
}

/// Returns whether the cluster for this attack is founded by one node.
pub fn begins_alone(name: &str) -> bool {
    name.trim().eq_ignore_ascii_case(n19_growth::NAME)
}

/// Returns the actions that this cluster does not support: those that the attack needs, and those
/// that only some variants need.
pub fn missing(attack: &dyn Attack, cluster: &dyn Cluster) -> (Vec<Act>, Vec<Act>) {
    let unsupported = |acts: Vec<Act>| acts.into_iter().filter(|act| !cluster.supports(act)).collect();
    (unsupported(attack.needs()), unsupported(attack.wants()))
}
