//! N19: a shop of one node grows to three while nodes are killed. Then the first node returns with
//! an empty directory.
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
            grow(context, scene.leader, rng).await?;
            grow(context, scene.leader, rng).await?;
            empty(context, scene.leader, rng).await
        })
    }
}

/// Adds a voter, and kills any node while it copies or is promoted.
async fn grow(context: &Context, first: NodeId, rng: &mut Rng) -> Result<(), String> {
    let new = recover::add_learner(context, &[]).await?;
    let victim = rng.pick(&context.cluster().nodes()).copied().unwrap_or(first);
    let delay = Duration::from_millis(rng.between(0, 900));
    let fault = begin(context, NAME, "killed while the shop grows", &[victim], &format!("after {delay:?}")).await;

    let restart = async {
        tokio::time::sleep(delay).await;
        context.act(Act::Kill(only(victim))).await?;
        context.pause(Duration::from_millis(rng.between(0, 1_000))).await;
        context.act(Act::Start(victim)).await
    };
    tokio::try_join!(biased; recover::retry(context, &[], OperatorTask::Promote(new)), restart)?;

    recover::recover(context, false).await?;
    context.end_fault(fault);
    Ok(())
}

async fn empty(context: &Context, first: NodeId, rng: &mut Rng) -> Result<(), String> {
    let fault = begin(context, NAME, "first node emptied", &[first], "").await;
    context.act(Act::Kill(only(first))).await?;
    context.act(Act::Wipe(first)).await?;

    watch::start_repeatedly(context, first, 0, rng).await?;
    watch::must_stay_out(context, first, 0, WATCH_TIME).await?;

    recover::replace(context, first, rng).await?;
    context.end_fault(fault);
    Ok(())
}
