//! Runs stock checks: reads the feed, all holders of stock, all SKUs and the agents' stock from one
//! state of the rows, page by page, while the shop continues to sell.

use std::sync::Arc;

use agora_domain::{
    Change,
    agents::{AgentDelivery, AgentStockBooks},
    document::{DocumentBody, ListKey},
    stock::{CheckAction, CheckResult, CheckStatus, Reservation, StockBooks, StockCheck, StockFigure, Transfer},
};

use super::worker::{StockWorkError, StockWorker, WorkResult};
use crate::read::{OrderFilter, PAGE_MAX, ReadView};

/// Approximate maximum number of events that are read at once.
const EVENTS_MAX: usize = 2_000;

pub(super) async fn run(worker: StockWorker) -> WorkResult {
    loop {
        while finish_running(&worker).await? {}
        worker.job.leader.node.stock.checks.notified().await;
    }
}

/// Gives all running checks the result of one scan. Returns false if there are none.
async fn finish_running(worker: &StockWorker) -> WorkResult<bool> {
    let view = worker.view()?;
    let running = view.documents::<StockCheck>(CheckStatus::Running.list(), None, PAGE_MAX)?.items;
    if running.is_empty() {
        return Ok(false);
    }
    let scan = StockScan { worker, view };
    let action = match scan.compare().await {
        Ok(result) => {
            if result.diff_count > 0 {
                tracing::error!(
                    event = "stock_differs",
                    differences = result.diff_count,
                    "the stock check has found differences; see /stock/checks"
                );
            }
            CheckAction::Finish(result)
        }
        Err(StockWorkError::Interrupted) => return Err(StockWorkError::Interrupted),
        Err(error) => {
            tracing::error!(%error, "cannot read the rows for a stock check; marking it as failed");
            CheckAction::Fail
        }
    };
    for check in &running {
        worker.perform::<StockCheck>(check, &action).await?;
    }
    Ok(true)
}

struct StockScan<'a> {
    worker: &'a StockWorker,
    view: Arc<ReadView>,
}

impl StockScan<'_> {
    async fn compare(self) -> WorkResult<CheckResult> {
        let mut books = StockBooks::default();
        self.movements(&mut books).await?;
        self.orders(&mut books).await?;
        let reservations = self.documents(Reservation::HELD, &mut books, StockBooks::add_reservation).await?;
        let transfers = self.documents(Transfer::OPEN, &mut books, StockBooks::add_transfer).await?;
        let earlier_repairs = self.documents(CheckStatus::Repaired.list(), &mut (), |(), _: StockCheck| {}).await?;
        self.skus(&mut books).await?;
        let mut result = books.finish();
        self.agents(&mut result).await?;
        (result.checked.reservations, result.checked.transfers) = (reservations, transfers);
        Ok(CheckResult { as_of_index: Some(self.view.index()), earlier_repairs, ..result })
    }

    async fn movements(&self, books: &mut StockBooks) -> WorkResult {
        let (mut after, mut resumed) = (self.view.archived_through()?, None);
        if after > 0 {
            loop {
                let sums = self.worker.read(&self.view, move |view| view.archived_stock(resumed)).await?;
                let Some((last, _)) = sums.last() else { break };
                resumed = Some(*last);
                books.resume(sums);
            }
        }
        loop {
            let items = self.worker.read(&self.view, move |view| view.feed(after, EVENTS_MAX)).await?;
            let Some(last) = items.last() else { return Ok(()) };
            after = last.index;
            for item in &items {
                if let Change::Sku(sku, event) = &item.fact.change {
                    books.add_event(*sku, event);
                }
            }
        }
    }

    async fn orders(&self, books: &mut StockBooks) -> WorkResult {
        let mut after = None;
        loop {
            let read = move |view: &ReadView| view.orders(OrderFilter::default(), after, false, PAGE_MAX);
            let (page, Some(last)) = self.worker.read(&self.view, read).await? else { return Ok(()) };
            after = Some(last);
            books.result.checked.orders += page.items.len() as u64;
            page.items.iter().for_each(|order| books.add_held(StockFigure::Reserved, order.reserved_at()));
        }
    }

    /// Calls `add` with the documents in a list, and returns their number.
    async fn documents<T: DocumentBody, B>(&self, list: ListKey, books: &mut B, add: fn(&mut B, T)) -> WorkResult<u64> {
        let (mut after, mut count) = (None, 0);
        loop {
            let page = self.worker.read(&self.view, move |view| view.documents::<T>(list, after, PAGE_MAX)).await?;
            for document in &page.items {
                add(books, document.read()?);
                (after, count) = (Some(document.id), count + 1);
            }
            if !page.more {
                return Ok(count);
            }
        }
    }

    async fn agents(&self, result: &mut CheckResult) -> WorkResult {
        let (mut books, checked) = (AgentStockBooks::default(), &mut result.checked);
        checked.agent_stocks = self.documents(ListKey::ALL, &mut books, AgentStockBooks::add_stock).await?;
        checked.agent_movements = self.documents(ListKey::ALL, &mut books, AgentStockBooks::add_movement).await?;
        checked.agent_deliveries =
            self.documents(AgentDelivery::OPEN, &mut books, AgentStockBooks::add_open_delivery).await?;
        books.finish(result);
        for difference in result.diffs.iter_mut().filter(|difference| difference.agent_id.is_some()) {
            let id = difference.sku_id;
            let sku = self.worker.read(&self.view, move |view| view.sku(id)).await?;
            difference.sku_code = sku.map(|sku| sku.terms.code.clone()).unwrap_or_default();
        }
        Ok(())
    }

    async fn skus(&self, books: &mut StockBooks) -> WorkResult {
        let mut after = None;
        loop {
            let page = self.worker.read(&self.view, move |view| view.sku_rows(after, PAGE_MAX)).await?;
            let Some(last) = page.items.last() else { return Ok(()) };
            after = Some(last.id);
            page.items.iter().for_each(|sku| books.add_row(sku));
        }
    }
}
