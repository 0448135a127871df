//! What the workers share: their lifetime, long reads, and writes.

use std::{sync::Arc, time::Duration};

use agora_apply::TransactionResult;
use agora_domain::{
    Command, Document,
    document::{DocumentBody, DocumentRequest, state::UnreadableBody},
    people::{Actor, Requester},
};
use tokio::time::sleep;

use crate::{
    jobs::{self, InDoubt, Job},
    leader::Leader,
    read::ReadView,
    request::WriteError,
};

/// Time after which a write is repeated that the journal has not accepted.
const BUSY_PAUSE: Duration = Duration::from_millis(100);

#[derive(Debug, thiserror::Error)]
pub(super) enum StockWorkError {
    #[error(transparent)]
    Storage(#[from] agora_storage::Error),
    #[error(transparent)]
    Unreadable(#[from] UnreadableBody),
    #[error(transparent)]
    Json(#[from] serde_json::Error),
    #[error("cannot write a document: {0}")]
    Write(String),
    #[error("the epoch has ended or the node is stopping")]
    Interrupted,
}

pub(super) type WorkResult<T = ()> = Result<T, StockWorkError>;

pub(super) struct StockWorker {
    pub(super) job: Job,
}

/// Starts `work` as a job of the leader.
pub(super) fn start_worker<F>(leader: &Arc<Leader>, name: &'static str, work: fn(StockWorker) -> F)
where
    F: Future<Output = WorkResult> + Send + 'static,
{
    let run = move |job| async move {
        match work(StockWorker { job }).await {
            Ok(()) | Err(StockWorkError::Interrupted) => Ok(()),
            Err(error) => Err(error.to_string()),
        }
    };
    jobs::start_on_leader(leader, name, InDoubt::Continues, Box::new(move |job| Box::pin(run(job))));
}

impl StockWorker {
    pub(super) fn view(&self) -> WorkResult<Arc<ReadView>> {
        let node = &self.job.leader.node;
        Ok(Arc::new(ReadView::of(node.raft.rows().as_ref())?.with_archive(node.feed_archive.get().cloned())))
    }

    /// Reads one page of a long scan outside the threads of requests, and then rests as long as that
    /// took, so that a scan uses at most half a processor.
    pub(super) async fn read<T: Send + 'static>(
        &self,
        view: &Arc<ReadView>,
        page: impl FnOnce(&ReadView) -> agora_storage::Result<T> + Send + 'static,
    ) -> WorkResult<T> {
        let (node, view) = (&self.job.leader.node, Arc::clone(view));
        let began = node.now();
        let page = node.run_blocking(move || page(&view)).await.map_err(|_| StockWorkError::Interrupted)?;
        sleep(node.now().saturating_sub(began)).await;
        Ok(page?)
    }

    pub(super) async fn create<T: DocumentBody>(&self, body: &T) -> WorkResult {
        self.write(DocumentRequest::create(body)).await
    }

    /// Performs an action, unless the document has changed since it was read.
    pub(super) async fn perform<T: DocumentBody>(&self, document: &Document, action: &T::Action) -> WorkResult {
        self.write(DocumentRequest::perform::<T>(document.id, action).if_version(document.version)).await
    }

    /// Returns when the request is applied or refused. Only the end of the epoch limits the wait:
    /// after a timeout, the write could still take effect, and would be repeated.
    async fn write(&self, request: DocumentRequest) -> WorkResult {
        let command = Command::Document(request);
        let pending = loop {
            match Box::pin(self.job.leader.propose(self.job.reign, None, 0, &Requester::of(Actor::Timer), &command))
                .await
            {
                Ok(Some(pending)) => break pending,
                Ok(None) => return Ok(()),
                Err(WriteError::Internal(reason)) => return Err(StockWorkError::Write(reason)),
                Err(_) => sleep(BUSY_PAUSE).await,
            }
        };
        match pending.await.map(|placed| placed.outcome) {
            Ok(TransactionResult::Applied(_)) => Ok(()),
            Ok(TransactionResult::Impossible(reason)) => Err(StockWorkError::Write(reason)),
            Ok(_) | Err(_) => Err(StockWorkError::Interrupted),
        }
    }
}
