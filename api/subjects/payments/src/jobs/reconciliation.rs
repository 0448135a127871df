//! The leader's background work: it creates a reconciliation for every day that has ended, and
//! compares those that are due.
//!
//! This is no lane, because one download may take minutes, and a file that is not ready yet is no
//! failure of the provider.

use std::{sync::Arc, time::Duration};

use agora_actors::ReadView;
use agora_api_base::{
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};
use agora_domain::{
    Command, Document,
    app::AppStatus,
    command::TEXT_CHARS_MAX,
    document::{DocumentRequest, ListKey},
    external_account::ProviderStatus,
    id::PrefixedId,
    order::PaymentMethod,
    payments::{ProviderAccount, ReconciledPeriod, Reconciliation, ReconciliationAction, ReconciliationRequest},
};
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};

use crate::reconciliations::{
    backlog,
    books::PeriodBooks,
    comparer::{Comparer, submit},
    periods::{ProviderDays, app_with_statements},
    sources,
};

/// Interval between searches for reconciliations that are due.
const DUE_INTERVAL: Duration = Duration::from_millis(500);
/// Interval between searches for days that have ended.
const DAYS_INTERVAL: Duration = Duration::from_secs(60);
/// Pause after the cluster has not accepted a result.
const PAUSE: Duration = Duration::from_secs(5);
/// Number of past days that are made up for after the shop was stopped.
const MISSED_DAYS_MAX: i32 = 7;
/// Number of accounts, newest first, whose days are created.
const ACCOUNTS_MAX: usize = 200;

/// Each provider has its own job, so one that is down delays no other.
pub(super) fn start_comparing(api: &ApiState, provider: PaymentMethod) {
    repeat(api, "reconciliation", DUE_INTERVAL, move |api| async move { compare_next(&api, provider).await });
}

pub(super) fn start_days(api: &ApiState) {
    repeat(api, "days to reconcile", DAYS_INTERVAL, |api| async move { start_ended_days(&api).await });
}

fn repeat<F>(
    api: &ApiState,
    name: &'static str,
    interval: Duration,
    step: impl Fn(ApiState) -> F + Copy + Send + 'static,
) where
    F: Future<Output = ApiResult<()>> + Send,
{
    // The pause continues across epochs, which may be shorter than it.
    let (state, due) = (api.clone(), Arc::new(Mutex::new(Instant::now() + interval)));
    api.shop.start_job(name, move |_| {
        let (api, due) = (state.clone(), Arc::clone(&due));
        async move {
            loop {
                let next = *due.lock();
                api.shop.cluster().pause(next.saturating_duration_since(Instant::now())).await;
                if let Err(problem) = step(api.clone()).await {
                    tracing::info!(event = "reconciliation_paused", reason = %problem.detail, "a reconciliation was interrupted; trying again");
                    sleep(PAUSE).await;
                }
                *due.lock() = Instant::now() + interval;
            }
        }
    });
}

pub async fn start_ended_days(api: &ApiState) -> ApiResult<()> {
    let state = api.clone();
    for period in api.shop.run_blocking(move || ended_days(&state)).await.map_err(Problem::storage)?? {
        submit(api, Command::Reconciliation(ReconciliationRequest::Start(period))).await?;
    }
    Ok(())
}

/// Returns the days without a reconciliation, oldest first: all of active accounts and apps, and those on which
/// the mock or a disabled one has moved money.
fn ended_days(api: &ApiState) -> ApiResult<Vec<ReconciledPeriod>> {
    let view = api.shop.read_local()?;
    let now_ms = api.shop.now_ms();
    let mut accounts = vec![(ProviderDays::new(api, &view, PaymentMethod::Mock, None)?, None)];
    for id in view.document_ids::<ProviderAccount>(ListKey::ALL, None, true).take(ACCOUNTS_MAX) {
        let id = id?;
        let Some(document) = view.document(id)? else { continue };
        let account: ProviderAccount = document.read()?;
        let active_from_ms = (account.status == ProviderStatus::Active).then_some(document.created_ms);
        accounts.push((ProviderDays::new(api, &view, account.provider, Some(id))?, active_from_ms));
    }
    for own in view.own_methods()? {
        let Some((method, app)) = PaymentMethod::named(&own.code).zip(app_with_statements(&view, &own)?) else {
            continue;
        };
        let active_from_ms = own.app_id.filter(|_| app.status == AppStatus::Active).map(|id| id.uid().time_ms());
        accounts.push((ProviderDays::new(api, &view, method, None)?, active_from_ms));
    }

    let mut ended = Vec::new();
    for (days, active_from_ms) in accounts {
        for period in (-MISSED_DAYS_MAX..0).filter_map(|back| days.day(now_ms, back)) {
            let books = PeriodBooks { view: &view, period: &period, now: period.to, has_reversals: true };
            if now_ms < period.settled_ms() || is_begun(&view, &period)? {
                continue;
            }
            if active_from_ms.is_some_and(|from_ms| from_ms < period.to.ms())
                || books.paid().next().is_some()
                || !books.payouts()?.is_empty()
                || !books.reversed()?.is_empty()
            {
                ended.push(period);
            }
        }
    }
    Ok(ended)
}

/// A postdated comparison does not count, because its day may not have begun then.
fn is_begun(view: &ReadView, period: &ReconciledPeriod) -> ApiResult<bool> {
    let document = period.day_id(0).map_or(Ok(None), |id| view.document::<Reconciliation>(id.into()))?;
    let Some(document) = document else { return Ok(false) };
    Ok(!view.time_returns()?.is_postdated(&document) || document.read::<Reconciliation>()?.closed.is_some())
}

async fn compare_next(api: &ApiState, provider: PaymentMethod) -> ApiResult<()> {
    let Some((document, reconciliation)) = next_due(api, provider)? else { return Ok(()) };
    let (id, if_version) = (document.id, Some(document.version));
    let problem = match sources::compare(&Comparer::new(api, reconciliation.period)).await {
        Ok(Some(comparison)) => {
            let record = ReconciliationRequest::Record { id, if_version, comparison: Box::new(comparison) };
            let Err(problem) = submit(api, Command::Reconciliation(record)).await else { return Ok(()) };
            Some(problem)
        }
        other => other.err(),
    };
    if problem.as_ref().is_some_and(|problem| problem.code == Code::VersionMismatch) {
        return Ok(());
    }
    let error = problem.map(|problem| problem.detail.chars().take(TEXT_CHARS_MAX).collect());
    let postpone = ReconciliationAction::Postpone { error, now_ms: api.shop.now_ms() };
    let request = DocumentRequest::perform::<Reconciliation>(id, &postpone).if_version(if_version);
    submit(api, Command::Document(request)).await
}

fn next_due(api: &ApiState, provider: PaymentMethod) -> ApiResult<Option<(Document, Reconciliation)>> {
    let view = api.shop.read_local()?;
    // A new reconciliation is due at its log time, which may be ahead of this node's clock.
    let now_ms = api.shop.now_ms().max(view.state().log_time_ms);
    let [from, to] = [0, now_ms + 1].map(|ms| Reconciliation::scheduled_key(provider, ms));
    let id = view.document_ids_between::<Reconciliation>(from, to).next();
    id.map(|id| backlog::read(&view, id?)).transpose()
}
