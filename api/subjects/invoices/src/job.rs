//! Follows the feed once invoices have been turned on, and issues what the changed orders need.
//!
//! An event only names an order. Its documents follow from its history and from those that it has, so
//! a new leader may read events again.

use std::{collections::BTreeSet, time::Duration};

use agora_actors::{FeedItem, FeedReader, ReadView};
use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};
use agora_domain::{
    Change, Command, DocumentEvent, OrderId,
    document::{DocumentBody, DocumentRequest},
    feed_cursor::FeedCursor,
    invoices::{Invoice, InvoiceCounter, InvoiceSettings, InvoiceTrigger},
};
use tokio::time::Instant;

use crate::issuer::{InvoiceIssuer, billing_of, contents, counter_in, documents_of, lineage};

/// Number of documents from which a transaction takes no further order.
const BATCH_MAX: usize = 50;
/// Size of the documents from which a transaction takes no further order. A log entry has up to 1 MiB.
const BATCH_BYTES_MAX: usize = 256 * 1024;
/// Number of new documents of one order from which its further steps wait for the next transaction.
const ORDER_BATCH_MAX: usize = 4;
const EVENTS_PER_READ: usize = 1_000;
/// Number of events of orders after which the position is stored even without a document.
const SKIPPED_MAX: usize = 10_000;
/// Time for which events are collected. Staff who issue by hand get the counter meanwhile.
const PAUSE: Duration = Duration::from_millis(100);
const COMMIT_TIMEOUT: Duration = Duration::from_secs(10);

pub fn start(api: &ApiState) {
    let state = api.clone();
    api.shop.start_job("invoicer", move |_| {
        let api = state.clone();
        async move { run(&api).await.map_err(|problem| problem.detail.to_string()) }
    });
}

async fn run(api: &ApiState) -> ApiResult<()> {
    let (first, is_new) = first_position(api).await?;
    wait_for_owner(api).await?;
    settle(api, &[], first, first, is_new).await?;
    let (mut reader, mut skipped) = (FeedReader::new(&api.shop, first), 0);
    loop {
        let after = reader.after();
        let items = reader.next(&api.shop, EVENTS_PER_READ).await.map_err(Problem::storage)?.1;
        let orders = orders_in(&items);
        skipped += items.iter().filter(|item| matches!(item.fact.change, Change::Order(..))).count();
        // The next leader must not read earlier events with later settings.
        let must_store = skipped >= SKIPPED_MAX || items.iter().any(changes_settings);
        if (must_store || !orders.is_empty()) && settle(api, &orders, after, reader.after(), must_store).await? {
            skipped = 0;
        }
        if !reader.has_more() {
            api.shop.cluster().pause(PAUSE).await;
        }
    }
}

/// Leaves out the job's own documents, whose transactions store its position.
fn orders_in(items: &[FeedItem]) -> Vec<OrderId> {
    let cursor = FeedCursor::id_of(Invoice::CONSUMER);
    let stored = items.iter().filter(|item| matches!(item.fact.change, Change::Document(id, _) if id == cursor));
    let own = BTreeSet::from_iter(stored.map(|item| (item.index, item.fact.trace)));

    let others = items.iter().filter(|item| !own.contains(&(item.index, item.fact.trace)));
    Vec::from_iter(others.filter_map(order_of).collect::<BTreeSet<_>>())
}

/// An invoice names its order too: one that staff request can be committed after a refund that it has not seen.
fn order_of(item: &FeedItem) -> Option<OrderId> {
    match &item.fact.change {
        Change::Order(id, _) => Some(*id),
        Change::Document(_, event) if event.kind() == Invoice::KIND.number => {
            let DocumentEvent::Written { body, .. } = event.as_ref() else { return None };
            Invoice::parse(body).ok().map(|paper| paper.order_id)
        }
        _ => None,
    }
}

fn changes_settings(item: &FeedItem) -> bool {
    matches!(&item.fact.change, Change::Document(_, event) if event.kind() == InvoiceSettings::KIND.number)
}

