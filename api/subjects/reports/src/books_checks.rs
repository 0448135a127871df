//! Runs the checks of the books, and starts one every night.
//!
//! A running check is a document, so a new leader begins it again, and a missed night is made up for.

use std::{collections::BTreeMap, ops::ControlFlow, time::Duration};

use agora_actors::{Job, ReadView, read::PAGE_MAX};
use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    kinds::{BooksCheck, BooksOutcome},
    response::{problem::ApiResult, time::ShopZone},
    shared::settings::settings_in,
    state::ApiState,
};
use agora_domain::{
    AUDIT_LEVEL, Currency,
    books::{BooksDifference, BooksResult, BooksRule},
    document::{DocumentRequest, ListKey, TERMS_LEVEL},
    ledger::LedgerAccount,
    time::HOUR_MS,
};
use agora_facts::{FactDetail, FactScan, FactSeries, FactSums, SalesChannel};
use tokio::time::{Instant, sleep, timeout_at};

use crate::facts::fact_store;

/// Time from the shop's midnight to the nightly check, in milliseconds.
const NIGHT_MS: i64 = 3 * HOUR_MS;
/// Interval at which the leader tests whether the nightly check is due. A new leader waits as long.
const SCHEDULE_INTERVAL: Duration = Duration::from_secs(10 * 60);
/// Shortest interval between two searches for requested checks.
const SEARCH_INTERVAL: Duration = Duration::from_millis(500);
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);
/// Pause after a result could not be stored, because each repetition reads all rows.
const FAILURE_PAUSE: Duration = Duration::from_secs(60);
/// Maximum time that a check waits for the facts of the reports.
const PATIENCE: Duration = Duration::from_secs(60);

pub fn start(api: &ApiState) {
    let state = api.clone();
    api.shop.start_job("books", move |job| {
        let api = state.clone();
        async move { run(&api, &job).await.map_err(|problem| problem.detail.to_string()) }
    });
}

async fn run(api: &ApiState, job: &Job) -> ApiResult<()> {
    let (mut applied, mut schedule_at) = (api.shop.feed_wake(), Instant::now() + SCHEDULE_INTERVAL);
    loop {
        if Instant::now() >= schedule_at {
            schedule_at = Instant::now() + SCHEDULE_INTERVAL;
            if is_due(api, job.log_time_ms())? {
                write(api, BooksCheck::creation(None)).await?;
            }
        }
        finish_running(api).await?;
        sleep(SEARCH_INTERVAL).await;
        let _ = timeout_at(schedule_at, applied.changed()).await;
    }
}

/// Whether no check has begun since the latest night, although the shop had data on the day before.
fn is_due(api: &ApiState, now_ms: i64) -> ApiResult<bool> {
    let view = api.shop.read_local()?;
    let zone = ShopZone::named(settings_in(&view, &api.shop)?.time_zone.as_deref());
    let midnight_ms = zone.day_start(now_ms - NIGHT_MS, 0);
    let returns = view.time_returns()?;
    Ok(api.shop.cluster().journal().feature_level() >= AUDIT_LEVEL
        && view.counted_time_at(view.feed_oldest()?)?.is_some_and(|first_ms| first_ms < midnight_ms)
        && view.latest::<BooksCheck>(ListKey::ALL)?.is_none_or(|(id, _)| returns.id_ms(id) < midnight_ms + NIGHT_MS))
}

/// Gives all running checks the result of one scan.
async fn finish_running(api: &ApiState) -> ApiResult<()> {
    let view = api.shop.read_local()?;
    let running = view.documents::<BooksCheck>(BooksCheck::RUNNING, None, PAGE_MAX)?.items;
    if running.is_empty() {
        return Ok(());
    }
    let outcome = match check(api, view).await {
        Ok(result) => {
            if let Some(first) = result.differences.first() {
                let differences = result.difference_count;
                tracing::error!(event = "books_differ", differences, %first, "the books differ; see /ledger/checks");
            }
            BooksOutcome::Finished(result)
        }
        Err(error) => {
            tracing::error!(%error, "cannot read the rows for a check of the books; marking it as failed");
            BooksOutcome::Failed(error.to_string())
        }
    };
    for check in running {
        let request = DocumentRequest::perform::<BooksCheck>(check.id, &outcome).if_version(check.version);
        if let Err(problem) = write(api, request).await {
            sleep(FAILURE_PAUSE).await;
            return Err(problem);
        }
    }
    Ok(())
}

async fn check(api: &ApiState, view: ReadView) -> agora_storage::Result<BooksResult> {
    let index = view.index();
    let can_compare = view.state().feature_level >= TERMS_LEVEL && !view.has_lost(0..=index)?;
    let reported = if can_compare { reported_sales(api, index).await } else { None };

    let mut differences = Vec::new();
    for (&currency, sums) in reported.iter().flatten() {
        for (account, name, minor) in [
            (LedgerAccount::SalesRevenue, "sales_revenue", sums.net_sales()),
            (LedgerAccount::ShippingIncome, "shipping_income", sums.shipping),
            (LedgerAccount::TaxPayable, "tax_payable", sums.tax),
        ] {
            let booked_minor = view.ledger_credit_minor(account, currency)?;
            if booked_minor != i128::from(minor) {
                let difference = BooksDifference::new(BooksRule::ReportedSales, Some(name.to_owned()), None);
                differences.push(difference.with_figures(minor.into(), booked_minor, Some(currency)));
            }
        }
    }

    let mut result = api.shop.check_books(view).await?;
    result.reports_compared = reported.is_some();
    differences.into_iter().for_each(|difference| result.add(difference));
    Ok(result)
}

/// Returns the shop's own sales up to a log index, or `None` if this node's facts are not ready.
async fn reported_sales(api: &ApiState, as_of: u64) -> Option<BTreeMap<Currency, FactSums>> {
    let store = fact_store(api).clone();
    // A node without a directory, as in the simulation, starts no thread for a check. In a shop that is
    // not set up, a running store would turn on the alerts about drops.
    let may_start = api.config.reports_dir.is_some() && api.shop.read_local().ok()?.is_set_up().ok()?;
    if store.progress().is_none() && !may_start {
        return None;
    }
    let progress = store.reach(as_of, PATIENCE).await;
    if !progress.is_built || progress.index < as_of {
        return None;
    }

    let mut sums = BTreeMap::from([(api.shop.rules().ok()?.pricing.set().currency, FactSums::default())]);
    let summing = api.shop.run_blocking(move || {
        let edges = [0, progress.time_ms + 1];
        let scan = FactScan { series: FactSeries::Sales, edges: &edges, as_of, detail: FactDetail::Totals };
        let scanned = store.scan(&scan, &mut |_, row| {
            let keys = &row.order_keys;
            if let Some(currency) = keys.currency.filter(|_| keys.channel != SalesChannel::Imported) {
                sums.entry(currency).or_default().add(&row.sums);
            }
            ControlFlow::Continue(())
        });
        if let Err(error) = &scanned {
            tracing::warn!(?error, "cannot read the reports; checking the books without them");
        }
        scanned.ok().map(|()| sums)
    });
    summing.await.ok()?
}

async fn write(api: &ApiState, request: DocumentRequest) -> ApiResult<()> {
    accepted(api.shop.submit(write_once(api, request.into()), Instant::now() + WRITE_TIMEOUT).await?).map(drop)
}
