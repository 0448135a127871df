//! Requests the provider's side of a reconciliation: a day's file, or one query per transfer.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use agora_api_base::response::problem::{ApiResult, Code, Problem};
use agora_api_providers::registry::payment_provider;
use agora_connectors::{
    DayFile, MockProvider, PaymentProvider, PaymentStep, ProviderCall, ProviderError, ProviderPayment, ProviderRefund,
};
use agora_domain::{
    Money, Uid,
    document::AUDIT_LEVEL,
    id::PrefixedId,
    payments::{
        Comparison, LocalTransfer, Payment, PaymentReport, Reconciliation, RefundReport, Statement, StatementRow,
        StatementSource, TransferKind,
    },
};

use super::{
    books::{BookedPayout, PeriodBooks},
    comparer::{Comparer, deadline},
};
use crate::reversals::{query_reversals, record_capture, record_reversals};

const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(20 * 60);
const QUERY_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of queries for a window. They are sent one after the other, because they count
/// against the same rate limit as the buyers' payments.
const QUERIES_MAX: usize = 1_000;
/// Time after the end of a day until which its file may still appear, in milliseconds.
const FILE_DELAY_MS_MAX: i64 = 2 * 24 * 3_600_000;
/// Time before a day in which the mock's statement searches for attempts, in milliseconds.
const MOCK_LOOKBACK_MS: i64 = 3_600_000;

/// Returns `None` if the provider has not made the file yet.
pub async fn compare(comparer: &Comparer) -> ApiResult<Option<Comparison>> {
    let Comparer { api, period, .. } = comparer;
    let account = period.provider_account_id.map(PrefixedId::uid);
    let provider = payment_provider(api, &api.shop.read_local()?, period.provider, account)?;
    let Some(date) = &period.date else {
        let statement = query_window(comparer, &*provider).await?;
        record_disputes(comparer, &*provider).await?;
        return comparer.with_books(|books| compare_window(books, statement)).await.map(Some);
    };
    record_disputes(comparer, &*provider).await?;

    let (date, source) = (date.parse().map_err(Problem::storage)?, StatementSource::Download);
    let comparison = match within(DOWNLOAD_TIMEOUT, provider.day_file(date, api.shop.wall_ms())).await? {
        DayFile::Content(file) => comparer.compare_file(file.into(), None, source).await,
        DayFile::Rows(statement) => comparer.with_books(move |books| books.compare(statement, source)).await,
        DayFile::Empty => comparer.with_books(compare_empty_day).await,
        DayFile::NotOffered => comparer.with_books(move |books| books.compare(mock_statement(books)?, source)).await,
        DayFile::NotReady => return Ok(None),
    };
    comparison.map(Some)
}

/// Books the disputes whose callbacks were lost, and that no file shows. Without them, a day would
/// match while a disputed order can be shipped. One payment that fails does not hide the others.
async fn record_disputes(comparer: &Comparer, provider: &dyn PaymentProvider) -> ApiResult<()> {
    let api = &comparer.api;
    if api.shop.cluster().journal().feature_level() < AUDIT_LEVEL {
        return Ok(());
    }

    let listing = provider.disputed_since(comparer.period.from.ms(), api.shop.wall_ms());
    let mut result = Ok(());
    for transaction_id in BTreeSet::from_iter(within(DOWNLOAD_TIMEOUT, listing).await?) {
        let found = comparer.with_books(move |books| books.captured(&transaction_id)).await?;
        let Some((id, payment)) = found else { continue };

        let request = ProviderPayment::new(id, &payment);
        let recorded = match within(QUERY_TIMEOUT, provider.reversals(&request, api.shop.wall_ms())).await {
            Ok(reports) => record_reversals(api, id, None, reports, deadline(api)).await.map(drop),
            Err(problem) => Err(problem),
        };
        result = result.and(recorded);
    }
    result
}

