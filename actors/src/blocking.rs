//! Runs work on tokio's blocking threads, without compiling a kind of task for each closure.

use std::any::Any;

use tokio::{
    runtime::{Handle, RuntimeFlavor},
    task::{JoinError, JoinHandle},
};

type AnyResult = Box<dyn Any + Send>;

/// Starts `work` at once. It continues if the future is dropped.
pub fn spawn_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> impl Future<Output = Result<T, JoinError>> + Send + 'static {
    result_of(spawn(Box::new(move || Box::new(work()))))
}

/// Runs work that borrows its data. The other tasks of this thread move to another, if the runtime has several.
pub fn block_in_place<T>(work: impl FnOnce() -> T) -> T {
    let has_workers = Handle::try_current().is_ok_and(|own| own.runtime_flavor() == RuntimeFlavor::MultiThread);
    if has_workers { tokio::task::block_in_place(work) } else { work() }
}

#[inline(never)]
fn spawn(work: Box<dyn FnOnce() -> AnyResult + Send>) -> JoinHandle<AnyResult> {
    tokio::task::spawn_blocking(work)
}

async fn result_of<T: 'static>(task: JoinHandle<AnyResult>) -> Result<T, JoinError> {
    Ok(*task.await?.downcast().expect("the task returns the result of its work"))
}
