//! The leader's job for one [`Outlet`].

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use agora_actors::ReadView;
use agora_domain::{
    Document, Uid,
    document::{DocumentKind, DocumentList, DocumentRequest, ListKey},
    feed_cursor::FeedCursor,
    id::PrefixedId,
};
use tokio::{
    task::JoinSet,
    time::{Instant, sleep_until},
};

use super::{
    Outlet,
    rows::{submit, write_groups},
};
use crate::{response::problem::ApiResult, state::ApiState};

/// Interval between writes of the progress, unless the outlet wants one earlier.
const STORE_INTERVAL: Duration = Duration::from_secs(5);
/// Maximum number of workers. Release 0.8 could exceed the limit of a kind by a few.
const WORKERS_MAX: usize = 200;
/// Maximum number of cursors that are checked at once. The webhooks of a shop have up to 250.
const CURSORS_MAX: usize = 2_000;

/// `name` is that of the job, and of the service that answers queries. Other releases know it too.
pub fn start(api: &ApiState, name: &'static str, kind: &'static DocumentKind, outlet: Arc<dyn Outlet>) {
    let served = Arc::clone(&outlet);
    api.shop.serve_as_leader(name, Arc::new(move |query: &[u8], now_ms| served.answer(query, now_ms)));

    let runner = OutletRunner { api: api.clone(), kind, outlet };
    api.shop.start_steady_job(name, move |_| {
        let runner = runner.clone();
        async move { runner.run().await.map_err(|problem| problem.detail.to_string()) }
    });
}

/// Empties the outlet's memory when the job ends, because the next one begins from the rows.
struct OutletLease<'a>(&'a dyn Outlet);

impl Drop for OutletLease<'_> {
    fn drop(&mut self) {
        self.0.retain(&BTreeSet::new());
    }
}

#[derive(Clone)]
struct OutletRunner {
    api: ApiState,
    kind: &'static DocumentKind,
    outlet: Arc<dyn Outlet>,
}

impl OutletRunner {
    async fn run(&self) -> ApiResult<()> {
        // A worker of the previous job may have loaded its progress while it was being aborted.
        self.outlet.retain(&BTreeSet::new());
        let _lease = OutletLease(self.outlet.as_ref());
        let mut changes = self.api.shop.watch_kind(self.kind.number);
        let mut workers = JoinSet::new();
        let mut started = BTreeSet::new();
        let mut store_at = Instant::now() + STORE_INTERVAL;
        let mut may_have_orphans = true;
        loop {
            for id in self.listed()? {
                if started.insert(id) {
                    let runner = self.clone();
                    workers.spawn(async move {
                        let result = runner.work(id).await;
                        (id, result.inspect_err(|problem| runner.outlet.note_failure(&runner.api, id, problem)))
                    });
                }
            }
            tokio::select! {
                biased;
                () = self.outlet.store_wanted() => {}
                () = sleep_until(store_at) => {}
                () = changes.changed() => continue,
            }

            // Workers are replaced only here, between two writes, so that they load what was stored.
            while let Some(Ok((id, result))) = workers.try_join_next() {
                if let Err(problem) = result {
                    let outlet = format!("{}{id}", self.kind.id_prefix);
                    tracing::warn!(outlet, error = %problem.detail, "the worker of an outlet failed; beginning again");
                }
                started.remove(&id);
                self.outlet.discard(id);
                self.outlet.retain(&self.listed()?);
                may_have_orphans = true;
            }

            self.outlet.store(&self.api).await?;
            may_have_orphans = may_have_orphans && self.remove_orphans().await?;
            store_at = Instant::now() + STORE_INTERVAL;
        }
    }

    fn listed(&self) -> ApiResult<BTreeSet<Uid>> {
        let view = self.api.shop.read_local()?;
        // The only document of a kind is in no list.
        if let Some(only) = view.document_of_kind(self.kind.number, self.kind.only_id())? {
            return Ok([only.id].into());
        }

        let all = DocumentList { kind: self.kind.number, key: ListKey::ALL };
        Ok(view.ids_in_list(all, None, false).take(WORKERS_MAX).collect::<Result<_, _>>()?)
    }

    fn document(&self, id: Uid) -> ApiResult<Option<Document>> {
        Ok(self.api.shop.read_local()?.document_of_kind(self.kind.number, id)?)
    }

    /// Returns when the document has been deleted.
    async fn work(&self, id: Uid) -> ApiResult<()> {
        let mut worker = {
            let view = self.api.shop.read_local()?;
            let Some(document) = view.document_of_kind(self.kind.number, id)? else { return Ok(()) };
            self.outlet.load(&self.api, &view, &document)?
        };

        while let Some(document) = self.document(id)? {
            let change = tokio::select! {
                biased;
                changed = self.wait_for_change(&document) => changed.map(|()| None),
                change = worker.deliver(&document) => change.map(Some),
            };
            if let Some(change) = change? {
                // It is rejected if a person has changed the document meanwhile.
                submit(&self.api, change.if_version(document.version).into()).await?;
            }
        }
        Ok(())
    }

    async fn wait_for_change(&self, known: &Document) -> ApiResult<()> {
        let mut changes = self.api.shop.watch_document(known.id);
        while self.document(known.id)?.is_some_and(|document| document.version == known.version) {
            changes.changed().await;
        }
        Ok(())
    }

    /// Removes some of the rows that deleted documents have left, and returns whether there were any.
    async fn remove_orphans(&self) -> ApiResult<bool> {
        let mut removals = self.orphaned_cursors(&self.api.shop.read_local()?)?;
        removals.extend(self.outlet.orphans(&self.api.shop.read_local()?)?);

        let has_found = !removals.is_empty();
        write_groups(&self.api, removals.into_iter().map(|removal| vec![removal]).collect()).await?;
        Ok(has_found)
    }

    /// A cursor belongs to a document if its name, up to the first colon, is the document's id.
    fn orphaned_cursors(&self, view: &ReadView) -> ApiResult<Vec<DocumentRequest>> {
        let mut removals = Vec::new();
        for id in view.document_ids::<FeedCursor>(ListKey::ALL, None, false).take(CURSORS_MAX) {
            let id = id?.uid();
            if let Some(cursor) = view.content::<FeedCursor>(id)?
                && let Some(name) = cursor.consumer.strip_prefix(self.kind.id_prefix)
                && let Some(Ok(owner)) = name.split(':').next().map(str::parse)
                && view.document_of_kind(self.kind.number, owner)?.is_none()
            {
                removals.push(DocumentRequest::remove::<FeedCursor>(id));
            }
        }
        Ok(removals)
    }
}
