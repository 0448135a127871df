//! The messages that the steps of automations send. The detail of each is the position of its step in the run.

use agora_actors::ReadView;
use agora_api_base::{
    kinds::{Notification, Scene},
    response::problem::ApiResult,
    shared::buyers::mail_consent::MailConsent,
};
use agora_domain::{
    AccountId, DocumentEvent, Uid,
    automations::{AutomationAction, AutomationRun},
    buyers::Customer,
    document::{DocumentId, state::parse_body},
    id::PrefixedId,
    messages::Medium,
    pricing::{Coupon, CouponStatus},
};
use agora_language::Language;

use crate::templates::{Variables, default_text};

pub fn messages(
    view: &ReadView,
    id: Uid,
    event: &DocumentEvent,
    draft: &dyn Fn(Scene) -> Notification,
) -> ApiResult<Vec<Notification>> {
    let DocumentEvent::Written { body, .. } = event else { return Ok(Vec::new()) };
    let run: AutomationRun = parse_body(id, body)?;

    let mut all = Vec::new();
    for (position, step) in run.new_steps() {
        let addressed = match step.action {
            AutomationAction::MessageStaff => draft(Scene::AutomationStaff),
            AutomationAction::MessageBuyer => {
                let Some(order) = view.order(run.order_id)? else { continue };
                Notification { customer_id: Some(order.account), ..draft(Scene::AutomationBuyer) }
            }
            AutomationAction::RequestReview => match view.order(run.order_id)? {
                Some(order)
                    if !order.is_sale_undone() && view.awaits_review(&order, run.steps[position].at.ms())? =>
                {
                    Notification { customer_id: Some(order.account), ..draft(Scene::ReviewRequest) }
                }
                _ => continue,
            },
            _ => continue,
        };
        all.push(Notification {
            order_id: Some(run.order_id),
            about_id: Some(DocumentId::<AutomationRun>::from(id).to_string()),
            detail: Some(position.to_string()),
            ..addressed
        });
    }
    Ok(all)
}

/// Returns a buyer's decision about marketing by e-mail or SMS. Anybody can register with an address and agree.
fn consent_of(view: &ReadView, buyer: AccountId, medium: Medium) -> ApiResult<Option<bool>> {
    let Some(customer) = view.content::<Customer>(buyer.0)? else { return Ok(None) };
    let Some(email) = customer.email.as_ref().filter(|_| medium == Medium::Email) else {
        return Ok(customer.accepts_sms_marketing.filter(|_| medium == Medium::Sms));
    };

    let consent = MailConsent::of(view, email)?;
    if consent.is_declined() || customer.accepts_marketing == Some(false) {
        return Ok(Some(false));
    }
    let has_agreed = customer.accepts_marketing.is_some() && (customer.is_known_to_shop() || customer.is_guest());
    Ok((has_agreed || consent.is_confirmed()).then_some(true))
}

/// Whether a message offers a coupon through a medium in which its buyer has declined marketing.
pub fn is_declined_offer(view: &ReadView, message: &Notification) -> ApiResult<bool> {
    let Some(buyer) = message.customer_id.filter(|_| message.scene == Scene::AutomationBuyer) else { return Ok(false) };
    let consent = consent_of(view, buyer, message.medium)?;

    let id = message.about_id.as_deref().and_then(|id| DocumentId::<AutomationRun>::parse_prefixed(id).ok());
    let Some(id) = id.filter(|_| consent == Some(false)) else { return Ok(false) };

    let position = position_of(message).unwrap_or(0);
    let has_coupon = |run: AutomationRun| run.steps.iter().take(position).any(|taken| taken.coupon_id.is_some());
    Ok(view.content::<AutomationRun>(id.uid())?.is_some_and(has_coupon))
}

/// Whether a message requests a review that its buyer has declined, or lacks a consent that the shop requires.
pub fn is_unwanted_request(view: &ReadView, message: &Notification) -> ApiResult<bool> {
    let Some(buyer) = message.customer_id.filter(|_| message.scene == Scene::ReviewRequest) else { return Ok(false) };
    let needs_consent =
        matches!(message.medium, Medium::Email | Medium::Sms) && view.review_settings()?.requests_need_consent;
    Ok(!consent_of(view, buyer, message.medium)?.unwrap_or(!needs_consent))
}

fn position_of(message: &Notification) -> Option<usize> {
    message.detail.as_deref()?.parse().ok()
}

pub fn with_step(
    view: &ReadView,
    message: &Notification,
    run: &AutomationRun,
    language: &Language,
    mut facts: Variables,
) -> ApiResult<Option<Variables>> {
    let position = position_of(message);
    let Some((taken, earlier)) = position.and_then(|at| run.steps.get(..=at)?.split_last()) else { return Ok(None) };
    let step = &taken.step;

    (facts.title, facts.note) = step.message_in(language.id.tag());
    facts.is_of_automation = true;

    let is_to_buyer = message.scene == Scene::AutomationBuyer;
    if let Some(order) = facts.order.as_mut().filter(|_| is_to_buyer) {
        order.fields.retain(|entry| entry.is_public);
    }

    // Anybody who knows the code of a guest's coupon can use it.
    for id in earlier.iter().filter_map(|taken| taken.coupon_id).filter(|_| is_to_buyer) {
        if let Some(coupon) = view.content::<Coupon>(id.uid())? {
            let coupon = view.revoked_if_unearned(coupon)?;
            if coupon.status == CouponStatus::Revoked {
                return Ok(None);
            }

            facts.note.push('\n');
            facts.note.push_str(&default_text(language, "words", "coupon_code").replace("{{code}}", &coupon.code));
        }
    }
    Ok(Some(facts))
}
