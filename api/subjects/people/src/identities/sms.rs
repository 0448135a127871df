//! Sends codes by SMS within their quotas, and checks them. A response shows whether a number has an
//! account only while the day's remaining codes are reserved for such numbers.

use std::time::Duration;

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{
        identity::read,
        sms_codes::{challenge_of, challenge_token, number_hash, sms_code},
    },
    endpoint::Call,
    keyring::RingKey,
    kinds::{Notification, NotificationChannel, NotificationTemplate, Scene, SmsChallenge, SmsChallengeAction},
    request::check::Check,
    response::{
        problem::{ApiResult, Code, Details, Problem},
        time::ShopZone,
    },
    shared::{buyers::language::accepted_language, settings::settings_in, wechat_apps::sign_in_settings},
    state::ApiState,
};
use agora_domain::{
    Command, ErrorText, Uid,
    buyers::{IdentityKind, ProvenIdentity},
    country::{Country, mobile_number},
    document::{DocumentBody, DocumentRequest},
    messages::{ChannelService, Medium},
    typed::plain_code,
};
use serde_json::json;

use super::{
    owners::has_account,
    sms_count::{CountedSms, SmsCount},
};
use crate::session_steps::{cookie_value, named_cookie};

/// Name and path of the cookie of a browser that has signed in with a number.
const BROWSER_COOKIE: (&str, &str) = ("agora_sms_browser", "/api/v2/auth/sms-code");
/// Lifetime of that cookie, in seconds. It is needed only after the session has ended.
const KNOWN_FOR_S: u64 = 365 * 24 * 60 * 60;

/// Returns the countries of the settings, or none while the shop cannot send a code.
pub fn sms_countries(api: &ApiState, view: &ReadView) -> ApiResult<Vec<String>> {
    let Some(document) = view.document_by_code::<NotificationChannel>(Medium::Sms.as_str())? else {
        return Ok(Vec::new());
    };
    let channel: NotificationChannel = document.read()?;
    let is_active = api.lineage().is_some_and(|lineage| channel.may_send(lineage)) && !channel.sign_in_blocked;
    let can_send = is_active && (channel.service != ChannelService::Aliyun || has_provider_template(api, view)?);
    Ok(if can_send { sign_in_settings(view)?.sms_countries } else { Vec::new() })
}

