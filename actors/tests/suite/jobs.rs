//! Jobs begin and end with epochs and with the shop.

use std::{future::pending, time::Duration};

use agora_actors::JobResult;
use tokio::{
    sync::{mpsc, oneshot},
    time::{Instant, timeout},
};

use crate::endings::shop;

/// Resolves with an error when the future of its run is dropped.
type RunEnd = oneshot::Receiver<()>;

/// Reports its beginning, and never returns.
async fn endless(runs: mpsc::UnboundedSender<RunEnd>) -> JobResult {
    let (_alive, end) = oneshot::channel();
    runs.send(end).unwrap();
    pending().await
}

async fn soon<T>(future: impl Future<Output = T>) -> T {
    timeout(Duration::from_secs(60), future).await.expect("nothing has happened for a minute")
}

#[tokio::test]
async fn a_new_epoch_restarts_only_the_jobs_of_the_leader_and_a_shutdown_ends_all() {
    let shop = shop().await;
    let ((of_leader, mut leader_runs), (of_node, mut node_runs)) =
        (mpsc::unbounded_channel(), mpsc::unbounded_channel());
    shop.start_job("leader", move |_| endless(of_leader.clone()));
    shop.start_node_job("node", move || endless(of_node.clone()));
    let (first, mut only) = (soon(leader_runs.recv()).await.unwrap(), soon(node_runs.recv()).await.unwrap());

    shop.cluster().journal().end_reign("the test ends it");
    soon(first).await.unwrap_err();
    let second = soon(leader_runs.recv()).await.unwrap();
    assert_eq!(only.try_recv(), Err(oneshot::error::TryRecvError::Empty));

    shop.shutdown().await;
    soon(second).await.unwrap_err();
    soon(only).await.unwrap_err();
    assert!(soon(node_runs.recv()).await.is_none());
    soon(async { while leader_runs.recv().await.is_some() {} }).await;
}

#[tokio::test]
async fn a_job_that_fails_begins_again_after_a_pause() {
    let shop = shop().await;
    let (begun, mut runs) = mpsc::unbounded_channel();
    shop.start_node_job("failing", move || {
        begun.send(Instant::now()).unwrap();
        async { Err("the disk is full".to_owned()) }
    });
    let (first, second) = (soon(runs.recv()).await.unwrap(), soon(runs.recv()).await.unwrap());
    assert!(second - first >= Duration::from_secs(5));
    shop.shutdown().await;
}
