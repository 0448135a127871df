//! `/cluster/feed-retention`: the time for which the nodes keep events, and the state of their archive.

pub mod kind;

use std::time::Duration;

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    documents::row_steps::run_as,
    endpoint::{Call, Endpoint, OptionalBody, Valid},
    prometheus::MetricsPage,
    request::{
        checked_body::{ValidFields, apply},
        headers::Reading,
        inputs::GivenSpan,
    },
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        time::Time,
        typed::Json,
    },
    state::ApiState,
};
use agora_domain::{
    document::{DocumentBody, DocumentRequest},
    people::Permission,
    time::{DAY_MS, TimeSpan},
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use self::kind::FeedRetention;
use super::{
    feed_trimmer::{FeedTrimmer, SERVICE, TrimProgress, settings},
    state::{BackupTask, blocking, opened, problem},
};

const PATH: &str = "/api/v2/cluster/feed-retention";
const KEEP_MS_MAX: u64 = 3_650 * DAY_MS.unsigned_abs();
const LEADER_TIMEOUT: Duration = Duration::from_secs(2);

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Admin, "getFeedRetention", read)
            .needs(Permission::ClusterRead)
            .about("Returns how long the nodes keep events, and how far these are archived."),
        Endpoint::act(Method::PUT, PATH, "setFeedRetention", set)
            .needs(Permission::ClusterWrite)
            .about("Sets the age at which events move from the nodes to the backup store.")
            .may_fail_with(&[Code::BackupRefused]),
        Endpoint::act(Method::POST, "/api/v2/cluster/feed-retention/check", "checkFeedArchive", check)
            .needs(Permission::ClusterWrite)
            .about("Finds the archived events that the backup store lacks, and accepts their loss on request.")
            .may_fail_with(&[Code::BackupRefused]),
    ]
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let is_stuck = api.part::<FeedTrimmer>().0.lock().is_stuck;
    page.gauge("agora_feed_retention_stuck", "1 on a leader that cannot archive old events.", is_stuck.into());
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("required" = ["keep"]))]
struct NewFeedRetention {
    // Required, so that an empty body turns nothing off.
    #[serde(deserialize_with = "Option::deserialize")]
    keep: Option<GivenSpan<1_000, KEEP_MS_MAX>>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewFeedArchiveCheck {
    /// The first log index.
    from_index: Option<u64>,
    /// The last log index.
    through_index: Option<u64>,
    /// The number of `missing` segments, to continue without them. This cannot be undone.
    accept_loss_of: Option<usize>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "FeedRetention")]
struct RetentionView {
    #[serde(flatten)]
    settings: FeedRetention,
    /// `CURRENT` if nothing is due, `WAITING` for a consumer, `FAILING` with a `problem`.
    #[schemars(extend("enum" = ["OFF", "CURRENT", "MOVING", "WAITING", "FAILING"]))]
    status: &'static str,
    /// The id of a webhook or a sink, `notifier`, `invoicer` or `log_archive`.
    waiting_for: Option<String>,
    /// The reason why the last attempt has failed.
    problem: Option<String>,
    /// The last log index that this node has applied.
    head_index: u64,
    /// The log index up to which events are only in the store; 0 if none is.
    archived_through_index: u64,
    /// The time of that entry.
    archived_through_time: Option<Time>,
    /// The number of archived log entries.
    archived_entries: u64,
    /// Their size before compression.
    archived_bytes: u64,
    /// The number of objects that hold them.
    segments: u64,
    /// The runs of entries whose loss was accepted, oldest first.
    lost: Vec<FeedGapView>,
}

#[derive(Serialize, JsonSchema)]
struct FeedArchiveCheck {
    /// The first 1,000 segments that the store lacks, or that are altered.
    missing: Vec<FeedGapView>,
    /// Whether this request has accepted their loss.
    accepted: bool,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "FeedGap")]
struct FeedGapView {
    /// The first log index.
    from_index: u64,
    /// The last log index.
    through_index: u64,
    /// The time of the last entry.
    through_time: Time,
    /// Only in `lost`: true if the loss is a part of the index of these entries.
    #[serde(skip_serializing_if = "Option::is_none")]
    index_only: Option<bool>,
}

