//! Finds the reasons why an automation cannot work, before an order meets them.

use agora_actors::ReadView;
use agora_api_base::{
    access::mail_links::sends_mail,
    kinds::{ChannelStatus, NotificationChannel, NotificationTemplate, Scene, Webhook, WebhookStatus},
    paused::PausedWork,
    prometheus::MetricsPage,
    response::{problem::ApiResult, text::Trace},
    state::ApiState,
};
use agora_domain::{
    automations::{Automation, AutomationAction, AutomationRun, AutomationStep},
    document::{DocumentRequest, ListKey},
    id::PrefixedId,
    messages::Medium,
    people::Permission,
    pricing::CouponBatch,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

/// Number of failed runs at which the metric stops counting.
const COUNTED_MAX: usize = 1_000;

#[derive(Clone, Copy, Serialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum AutomationObstacle {
    AccessLost,
    Restored,
    NoChannel,
    NoTemplate,
    NoWebhook,
    NoCoupons,
    ReviewsOff,
}

pub fn obstacle_of(api: &ApiState, view: &ReadView, automation: &Automation) -> ApiResult<Option<AutomationObstacle>> {
    let now_ms = api.shop.now_ms();
    if !automation.is_active() {
        return Ok(None);
    }
    if !view.has_manager(&automation.managed_by, &automation.permissions, now_ms)? {
        return Ok(Some(AutomationObstacle::AccessLost));
    }
    if api.lineage().is_some_and(|lineage| automation.awaits_resumption(lineage)) {
        return Ok(Some(AutomationObstacle::Restored));
    }
    if automation.is_about_carts() {
        return Ok((!sends_mail(api, view)?).then_some(AutomationObstacle::NoChannel));
    }

    automation.steps.iter().find_map(|step| of_step(api, view, step, now_ms).transpose()).transpose()
}

fn of_step(
    api: &ApiState,
    view: &ReadView,
    step: &AutomationStep,
    now_ms: i64,
) -> ApiResult<Option<AutomationObstacle>> {
    if let Some(id) = step.webhook() {
        let receives =
            |one: Webhook| one.status != WebhookStatus::Disabled && one.permissions.contains(&Permission::OrdersRead);
        return Ok((!view.content(id)?.is_some_and(receives)).then_some(AutomationObstacle::NoWebhook));
    }
    if let Some(id) = step.batch_id.map(PrefixedId::uid) {
        let has_coupons = |batch: CouponBatch| {
            batch.check_claim(id, None, now_ms, |quota| view.quota_used(quota).unwrap_or(0)).is_ok()
        };
        return Ok((!view.content(id)?.is_some_and(has_coupons)).then_some(AutomationObstacle::NoCoupons));
    }
    match step.action {
        AutomationAction::MessageStaff => of_message(api, view, Scene::AutomationStaff),
        AutomationAction::RequestReview if !view.review_settings()?.enabled => Ok(Some(AutomationObstacle::ReviewsOff)),
        AutomationAction::RequestReview => of_message(api, view, Scene::ReviewRequest),
        AutomationAction::MessageBuyer => of_message(api, view, Scene::AutomationBuyer),
        _ => Ok(None),
    }
}

fn of_message(api: &ApiState, view: &ReadView, scene: Scene) -> ApiResult<Option<AutomationObstacle>> {
    let channels = view.documents::<NotificationChannel>(ListKey::ALL, None, NotificationChannel::CHANNELS_MAX)?;
    let mut is_delivered = false;
    for document in channels.items {
        let channel: NotificationChannel = document.read()?;
        if channel.status != ChannelStatus::Active {
            continue;
        }
        if channel.carries(scene)
            && channel.service.needs_template()
            && !has_template(api, view, scene, channel.medium)?
        {
            return Ok(Some(AutomationObstacle::NoTemplate));
        }

        // Staff have an inbox while any channel is active.
        is_delivered |= scene == Scene::AutomationStaff || channel.carries(scene);
    }
    Ok((!is_delivered).then_some(AutomationObstacle::NoChannel))
}

/// An approved template of any language serves all that have none. A language's own text must be approved too.
fn has_template(api: &ApiState, view: &ReadView, scene: Scene, medium: Medium) -> ApiResult<bool> {
    let languages = api.languages();
    let mut templates: Vec<NotificationTemplate> = Vec::new();
    for language in languages.ids() {
        let code = NotificationTemplate::code_of(scene, medium, language);
        if let Some(document) = view.document_by_code::<NotificationTemplate>(&code)? {
            templates.push(document.read()?);
        }
    }
    Ok(!templates.is_empty() && templates.iter().all(|template| template.provider_template_id.is_some()))
}

/// A resumed automation keeps its manager, so it gains no permission.
pub fn paused(view: &ReadView, lineage: u128) -> ApiResult<Vec<PausedWork>> {
    let mut all = Vec::new();
    for id in view.document_ids::<Automation>(ListKey::ALL, None, false) {
        let id = id?.uid();
        if let Some(automation) = view.content::<Automation>(id)?.filter(|one| one.awaits_resumption(lineage)) {
            let patch = DocumentRequest::patch::<Automation>(id, &json!({"lineage": Trace(lineage).to_string()}));
            all.push(PausedWork::resumed_by::<Automation>(id, automation.name, patch));
        }
    }
    Ok(all)
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let Ok(view) = api.shop.read_local() else { return };
    let Ok(rules) = api.shop.rules() else { return };

    let failed = view.document_ids::<AutomationRun>(AutomationRun::FAILED, None, false).take(COUNTED_MAX).count();
    let blocked = rules.automations.values().filter(|one| matches!(obstacle_of(api, &view, one), Ok(Some(_)))).count();
    let help = "Failed runs that wait for staff, and active automations that cannot work.";
    page.gauge("agora_automation_failures", help, (failed + blocked) as u64);
}
