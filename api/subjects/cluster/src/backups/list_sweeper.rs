//! Paces the passes that move the lists of archived events to the backup store.

use std::time::Duration;

use agora_actors::read::ListSweep;
use agora_api_base::{documents::row_steps::run, response::problem::ApiResult, state::ApiState};
use agora_domain::{document::TERMS_LEVEL, time::DAY_MS};
use tokio::time::Instant;

/// Minimum number of new rows for which a page is written.
const MOVED_ROWS_MIN: usize = 256;
/// Pause after a step, which leaves the log to orders.
const STEP_PAUSE: Duration = Duration::from_millis(200);
/// Maximum pause after a failure.
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(300);

#[derive(Default)]
pub(super) struct ListSweeper {
    pass: Option<ListSweep>,
    /// The end of the archive when the last pass began; 0 if that has failed.
    through: u64,
    resume_at: Option<Instant>,
    /// The reason why the last pass has failed.
    pub(super) problem: Option<String>,
}

impl ListSweeper {
    /// Returns the longest pause that does not delay a pass.
    pub(super) fn pause_max(&self) -> Duration {
        if self.pass.is_some() { STEP_PAUSE } else { Duration::MAX }
    }

    /// Makes one step, if it is due.
    pub(super) async fn advance(&mut self, api: &ApiState, keep_ms: u64) {
        if self.resume_at.is_some_and(|at| Instant::now() < at) {
            return;
        }

        // A pass also reads the rows of all events that are still on the nodes, so passes are rare.
        let mut pause = Duration::from_millis(keep_ms.min(DAY_MS.unsigned_abs()));
        match self.step(api).await {
            Ok(false) => return,
            Ok(true) if self.pass.is_some() => pause = STEP_PAUSE,
            Ok(true) => self.problem = None,
            Err(problem) => {
                if self.problem.is_none() {
                    tracing::warn!(error = %problem.detail, "cannot archive the indexes of the feed; trying again");
                }
                self.problem = Some(problem.detail.into_owned());
                self.through = 0;
                pause = pause.min(RETRY_PAUSE_MAX);
            }
        }
        self.resume_at = Some(Instant::now() + pause);
    }

    /// Returns false if there is nothing to do.
    async fn step(&mut self, api: &ApiState) -> ApiResult<bool> {
        if self.pass.is_none() {
            let view = api.shop.read_local()?;
            let archived = view.archived_through()?;
            if archived > self.through && view.state().feature_level >= TERMS_LEVEL {
                self.through = archived;
                self.pass = Some(ListSweep::new(archived, MOVED_ROWS_MIN));
            }
        }
        let Some(pass) = self.pass.take() else { return Ok(false) };

        let (pass, _) = run(api, pass, |pass, view| Ok((view.plan_sweep(pass)?, true))).await?;
        self.pass = (!pass.is_done()).then_some(pass);
        Ok(true)
    }
}
