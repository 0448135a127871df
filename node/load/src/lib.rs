//! The load generator behind `agora bench`: measures throughput, latency and cost of a real cluster
//! over HTTP.
//!
//! - A `scenario` chooses the requests of the connections, and the `engine` the time at which they
//!   are sent.
//! - The `recorder` counts the responses.
//! - `nodes` reads the resources used from the nodes and the kernel.
//! - The `report` combines the figures.
//! - [`fill`] creates a large shop for benchmarks.
//!
//! A single run on a shared machine only gives a rough idea. To compare two versions, alternate
//! their runs.
//!
//! The program starts the nodes, or finds them, and passes their addresses and keys as a
//! [`Cluster`].
//!
//! Deliberately absent: configuration files, processes and signals.

pub mod args;
pub mod book;
mod connection;
mod console;
mod dice;
mod engine;
pub mod fill;
mod goods;
mod ground;
mod histogram;
mod ids;
mod nodes;
pub mod outage;
mod periods;
mod plot;
mod recorder;
mod report;
mod request;
mod response;
mod run;
pub mod rush;
mod scenario;
mod telemetry;

pub use console::Console;
pub use dice::Dice;
pub use ground::Cluster;
pub use run::{check, run};
