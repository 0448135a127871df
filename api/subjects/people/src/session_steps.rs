//! How staff and customers begin, continue and end sessions.
//!
//! The browser keeps the refresh token in a cookie that scripts cannot read and that is only sent to
//! the routes for signing in, from pages of the same site. The access token is in the response;
//! programs keep it in memory and send it as a bearer key. A second cookie outlives the session and
//! marks the browser as known, see [`crate::wrong_passwords`].

use agora_actors::{Consistency, ReadView, Written};
use agora_api_base::{
    access::{
        auth::{Principal, unauthenticated},
        identity::{read, read_session},
        misuse::WatchedClient,
        person::{Person, person_of, read_refresh_token, session_ended},
        tokens::{ACCESS_TOKEN_S, AccessToken, Audience, RefreshToken},
    },
    endpoint::{Call, JsonBody, Valid, written_document},
    request::{
        body::Nothing,
        check::PASSWORD_CHARS_MAX,
        checked_body::{ValidFields, apply},
        inputs::{GivenPassword, Plain},
    },
    response::{
        problem::{ApiResult, Code, Details, FieldError, Problem},
        typed::{Json, TypedReply},
    },
    web::secured,
};
use agora_domain::{
    Uid,
    buyers::{Customer, CustomerSession},
    document::DocumentRequest,
    people::{
        Credential, EMAIL_CHARS_MAX, SESSION_MS, Session, SessionAction, SessionDocument, SessionState, SessionStatus,
        email_key,
    },
    time::Timestamp,
};
use http::header::{COOKIE, USER_AGENT};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    passwords::Passwords,
    session_hosts::{HostCookies, TokenSession},
    wrong_passwords::{KNOWN_FOR, PasswordAttempt, PasswordSource, WrongPasswords},
};

/// Maximum number of sessions that one person has at the same time.
const SESSIONS_MAX: usize = 100;
/// Maximum number of sessions that one sign-in ends.
const ENDED_MAX: usize = 20;
/// Maximum length of the description that a browser gives of itself, in characters.
const CLIENT_CHARS_MAX: usize = 200;
/// Maximum age of a session that stands in for a password, in milliseconds.
pub const RECENT_MS: i64 = 10 * 60_000;

/// A person as the response to signing in describes them.
pub trait DescribedPerson: Person {
    type View: Serialize;
    /// The part of the response that only some ways of signing in have.
    type Addition: Default;
    /// The body of a request that continues or ends a session.
    type Proof: Into<SessionProof>;

    /// # Errors
    /// 500 when a row cannot be read.
    fn describe(
        self,
        id: Uid,
        call: &Call,
        view: &ReadView,
        token: AccessTokenView,
        addition: Self::Addition,
    ) -> ApiResult<Self::View>;
}

#[derive(Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Credentials {
    pub email: String,
    password: String,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PasswordChange {
    current_password: Plain<String>,
    new_password: GivenPassword,
}

#[derive(Serialize, JsonSchema)]
pub struct AccessTokenView {
    /// The bearer token. A cookie of the response gets the next one.
    access_token: String,
    /// Seconds for which the token is valid.
    expires_in: u64,
    #[serde(skip)]
    pub refresh_token: Option<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SessionProof {
    /// That of the latest sign-in or refresh, for a session that began with `"session": "token"`.
    refresh_token: Option<String>,
}

impl From<Nothing> for SessionProof {
    fn from(Nothing {}: Nothing) -> Self {
        Self { refresh_token: None }
    }
}

impl Credentials {
    /// # Errors
    /// 401 for texts that are too long to be right.
    pub fn checked(self) -> ApiResult<Self> {
        let Self { email, password } = self;
        let email = email_key(email.trim());
        // Neither is stored or hashed, so nobody can fill the memory of a node with long texts.
        if email.chars().count() > EMAIL_CHARS_MAX || password.chars().count() > PASSWORD_CHARS_MAX {
            return Err(wrong_credentials());
        }
        Ok(Self { email, password })
    }

