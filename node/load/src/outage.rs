//! The faults that a soak requests from the program that has started the nodes.

use std::time::Duration;

use tokio::sync::{mpsc, oneshot};

/// The run ends early when the receiver is dropped.
pub type OutageSender = mpsc::Sender<NodeOutage>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeFault {
    /// The process is killed, and started again.
    Kill,
    /// The process is suspended, with its connections open.
    Pause,
}

pub struct NodeOutage {
    /// Position in the cluster's endpoints.
    pub node: usize,
    pub fault: NodeFault,
    pub length: Duration,
    /// Gets the node's process id when all nodes are ready again.
    pub back: oneshot::Sender<u32>,
}