/// Waits until invoices are turned on. Returns the position, and whether it has yet to be stored.
async fn first_position(api: &ApiState) -> ApiResult<(u64, bool)> {
    let id = InvoiceSettings::KIND.only_id();
    let mut watch = api.shop.watch_document(id);
    loop {
        let view = api.shop.read_local()?;
        if let Some(cursor) = view.content::<FeedCursor>(FeedCursor::id_of(Invoice::CONSUMER))? {
            return Ok((cursor.after, false));
        }
        if let Some(document) = view.document::<InvoiceSettings>(id.into())?
            && document.read::<InvoiceSettings>()?.enabled
        {
            return Ok((document.index, true));
        }
        drop(view);
        watch.changed().await;
    }
}

async fn wait_for_owner(api: &ApiState) -> ApiResult<()> {
    let mut watch = api.shop.watch_document(InvoiceCounter::KIND.only_id());
    while counter_in(&api.shop.read_local()?)?.is_held(lineage(api)?) {
        tracing::error!("the shop was restored; no invoice is issued until an owner states the last numbers");
        watch.changed().await;
    }
    Ok(())
}

/// Issues all that `orders` need, whose events are between the log indexes `after` and `until`.
/// Returns whether it has stored the position, which it does with the last document.
async fn settle(
    api: &ApiState,
    mut orders: &[OrderId],
    after: u64,
    until: u64,
    mut must_store: bool,
) -> ApiResult<bool> {
    loop {
        let (mut requests, handled) = next_batch(api, orders, after)?;
        let is_last = handled == orders.len();
        must_store |= !requests.is_empty();
        if !must_store {
            return Ok(false);
        }
        if is_last {
            requests.push(FeedCursor::new(Invoice::CONSUMER.to_owned(), until).put(None));
        }
        let request = write_once(api, Command::Documents(requests));
        match accepted(api.shop.submit(request, Instant::now() + COMMIT_TIMEOUT).await?) {
            Ok(_) if is_last => return Ok(true),
            Ok(_) => orders = &orders[handled..],
            // A document was issued by hand, or billing data was changed, since the view was taken.
            Err(problem) if problem.code == Code::VersionMismatch => {}
            Err(problem) => return Err(problem),
        }
    }
}

/// Returns the transaction for the first orders, and the number of those that it completes.
fn next_batch(api: &ApiState, orders: &[OrderId], after: u64) -> ApiResult<(Vec<DocumentRequest>, usize)> {
    let view = api.shop.read_local()?;
    let (mut issuer, mut handled) = (InvoiceIssuer::new(api, &view)?, 0);
    // An order can have become due at an earlier step, while `issue_when` named another one.
    let after = issuer.enabled_after(after);
    while handled < orders.len() && issuer.requests.len() < BATCH_MAX && issuer.paper_bytes < BATCH_BYTES_MAX {
        let order = orders[handled];
        match follow(api, &mut issuer, &view, order, after) {
            // It would fail again, and keep all later orders from being invoiced.
            Err(problem) if problem.code == Code::LimitExceeded => {
                tracing::error!(%order, error = %problem.detail, "cannot invoice an order; skipping it");
            }
            Err(problem) => return Err(problem),
            Ok(false) => break,
            Ok(true) => {}
        }
        handled += 1;
    }
    Ok((issuer.finish(), handled))
}

/// Returns false if the order needs further documents after those that were added.
fn follow(api: &ApiState, issuer: &mut InvoiceIssuer<'_>, view: &ReadView, id: OrderId, after: u64) -> ApiResult<bool> {
    let papers = contents(&documents_of(view, id)?)?;
    if papers.is_empty() && (!issuer.settings.enabled || issuer.settings.issue_when == InvoiceTrigger::Manual) {
        return Ok(true);
    }
    let Some(order) = view.order(id)? else { return Ok(true) };
    let due_version = issuer.settings.due_version(&order, &issuer.chargebacks(&order)?, after);
    if papers.is_empty() && due_version.is_none() {
        return Ok(true);
    }
    let mut is_complete = true;
    issuer.add(&order, papers, billing_of(api, view, &order)?, |invoicing| {
        is_complete = invoicing.follow(due_version, ORDER_BATCH_MAX);
        Ok(())
    })?;
    Ok(is_complete)
}
