//! Attacks on a fake cluster. They depend only on the seed, hit leaders and followers, and leave
//! nothing broken. They also detect clusters that admit a forgetful node or do not recover.

use std::{sync::Arc, time::Duration};

use agora_checkers::c10_majority::majority_continues;
use agora_history::{Fault, Op, Role};
use tokio::sync::watch;

use super::{
    Campaign, Purges, all,
    fake::{Fake, Flaw},
    missing,
};
use crate::{
    cluster::{Act, Cluster},
    recorder::Recorder,
    rng::Rng,
    schedule::{Context, Nemesis},
};

struct Ran {
    result: Result<(), String>,
    faults: Vec<Fault>,
    acts: Vec<String>,
    broken: Vec<String>,
}

async fn attack(names: &[&str], size: u64, seed: u64, seconds: u64, flaw: Flaw) -> Ran {
    let fake = Arc::new(Fake::new(size, flaw, |_| false));
    let recorder = Arc::new(Recorder::new(seed));
    // There is always a request in flight.
    let intent = recorder.intend(1, Op::CreateAccount { name: "a".to_owned() });
    let under_way = recorder.begin(&intent);
    let (_stop, stopped) = watch::channel(false);
    let until = seconds * 1_000_000;
    let context = Context::new(fake.clone(), recorder.clone(), Rng::new(seed), until, stopped);
    let result = Campaign::of(names).expect("known names").run(&context).await;
    // At the end of a round, a node may still be about to die.
    tokio::time::sleep(Duration::from_secs(4)).await;
    drop(under_way);
    let broken = fake.broken(usize::try_from(size).unwrap());
    let (_, faults) = recorder.take().expect("a whole record");
    Ran { result, faults, acts: fake.acts(), broken }
}

fn names() -> Vec<&'static str> {
    all().iter().map(|attack| attack.name()).collect()
}

#[test]
fn the_eighteen_attacks_are_numbered() {
    let expected: Vec<String> = (1..=18).map(|number| format!("N{number}")).collect();
    assert_eq!(names(), expected);
    assert!(Campaign::of(&["N20"]).is_err());
    assert!(Campaign::of(&[]).is_err());
}

#[tokio::test(start_paused = true)]
async fn the_same_seed_gives_the_same_rounds() {
    for name in names() {
        let (one, again) = (attack(&[name], 3, 7, 40, Flaw::None).await, attack(&[name], 3, 7, 40, Flaw::None).await);
        assert_eq!(one.acts, again.acts, "{name}");
        assert_eq!(one.faults, again.faults, "{name}");
        let other = attack(&[name], 3, 8, 40, Flaw::None).await;
        assert!(one.faults != other.faults, "{name}: two seeds gave the same rounds");
    }
}

