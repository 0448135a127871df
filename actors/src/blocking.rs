//! Runs work on tokio's blocking threads, without compiling a kind of task for each closure.

use std::any::Any;

use tokio::task::{JoinError, JoinHandle};

type AnyResult = Box<dyn Any + Send>;

/// Starts `work` at once. It continues if the future is dropped.
pub fn spawn_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> impl Future<Output = Result<T, JoinError>> + Send + 'static {
    result_of(spawn(Box::new(move || Box::new(work()))))
}

#[inline(never)]
fn spawn(work: Box<dyn FnOnce() -> AnyResult + Send>) -> JoinHandle<AnyResult> {
    tokio::task::spawn_blocking(work)
}

async fn result_of<T: 'static>(task: JoinHandle<AnyResult>) -> Result<T, JoinError> {
    Ok(*task.await?.downcast().expect("the task returns the result of its work"))
}
