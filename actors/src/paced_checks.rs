//! Checks of all rows in a running shop. They rest after each step for as long as it took, so they use
//! at most half a processor, and they end when their future is dropped.

use agora_apply::chain_check::{ChainCheck, ChainReport};
use agora_domain::books::BooksResult;
use agora_raft::BoxFuture;
use agora_storage::{Error, Result};
use tokio::time::{Instant, sleep};

use crate::{
    read::{BooksScan, ReadView},
    shop::Shop,
};

impl Shop {
    /// # Errors
    /// Those of [`ReadView::check_books`].
    pub fn check_books(&self, view: ReadView) -> BoxFuture<'_, Result<BooksResult>> {
        let mut scan = BooksScan::default();
        Box::pin(self.paced(move || scan.step(&view)))
    }

    /// # Errors
    /// Storage errors. A changed entry is no error.
    pub fn verify_chain(&self, view: ReadView) -> BoxFuture<'_, Result<ChainReport>> {
        let mut check = ChainCheck::default();
        Box::pin(self.paced(move || view.chain_step(&mut check)))
    }

    async fn paced<T: Send + 'static>(
        &self,
        mut step: impl FnMut() -> Result<Option<T>> + Send + 'static,
    ) -> Result<T> {
        loop {
            let began = Instant::now();
            let (outcome, next) =
                self.run_blocking(move || (step(), step)).await.map_err(|_| Error::Closed("the node"))?;
            if let Some(result) = outcome? {
                return Ok(result);
            }
            step = next;
            sleep(began.elapsed()).await;
        }
    }
}
