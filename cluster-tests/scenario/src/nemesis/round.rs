//! A fault as data: the actions, the duration, and the actions that heal it.
//!
//! A round is planned in advance, from a random stream and the state of the cluster. So the same
//! seed and state give the same round, the record is complete, and several rounds can be combined
//! and healed separately (N18).

use std::{collections::BTreeSet, time::Duration};

use agora_history::NodeId;

use super::n17_strangers;
use crate::{
    cluster::{Act, Link},
    recorder::FaultId,
    schedule::Context,
};

/// Interval between checks whether a node has died.
const POLL: Duration = Duration::from_millis(10);
/// Maximum length of a round's recorded description, in bytes.
const DETAIL_MAX: usize = 2_000;

#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    /// An action on the cluster.
    Do(Act),
    /// An action that is skipped unless a majority of these stopped voters have a log that was never
    /// purged. A log may be purged after the round was planned.
    IfLogsAreWhole { voters: Vec<NodeId>, act: Act },
    /// A pause in milliseconds.
    Wait(u64),
    /// Waits until the node has died by itself, but at most this many milliseconds.
    UntilDown(NodeId, u64),
    /// Waits until the node has died by itself. If it is still running after this many
    /// milliseconds, the round fails.
    MustDie(NodeId, u64),
    /// Sends unauthorised requests to a node at once (N17). The seed `chance` selects them. The
    /// round fails if one is accepted.
    UnauthorisedRequests { node: NodeId, count: u64, chance: u64 },
    /// An administrative request, which may fail under attack.
    Request(AdminRequest),
}

/// A request of an operator during an attack.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AdminRequest {
    /// Transfers leadership to this node, with a request to another one.
    Transfer {
        via: NodeId,
        to: NodeId,
    },
    Snapshot {
        of: NodeId,
    },
}

#[derive(Clone, Debug, PartialEq)]
pub struct Round {
    /// The name in reports.
    pub kind: String,
    pub targets: Vec<NodeId>,
    pub strike: Vec<Step>,
    /// Duration of the fault in milliseconds.
    pub hold_ms: u64,
    /// The steps that heal it. Nodes that died are started by the caller.
    pub heal: Vec<Step>,
}

impl Round {
    /// Creates a round that hits these nodes.
    pub fn new(kind: impl Into<String>, targets: impl IntoIterator<Item = NodeId>) -> Round {
        Round {
            kind: kind.into(),
            targets: targets.into_iter().collect(),
            strike: Vec::new(),
            hold_ms: 0,
            heal: Vec::new(),
        }
    }

    /// Adds an action.
    pub fn act(mut self, act: Act) -> Round {
        self.strike.push(Step::Do(act));
        self
    }

    /// Adds a step.
    pub fn step(mut self, step: Step) -> Round {
        self.strike.push(step);
        self
    }

    /// Sets the duration.
    pub fn hold(mut self, hold_ms: u64) -> Round {
        self.hold_ms = hold_ms;
        self
    }

    /// Adds an action that heals.
    pub fn heal(mut self, act: Act) -> Round {
        self.heal.push(Step::Do(act));
        self
    }

    /// Adds a step that heals.
    pub fn heal_step(mut self, step: Step) -> Round {
        self.heal.push(step);
        self
    }

    /// Cuts the traffic between two groups in both directions.
    pub fn cut(self, one: &BTreeSet<NodeId>, other: &BTreeSet<NodeId>) -> Round {
        self.link(one, other, Link::CUT).link(other, one, Link::CUT)
    }

    /// Sets the links from each node of one group to each node of another.
    pub fn link(self, from: &BTreeSet<NodeId>, to: &BTreeSet<NodeId>, link: Link) -> Round {
        self.act(Act::SetLinks { from: from.clone(), to: to.clone(), link })
    }

    /// Returns everything that is needed to repeat the round.
    pub fn detail(&self) -> String {
        let mut text = format!("strike {:?}, hold {} ms, heal {:?}", self.strike, self.hold_ms, self.heal);
        if text.len() > DETAIL_MAX {
            let end = (0..=DETAIL_MAX).rev().find(|at| text.is_char_boundary(*at)).unwrap_or(0);
            text.truncate(end);
        }
        text
    }
}

