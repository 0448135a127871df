//! `/stock/requests`: anybody requests an e-mail about a sold-out SKU, and confirms or withdraws the request.
//!
//! A repeated request has the response of a new one, so nobody learns what an address waits for. For
//! the same reason the client chooses the token that withdraws it.

use std::{fmt, time::Duration};

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{identity::read, mail_links::announces_stock},
    config::ApiConfig,
    documents::create_once,
    endpoint::{Call, Endpoint, Later, SentBody},
    kinds::{RestockAction, RestockRequest, RestockStatus},
    parts::Part,
    request::{
        body::Nothing,
        check::Check,
        checked_body::{Checked, ValidFields, apply},
        inputs::{BuyerEmail, GivenId, Unchecked},
    },
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Accepted,
    },
    shared::buyers::language::accepted_language,
};
use agora_domain::{
    Command, ErrorText, SkuId, Uid,
    buyers::Customer,
    document::{AUDIT_LEVEL, ListKey},
    id::PrefixedId,
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::{sync::Mutex, time::timeout};

use super::{confirmation, mail::mailbox_in, rows::orderable_units};

const TOKEN_CHARS_MIN: usize = 16;
const TOKEN_CHARS_MAX: usize = 100;
/// Maximum number of requests that are read of a mailbox or a token. Release 0.8 could exceed the
/// limit of a mailbox by a few.
const READ_MAX: usize = 2 * RestockRequest::PER_MAILBOX_MAX;

/// A node handles one request of a mailbox at a time. Otherwise each one that the leader rejects, as a
/// duplicate or above the limit, would be an entry in the log.
#[derive(Default)]
struct MailboxTurns([Mutex<()>; 32]);

impl Part for MailboxTurns {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::sign_in("/api/v2/stock/requests", "requestRestockMail", request)
            .about("Requests one e-mail for the time at which a sold-out SKU can be ordered again.")
            .may_fail_with(&[Code::MailUnavailable, Code::NotFound, Code::InvalidTransition, Code::LimitExceeded]),
        Endpoint::sign_in("/api/v2/stock/requests/confirm", "confirmRestockRequests", confirm)
            .about("Confirms the requests of the address that was sent this link.")
            .may_fail_with(&[Code::LinkExpired]),
        Endpoint::sign_in("/api/v2/stock/requests/withdraw", "withdrawRestockRequests", withdraw)
            .about("Withdraws the requests that were made with a token, or all of the address that was sent it."),
    ]
}

