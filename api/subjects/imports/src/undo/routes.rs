//! `…/undo` of imports and of bulk changes: its preview, its start and its conflicts.

use std::collections::BTreeMap;

use agora_actors::{Consistency, ReadView, Shop};
use agora_api_base::{
    access::{auth::Access, identity::read},
    documents::{self, DocumentView, path_id},
    endpoint::{Call, Endpoint, NoBody},
    kinds::Import,
    pacer::Pacer,
    request::{as_sent::SentRequest, headers::Reading},
    response::{
        page::PageView,
        problem::{ApiResult, Code, Problem},
        typed::{Accepted, Json},
    },
    slots::WorkSlots,
};
use agora_domain::{
    catalogue::{BulkChange, ImportPart, JobUndo, UndoStatus},
    document::{DocumentBody, TERMS_LEVEL},
    people::{Actor, Permission},
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;

use super::{conflict::UndoConflict, footprint::Footprint, job::UndoneJob, plan::UndoPlanner};
use crate::imports::access;

/// Maximum number of conflicts that a preview names.
const CONFLICTS_MAX: usize = 1_000;
/// Each preview holds the footprint of a job.
const PREVIEWS: WorkSlots = WorkSlots::new(2);

pub fn endpoints() -> Vec<Endpoint> {
    let of_imports = endpoints_of::<Import>([
        ("/api/v2/imports/{import_id}/undo/preview", "previewImportUndo"),
        ("/api/v2/imports/{import_id}/undo", "undoImport"),
        ("/api/v2/imports/{import_id}/undo/conflicts", "listImportUndoConflicts"),
    ]);
    let of_bulk_changes = endpoints_of::<BulkChange>([
        ("/api/v2/bulk-changes/{bulk_change_id}/undo/preview", "previewBulkChangeUndo"),
        ("/api/v2/bulk-changes/{bulk_change_id}/undo", "undoBulkChange"),
        ("/api/v2/bulk-changes/{bulk_change_id}/undo/conflicts", "listBulkChangeUndoConflicts"),
    ]);
    [of_imports.map(|endpoint| endpoint.or_needs(access::FOR_RECORDS)), of_bulk_changes].concat()
}

/// Each has its path and the name of its operation.
fn endpoints_of<T: DocumentBody>([previewing, starting, listing]: [(&'static str, &'static str); 3]) -> [Endpoint; 3] {
    [
        Endpoint::act(Method::POST, previewing.0, previewing.1, preview)
            .needs(Permission::CatalogWrite)
            .requires(Access::Shop)
            .about("Returns what an undo would remove and restore now, and what it would leave. Changes nothing.")
            .may_fail_with(&[Code::InvalidTransition, Code::NotFound]),
        Endpoint::write(Method::POST, starting.0, starting.1, start::<T>)
            .needs(Permission::CatalogWrite)
            .about("Starts to take back what the job did. Later orders, stock movements and edits stay.")
            .may_fail_with(&[Code::InvalidTransition]),
        Endpoint::get(listing.0, Access::Shop, listing.1, list_conflicts)
            .needs(Permission::CatalogRead)
            .about("Lists what the latest undo has left, and why. The list is kept for 30 days.")
            .reads(&["limit", "cursor"]),
    ]
}

#[derive(Serialize, JsonSchema)]
struct UndoPreview {
    /// What would happen, by the kind of the objects.
    effects: Vec<UndoEffect>,
    /// The first 1,000 objects that would keep something of the job.
    conflicts: Vec<UndoConflict>,
}

#[derive(Default, Serialize, JsonSchema)]
struct UndoEffect {
    /// Such as `product`, `sku`, `category`, `price_list` or `customer`.
    kind: &'static str,
    /// The number that the job has created, and that would be removed.
    removed: u64,
    /// The number that would get all their earlier values back.
    restored: u64,
    /// The number that would keep something of the job.
    conflicts: u64,
}

/// Returns the job in the path, if the caller may read its rows.
fn find(call: &Call, view: &ReadView) -> ApiResult<UndoneJob> {
    if !call.route().contains("{import_id}") {
        return UndoneJob::of(documents::find(view, path_id::<BulkChange>(call)?)?);
    }
    let document = documents::find(view, path_id::<Import>(call)?)?;
    access::check_may_read(call.caller, &document.read()?)?;
    UndoneJob::of(document)
}

/// Returns the job in the path, if the caller could have started it.
async fn find_to_undo(call: &Call) -> ApiResult<(ReadView, UndoneJob)> {
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    call.require_level(TERMS_LEVEL)?;
    let job = find(call, &view)?;

    if job.document.kind == Import::KIND.number {
        let import: Import = job.document.read()?;
        access::check_may_write(call.caller, access::kind_of(&import)?)?;
        if (import.results.stock.sum() > 0 || import.answers.adds_costs) && !call.may(Permission::StockWrite) {
            let detail =
                format!("a file with stock or costs requires the permission {}", Permission::StockWrite.as_str());
            return Err(Problem::new(Code::Forbidden, detail));
        }
    }
    Ok((view, job))
}

async fn start<T: DocumentBody>(call: Call, _: NoBody) -> ApiResult<Accepted<DocumentView<T>>> {
    let (view, job) = find_to_undo(&call).await?;
    let sent = SentRequest::of_content(&call, &view, &job.document.id.0.to_be_bytes())?;
    drop(view);
    if !sent.is_key_used() {
        job.check_can_begin(call.api.shop.now_ms())?;
    }

    let undo = JobUndo {
        status: UndoStatus::Running,
        requested_by: call.requester().actor.to_string(),
        round: job.round() + 1,
        done: 0,
        total: 0,
        conflicts: 0,
        error: None,
    };
    let written = call.write_under(sent.key, job.report(undo, None)).await?;
    Ok(documents::shown(&written)?.at(call.uri.path().trim_end_matches("/undo").to_owned()))
}

async fn preview(call: Call, _: NoBody) -> ApiResult<Json<UndoPreview>> {
    let (view, job) = find_to_undo(&call).await?;
    job.check_can_begin(call.api.shop.now_ms())?;
    let busy = || Problem::new(Code::Overloaded, "other previews are being made: repeat the request");
    let slot = PREVIEWS.try_take(&call.api).ok_or_else(busy)?;

    let shop = call.api.shop.clone();
    let rehearsal = call.api.shop.run_blocking(move || -> ApiResult<Json<UndoPreview>> {
        let _slot = slot;
        Ok(Json::new(&rehearse(&shop, &view, &job)?).read(&view))
    });
    rehearsal.await.map_err(Problem::storage)?
}

fn rehearse(shop: &Shop, view: &ReadView, job: &UndoneJob) -> ApiResult<UndoPreview> {
    let pacer = Pacer::new(shop);
    let mut footprint = Footprint::default();
    footprint.catch_up(view, job, &pacer)?;
    let planner = UndoPlanner::new(shop, view, &footprint, Actor::Shop)?;

    let mut effects: BTreeMap<&str, UndoEffect> = BTreeMap::new();
    let mut conflicts = Vec::new();
    for key in footprint.sequence() {
        pacer.rest();
        let step = planner.plan(key)?;
        let effect = effects.entry(step.kind).or_insert(UndoEffect { kind: step.kind, ..UndoEffect::default() });
        let undone = if step.is_removal { &mut effect.removed } else { &mut effect.restored };
        let has_commands = !step.commands.is_empty();

        let Some(conflict) = step.into_conflict() else {
            *undone += u64::from(has_commands);
            continue;
        };
        effect.conflicts += 1;
        if conflicts.len() < CONFLICTS_MAX {
            conflicts.push(conflict.named(view)?);
        }
    }

    let effects = effects.into_values().filter(|effect| effect.removed + effect.restored + effect.conflicts > 0);
    Ok(UndoPreview { effects: effects.collect(), conflicts })
}

async fn list_conflicts(call: Call) -> ApiResult<Json<PageView<UndoConflict>>> {
    let job = find(&call, &call.view(Reading::One).await?)?;
    documents::page_of::<ImportPart, _>(&call, ImportPart::of(job.conflicts_owner()), |view, part| {
        let ImportPart { data, .. } = part.read()?;
        serde_json::from_str::<UndoConflict>(&data).map_err(Problem::storage)?.named(view).map(Some)
    })
    .await
}