/// Runs steps. Pauses end with the attack, but actions are always performed, so that everything is
/// healed.
///
/// # Errors
/// An action that failed.
pub async fn take(context: &Context, steps: &[Step]) -> Result<(), String> {
    for step in steps {
        match step {
            Step::Do(act) => act_if_there(context, act.clone()).await?,
            Step::IfLogsAreWhole { voters, act } => {
                let whole = voters.iter().filter(|node| !context.cluster().is_log_purged(**node)).count();
                if whole > voters.len() / 2 {
                    act_if_there(context, act.clone()).await?;
                }
            }
            Step::Wait(ms) => {
                context.pause(Duration::from_millis(*ms)).await;
            }
            Step::UntilDown(node, ms) | Step::MustDie(node, ms) => {
                let until = tokio::time::Instant::now() + Duration::from_millis(*ms);
                while context.cluster().is_up(*node) && tokio::time::Instant::now() < until {
                    if !context.pause(POLL).await {
                        break;
                    }
                }
                let lives = context.cluster().is_up(*node) && !context.is_over();
                if lives && matches!(step, Step::MustDie(..)) {
                    return Err(format!("node {node} is still running {ms} ms after a fault that must stop it"));
                }
            }
            Step::UnauthorisedRequests { node, count, chance } => {
                n17_strangers::all_at_once(context, *node, *count, *chance).await?;
            }
            Step::Request(request) => send_request(context, request).await,
        }
    }
    Ok(())
}

/// Performs an action, unless an operator has removed one of its nodes.
///
/// # Errors
/// If it failed although all its nodes exist.
pub async fn act_if_there(context: &Context, act: Act) -> Result<(), String> {
    let concerned = nodes_of(&act);
    let done = context.act(act).await;
    let there = context.cluster().nodes();
    if concerned.iter().all(|node| there.contains(node)) { done } else { Ok(()) }
}

/// Returns the nodes that an action concerns.
fn nodes_of(act: &Act) -> BTreeSet<NodeId> {
    match act {
        Act::SetLinks { from, to, .. } | Act::BlockPeerPorts { from, to } => from.union(to).copied().collect(),
        Act::SetClientLinks { nodes, .. } | Act::ResetConnections { nodes } => nodes.clone(),
        Act::HealNetwork => BTreeSet::new(),
        Act::Kill(nodes) | Act::PowerLoss(nodes) => nodes.clone(),
        Act::Stop(node)
        | Act::Start(node)
        | Act::Pause(node)
        | Act::Resume(node)
        | Act::MendDisk(node)
        | Act::KeepDirectory(node)
        | Act::RestoreDirectory(node)
        | Act::Wipe(node)
        | Act::Provision(node)
        | Act::Retire(node)
        | Act::Refound(node)
        | Act::SwapBinary(node)
        | Act::ClockOffset { node, .. }
        | Act::BreakDisk { node, .. }
        | Act::CrashAt { node, .. }
        | Act::Corrupt { node, .. }
        | Act::RawConnections { node, .. } => BTreeSet::from([*node]),
    }
}

async fn send_request(context: &Context, request: &AdminRequest) {
    // The request does not wait for a response, because the node may die of it.
    let admin = context.admin().clone();
    let request = request.clone();
    tokio::spawn(async move {
        let _ = match request {
            AdminRequest::Transfer { via, to } => admin.transfer(via, Some(to)).await,
            AdminRequest::Snapshot { of } => admin.snapshot(of).await.map(drop),
        };
    });
}

/// Records the beginning of a fault with the current roles of these nodes, as soon as requests are
/// in flight.
pub async fn begin(context: &Context, name: &str, kind: &str, nodes: &[NodeId], detail: &str) -> FaultId {
    context.wait_for_load().await;
    let targets = context.targets(nodes).await;
    // On a fast machine, all requests can end while the roles are read.
    context.wait_for_load().await;
    context.begin_fault(name, kind, targets, detail)
}

/// Runs a round: records the beginning, causes the fault, waits, heals it, and records the end.
///
/// # Errors
/// An action that failed.
pub async fn perform(context: &Context, name: &str, round: &Round) -> Result<(), String> {
    let fault = begin(context, name, &round.kind, &round.targets, &round.detail()).await;
    take(context, &round.strike).await?;
    context.pause(Duration::from_millis(round.hold_ms)).await;
    take(context, &round.heal).await?;
    context.end_fault(fault);
    Ok(())
}
