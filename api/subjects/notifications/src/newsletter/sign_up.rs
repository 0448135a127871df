//! Double opt-in. A request stores only its e-mail, whose `detail` has the sender's network address and
//! the wording, on separate lines. The link names that e-mail, and works for as long as the log keeps it.
//!
//! Every request has the same response, so nobody learns who has subscribed.

use std::time::Duration;

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::identity::read,
    documents::create_once,
    endpoint::{Call, Endpoint, Later, SentBody},
    kinds::{Notification, Scene},
    request::{
        body::Nothing,
        checked_body::{ValidFields, apply},
        inputs::BuyerEmail,
    },
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Accepted,
    },
    shared::buyers::{
        language::accepted_language,
        mail_consent::{MailConsent, offers_newsletter},
    },
    state::ApiState,
};
use agora_domain::{
    Uid,
    buyers::{ConsentProof, Customer, Subscriber, SubscriberStatus},
    id::PrefixedId,
    messages::Medium,
    shop::ShopLanguage,
    time::{DAY_MS, HOUR_MS, Timestamp},
};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::templates::{Variables, render};

const TOKEN_PURPOSE: &str = "newsletter confirmation";
/// Maximum number of unanswered e-mails to one mailbox in the log of messages, which has 30 days.
const UNANSWERED_MAX: u128 = 3;
/// Maximum number of e-mails in an hour, so that requests from many networks cannot get the shop's
/// mail server blocked.
const PER_HOUR_MAX: usize = 1_000;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::sign_in("/api/v2/subscribers", "requestSubscription", request)
            .about("Sends an address the link with which its owner subscribes to the newsletter.")
            .may_fail_with(&[Code::MailUnavailable]),
        Endpoint::sign_in("/api/v2/subscribers/confirm", "confirmSubscription", confirm)
            .about("Subscribes the address that was sent this link, and stores the proof.")
            .may_fail_with(&[Code::LinkExpired]),
    ]
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct SubscriptionRequest {
    /// The address that gets the e-mail, in the language of `Accept-Language`.
    email: BuyerEmail,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct SubscriptionConfirmation {
    /// The text after `#subscribe=` in the e-mail.
    token: String,
}

async fn request(mut call: Call, sent: Later<SentBody<SubscriptionRequest>>) -> ApiResult<Accepted<Nothing>> {
    call.count_write()?;
    let email = sent.receive(&mut call).await?.valid()?.email;
    call.count_restock_request()?;

    let view = read(&call.api, Consistency::Linearizable, None).await?;
    check_available(&call.api, &view)?;
    let mail = mail_for(&call, &view, MailConsent::of(&view, &email)?)?;
    drop(view);

    if let Some(mail) = mail {
        create_once(&call, &mail).await?;
    }
    Ok(crate::empty_reply())
}

fn check_available(api: &ApiState, view: &ReadView) -> ApiResult<()> {
    if !offers_newsletter(api, view)? {
        let detail = "this shop needs /config/newsletter enabled, the setting public_url, and an active e-mail channel";
        return Err(Problem::new(Code::MailUnavailable, detail));
    }

    let mut latest = view.document_ids::<Notification>(Notification::of_scene(Scene::NewsletterConfirm), None, true);
    let oldest = latest.nth(PER_HOUR_MAX - 1).transpose()?;
    let returns = view.time_returns()?;
    if oldest.is_some_and(|id| api.shop.now_ms() - returns.id_ms(id.uid()) < HOUR_MS) {
        let detail = "too many addresses have signed up in this hour: try again later";
        return Err(Problem::new(Code::RateLimited, detail).after(Duration::from_secs(600)));
    }
    Ok(())
}

fn mail_for(call: &Call, view: &ReadView, consent: MailConsent) -> ApiResult<Option<Notification>> {
    let api = &call.api;
    let code = free_code(api, view, &consent)?.filter(|_| !consent.is_subscribed());
    let Some((code, lineage)) = code.zip(api.lineage()) else { return Ok(None) };

    let language = accepted_language(call)?.unwrap_or(api.shop.rules()?.languages.own);
    let wording = render(api, view, Scene::NewsletterConfirm, Medium::Email, language, &Variables::default())?.text;
    Ok(Some(Notification {
        address: Some(consent.email),
        language: Some(language),
        detail: Some(format!("{}\n{wording}", sender_of(call))),
        code: Some(code),
        ..Notification::new(Scene::NewsletterConfirm, Medium::Email, lineage, api.shop.now_ms())
    }))
}

/// Returns the code of the next e-mail, unless the mailbox has had one within a day, or too many.
/// Simultaneous requests choose the same code, so only one of them is stored.
fn free_code(api: &ApiState, view: &ReadView, consent: &MailConsent) -> ApiResult<Option<String>> {
    let decided_index = consent.subscriber.as_ref().map_or(0, |(document, _)| document.index);
    let name = format!("{TOKEN_PURPOSE}:{} {decided_index}", Customer::mailbox(&consent.email));

    let mut free = None;
    for number in 0..UNANSWERED_MAX {
        let code = Uid::hash_of(&api.tokens.mark(&name, number)).to_string();
        match view.document_by_code::<Notification>(&code)? {
            Some(sent) if api.shop.now_ms() - sent.created_ms < DAY_MS => return Ok(None),
            Some(_) => {}
            None => free = Some(code),
        }
    }
    Ok(free)
}

fn sender_of(call: &Call) -> String {
    call.address.map(|address| address.to_string()).unwrap_or_default()
}

pub fn variables(
    api: &ApiState,
    view: &ReadView,
    message: &Notification,
    language: ShopLanguage,
) -> ApiResult<Option<Variables>> {
    let stored = view.document_by_code::<Notification>(message.code.as_deref().unwrap_or_default())?;
    Ok(stored.map(|document| {
        let token = api.tokens.link_token(TOKEN_PURPOSE, document.id);
        Variables { link: Some(format!("/account?lang={}#subscribe={token}", language.code())), ..Variables::default() }
    }))
}

async fn confirm(mut call: Call, sent: Later<SentBody<SubscriptionConfirmation>>) -> ApiResult<Accepted<Nothing>> {
    call.count_write()?;
    let SubscriptionConfirmation { token } = sent.receive(&mut call).await?.parse()?;
    let expired = || Problem::new(Code::LinkExpired, "the link has expired: sign up again");
    let id = call.api.tokens.linked_id(TOKEN_PURPOSE, &token).ok_or_else(expired)?;

    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let document = view.document::<Notification>(id.into())?.ok_or_else(expired)?;
    let mail: Notification = document.read()?;
    let consent = MailConsent::of(&view, mail.address.as_deref().ok_or_else(expired)?)?;
    drop(view);

    if consent.is_subscribed() {
        return Ok(crate::empty_reply());
    }
    let has_decided_since =
        consent.subscriber.as_ref().is_some_and(|(stored, _)| stored.updated_ms > document.created_ms);
    if has_decided_since {
        return Err(expired());
    }

    let (requested_from, wording) =
        mail.detail.as_deref().and_then(|text| text.split_once('\n')).ok_or_else(expired)?;
    let proof = ConsentProof {
        requested_at: mail.send_at,
        requested_from: requested_from.to_owned(),
        confirmed_at: Timestamp::clamped(call.api.shop.now_ms()),
        confirmed_from: sender_of(&call),
        wording: wording.trim().to_owned(),
    };
    let subscriber = Subscriber {
        email: consent.email.clone(),
        status: SubscriberStatus::Subscribed,
        language: mail.language,
        proof: Some(proof),
    };
    consent.store(&call, &subscriber).await?;
    Ok(crate::empty_reply())
}
