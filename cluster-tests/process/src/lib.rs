//! Real processes in network namespaces of their own, on disks that lose power.
//!
//! - [`inside`]: runs the program again in namespaces of its own, so that nothing outlives it.
//! - [`probe`]: the requirements of the machine. A missing one is an error.
//! - [`net`]: a namespace per machine, and a network between them that loses, delays, duplicates,
//!   reorders and throttles packets.
//! - [`volume`]: a disk in a file that can lose power.
//! - [`clock`]: a wall clock per node that can be changed.
//! - [`disk`]: disk faults: system calls that fail or kill the node, damaged bytes, and two runs
//!   that use them.
//! - [`exits`]: unexpected exits of nodes, and the faults that explain them.
//! - [`machine`]: one node's process, disk, clock and configuration.
//! - [`config`]: the nodes' configuration files.
//! - [`client`]: HTTP to the nodes.
//! - [`lab`]: a cluster on loopback, for tests that need no machines. It needs root only for disks
//!   of its own. Its ports come from [`ports`].
//! - [`processes`]: the [`Cluster`](agora_scenario::cluster::Cluster) of real processes that
//!   scenarios attack.
//! - [`released`]: the binary of the last release.
//! - [`receivers`]: the servers to which a cluster sends webhooks and mail.
//! - [`payment_app`]: an app in the place of the mock provider.
//! - [`reports`]: compares the nodes' reports with their ledger, and with DuckDB.
//! - [`chaos`]: attacks for a given time.
//!
//! Everything except the lab needs root. Addresses, interfaces and mounts exist only in its own
//! namespaces.

pub mod chaos;
pub mod client;
pub mod clock;
pub mod config;
pub mod disk;
pub mod environment;
pub mod exits;
pub mod inside;
mod kernel;
pub mod lab;
pub mod machine;
pub mod net;
pub mod payment_app;
pub mod ports;
pub mod probe;
pub mod processes;
pub mod receivers;
pub mod released;
pub mod reports;
pub mod shell;
pub mod volume;

pub use config::Overrides;
pub use inside::{Inside, NotInside, enter};
pub use machine::NodeProgram;
pub use processes::{Processes, Settings};
