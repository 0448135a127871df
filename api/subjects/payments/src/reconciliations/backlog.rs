//! The days that need a person, for metrics and alerts.

use agora_actors::ReadView;
use agora_api_base::response::problem::{ApiResult, Problem};
use agora_domain::{Document, Uid, id::PrefixedId, payments::Reconciliation};

/// Number of unmatched days that are counted, newest first.
const DAYS_MAX: usize = 200;
/// Time after the end of a day at which its file is overdue, in milliseconds.
const OVERDUE_MS: i64 = 18 * 3_600_000;

#[derive(Debug, Default, PartialEq, Eq)]
pub struct Backlog {
    pub differences: u64,
    pub overdue_days: u64,
}

impl Backlog {
    pub fn of(view: &ReadView) -> ApiResult<Self> {
        let mut backlog = Self::default();
        for id in view.document_ids::<Reconciliation>(Reconciliation::UNMATCHED, None, true).take(DAYS_MAX) {
            let (_, day) = read(view, id?.uid())?;
            backlog.differences += day.open_differences + day.unlisted_differences;
            backlog.overdue_days +=
                u64::from(!day.is_complete() && day.period.to.ms() + OVERDUE_MS < view.state().log_time_ms);
        }
        Ok(backlog)
    }
}

/// Returns a reconciliation that a list names.
pub fn read(view: &ReadView, id: Uid) -> ApiResult<(Document, Reconciliation)> {
    let document = view.document::<Reconciliation>(id.into())?;
    let document = document.ok_or_else(|| Problem::storage(format!("an index names {id}, which has no row")))?;
    let reconciliation = document.read()?;
    Ok((document, reconciliation))
}
