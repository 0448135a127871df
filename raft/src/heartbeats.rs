//! Decides when a leader sends heartbeats.
//!
//! A lone node sends none, and a dormant leader half as many. The followers' timeout runs from the
//! last heartbeat that they have received, so rarer ones do not delay an election.

use std::sync::Arc;
use std::time::Duration;

use crate::core::Core;

/// Interval between two decisions of a node that is not idle.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

pub(crate) async fn pace(core: Arc<Core>) {
    let Core { config, pulse, .. } = &*core;
    // A response that is older than `election_min_ms` counts as late, and wakes the node.
    let dormant_interval = Duration::from_millis((config.election_min_ms * 2 / 3).min(config.heartbeat_ms * 2));
    let mut was_automatic = true;
    loop {
        let is_lone = pulse.observed.read().members.nodes.len() == 1;
        let sends = !is_lone && !pulse.silent();
        let is_slow = sends && pulse.leading().is_some() && pulse.activity.is_dormant();

        let is_automatic = sends && !is_slow;
        if std::mem::replace(&mut was_automatic, is_automatic) != is_automatic {
            core.raft.runtime_config().heartbeat(is_automatic);
        }

        if is_slow {
            // The observer reports an engine that has stopped.
            let _ = core.raft.trigger().heartbeat().await;
            pulse.activity.pause_for(CHECK_INTERVAL, dormant_interval).await;
        } else {
            pulse.activity.pause(CHECK_INTERVAL).await;
        }
    }
}