fn gap_view(from_index: u64, through_index: u64, last_ms: i64) -> FeedGapView {
    FeedGapView { from_index, through_index, through_time: Time(last_ms), index_only: None }
}

async fn check(
    call: Call,
    OptionalBody(given): OptionalBody<NewFeedArchiveCheck>,
) -> ApiResult<Json<FeedArchiveCheck>> {
    let NewFeedArchiveCheck { from_index, through_index, accept_loss_of } = given;
    let indexes = from_index.unwrap_or(0)..=through_index.unwrap_or(u64::MAX);
    if indexes.is_empty() {
        return Err(Problem::invalid(FieldError::body(
            "/through_index",
            "OUT_OF_RANGE",
            "must not be below from_index",
        )));
    }
    let missing = blocking(&call.api, BackupTask::Checking, move |node| {
        node.library().store()?.missing_feed(node, indexes, &|| node.pace())
    })
    .await?;
    let found = missing.len();
    if let Some(named) = accept_loss_of.filter(|named| *named != found) {
        let detail = format!("accept_loss_of is {named}, but the number of missing segments is {found}: check again");
        return Err(Problem::new(Code::BackupRefused, detail));
    }
    let listed = missing.iter().map(|one| gap_view(one.first, one.last, one.last_ms)).collect();
    let accepted = accept_loss_of.is_some() && found > 0;
    if accepted {
        run_as(&call.api, call.requester(), missing, |missing, view| Ok((Some(view.plan_loss(missing)?), true)))
            .await?;
        tracing::warn!(segments = found, "archived events are accepted as lost; continuing without them");
    }
    Ok(Json::new(&FeedArchiveCheck { missing: listed, accepted }))
}

async fn read(call: Call) -> ApiResult<Json<RetentionView>> {
    let rows = call.view(Reading::One).await?;
    Ok(show(&call.api, &rows, settings(&rows)?.keep).await?.read(&rows))
}

async fn set(call: Call, Valid(given): Valid<NewFeedRetention>) -> ApiResult<Json<RetentionView>> {
    let keep = given.keep;
    if keep.is_some() {
        opened(&call.api).library.store().map_err(problem)?;
    }
    let written = call.write_once(DocumentRequest::put(FeedRetention::KIND.only_id(), &FeedRetention { keep })).await?;
    Ok(show(&call.api, &call.api.shop.read_local()?, keep).await?.written_at(written.index, false))
}

async fn progress(api: &ApiState) -> TrimProgress {
    let reply = api.shop.ask_leader(SERVICE, &[], Instant::now() + LEADER_TIMEOUT).await;
    let silent = || TrimProgress { problem: Some("the leader does not respond".into()), ..TrimProgress::default() };
    reply.ok().and_then(|reply| serde_json::from_slice(&reply).ok()).unwrap_or_else(silent)
}

async fn show(api: &ApiState, rows: &ReadView, keep: Option<TimeSpan>) -> ApiResult<Json<RetentionView>> {
    let progress = if keep.is_some() { progress(api).await } else { TrimProgress::default() };
    let status = match &progress {
        _ if keep.is_none() => "OFF",
        TrimProgress { problem: Some(_), .. } => "FAILING",
        TrimProgress { is_moving: true, .. } => "MOVING",
        TrimProgress { waiting_for: Some(_), .. } => "WAITING",
        TrimProgress { .. } => "CURRENT",
    };
    let (archive, mut lost) = (rows.archive()?, Vec::new());
    if let Some(through) = rows.lists_lost_through()?
        && let Some(end) = rows.segment_after(through - 1)?
    {
        lost.push(FeedGapView { index_only: Some(true), ..gap_view(archive.first, end.last, end.last_ms) });
    }
    for gap in rows.gaps()? {
        lost.extend(rows.segment_after(gap.end() - 1)?.map(|end| gap_view(*gap.start(), end.last, end.last_ms)));
    }
    let body = RetentionView {
        settings: FeedRetention { keep },
        status,
        waiting_for: progress.waiting_for,
        problem: progress.problem,
        head_index: rows.index(),
        archived_through_index: archive.last,
        archived_through_time: (archive.last > 0).then_some(Time(archive.last_ms)),
        archived_entries: archive.entries,
        archived_bytes: archive.bytes,
        segments: archive.segments,
        lost,
    };
    Ok(Json::new(&body))
}
