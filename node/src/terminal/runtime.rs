//! The runtime of a command.

use anyhow::Context;
use tokio::task::LocalSet;

/// Runs a command on a single-threaded runtime, because commands mostly wait. Local tasks may be
/// spawned on it.
pub fn on_one_thread<T>(command: impl Future<Output = anyhow::Result<T>>) -> anyhow::Result<T> {
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().context("cannot start a runtime")?;
    LocalSet::new().block_on(&runtime, command)
}