    /// Returns the person with this code and the password, and the id of the person's document.
    /// `unstored` returns a person who has no document yet.
    ///
    /// # Errors
    /// 401 if there is no such person, 429 after several wrong passwords.
    pub async fn verify<P: Person>(
        self,
        call: &Call,
        code: &str,
        unstored: impl FnOnce(&ReadView) -> ApiResult<Option<P>>,
    ) -> ApiResult<(Option<Uid>, P)> {
        let view = read(&call.api, Consistency::Linearizable, None).await?;
        let (id, person) = match view.document_by_code::<P>(code)? {
            Some(document) => (Some(document.id), Some(document.read()?)),
            None => (None, unstored(&view)?),
        };
        let account = account_mark(call, code, person.as_ref());
        let browser = known_browser(call, P::AUDIENCE, account);
        let source = browser.map_or(PasswordSource::Network(call.network), PasswordSource::Browser);
        let attempt = PasswordAttempt { account, source };
        let is_right = has_password(call, attempt, id, person.as_ref(), self.password).await?;
        Ok((id, person.filter(|_| is_right).ok_or_else(wrong_credentials)?))
    }
}

/// A new password gives another mark, so browsers and networks that knew the old one are strangers.
fn account_mark<P: Person>(call: &Call, code: &str, person: Option<&P>) -> u128 {
    call.api.tokens.account_mark(code, person.and_then(P::valid_password_hash).unwrap_or(P::KIND.name))
}

async fn has_password<P: Person>(
    call: &Call,
    attempt: PasswordAttempt,
    id: Option<Uid>,
    person: Option<&P>,
    password: String,
) -> ApiResult<bool> {
    let hash = person.and_then(P::valid_password_hash).map(str::to_owned);
    let is_right = async {
        Ok(password.chars().count() <= PASSWORD_CHARS_MAX
            && call.api.part::<Passwords>().is_right(password, hash).await?)
    };
    // What was typed as the e-mail address may be a password, so the log has only the id.
    let name = id.map_or_else(|| "unknown".to_owned(), |id| P::actor(id).to_string());
    call.api.part::<WrongPasswords>().check(attempt, (&name, call.address), is_right).await
}

fn wrong_credentials() -> Box<Problem> {
    unauthenticated("the e-mail address or the password is wrong")
}

/// Begins a session.
///
/// # Errors
/// Every error of the shop.
pub async fn begin<P: DescribedPerson>(call: &mut Call, id: Uid, person: P) -> ApiResult<Json<P::View>> {
    begin_with(call, id, person, P::Addition::default()).await
}

/// Begins a session, with an addition to the response.
///
/// # Errors
/// Every error of the shop.
pub async fn begin_with<P: DescribedPerson, const STATUS: u16>(
    call: &mut Call,
    id: Uid,
    person: P,
    addition: P::Addition,
) -> ApiResult<TypedReply<P::View, STATUS>> {
    call.act_as(P::actor(id));
    let now = Timestamp::from_s(call.api.shop.now_s());
    let client = call.headers.get(USER_AGENT).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let state = SessionState {
        status: SessionStatus::Active,
        sign_in_epoch: person.sign_in_epoch(),
        generation: 0,
        refreshed_at: now,
        expires_at: Session::expiry(now),
        client: client.chars().take(CLIENT_CHARS_MAX).collect(),
    };
    let create = DocumentRequest::create(&P::Session::new(id, state));
    let is_unusual = P::AUDIENCE == Audience::Staff && is_unusual_sign_in(call, id, &person)?;
    let written = call.write_once(create).await?;
    if is_unusual {
        WatchedClient::new(&call.api, Principal::Staff(id)).count_unknown_browser();
    }
    end_oldest::<P::Session>(call, id, written.index).await?;
    continued(call, &written, person, addition).await
}

/// Whether browser and network are both unknown, while the person is signed in elsewhere. Without a
/// session, as after a new password, there is nothing to compare with.
fn is_unusual_sign_in<P: Person>(call: &Call, id: Uid, person: &P) -> ApiResult<bool> {
    let account = account_mark(call, person.code().unwrap_or_default(), Some(person));
    let is_known_network = call.api.part::<WrongPasswords>().knows(account, call.network);
    if is_known_network || known_browser(call, P::AUDIENCE, account).is_some() {
        return Ok(false);
    }

    let view = call.api.shop.read_local()?;
    let sessions = view.documents::<P::Session>(P::Session::of(id), None, SESSIONS_MAX)?.items;
    let Some(latest) = sessions.last() else { return Ok(false) };
    let (_, latest) = latest.read::<P::Session>()?.into_parts();
    Ok(latest.sign_in_epoch == person.sign_in_epoch())
}

/// Returns the number of a browser that has signed in to the account before.
fn known_browser(call: &Call, audience: Audience, account: u128) -> Option<u128> {
    call.api.tokens.browser(cookie_value(call, browser_cookie(audience))?, account, call.api.shop.now_s())
}

/// Ends the oldest sessions of a person who has too many. It counts after the write at `index`, so
/// the last of simultaneous sign-ins sees all of them.
async fn end_oldest<S: SessionDocument>(call: &Call, person: Uid, index: u64) -> ApiResult<()> {
    let view = read(&call.api, Consistency::Local, Some(index)).await?;
    let sessions = view.documents::<S>(S::of(person), None, SESSIONS_MAX + ENDED_MAX)?.items;
    drop(view);

    for oldest in &sessions[..sessions.len().saturating_sub(SESSIONS_MAX)] {
        match call.write_once(DocumentRequest::remove::<S>(oldest.id)).await {
            Err(problem) if problem.code != Code::NotFound => return Err(problem),
            _ => {}
        }
    }
    Ok(())
}

/// Returns the tokens of a session that has begun or was refreshed.
async fn continued<P: DescribedPerson, const STATUS: u16>(
    call: &Call,
    written: &Written,
    person: P,
    addition: P::Addition,
) -> ApiResult<TypedReply<P::View, STATUS>> {
    let document = written_document(written)?;
    let (id, state) = document.read::<P::Session>()?.into_parts();
    if state.status == SessionStatus::Revoked {
        return Err(unauthenticated("an old copy of the session was used, so the session was ended: sign in again"));
    }
    let view = read(&call.api, Consistency::Local, None).await?;
    let access =
        AccessToken { session: document.id, index: written.index, expires_s: call.api.shop.now_s() + ACCESS_TOKEN_S };
    let refresh = RefreshToken { session: document.id, index: written.index, generation: state.generation };
    let keys = call.api.tokens.of(P::AUDIENCE);
    let account = account_mark(call, person.code().unwrap_or_default(), Some(&person));
    call.api.part::<WrongPasswords>().signed_in(account, call.network);
    let browser = call.api.tokens.browser_text(account, document.id.0, call.api.shop.now_s() + KNOWN_FOR.as_secs());
    let name = browser_cookie(P::AUDIENCE);
    let browser = named_cookie(call, (name, cookie_place(P::AUDIENCE).1), &browser, KNOWN_FOR.as_secs().cast_signed());

    let is_in_body = call.extensions.get::<TokenSession>().is_some();
    let refresh_token = is_in_body.then(|| keys.refresh_text(refresh));
    let token = AccessTokenView { access_token: keys.access_text(access), expires_in: ACCESS_TOKEN_S, refresh_token };
    let body = person.describe(id, call, &view, token, addition)?;

    let mut reply = TypedReply::new(&body).written_at(written.index, false);
    if !is_in_body {
        reply = reply.cookie(cookie(call, P::AUDIENCE, &keys.refresh_text(refresh), SESSION_MS / 1_000));
    }
    Ok(reply.cookie(browser))
}

/// Returns the name and the path of the cookie. One browser can have both.
fn cookie_place(audience: Audience) -> (&'static str, &'static str) {
    match audience {
        Audience::Staff => ("agora_session", "/api/v2/auth"),
        Audience::Customers => ("agora_customer", "/api/v2/auth/customer"),
    }
}

/// Returns the name of the cookie that marks a known browser.
fn browser_cookie(audience: Audience) -> &'static str {
    match audience {
        Audience::Staff => "agora_browser",
        Audience::Customers => "agora_buyer_browser",
    }
}