#[tokio::test(start_paused = true)]
async fn every_attack_ends_with_nothing_broken() {
    for name in names() {
        for (size, seed) in [(3, 1), (3, 2), (5, 3), (3, 4), (5, 5), (3, 6)] {
            let ran = attack(&[name], size, seed, 60, Flaw::None).await;
            assert_eq!(ran.result, Ok(()), "{name} seed {seed}");
            assert!(ran.broken.is_empty(), "{name} seed {seed} size {size}: {:#?}", ran.broken);
            assert!(ran.faults.iter().all(|fault| fault.until.is_some()), "{name} seed {seed}: a fault was not healed");
            assert!(ran.faults.iter().all(|fault| fault.nemesis == name), "{name} recorded another name");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn every_attack_hits_leaders_and_followers_under_load_within_four_rounds() {
    for name in names() {
        for (size, seed) in [(3, 11), (3, 12), (5, 13)] {
            let ran = attack(&[name], size, seed, 90, Flaw::None).await;
            let hits = |role| {
                let hit = |fault: &Fault| fault.in_flight > 0 && fault.targets.iter().any(|target| target.role == role);
                ran.faults.iter().position(hit)
            };
            // A round may be recorded as two faults.
            for role in [Role::Leader, Role::Follower] {
                let at = hits(role);
                assert!(at.is_some_and(|at| at < 8), "{name} seed {seed}: {role:?} first hit at {at:?}");
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn many_rounds_fit_into_two_minutes() {
    for name in names() {
        let ran = attack(&[name], 3, 21, 120, Flaw::None).await;
        println!("{name}: {} faults in two minutes", ran.faults.len());
        assert!(ran.faults.len() >= 10, "{name}: {} faults in two minutes", ran.faults.len());
    }
}

#[tokio::test(start_paused = true)]
async fn combined_attacks_take_turns() {
    let names = names();
    let ran = attack(&names, 3, 31, 400, Flaw::None).await;
    assert_eq!(ran.result, Ok(()));
    assert!(ran.broken.is_empty(), "{:#?}", ran.broken);
    for name in names {
        let rounds = ran.faults.iter().filter(|fault| fault.nemesis == name).count();
        assert!(rounds >= 2, "{name} had {rounds} turns");
    }
}

#[tokio::test(start_paused = true)]
async fn details_contain_the_actions() {
    let ran = attack(&["N6"], 3, 41, 60, Flaw::None).await;
    let holed = ran.faults.iter().find(|fault| fault.kind.contains("holed on all")).expect("one round holes all");
    assert_eq!(holed.detail.matches("RowsJournal").count(), 3, "{}", holed.detail);
    assert_eq!(holed.targets.len(), 3);
}

#[tokio::test(start_paused = true)]
async fn rows_of_all_nodes_are_damaged_only_if_a_majority_can_rebuild_them() {
    for (purged, damaged) in [(0, 3), (1, 3), (2, 1)] {
        let ran = attack(&["N6"], 3, 41, 60, Flaw::HidesPurges(purged)).await;
        let rounds = ran.faults.iter().filter(|fault| fault.kind.contains("holed")).count();
        let holes = ran.acts.iter().filter(|act| act.contains("RowsJournal")).count();
        assert!(rounds > 0);
        assert_eq!(holes, rounds * damaged, "{purged} logs are purged");
    }
}

#[tokio::test(start_paused = true)]
async fn admission_of_a_forgetful_node_is_detected() {
    for name in ["N11", "N16"] {
        let ran = attack(&[name], 3, 51, 60, Flaw::AdmitsForgetfulNodes).await;
        let error = ran.result.expect_err("a forgetful node was admitted");
        assert!(error.contains("lost acknowledged entries"), "{name}: {error}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_cluster_that_does_not_recover_is_detected() {
    for name in ["N5", "N6", "N9"] {
        let ran = attack(&[name], 3, 61, 200, Flaw::NeverStarts).await;
        let error = ran.result.expect_err("the nodes do not start");
        assert!(error.contains("stay running"), "{name}: {error}");
    }
}

#[tokio::test(start_paused = true)]
async fn missing_authentication_is_detected() {
    let error = attack(&["N17"], 3, 71, 60, Flaw::AcceptsAnyKey).await.result.expect_err("every key is accepted");
    assert!(error.contains("unauthorised"), "{error}");
}

#[tokio::test(start_paused = true)]
async fn unsupported_attacks_are_known_in_advance() {
    let fake = Fake::new(3, Flaw::None, |act| matches!(act, Act::PowerLoss(_) | Act::Refound(_)));
    let campaign = |names: &[&str]| Campaign::of(names).expect("known names");
    assert!(!campaign(&["N6"]).fits(&fake) && !campaign(&["N1", "N9"]).fits(&fake));
    assert!(campaign(&["N1", "N5", "N11"]).fits(&fake));
    let left = Campaign::that_fits(&["N1", "N6", "N9"], &fake).expect("one is left");
    assert_eq!(left.name(), "N1");
    let forgetful = super::named("n11").expect("in either case");
    let (needs, wants) = missing(&*forgetful, &fake);
    assert_eq!((needs.len(), wants), (0, vec![Act::Refound(1)]));
    // The campaign only skips the variant that needs it.
    let cluster: Arc<dyn Cluster> = Arc::new(fake);
    let (_stop, stopped) = watch::channel(false);
    let context = Context::new(cluster, Arc::new(Recorder::new(1)), Rng::new(1), 120_000_000, stopped);
    assert_eq!(campaign(&["N11"]).run(&context).await, Ok(()));
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_rejects_writes_is_detected() {
    for (name, word) in [("N17", "during unauthorised requests"), ("N18", "only a majority is healed")] {
        let ran = attack(&[name], 3, 81, 60, Flaw::RejectsWrites).await;
        let error = ran.result.expect_err("no write was acknowledged");
        assert!(error.contains(word) && error.contains("acknowledged no write"), "{name}: {error}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_majority_must_serve_even_at_the_end_of_the_attack() {
    // The last round of N18 begins ten seconds before the end, so the end may interrupt it at any
    // point.
    for seconds in [11, 12, 13, 14] {
        let ran = attack(&["N18"], 3, 82, seconds, Flaw::RejectsWrites).await;
        assert!(ran.result.is_err(), "{seconds} s");
        assert!(ran.broken.is_empty(), "{seconds} s: {:#?}", ran.broken);
    }
}

#[tokio::test(start_paused = true)]
async fn a_missing_snapshot_is_detected() {
    let error = attack(&["N16"], 3, 91, 60, Flaw::ListsNothing).await.result.expect_err("none is listed");
    assert!(error.contains("wrote a snapshot"), "{error}");
}

#[tokio::test(start_paused = true)]
async fn a_node_that_ignores_write_errors_is_detected() {
    let error = attack(&["N8"], 3, 92, 200, Flaw::IgnoresWriteErrors).await.result.expect_err("it is still running");
    assert!(error.contains("is still running"), "{error}");
}

#[tokio::test(start_paused = true)]
async fn half_of_the_failed_fsyncs_are_followed_by_a_power_loss() {
    let mut counts = [0, 0];
    for seed in 0..4 {
        let ran = attack(&["N8"], 3, seed, 400, Flaw::None).await;
        for fault in ran.faults.iter().filter(|fault| fault.kind.contains("fsync error once")) {
            let (kind, done) = (fault.kind.contains("then power loss"), fault.detail.contains("PowerLoss"));
            assert_eq!(kind, done, "{fault:?}");
            counts[usize::from(done)] += 1;
        }
    }
    assert!(counts.iter().all(|count| *count >= 8), "{counts:?}");
}

#[tokio::test(start_paused = true)]
async fn n13_counts_as_a_kill_if_the_log_is_kept() {
    let ran = attack(&["N13"], 3, 93, 200, Flaw::KeepsLog).await;
    assert_eq!(ran.result, Ok(()));
    let purges = Purges::of(&ran.faults);
    assert!(purges.purged == 0 && purges.kept >= 12, "{purges:?}");
    assert!(purges.too_few().is_some());
    let covers = |fault: &&Fault| fault.nemesis == "N13" && fault.targets.iter().any(|hit| hit.role != Role::Neither);
    assert_eq!(ran.faults.iter().find(covers), None, "the round counts for N13");
    let purges = Purges::of(&attack(&["N13"], 3, 93, 200, Flaw::None).await.faults);
    assert!(purges.kept == 0 && purges.purged >= 12 && purges.too_few().is_none(), "{purges:?}");
}

#[tokio::test(start_paused = true)]
async fn a_third_of_the_faults_of_leaders_is_long() {
    let long = |fault: &&Fault| fault.until.is_some_and(|until| until - fault.from >= 5_500_000);
    for (name, kinds) in [
        ("N1", &["leader isolated"][..]),
        ("N2", &["hears and is not heard", "is heard and does not hear", "peer port blocked"]),
        ("N3", &["black hole"]),
        ("N4", &["the leader paused"]),
        ("N8", &["disk hung"]),
    ] {
        let (mut faults, mut all) = (Vec::new(), 0);
        for seed in 0..4 {
            let ran = attack(&[name], 3, seed, 600, Flaw::None).await;
            let is_such = |fault: &&Fault| kinds.iter().any(|kind| fault.kind.contains(kind));
            let hits_leader = |fault: &&Fault| fault.targets.iter().any(|hit| hit.role == Role::Leader);
            let such: Vec<Fault> = ran.faults.iter().filter(is_such).cloned().collect();
            all += such.iter().filter(hits_leader).count();
            faults.extend(such.iter().filter(long).filter(hits_leader).cloned());
            let too_long = such.iter().filter(long).filter(|fault| !hits_leader(fault) && name != "N4");
            assert_eq!(too_long.count(), 0, "{name}: only faults of leaders are long");
        }
        let third = faults.len() * 5 >= all && faults.len() * 5 <= all * 3;
        assert!(all >= 15 && third, "{name}: {} of {all} are long", faults.len());
        // Otherwise their length would test nothing.
        let is_judged = |fault: &Fault| majority_continues(&fault.nemesis, &fault.kind, fault.targets.len());
        assert!(faults.iter().all(is_judged), "{name}: C10 does not judge all of its kinds");
    }
}
