//! The options of `agora cluster …`, which shows a cluster and changes its members.

use clap::{Subcommand, ValueEnum};

use super::{ClusterAccess, InviteArgs, ReaderArgs, UpgradeArgs};

/// `agora cluster …`.
#[derive(Debug, Subcommand)]
pub enum ClusterCommand {
    /// Show the leader, and the progress and health of every node; fails if there is no quorum or
    /// no leader
    Status {
        /// How to reach the cluster.
        #[command(flatten)]
        access: ClusterAccess,
    },
    /// List the members and their addresses
    Members {
        /// How to reach the cluster.
        #[command(flatten)]
        access: ClusterAccess,
    },
    /// Print the line that adds another host, or replaces a dead one
    Invite(InviteArgs),
    /// Run a reader that joins now and leaves when it is stopped, for an autoscaler
    Reader(ReaderArgs),
    /// Add a node as a learner: it catches up, and is a standby without a vote until it is promoted
    Add {
        /// Id of the new node, which must never have been used in this cluster
        #[arg(value_name = "ID")]
        id: u64,
        /// host:port at which the other nodes reach it
        #[arg(long, value_name = "HOST:PORT")]
        peer: String,
        /// host:port at which clients reach it
        #[arg(long, value_name = "HOST:PORT")]
        http: String,
        /// How to reach the cluster.
        #[command(flatten)]
        access: ClusterAccess,
    },
    /// Correct the addresses of a member, also without a quorum: the request is sent to every node
    Address {
        /// Id of the node
        #[arg(value_name = "ID")]
        id: u64,
        /// host:port at which the other nodes reach it
        #[arg(long, value_name = "HOST:PORT")]
        peer: String,
        /// host:port at which clients reach it [default: unchanged]
        #[arg(long, value_name = "HOST:PORT")]
        http: Option<String>,
        /// How to reach the cluster.
        #[command(flatten)]
        access: ClusterAccess,
    },
    /// Make a learner a voter
    Promote {
        /// Id of the node
        #[arg(value_name = "ID")]
        id: u64,
        /// How to reach the cluster.
        #[command(flatten)]
        access: ClusterAccess,
    },
    /// Remove a node permanently; its id can never be used again
    Remove {
        /// Id of the node
        #[arg(value_name = "ID")]
        id: u64,
        /// How to reach the cluster.
        #[command(flatten)]
        access: ClusterAccess,
    },
    /// Show the shop's time beside its clocks, and what to do if it is in doubt
    Time {
        /// What to tell the shop
        action: Option<TimeAction>,
        /// Set the time back; without this option, `return` only prints what that leaves
        #[arg(long, requires = "action")]
        yes: bool,
        /// How to reach the cluster.
        #[command(flatten)]
        access: ClusterAccess,
    },
    /// Older name of `agora upgrade`
    #[command(hide = true)]
    Upgrade(UpgradeArgs),
    /// Transfer leadership to another voter
    Transfer {
        /// Id of the next leader [default: the healthy follower with the highest applied index]
        #[arg(long, value_name = "ID")]
        to: Option<u64>,
        /// How to reach the cluster.
        #[command(flatten)]
        access: ClusterAccess,
    },
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum TimeAction {
    /// The clocks are right: end the wait
    Confirm,
    /// The shop is ahead: set its time back to that of the clocks
    Return,
    /// List the orders and invoices that need a look after a return
    Postdated,
}