/// Returns the cookie with the refresh token. A `max_age_s` of 0 deletes it.
fn cookie(call: &Call, audience: Audience, token: &str, max_age_s: i64) -> String {
    named_cookie(call, cookie_place(audience), token, max_age_s)
}

pub fn named_cookie(call: &Call, (name, path): (&str, &str), token: &str, max_age_s: i64) -> String {
    if call.extensions.get::<HostCookies>().is_some() {
        return format!("__Host-{name}={token}; Path=/; Max-Age={max_age_s}; HttpOnly; SameSite=Strict; Secure");
    }

    secured(&call.headers, format!("{name}={token}; Path={path}; Max-Age={max_age_s}; HttpOnly; SameSite=Strict"))
}

pub fn cookie_value<'a>(call: &'a Call, name: &str) -> Option<&'a str> {
    let prefix = if call.extensions.get::<HostCookies>().is_some() { "__Host-" } else { "" };
    let cookies = call.headers.get_all(COOKIE).iter().filter_map(|value| value.to_str().ok());
    cookies
        .flat_map(|value| value.split(';'))
        .find_map(|cookie| cookie.trim().strip_prefix(prefix)?.strip_prefix(name)?.strip_prefix('='))
}

/// Returns the session in the body or in the cookie. The body must be JSON, which a form of another
/// site cannot send.
fn refresh_token(call: &mut Call, audience: Audience, proof: SessionProof) -> ApiResult<RefreshToken> {
    let given = proof.refresh_token;
    if given.is_some() {
        call.extensions.insert(TokenSession);
    }

    let text = given.as_deref().or(cookie_value(call, cookie_place(audience).0));
    let token = read_refresh_token(&call.api, audience, text.unwrap_or_default())?;
    token.ok_or_else(|| unauthenticated("there is no session: sign in"))
}

