//! Ranks entities by the activity of their hosts. These types also travel between nodes, as JSON.

use std::{cmp::Reverse, collections::BTreeMap, time::Duration};

use agora_domain::{Kind, Uid};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::ring::{CommandRecord, CommandResult, DECISIONS_MAX, HostActivity, PendingWork, SHOWN_MAX};

/// The name under which nodes answer an [`ActivityQuery`], see [`crate::Shop::ask_leader`].
pub const SERVICE: &str = "actors";
const WINDOW: Duration = Duration::from_secs(60);

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct ActivityQuery {
    pub kind: Option<Kind>,
    /// Selects one entity, with more than its last decision.
    pub id: Option<Uid>,
    pub limit: usize,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct ActivityReport {
    pub node: u64,
    pub kinds: Vec<KindActivity>,
    /// The busiest first.
    pub entities: Vec<(Kind, Uid, EntityActivity)>,
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "ActorKind")]
pub struct KindActivity {
    #[schemars(extend("enum" = ["sku", "order", "account", "claim", "document", "quota"]))]
    pub kind: String,
    /// Entities in the leader's memory.
    pub in_memory: u64,
    /// Commands in mailboxes and queues.
    pub undecided: usize,
    /// Commands since the leader's process started.
    pub decided: u64,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct EntityActivity {
    pub commands_per_minute: u64,
    pub refusals_per_minute: u64,
    pub wait_p99: Duration,
    pub pending: PendingWork,
    /// Newest first, each with its age.
    pub decisions: Vec<(Duration, CommandRecord)>,
}

impl ActivityReport {
    /// Adds the entities of a host, and keeps the busiest.
    pub(crate) fn add(&mut self, kind: Kind, host: HostActivity, query: ActivityQuery, now: Instant) {
        // A busy host remembers less than a minute, so its rates are extrapolated.
        let oldest = host.decisions.front().filter(|_| host.decisions.len() == DECISIONS_MAX);
        let covered = oldest.map_or(WINDOW, |oldest| now - oldest.1).clamp(Duration::from_millis(1), WINDOW);
        let per_minute = |count: usize| (count as u128 * WINDOW.as_micros() / covered.as_micros()) as u64;
        let is_wanted = |id: u128| query.id.is_none_or(|wanted| wanted.0 == id);
        let mut entities: BTreeMap<u128, EntityActivity> = BTreeMap::new();
        for (id, pending) in host.pending.into_iter().filter(|one| is_wanted(one.0)) {
            entities.entry(id).or_default().pending = pending;
        }
        for (id, at, command) in host.decisions.into_iter().rev().filter(|one| is_wanted(one.0)) {
            entities.entry(id).or_default().decisions.push((now - at, command));
        }
        for (id, mut entity) in entities {
            let recent = &entity.decisions[..entity.decisions.partition_point(|one| one.0 <= WINDOW)];
            let refusals = recent.iter().filter(|one| one.1.result == Some(CommandResult::Refused)).count();
            let mut waits: Vec<Duration> = recent.iter().map(|one| one.1.wait).collect();
            waits.sort_unstable();
            entity.commands_per_minute = per_minute(waits.len());
            entity.refusals_per_minute = per_minute(refusals);
            entity.wait_p99 = waits.get(waits.len() * 99 / 100).copied().unwrap_or_default();
            entity.decisions.truncate(if query.id.is_some() { SHOWN_MAX } else { 1 });
            self.entities.push((kind, Uid(id), entity));
        }
        self.entities.sort_unstable_by_key(|(_, _, one)| {
            (Reverse((one.pending.waiting, one.commands_per_minute)), one.decisions.first().map(|last| last.0))
        });
        self.entities.truncate(query.limit);
    }
}

#[cfg(test)]
mod tests {
    use agora_domain::people::Actor;

    use super::*;
    use crate::activity::ring::DecisionRing;

    #[test]
    fn a_rate_is_right_beyond_the_size_of_the_ring_and_ends_with_the_load() {
        let mut ring = DecisionRing { counters: Default::default(), decisions: Default::default() };
        let begun = Instant::now();
        for ms in 0..10_000 {
            let (result, wait) = (Some(CommandResult::Granted), Duration::from_micros(ms % 8));
            let command = CommandRecord { name: "USE".into(), caller: Actor::Shop, result, reason: None, wait };
            ring.push((u128::from(ms % 4 > 0), begun + Duration::from_millis(ms), command));
        }
        for (seconds, expected) in [(10, [(45_000, 7), (15_000, 4)]), (71, [(0, 0); 2])] {
            let host = HostActivity { decisions: ring.decisions.clone(), pending: Vec::new() };
            let (mut report, query) = (ActivityReport::default(), ActivityQuery { kind: None, id: None, limit: 9 });
            report.add(Kind::Sku, host, query, begun + Duration::from_secs(seconds));
            let found = report.entities.iter().map(|(_, _, one)| (one.commands_per_minute, one.wait_p99.as_micros()));
            assert_eq!(found.collect::<Vec<_>>(), expected);
        }
    }
}
