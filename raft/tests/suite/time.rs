//! Log time in a cluster whose clocks are wrong.

use crate::common;

use std::sync::atomic::Ordering;

use agora_raft::{Exec, Health};
use common::{Cluster, eventually, eventually_ok};

const HOUR_MS: i64 = 3_600_000;
const DAY_MS: i64 = 24 * HOUR_MS;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_two_days_ahead_does_not_move_log_time_while_a_node_is_down() {
    let mut cluster = Cluster::new(3).await;
    cluster.write("before").await;
    let (leader, _) = cluster.leader().await;
    let before_ms = cluster.node(leader).journal().log_time_ms();
    let others: Vec<u64> = (1..=3).filter(|id| *id != leader).collect();
    let (dead, wrong) = (others[0], others[1]);
    cluster.kill(dead).await;
    cluster.skew[&wrong].store(2 * DAY_MS, Ordering::Relaxed);
    // The clock of the dead node outvotes the wrong one until it no longer counts.
    eventually("two clocks that disagree", || {
        let node = cluster.node(wrong);
        // In the other order, the health may be from before the clock was outvoted.
        (!node.journal().clock_trusted() && node.status().health == Health::Ok).then_some(())
    })
    .await;

    eventually_ok("a transfer to the wrong clock", || cluster.node(leader).transfer_leader(Some(wrong))).await;
    eventually("a reign under the wrong clock", || cluster.node(wrong).journal().reign()).await;
    cluster.write("during").await;
    let journal = cluster.node(wrong).journal();
    assert!(journal.log_time_ms() - before_ms < HOUR_MS, "log time must not jump");
    let difference_ms = journal.clock_difference_ms().expect("a reign");
    assert!((-2 * DAY_MS - HOUR_MS..=-2 * DAY_MS + HOUR_MS).contains(&difference_ms), "{difference_ms}");

    // The third clock decides which one is correct.
    cluster.restart(dead).await;
    let right = [leader, dead];
    let next = eventually("a reign under a right clock", || {
        right.iter().copied().find(|id| cluster.node(*id).journal().reign().is_some())
    })
    .await;
    cluster.write("after").await;
    let journal = cluster.node(next).journal();
    // A node may lead before it has compared all three clocks.
    eventually("a trusted clock", || journal.clock_trusted().then_some(())).await;
    assert!(journal.log_time_ms() - before_ms < HOUR_MS, "log time must not jump");
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_that_was_off_for_a_week_begins_at_the_right_time() {
    let mut cluster = Cluster::new(3).await;
    cluster.write("before").await;
    let (leader, _) = cluster.leader().await;
    let before_ms = cluster.node(leader).journal().log_time_ms();
    for id in 1..=3 {
        cluster.kill(id).await;
        cluster.skew[&id].store(7 * DAY_MS, Ordering::Relaxed);
    }
    for id in 1..=3 {
        cluster.restart(id).await;
    }
    let (leader, _) = cluster.leader().await;
    let passed_ms = cluster.node(leader).journal().log_time_ms() - before_ms;
    assert!((7 * DAY_MS..7 * DAY_MS + HOUR_MS).contains(&passed_ms), "{passed_ms}");
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_return_reaches_a_node_that_was_down_and_outlasts_elections_and_restarts() {
    let mut cluster = Cluster::at_level(3, |config| config.trusts_clocks = true, Exec::Threads, 10).await;
    cluster.write("before").await;
    let right_ms = cluster.node(cluster.leader().await.0).journal().log_time_ms();
    let is_right = |cluster: &Cluster, id: u64| cluster.node(id).journal().log_time_ms() < right_ms + HOUR_MS;
    let set_clocks =
        |cluster: &Cluster, ms: i64| cluster.skew.values().for_each(|skew| skew.store(ms, Ordering::Relaxed));

    set_clocks(&cluster, 40 * DAY_MS);
    eventually("a leap", || (1..=3).all(|id| !is_right(&cluster, id)).then_some(())).await;
    cluster.write("ahead").await;
    set_clocks(&cluster, 0);
    let absent = cluster.leader().await.0;
    cluster.kill(absent).await;

    let present = Vec::from_iter((1..=3).filter(|id| *id != absent));
    eventually("a return", || {
        for journal in present.iter().map(|id| cluster.node(*id).journal()) {
            journal.clock_gap().and_then(|gap| gap.return_ms()).inspect(|to_ms| journal.return_time(*to_ms));
        }
        present.iter().all(|id| is_right(&cluster, *id)).then_some(())
    })
    .await;

    // Only the absent node is left to elect with, and it still has the wrong time.
    let (leader, _) = cluster.leader().await;
    cluster.kill(leader).await;
    cluster.restart(absent).await;
    cluster.write("after").await;
    cluster.restart(leader).await;
    assert_eq!(cluster.settled().await, [b"before".as_slice(), b"ahead", b"after"]);
    eventually("the right time on all nodes", || (1..=3).all(|id| is_right(&cluster, id)).then_some(())).await;
    cluster.shutdown().await;
}

/// The clock is simulated. Each number is a sequence of three faults, with one digit for each.
#[tokio::test(start_paused = true)]
async fn leaps_returns_elections_and_restarts_in_any_order_lose_no_write() {
    const FAULTS: u32 = 4;
    for sequence in 0..FAULTS.pow(3) {
        let mut cluster = Cluster::at_level(3, |config| config.trusts_clocks = true, Exec::Inline, 10).await;
        cluster.write("first").await;
        let right_ms = cluster.node(cluster.leader().await.0).journal().log_time_ms();
        let mut written = vec![b"first".to_vec()];
        let mut ahead_ms = 0;

        for step in 0..3 {
            let leader = cluster.leader().await.0;
            let mut down = Vec::new();
            match sequence / FAULTS.pow(step) % FAULTS {
                0 => ahead_ms += 40 * DAY_MS,
                1 => ahead_ms = 0,
                // The clocks change back and forth while a node is away.
                2 => {
                    down = vec![leader];
                    ahead_ms = if ahead_ms == 0 { 2 * HOUR_MS } else { 0 };
                }
                _ => {
                    down = vec![1, 2, 3];
                    ahead_ms += 7 * DAY_MS;
                }
            }
            for id in &down {
                cluster.kill(*id).await;
            }
            cluster.skew.values().for_each(|skew| skew.store(ahead_ms, Ordering::Relaxed));
            while down.len() > 1 {
                cluster.restart(down.remove(0)).await;
            }

            let has_time = |cluster: &Cluster| {
                let mut times_ms = cluster.nodes.values().map(|node| node.journal().log_time_ms());
                times_ms.all(|time_ms| (time_ms - right_ms - ahead_ms).abs() < HOUR_MS).then_some(())
            };
            eventually(&format!("the time of step {step} in sequence {sequence}"), || {
                for journal in cluster.nodes.values().map(|node| node.journal()) {
                    journal.clock_gap().and_then(|gap| gap.return_ms()).inspect(|to_ms| journal.return_time(*to_ms));
                }
                has_time(&cluster)
            })
            .await;

            let name = format!("step {step}");
            cluster.write(&name).await;
            written.push(name.into_bytes());
            for id in down {
                cluster.restart(id).await;
            }
            assert_eq!(cluster.settled().await, written, "sequence {sequence}");
            assert!(has_time(&cluster).is_some(), "step {step} of sequence {sequence}");
        }
        cluster.shutdown().await;
    }
}
