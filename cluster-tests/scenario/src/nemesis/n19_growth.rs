//! N19: a shop of one node grows to three while nodes are killed. Then the first node returns with
//! an empty directory. The leader promotes the new nodes, or in some runs the operator does.
//!
//! Its configuration names no other member, so only their connections keep it from founding a second
//! shop. A cluster grows once, and the later rounds are those of N5.

use std::time::Duration;

use agora_history::NodeId;

use super::{
    Attack, Done, Turn,
    n05_kill::Kill,
    recover::{self, OperatorTask},
    round::begin,
    scene::only,
    watch,
};
use crate::{cluster::Act, rng::Rng, schedule::Context};

pub const NAME: &str = "N19";
/// Time for which the emptied node is watched. It would have founded a shop by then.
const WATCH_TIME: Duration = Duration::from_secs(5);
/// Time in which the leader would have promoted a joined node.
const SPARE_TIME: Duration = Duration::from_secs(3);
const POLL: Duration = Duration::from_millis(100);

pub struct Growth;

impl Attack for Growth {
    fn name(&self) -> &'static str {
        NAME
    }

    fn needs(&self) -> Vec<Act> {
        vec![Act::Kill(only(1)), Act::Wipe(1), Act::Start(1), Act::Provision(9), Act::Retire(9)]
    }

    fn is_destroying(&self) -> bool {
        true
    }

    fn round<'a>(&'a self, turn: Turn<'a>) -> Done<'a> {
        if turn.scene.voters.len() > 1 {
            return Kill.round(turn);
        }

        Box::pin(async move {
            let Turn { context, rng, scene } = turn;
            let first = scene.leader;
            let is_by_hand = rng.per_mille(300);
            for _ in 0..2 {
                grow(context, is_by_hand, rng).await?;
            }
            empty(context, first, is_by_hand, rng).await
        })
    }
}

/// Adds a node, and kills any node while it is added, copies or is promoted.
async fn grow(context: &Context, is_by_hand: bool, rng: &mut Rng) -> Result<(), String> {
    let new = if is_by_hand { recover::add_learner(context, &[]).await? } else { provision(context).await? };
    let task = if is_by_hand { OperatorTask::Promote(new) } else { OperatorTask::Join(new) };
    let victim = rng.pick(&context.cluster().nodes()).copied().unwrap_or(new);
    let delay = Duration::from_millis(rng.between(0, if is_by_hand { 900 } else { 1_800 }));
    let fault = begin(context, NAME, "killed while the shop grows", &[victim], &format!("after {delay:?}")).await;

    let restart = async {
        tokio::time::sleep(delay).await;
        context.act(Act::Kill(only(victim))).await?;
        context.pause(Duration::from_millis(rng.between(0, 1_000))).await;
        context.act(Act::Start(victim)).await
    };
    tokio::try_join!(biased; recover::retry(context, &[], task), restart)?;

    let is_spare = !is_by_hand && context.cluster().nodes().len() == 2;
    if !is_spare {
        recover::recover(context, false).await?;
    } else if gets_vote(context, new, SPARE_TIME).await {
        return Err(format!("node {new} has become the second of two voters"));
    }
    context.end_fault(fault);
    Ok(())
}

async fn provision(context: &Context) -> Result<NodeId, String> {
    let node = context.fresh_node();
    context.act(Act::Provision(node)).await?;
    Ok(node)
}

async fn gets_vote(context: &Context, node: NodeId, within: Duration) -> bool {
    let promoted = async {
        while !context.admin().statuses().await.iter().any(|status| status.members.contains(&(node, true))) {
            tokio::time::sleep(POLL).await;
        }
    };
    tokio::time::timeout(within, promoted).await.is_ok()
}

/// A simulated leader replaces the lost node in time. A real one waits for minutes, so the operator removes it.
async fn replace_by_join(context: &Context, lost: NodeId) -> Result<(), String> {
    context.act(Act::Kill(only(lost))).await?;
    let new = provision(context).await?;
    recover::retry(context, &[new], OperatorTask::Join(new)).await?;

    if gets_vote(context, new, SPARE_TIME).await {
        context.act(Act::Retire(lost)).await?;
    } else {
        recover::remove_member(context, lost).await?;
    }
    recover::recover(context, false).await.map(drop)
}

async fn empty(context: &Context, first: NodeId, is_by_hand: bool, rng: &mut Rng) -> Result<(), String> {
    let fault = begin(context, NAME, "first node emptied", &[first], "").await;
    context.act(Act::Kill(only(first))).await?;
    context.act(Act::Wipe(first)).await?;

    watch::start_repeatedly(context, first, 0, rng).await?;
    watch::must_stay_out(context, first, 0, WATCH_TIME).await?;

    if is_by_hand {
        recover::replace(context, first, rng).await?;
    } else {
        replace_by_join(context, first).await?;
    }
    context.end_fault(fault);
    Ok(())
}