/// Providers report a file that is late like a day without transfers, so that report counts only if
/// nothing contradicts it but an unconfirmed upload without differences. After [`FILE_DELAY_MS_MAX`],
/// it replaces any unconfirmed upload, and the shop's transfers become differences.
fn compare_empty_day(books: &PeriodBooks<'_>) -> ApiResult<Comparison> {
    let comparison = books.compare(Statement::default(), StatementSource::Download)?;
    let is_final = books.now.ms() > books.period.to.ms() + FILE_DELAY_MS_MAX;
    let stands = |day: &Reconciliation| {
        let differences = day.open_differences + day.unlisted_differences + day.unbooked_differences;
        day.uploaded_by.is_none() || (!is_final && differences > 0)
    };
    let earlier = books.content::<Reconciliation>(books.period.day_id(0))?.filter(stands).and_then(|day| day.result);
    if (is_final || comparison.mismatches.is_empty()) && earlier.is_none_or(|result| result.totals.is_empty()) {
        return Ok(comparison);
    }
    Err(Problem::new(Code::ProviderError, "the provider has no file, although the day has payments or refunds"))
}

/// Queries every attempt and every completed payout of a window. A payment or reversal that the shop
/// has missed is booked, as after any other query. If reversals cannot be read, it fails only after it
/// has booked the payments.
async fn query_window(comparer: &Comparer, provider: &dyn PaymentProvider) -> ApiResult<Statement> {
    let (payments, payouts) = comparer.with_books(transfers_to_query).await?;
    let (api, mut statement) = (&comparer.api, Statement::default());
    // Until an upgrade is finished, nothing can be reported about a captured payment. Some providers
    // report the shop's own refunds too.
    let listed = if api.shop.cluster().journal().feature_level() < AUDIT_LEVEL {
        Ok(Some(Vec::new()))
    } else {
        within(QUERY_TIMEOUT, provider.reversals_since(comparer.period.from.ms())).await
    };
    let mut failure = None;
    for (id, payment) in payments {
        let answer =
            query(provider.step(PaymentStep::Query, &ProviderPayment::new(id, &payment), api.shop.wall_ms())).await?;
        let Some(answer) = answer else { continue };
        let PaymentReport::Paid { transaction_id, amount, paid_ms } = &answer.report else { continue };
        statement.rows.push(payment_row(id, transaction_id.clone(), *amount, *paid_ms));

        let is_captured = payment.status.is_captured();
        let needs_search = !is_captured || (matches!(listed, Ok(None)) && failure.is_none());
        if !needs_search {
            continue;
        }

        let search = query_reversals(provider, (id, &payment), &answer, api.shop.wall_ms());
        let searched = within(QUERY_TIMEOUT, Box::pin(search)).await;
        let capture = (!is_captured).then_some(answer.report);
        match searched {
            Ok(reversals) => {
                record_reversals(api, id, capture, reversals, deadline(api)).await?;
            }
            Err(problem) => {
                failure = Some(problem);
                if let Some(report) = capture {
                    record_capture(api, id, report, deadline(api)).await?;
                }
            }
        }
    }
    if let Some(problem) = failure {
        return Err(problem);
    }

    for (transaction_id, report) in listed?.unwrap_or_default() {
        if let Some((id, _)) = comparer.with_books(move |books| books.captured(&transaction_id)).await? {
            record_reversals(api, id, None, vec![report], deadline(api)).await?;
        }
    }
    for booked in payouts {
        let report = query(provider.query_refund(&provider_refund(&booked), api.shop.wall_ms())).await?;
        if matches!(report, Some(RefundReport::Succeeded { .. })) {
            statement.rows.push(payout_row(booked));
        }
    }
    Ok(statement)
}

/// The queries have booked all reversals whose amounts they show, so both sides have the same.
fn compare_window(books: &PeriodBooks<'_>, mut statement: Statement) -> ApiResult<Comparison> {
    statement.rows.extend(books.reversed()?.into_iter().map(reversal_row));
    let mut comparison = books.compare(statement, StatementSource::Query)?;
    books.add_suspicions(&mut comparison)?;
    Ok(comparison)
}