pub async fn refresh<P: DescribedPerson>(
    mut call: Call,
    JsonBody(proof): JsonBody<P::Proof>,
) -> ApiResult<Json<P::View>> {
    let token = refresh_token(&mut call, P::AUDIENCE, proof.into())?;
    let (id, person) = person_of::<P>(&read_session(&call.api, token.index).await?, token.session)?;
    call.act_as(P::actor(id));
    let action = SessionAction::Refresh { generation: token.generation, now: Timestamp::from_s(call.api.shop.now_s()) };
    let written = call.write_once(DocumentRequest::perform::<P::Session>(token.session, &action)).await;
    let written = written.map_err(|problem| if problem.code == Code::NotFound { session_ended() } else { problem })?;
    continued(&call, &written, person, P::Addition::default()).await
}

pub async fn sign_out<P: DescribedPerson>(
    mut call: Call,
    JsonBody(proof): JsonBody<P::Proof>,
) -> ApiResult<Json<Nothing>> {
    let token = refresh_token(&mut call, P::AUDIENCE, proof.into())?;
    let session = read_session(&call.api, token.index).await?.content::<P::Session>(token.session);
    if let Some(session) = session? {
        call.act_as(P::actor(session.into_parts().0));
    }
    let written = call.write_once(DocumentRequest::remove::<P::Session>(token.session)).await;
    signed_out(&call, P::AUDIENCE, written)
}

