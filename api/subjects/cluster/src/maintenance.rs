//! Maintenance windows. The client names a window, so a repeated request makes no second one.

use std::collections::BTreeMap;

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, JsonBody, maintenance::PublicWindow, written_document},
    prometheus::MetricsPage,
    request::{
        check::Check,
        headers::Reading,
        inputs::{GivenSpan, GivenTime, Label},
        parameters::like,
    },
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        typed::Json,
    },
    state::ApiState,
};
use agora_domain::{
    ErrorText,
    document::{DocumentBody, DocumentRequest},
    form,
    people::Permission,
    shop::{MaintenanceAction, MaintenancePlan, MaintenanceWindow, ShopLanguage},
    time::Timestamp,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize};

const ONE: &str = "/api/v2/cluster/maintenance/{name}";
const NAME_BYTES_MAX: usize = 40;
const REASON_CHARS_MAX: usize = 200;
/// A longer window is more likely a wrong date.
const DURATION_MS_MAX: u64 = 7 * 24 * 3_600_000;

pub fn endpoints() -> Vec<Endpoint> {
    let writes = [
        Endpoint::act(Method::PUT, ONE, "setMaintenance", set)
            .about("Begins or plans maintenance, or changes the window with this name."),
        Endpoint::act(Method::DELETE, ONE, "endMaintenance", end).about("Ends a window, or cancels a planned one."),
    ];
    let writes = writes.map(|write| {
        write
            .needs(Permission::ClusterWrite)
            // Who has it can close the shop anyway.
            .or_needs(&[Permission::SettingsWrite])
            .describes(|_| Some(like("new-disks", "A name of your choice: up to 40 letters, digits, `-` and `_`.")))
            .may_fail_with(&[Code::NotFound, Code::LimitExceeded])
    });
    let reads = [
        Endpoint::get("/api/v2/cluster/maintenance", Access::Admin, "getMaintenancePlan", read)
            .needs(Permission::ClusterRead)
            .about("Returns the past, active and planned maintenance windows."),
        Endpoint::get("/api/v2/storefront/maintenance", Access::Public, "getMaintenanceNotices", notices)
            .about("Returns the active and planned maintenance as this node knows it, also without a quorum."),
    ];
    reads.into_iter().chain(writes).collect()
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let now_ms = api.shop.now_ms();
    let overdue_ms = api.shop.maintenance().active(now_ms).map(|window| now_ms - window.ends_at.ms());
    page.gauge("agora_maintenance", "1 during a maintenance window.", u64::from(overdue_ms.is_some()));
    let overdue_s = overdue_ms.unwrap_or(0).max(0).unsigned_abs() / 1_000;
    page.gauge("agora_maintenance_overdue_seconds", "Time since the expected end of active maintenance.", overdue_s);
}

#[derive(Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "MaintenancePlan")]
pub struct ListedWindows {
    /// At most 20, by their start. The oldest past one makes room for a new one.
    #[serde(deserialize_with = "ignoring_unknown_fields")]
    pub windows: Vec<MaintenanceWindow>,
    /// The time of the node that responds.
    pub as_of_time: Timestamp,
}