fn has_provider_template(api: &ApiState, view: &ReadView) -> ApiResult<bool> {
    for language in api.languages().ids() {
        let code = NotificationTemplate::code_of(Scene::SignInCode, Medium::Sms, language);
        let Some(document) = view.document_by_code::<NotificationTemplate>(&code)? else { continue };
        if document.read::<NotificationTemplate>()?.provider_template_id.is_some() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns the field `phone` in the form of E.164.
fn checked_number(api: &ApiState, view: &ReadView, typed: &str) -> ApiResult<String> {
    let countries = sms_countries(api, view)?;
    let Some(home) = countries.first() else {
        let detail = "this shop sends no codes: it needs an active SMS channel and sms_countries in /config/sign-in";
        return Err(Problem::new(Code::SignInUnavailable, detail));
    };
    let (number, mut check) = (mobile_number(&plain_code(typed), home), Check::default());
    let mut allowed = countries.iter().filter_map(|code| Country::of(code)).filter(|one| !one.calling_code.is_empty());
    match &number {
        None => check.wrong("/phone", "INVALID", "must be a whole mobile number"),
        Some(number) if allowed.any(|country| number[1..].starts_with(country.calling_code.as_str())) => {}
        Some(_) => {
            let message = ErrorText::new("must be a mobile number of {list}").with("list", countries.join(", "));
            check.wrong("/phone", "INVALID", message);
        }
    }
    Ok(check.done(number)?)
}

fn too_many(scope: &str, detail: &'static str, wait_ms: i64) -> Box<Problem> {
    let problem = Problem::new(Code::RateLimited, detail).with(Details::Coded(json!({"scope": scope})));
    problem.after(Duration::from_millis(wait_ms.unsigned_abs()))
}

fn number_mark(call: &Call, phone: &str) -> u128 {
    call.api.tokens.account_mark(phone, SmsChallenge::KIND.name)
}

/// Returns the cookie with which a browser gets the reserved codes of a number that it has proved.
pub fn known_browser_cookie(call: &Call, phone: &str) -> String {
    let token = call.api.tokens.browser_text(number_mark(call, phone), 0, call.api.shop.now_s() + KNOWN_FOR_S);
    named_cookie(call, BROWSER_COOKIE, &token, KNOWN_FOR_S.cast_signed())
}

fn is_known_browser(call: &Call, phone: &str) -> bool {
    let token = cookie_value(call, BROWSER_COOKIE.0);
    token.and_then(|token| call.api.tokens.browser(token, number_mark(call, phone), call.api.shop.now_s())).is_some()
}

/// The hash differs for each number, so it links no two people.
fn network_hash(call: &Call, phone: &str) -> u32 {
    let network = call.network.map(|network| network.to_string()).unwrap_or_default();
    Uid::hash_of(&call.api.tokens.mark(&format!("sms network:{phone} {network}"), 0)).0 as u32
}

/// Stores a new challenge, its message and the day's count in one transaction. Returns its token.
pub async fn send_code(call: &Call, typed: &str) -> ApiResult<String> {
    let (api, view) = (&call.api, read(&call.api, Consistency::Linearizable, None).await?);
    let (phone, settings) = (checked_number(api, &view, typed)?, sign_in_settings(&view)?);
    let now_ms = api.shop.now_ms();
    let previous = challenge_of(api, &view, &phone)?;
    let of_number = |wait_ms| too_many("number", "this number has just been sent a code: use it, or wait", wait_ms);

    let latest = previous.as_ref().map(|(_, challenge)| challenge);
    let network = network_hash(call, &phone);
    let gets_only_share = settings.sms_abuse_limited && !is_known_browser(call, &phone);
    let per_day = match latest {
        Some(latest) if gets_only_share => latest.share_of(network, settings.sms_per_number_per_day),
        _ => settings.sms_per_number_per_day,
    };
    let wait_ms = latest.map_or(0, |latest| latest.wait_ms(now_ms, per_day));
    if wait_ms > 0 {
        return Err(of_number(wait_ms));
    }
    // This comes first, so that it also limits the search for numbers that have an account.
    api.limits.count_sms(call.network, settings.sms_per_network_per_hour.into())?;
    let has_account = has_account(call, &view, &phone)?;
    let zone = ShopZone::named(settings_in(&view, &api.shop)?.time_zone.as_deref());
    let counted = CountedSms { day_ms: zone.day_start(now_ms, 0), limit: settings.sms_per_day, has_account };
    let tomorrow_ms = zone.day_start(now_ms, 1);
    let of_shop = || too_many("shop", "the shop has sent all codes of today: sign in otherwise", tomorrow_ms - now_ms);
    // A rejection by the leader would be an entry in the log.
    let count_id = SmsCount::KIND.only_id();
    view.content::<SmsCount>(count_id)?.unwrap_or_default().perform(counted).map_err(|_| of_shop())?;
    drop(view);

    let (nonce, hash) = (Uid(api.new_trace()).to_string(), number_hash(api, &phone));
    let mut challenge = SmsChallenge::new(hash, nonce.clone(), now_ms, latest);
    if settings.sms_abuse_limited {
        challenge = challenge.requested_from(network, latest);
    }
    let stored_challenge = match previous {
        Some((document, _)) => DocumentRequest::put(document.id, &challenge).if_version(document.version),
        None => DocumentRequest::create(&challenge),
    };
    let message = Notification {
        address: Some(phone),
        language: accepted_language(call)?,
        detail: Some(nonce.clone()),
        ..Notification::new(Scene::SignInCode, Medium::Sms, api.lineage().unwrap_or_default(), now_ms)
    };
    let requests = vec![DocumentRequest::perform::<SmsCount>(count_id, &counted), stored_challenge, message.create()];
    call.write_once(Command::Documents(requests)).await.map_err(|problem| match problem.code {
        Code::LimitExceeded => of_shop(),
        Code::DuplicateExternalId | Code::VersionMismatch => of_number(SmsChallenge::PAUSE_MS),
        _ => problem,
    })?;
    Ok(challenge_token(api.config.keyring.keys().in_use(), &nonce))
}

/// Uses up a code. The try is committed before the comparison, so it counts on all nodes, also for
/// requests that arrive together.
pub async fn prove_phone(call: &Call, typed: &str, code: &str, token: Option<&str>) -> ApiResult<ProvenIdentity> {
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let phone = checked_number(&call.api, &view, typed)?;
    let now_ms = call.api.shop.now_ms();
    let found = challenge_of(&call.api, &view, &phone)?;
    drop(view);
    let (document, challenge) = found.ok_or_else(invalid_code)?;
    let is_made = |given: &str, make: &dyn Fn(&RingKey) -> Option<String>| {
        let check = |key: &RingKey| {
            make(key).filter(|right| key.covers(now_ms - SmsChallenge::VALID_MS) && is_same(given, right))
        };
        call.api.config.keyring.verify(check).is_some()
    };
    let is_requester = token.is_some_and(|token| is_made(token, &|key| Some(challenge_token(key, &challenge.nonce))));
    if !challenge.is_open(now_ms, is_requester) {
        return Err(invalid_code());
    }
    perform(call, document.id, SmsChallengeAction::Try { nonce: challenge.nonce.clone(), now_ms, is_requester })
        .await?;
    if !is_made(&plain_code(code), &|key| sms_code(&call.api, key, &challenge)) {
        return Err(invalid_code());
    }
    perform(call, document.id, SmsChallengeAction::Use { nonce: challenge.nonce }).await?;
    Ok(ProvenIdentity { kind: IdentityKind::Phone, app_id: None, subject: phone })
}

/// Hashes are compared in constant time.
fn is_same(given: &str, right: &str) -> bool {
    blake3::hash(given.as_bytes()) == blake3::hash(right.as_bytes())
}

async fn perform(call: &Call, id: Uid, action: SmsChallengeAction) -> ApiResult<()> {
    match call.write_once(DocumentRequest::perform::<SmsChallenge>(id, &action)).await {
        Err(problem) if matches!(problem.code, Code::InvalidTransition | Code::NotFound) => Err(invalid_code()),
        written => written.map(drop),
    }
}

fn invalid_code() -> Box<Problem> {
    Problem::new(Code::SignInCodeInvalid, "the code is wrong, used or expired: check it, or request a new one")
}