pub async fn sign_out_everywhere<P: DescribedPerson>(
    mut call: Call,
    JsonBody(proof): JsonBody<P::Proof>,
) -> ApiResult<Json<Nothing>> {
    let token = refresh_token(&mut call, P::AUDIENCE, proof.into())?;
    // The leader does not check this session, so a node that lags must not accept it.
    let (id, _) = person_of::<P>(&read(&call.api, Consistency::Linearizable, None).await?, token.session)?;
    call.act_as(P::actor(id));
    let written = call.write_once(DocumentRequest::perform::<P>(id, &P::SIGN_OUT)).await;
    signed_out(&call, P::AUDIENCE, written)
}

fn signed_out(call: &Call, audience: Audience, written: ApiResult<Written>) -> ApiResult<Json<Nothing>> {
    let reply = Json::new(&Nothing {}).cookie(cookie(call, audience, "", 0));
    match written {
        Ok(written) => Ok(reply.written_at(written.index, false)),
        // The session had already ended.
        Err(problem) if problem.code == Code::NotFound => Ok(reply),
        Err(problem) => Err(problem),
    }
}

pub async fn change_password<P: DescribedPerson>(
    mut call: Call,
    Valid(given): Valid<PasswordChange>,
) -> ApiResult<Json<P::View>> {
    let id = call.caller.person()?;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let person = view.stored::<P>(id)?.ok_or_else(session_ended)?;
    check_current_password(&call, id, &person.content, given.current_password).await?;
    let action = P::set_password(salted_hash(&call, given.new_password).await?);
    // If staff have reset the password in the meantime, the reset wins.
    let written = call.write_once(person.request(&action)).await;
    let written =
        written.map_err(|problem| if problem.code == Code::VersionMismatch { session_ended() } else { problem })?;
    begin::<P>(&mut call, id, written_document(&written)?.read()?).await
}

/// Precedes every change of the ways in which a customer signs in, for which an access token is not
/// enough. Without a password, the session must be recent. A refresh does not make it so.
///
/// # Errors
/// 400 for a missing or wrong password, 429 after several wrong ones, 403 for an older session.
pub async fn confirm_customer(call: &Call, current_password: Option<String>) -> ApiResult<()> {
    let Credential::CustomerSession(session) = call.caller.credential else { return Err(session_ended()) };
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let (id, customer) = person_of::<Customer>(&view, session)?;
    let began_ms = view.document::<CustomerSession>(session.into())?.ok_or_else(session_ended)?.created_ms;
    drop(view);
    if customer.password_hash.is_some() {
        let missing = || Problem::invalid(FieldError::body("/current_password", "REQUIRED", "is required"));
        return check_current_password(call, id, &customer, current_password.ok_or_else(missing)?).await;
    }
    if call.api.shop.now_ms() - began_ms > RECENT_MS {
        let problem = Problem::new(Code::Forbidden, "this change needs a recent sign-in: sign in again");
        return Err(problem.with(Details::Coded(json!({"reason": "SIGN_IN_AGAIN"}))));
    }
    Ok(())
}

/// Checks the field `current_password` of somebody who has signed in.
///
/// # Errors
/// 400 if it is wrong, 429 after several wrong ones.
pub async fn check_current_password<P: Person>(call: &Call, id: Uid, person: &P, password: String) -> ApiResult<()> {
    let account = account_mark(call, person.code().unwrap_or_default(), Some(person));
    let attempt = PasswordAttempt { account, source: PasswordSource::Session };
    if has_password(call, attempt, Some(id), Some(person), password).await? {
        return Ok(());
    }
    Err(Problem::invalid(FieldError::body("/current_password", "INVALID", "is not the current password")))
}

/// Hashes a password with a salt that a retry of the request has, too, so that it is the same
/// request.
///
/// # Errors
/// 429 when too many passwords are being hashed.
pub async fn salted_hash(call: &Call, password: String) -> ApiResult<String> {
    let mut salt = [0; 16];
    salt.copy_from_slice(&call.secret("salt", "")?[..16]);
    call.api.part::<Passwords>().hash(password, salt).await
}