/// A stored window rejects the fields of later releases. A flattened one never receives them.
fn ignoring_unknown_fields<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<MaintenanceWindow>, D::Error> {
    #[derive(Deserialize)]
    struct KnownFields {
        #[serde(flatten)]
        window: MaintenanceWindow,
    }

    Ok(Vec::<KnownFields>::deserialize(deserializer)?.into_iter().map(|known| known.window).collect())
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct MaintenanceNotices {
    /// The active window with the latest expected end.
    pub active: Option<PublicWindow>,
    /// The windows that have not begun, the next one first.
    pub planned: Vec<PublicWindow>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewMaintenanceWindow {
    /// Plain text that buyers see.
    reason: Label<REASON_CHARS_MAX>,
    /// The reason in other languages, by their tags, such as `de`.
    #[serde(default)]
    translations: BTreeMap<String, Label<REASON_CHARS_MAX>>,
    /// From when the writes of buyers and programs are refused. Default: now.
    starts_at: Option<GivenTime>,
    /// The expected time from `starts_at`, such as `30m`.
    duration: GivenSpan<1_000, DURATION_MS_MAX>,
    /// Whether it continues after its expected end, until somebody ends it.
    #[serde(default)]
    #[schemars(transform = form::optional)]
    until_ended: bool,
}

impl NewMaintenanceWindow {
    fn checked(self, name: &str, now: Timestamp, known: &[ShopLanguage]) -> ApiResult<MaintenanceWindow> {
        let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
        if !is_plain || name.len() > NAME_BYTES_MAX {
            let message =
                ErrorText::new("must have at most {max} characters of A-Z a-z 0-9 - _").with("max", NAME_BYTES_MAX);
            return Err(Problem::invalid(FieldError::parameter("name", "INVALID", message)));
        }
        let (mut check, mut translations) = (Check::default(), BTreeMap::new());
        let reason = check.label(format_args!("/reason"), self.reason.0.trim(), REASON_CHARS_MAX).unwrap_or_default();
        for (given, text) in &self.translations {
            let Some(language) = ShopLanguage::nearest(given, known.iter().copied()) else {
                check.language(format_args!("/translations"), "INVALID", given, known);
                break;
            };
            let tag = language.tag();
            let text = check.label(format_args!("/translations/{tag}"), text.0.trim(), REASON_CHARS_MAX);
            translations.insert(tag.to_owned(), text.unwrap_or_default());
        }
        let starts_at = check.value("/starts_at", self.starts_at).unwrap_or(now);
        let duration = check.read("/duration", self.duration);
        let ends_at = duration.map(|span| Timestamp::clamped(starts_at.ms().saturating_add_unsigned(span.ms)));
        if ends_at.is_some_and(|end| end <= now) {
            // Advising a later start would make an operator end an overdue window by mistake.
            let message = ErrorText::new("must reach from the start, {starts_at}, beyond the present, {now}");
            check.wrong("/duration", "OUT_OF_RANGE", message.with("starts_at", starts_at).with("now", now));
        }
        let (name, ends_at, until_ended) = (name.to_owned(), check.done(ends_at)?, self.until_ended);
        Ok(MaintenanceWindow { name, reason, translations, starts_at, ends_at, until_ended })
    }
}

fn now(call: &Call) -> Timestamp {
    Timestamp::clamped(call.api.shop.now_ms())
}

fn show(call: &Call, plan: MaintenancePlan) -> Json<ListedWindows> {
    Json::sorted(&ListedWindows { windows: plan.windows, as_of_time: now(call) })
}

async fn read(call: Call) -> ApiResult<Json<ListedWindows>> {
    let rows = call.view(Reading::One).await?;
    let plan: MaintenancePlan = rows.content(MaintenancePlan::KIND.only_id())?.unwrap_or_default();
    Ok(show(&call, plan).read(&rows))
}

async fn notices(call: Call) -> ApiResult<Json<MaintenanceNotices>> {
    let plan = call.api.shop.maintenance();
    let now_ms = call.api.shop.now_ms();
    let planned = plan.planned(now_ms).map(Into::into).collect();
    Ok(Json::new(&MaintenanceNotices { active: plan.active(now_ms).map(Into::into), planned }))
}

async fn set(call: Call, JsonBody(given): JsonBody<NewMaintenanceWindow>) -> ApiResult<Json<ListedWindows>> {
    let named: Vec<_> = given.translations.keys().filter_map(|tag| ShopLanguage::parse(tag)).collect();
    let known = call.storable_languages(&named).await?;
    let now = now(&call);
    perform(&call, MaintenanceAction::Set { window: given.checked(call.param("name"), now, &known)?, now }).await
}

async fn end(call: Call) -> ApiResult<Json<ListedWindows>> {
    perform(&call, MaintenanceAction::End { name: call.param("name").to_owned(), now: now(&call) }).await
}

async fn perform(call: &Call, action: MaintenanceAction) -> ApiResult<Json<ListedWindows>> {
    let request = DocumentRequest::perform::<MaintenancePlan>(MaintenancePlan::KIND.only_id(), &action);
    let written = call.write_once(request).await?;
    let plan: MaintenancePlan = written_document(&written)?.read()?;
    Ok(show(call, plan).written_at(written.index, false))
}
