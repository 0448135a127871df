//! The steps that downloads, queries and uploads share: reading the books, a file, and writing.

use std::time::Duration;

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    response::{
        problem::{ApiResult, FieldError, Problem},
        time::ShopZone,
    },
    state::ApiState,
};
use agora_domain::{
    Command, ErrorText,
    document::AUDIT_LEVEL,
    id::PrefixedId,
    payments::{Comparison, ProviderAccount, ReconciledPeriod, StatementSource},
    time::Timestamp,
};
use agora_files::{ExpectedStatement, read_statement};
use bytes::Bytes;
use tokio::time::Instant;

use super::books::PeriodBooks;

/// One comparison in progress.
pub struct Comparer {
    pub api: ApiState,
    pub period: ReconciledPeriod,
    now: Timestamp,
}

impl Comparer {
    pub fn new(api: &ApiState, period: ReconciledPeriod) -> Self {
        // The books have log time, which may be ahead of this node's clock.
        let now_ms = api.shop.now_ms().max(api.shop.cluster().journal().log_time_ms());
        Self { api: api.clone(), now: Timestamp::from_ms(now_ms).unwrap_or(period.from), period }
    }

    /// Reads the latest books on a blocking thread.
    pub async fn with_books<T: Send + 'static>(
        &self,
        read: impl FnOnce(&PeriodBooks<'_>) -> ApiResult<T> + Send + 'static,
    ) -> ApiResult<T> {
        let (view, period, now) = (latest_view(&self.api).await?, self.period.clone(), self.now);
        let has_reversals = self.api.shop.cluster().journal().feature_level() >= AUDIT_LEVEL;
        let work =
            self.api.shop.run_blocking(move || read(&PeriodBooks { view: &view, period: &period, now, has_reversals }));
        work.await.map_err(Problem::storage)?
    }

    /// `zone` is that of the times in a file that names none.
    ///
    /// # Errors
    /// 400 if the file is not the intact one of this account and day.
    pub async fn compare_file(
        &self,
        file: Bytes,
        zone: Option<ShopZone>,
        source: StatementSource,
    ) -> ApiResult<Comparison> {
        self.with_books(move |books| {
            let account = books.content::<ProviderAccount>(books.period.provider_account_id.map(|id| id.uid()))?;
            let ids = account.map(|account| account.ids).unwrap_or_default();
            let to_utc = zone.map(|zone| move |local_ms| zone.instant_of(local_ms));
            let expected = ExpectedStatement {
                provider: books.period.provider,
                date: books.period.date.as_deref().unwrap_or_default(),
                merchant: ids.get("merchant_id").or(ids.get("seller_id")).map_or("", String::as_str),
                to_utc: to_utc.as_ref().map(|to_utc| to_utc as _),
            };
            let statement = read_statement(&file, &expected)
                .map_err(|error| Problem::invalid(FieldError::body("", error.code(), ErrorText::verbatim(&error))))?;
            books.compare(statement, source)
        })
        .await
    }
}

pub fn deadline(api: &ApiState) -> Instant {
    Instant::now() + Duration::from_millis(api.config.request_timeout_ms)
}

pub async fn latest_view(api: &ApiState) -> ApiResult<ReadView> {
    Ok(api.shop.read(Consistency::Linearizable, None, deadline(api)).await?)
}

/// Submits a command that is harmless if it is repeated.
pub async fn submit(api: &ApiState, command: Command) -> ApiResult<()> {
    accepted(api.shop.submit(write_once(api, command), deadline(api)).await?).map(drop)
}