#[derive(Serialize, JsonSchema)]
struct RestockRequested {
    /// True if the request counts only after the link in an e-mail is used; otherwise absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    needs_confirmation: Option<bool>,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewRestockRequest {
    sku_id: GivenId<SkuId>,
    /// The address that gets the e-mail, in the language of `Accept-Language`.
    email: BuyerEmail,
    /// A secret that the client chooses, such as a UUID. It withdraws the request, unless the address was
    /// already waiting for the SKU.
    token: Option<RestockToken>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RestockConfirmation {
    /// The text after `#notify=` in the e-mail.
    token: String,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RestockWithdrawal {
    /// The token of a request, or that after `#stop=` in an e-mail.
    token: RestockToken,
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, extend("minLength" = TOKEN_CHARS_MIN, "maxLength" = TOKEN_CHARS_MAX))]
struct RestockToken(String);

impl Unchecked for RestockToken {
    type Valid = String;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<String> {
        let chars = self.0.chars().count();
        if !(TOKEN_CHARS_MIN..=TOKEN_CHARS_MAX).contains(&chars) {
            let message = ErrorText::new("must have {min} to {max} characters, has {count}")
                .with("min", TOKEN_CHARS_MIN)
                .with("max", TOKEN_CHARS_MAX)
                .with("count", chars);
            check.wrong(at, "WRONG_LENGTH", message);
        }
        Some(self.0)
    }
}

fn requests_in(view: &ReadView, list: ListKey) -> ApiResult<Vec<(Uid, RestockRequest)>> {
    let mut requests = Vec::new();
    for id in view.document_ids::<RestockRequest>(list, None, true).take(READ_MAX) {
        let id = id?.uid();
        requests.extend(view.content::<RestockRequest>(id)?.map(|request| (id, request)));
    }
    Ok(requests)
}

fn check_sold_out(call: &Call, view: &ReadView, sku: SkuId) -> ApiResult<()> {
    if !announces_stock(&call.api, view)? {
        let detail = "this shop needs the setting public_url, and an active e-mail channel with the scene stock.back";
        return Err(Problem::new(Code::MailUnavailable, detail));
    }
    match orderable_units(&call.api, view, sku)? {
        None => Err(Problem::new(Code::NotFound, "the shop does not offer this SKU")),
        Some(0) => Ok(()),
        Some(_) => Err(Problem::new(Code::InvalidTransition, "the SKU is not sold out: it can be ordered now")),
    }
}

async fn request(mut call: Call, sent: Later<SentBody<NewRestockRequest>>) -> ApiResult<Accepted<RestockRequested>> {
    call.count_write()?;
    let Checked::<NewRestockRequest> { sku_id, email, token } = sent.receive(&mut call).await?.valid()?;
    let token_hash = token.as_deref().map(RestockRequest::hash_of_token);
    call.require_level(AUDIT_LEVEL)?;
    call.count_restock_request()?;

    let (api, mailbox) = (&call.api, Customer::mailbox_id(&email));
    let turns = &api.part::<MailboxTurns>().0;
    let turn = turns[usize::from(mailbox.0.to_be_bytes()[0]) % turns.len()].lock();
    let Ok(_turn) = timeout(Duration::from_millis(api.config.read_timeout_ms), turn).await else {
        return Err(Problem::new(Code::Overloaded, "too many requests wait: repeat this one"));
    };
    let view = read(api, Consistency::Linearizable, None).await?;
    check_sold_out(&call, &view, sku_id)?;
    let known = requests_in(&view, RestockRequest::of_mailbox(mailbox))?;
    let same = known.iter().find(|(_, one)| one.sku_id == sku_id && one.is_open());
    let is_retry = same.is_some_and(|(_, one)| token_hash.is_some() && one.token_hash == token_hash);
    if known.len() >= RestockRequest::PER_MAILBOX_MAX && !is_retry {
        let detail = format!("this address has {} requests: withdraw some, or wait", RestockRequest::PER_MAILBOX_MAX);
        return Err(Problem::new(Code::LimitExceeded, detail));
    }

    let needs_confirmation = api.shop.rules()?.stock.requests_need_confirmation
        || same.is_some_and(|(_, one)| one.status == RestockStatus::Unconfirmed);
    let lifetime_ms = if needs_confirmation { RestockRequest::UNCONFIRMED_MS } else { RestockRequest::LIFETIME_MS };
    let new = RestockRequest {
        sku_id,
        email,
        language: accepted_language(&call)?.unwrap_or(api.shop.rules()?.languages.own),
        status: if needs_confirmation { RestockStatus::Unconfirmed } else { RestockStatus::Waiting },
        expires_at: Timestamp::clamped(api.shop.now_ms() + lifetime_ms),
        ended_at: None,
        token_hash,
        // The feed shows codes, so they must not reveal an address.
        code: Uid::hash_of(&api.tokens.mark(&format!("restock:{mailbox} {sku_id}"), 0)).to_string(),
    };
    let mail = if needs_confirmation { confirmation::mail_for(api, &view, &new, &known)? } else { None };
    drop(view);

    if same.is_none() {
        create_once(&call, &new).await?;
    }
    if let Some(mail) = mail {
        create_once(&call, &mail).await?;
    }
    let body = RestockRequested { needs_confirmation: needs_confirmation.then_some(true) };
    Ok(Accepted::new(&body))
}

async fn confirm(mut call: Call, sent: Later<SentBody<RestockConfirmation>>) -> ApiResult<Accepted<Nothing>> {
    call.count_write()?;
    let RestockConfirmation { token } = sent.receive(&mut call).await?.parse()?;
    let expired = || Problem::new(Code::LinkExpired, "the link or its request has expired: make the request again");
    let mailbox = confirmation::mailbox_in(&call.api, &token).ok_or_else(expired)?;
    let mut known =
        requests_in(&read(&call.api, Consistency::Linearizable, None).await?, RestockRequest::of_mailbox(mailbox))?;
    if known.iter().all(|(_, request)| request.status == RestockStatus::Withdrawn) {
        return Err(expired());
    }

    known.retain(|(_, request)| request.status == RestockStatus::Unconfirmed);
    if !known.is_empty() {
        let action = RestockAction::Confirm { at: Timestamp::clamped(call.api.shop.now_ms()) };
        let command = Command::Documents(known.iter().map(|(id, _)| action.on(*id, None)).collect());
        call.write_once(command).await?;
    }
    Ok(crate::empty_reply())
}

async fn withdraw(mut call: Call, sent: Later<SentBody<RestockWithdrawal>>) -> ApiResult<Accepted<Nothing>> {
    call.count_write()?;
    let token = sent.receive(&mut call).await?.valid()?.token;
    let hash = RestockRequest::hash_of_token(&token);
    let list = mailbox_in(&call.api, &token).map_or(RestockRequest::with_token(&hash), RestockRequest::of_mailbox);
    withdraw_all(&call, list).await
}

pub(super) async fn withdraw_all(call: &Call, list: ListKey) -> ApiResult<Accepted<Nothing>> {
    let mut open = requests_in(&read(&call.api, Consistency::Linearizable, None).await?, list)?;
    open.retain(|(_, request)| request.status != RestockStatus::Withdrawn);
    if !open.is_empty() {
        let action = RestockAction::Withdraw { at: Timestamp::clamped(call.api.shop.now_ms()) };
        let command = Command::Documents(open.iter().map(|(id, _)| action.on(*id, None)).collect());
        call.write_once(command).await?;
    }
    Ok(crate::empty_reply())
}
