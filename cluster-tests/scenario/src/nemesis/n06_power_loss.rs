//! N6: one node, a majority or all nodes lose power at once. Only synced data is certain to
//! survive.
//!
//! In some rounds the rows' journals get holes while all nodes are down. Rows can always be
//! replaced: a node with damaged rows rebuilds them from its log, or fetches them from a peer. For
//! this, a majority must have a log that was never purged, or undamaged rows. If neither would be
//! left, fewer nodes are damaged. (If all rows are lost and the logs were purged, only a backup
//! helps, and no promise covers that.)

use std::{collections::BTreeSet, time::Duration};

use agora_history::NodeId;

use super::{
    Attack, Round, Scene, Step,
    n05_kill::{casualties, down_ms},
};
use crate::{
    cluster::{Act, Damage, Part},
    rng::Rng,
};

pub struct PowerLoss;

impl Attack for PowerLoss {
    fn name(&self) -> &'static str {
        "N6"
    }

    fn needs(&self) -> Vec<Act> {
        vec![Act::PowerLoss([1].into()), Act::Start(1)]
    }

    fn wants(&self) -> Vec<Act> {
        vec![hole(1, Damage::FlipBit { at: 500_000, bit: 0 }), hole(1, Damage::ZeroSector { at: 500_000 })]
    }

    fn longest(&self) -> Duration {
        Duration::from_secs(5)
    }

    fn plan(&self, rng: &mut Rng, scene: &Scene) -> Option<Round> {
        if rng.per_mille(250) && scene.can_all(&self.wants()) {
            return Some(holed_everywhere(rng, scene));
        }
        let (group, who) = casualties(rng, scene, [300, 200]);
        let round = Round::new(format!("power loss of {who}"), group.clone()).act(Act::PowerLoss(group.clone()));
        Some(start_again(round.hold(down_ms(rng)), group, rng))
    }
}

fn start_again(mut round: Round, group: BTreeSet<NodeId>, rng: &mut Rng) -> Round {
    let mut order: Vec<_> = group.into_iter().collect();
    rng.shuffle(&mut order);
    for node in order {
        round = round.heal(Act::Start(node)).heal_step(Step::Wait(rng.between(0, 300)));
    }
    round
}

fn hole(node: NodeId, damage: Damage) -> Act {
    Act::Corrupt { node, part: Part::RowsJournal, damage }
}

fn holed_everywhere(rng: &mut Rng, scene: &Scene) -> Round {
    let mut victims: Vec<NodeId> = scene.voters.clone();
    let uncut = victims.iter().filter(|node| scene.uncut.contains(node)).count();
    if uncut < scene.majority() {
        rng.shuffle(&mut victims);
        victims.truncate(scene.minority());
    }
    let everywhere = victims.len() == scene.voters.len();
    let kind = if everywhere {
        "power loss of all, rows' journal holed on all"
    } else {
        "power loss of all, rows' journal holed"
    };
    let mut round = Round::new(kind, scene.all()).act(Act::PowerLoss(scene.all()));
    for (damaged, node) in victims.into_iter().enumerate() {
        // More often near the end, where the unsynced data is.
        let at = if rng.per_mille(500) { rng.between(0, 999_999) } else { rng.between(900_000, 999_999) } as u32;
        let bit = rng.below(8) as u8;
        let damage = if rng.per_mille(500) { Damage::FlipBit { at, bit } } else { Damage::ZeroSector { at } };
        let act = hole(node, damage);
        round = if damaged < scene.minority() {
            round.act(act)
        } else {
            round.step(Step::IfLogsAreWhole { voters: scene.voters.clone(), act })
        };
    }
    start_again(round.hold(rng.between(0, 500)), scene.all(), rng)
}