fn transfers_to_query(books: &PeriodBooks<'_>) -> ApiResult<(BTreeMap<Uid, Payment>, Vec<BookedPayout>)> {
    let payments =
        books.attempts(books.period.from.ms()).take(QUERIES_MAX + 1).chain(books.paid().take(QUERIES_MAX + 1));
    let (payments, payouts) = (payments.collect::<ApiResult<BTreeMap<_, _>>>()?, books.payouts()?);
    if payments.len() + payouts.len() > QUERIES_MAX {
        let detail = format!("the window has more than {QUERIES_MAX} payments and refunds: choose a shorter one");
        return Err(Problem::new(Code::LimitExceeded, detail));
    }
    Ok((payments, payouts))
}

/// Returns what the mock has moved according to its scenarios, whatever the status of the attempts.
fn mock_statement(books: &PeriodBooks<'_>) -> ApiResult<Statement> {
    let period_ms = books.period.from.ms()..books.end_ms();
    let from_ms = period_ms.start - MOCK_LOOKBACK_MS;
    let older = books.paid().filter(|paid| !paid.as_ref().is_ok_and(|(id, _)| id.time_ms() >= from_ms));
    let mut statement = Statement::default();
    for attempt in older.chain(books.attempts(from_ms)) {
        let (id, payment) = attempt?;
        let charge = MockProvider::charge(&ProviderPayment::new(id, &payment))
            .filter(|charge| period_ms.contains(&charge.paid_ms));
        statement
            .rows
            .extend(charge.map(|charge| payment_row(id, charge.transaction_id, charge.amount, charge.paid_ms)));
    }
    let paid_out = books.payouts()?.into_iter().filter(|booked| MockProvider::pays_refund(&provider_refund(booked)));
    statement.rows.extend(paid_out.map(payout_row));
    statement.rows.extend(books.reversed()?.into_iter().map(reversal_row));
    Ok(statement)
}

fn provider_refund(booked: &BookedPayout) -> ProviderRefund {
    ProviderRefund::new(ProviderPayment::new(booked.payment_id, &booked.payment), &booked.payout)
}

fn payment_row(id: Uid, provider_ref: String, amount: Money, at_ms: i64) -> StatementRow {
    StatementRow {
        kind: TransferKind::Payment,
        number: id.to_string(),
        provider_ref,
        amount,
        at_ms,
        line: None,
        reversal: None,
    }
}

fn payout_row(BookedPayout { payout, .. }: BookedPayout) -> StatementRow {
    let amount = payout.sent();
    let (provider_ref, at_ms) = (payout.provider_ref.unwrap_or_default(), payout.succeeded_at.map_or(0, |at| at.ms()));
    StatementRow {
        kind: TransferKind::Refund,
        number: payout.refund_no,
        provider_ref,
        amount,
        at_ms,
        line: None,
        reversal: None,
    }
}

fn reversal_row(LocalTransfer { kind, number, provider_ref, amount, created_ms, .. }: LocalTransfer) -> StatementRow {
    StatementRow { kind, number, provider_ref, amount, at_ms: created_ms, line: None, reversal: None }
}

/// Returns `None` if the provider refuses this one query. A booked transfer then is a difference.
async fn query<T: Send>(call: ProviderCall<'_, T>) -> ApiResult<Option<T>> {
    let unless_refused = async {
        match call.await {
            Err(ProviderError::Refused(_)) => Ok(None),
            result => result.map(Some),
        }
    };
    within(QUERY_TIMEOUT, Box::pin(unless_refused)).await
}

async fn within<T>(timeout: Duration, call: ProviderCall<'_, T>) -> ApiResult<T> {
    match tokio::time::timeout(timeout, call).await {
        Ok(result) => result.map_err(|error| Problem::new(Code::ProviderError, error.to_string())),
        Err(_) => Err(Problem::new(Code::ProviderUnavailable, "the provider has not responded in time")),
    }
}
