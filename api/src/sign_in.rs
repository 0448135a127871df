//! `/auth` and `/me`: how staff sign in, and what they may do.
//!
//! Signing in begins a session. The browser keeps its refresh token in a cookie that scripts cannot
//! read and that is only sent to `/api/v2/auth`, from pages of the same site. The access token is in
//! the response; programs keep it in memory and send it as a bearer key.

use agora_actors::{Consistency, ReadView, Written};
use agora_domain::{
    Answer, Command, Document, Uid,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, ListKey},
    people::{
        EMAIL_CHARS_MAX, Permission, Role, SESSION_MS, Session, SessionAction, SessionDocument, SessionStatus, Staff,
        StaffAction, StaffStatus, email_key,
    },
    shop::GeneralSettings,
    time::Timestamp,
};
use http::{HeaderMap, Method, header::COOKIE};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    auth::{Access, Principal, key_hash, unauthenticated},
    body::{Nothing, parse},
    check::Check,
    cursor::now_s,
    documents::json_text,
    endpoint::{Call, Endpoint, odd_answer},
    identity::{read, read_session, staff_of},
    passwords::{PASSWORD_CHARS_MAX, PASSWORD_CHARS_MIN},
    problem::{ApiResult, Code, Problem, Success},
    reply::Reply,
    schema::{body, count, id, object, of, one_of, string},
    tokens::{ACCESS_TOKEN_S, AccessToken, RefreshToken},
};

/// Maximum number of sessions that one member of staff has at the same time.
const SESSIONS_MAX: usize = 100;
const COOKIE_NAME: &str = "agora_session";
/// Maximum length of the description that a browser gives of itself, in characters.
const CLIENT_CHARS_MAX: usize = 200;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::sign_in("/api/v2/auth/login", "signIn", sign_in)
            .about("Signs in a member of staff. After several wrong passwords, the next attempt has to wait.")
            .takes("Credentials")
            .gives("SignedIn"),
        Endpoint::sign_in("/api/v2/auth/refresh", "refreshSession", refresh)
            .about("Returns a new access token for the session in the cookie.")
            .takes("Nothing")
            .gives("SignedIn"),
        Endpoint::sign_in("/api/v2/auth/logout", "signOut", sign_out)
            .about("Ends the session in the cookie.")
            .takes("Nothing")
            .gives("Nothing"),
        Endpoint::sign_in("/api/v2/auth/logout-all", "signOutEverywhere", sign_out_everywhere)
            .about("Ends all sessions of the member of staff whose session is in the cookie.")
            .takes("Nothing")
            .gives("Nothing"),
        Endpoint::get("/api/v2/me", Access::Staff, "getMe", me)
            .about("Returns who has signed in, and what this member of staff may do.")
            .gives("Me"),
        Endpoint::write(Method::POST, "/api/v2/me/password", "changePassword", change_password)
            .requires(Access::Staff)
            .about(
                "Changes the password of the member of staff who has signed in. All other sessions end. If the response is \
                 lost, sign in with the new password.",
            )
            .takes("PasswordChange")
            .gives("SignedIn"),
    ]
}

pub fn schemas() -> Value {
    let staff =
        object([("id", id(Staff::KIND.id_prefix)), ("email", string()), ("name", string()), ("role", of("Role"))]);
    let shop = object([("name", string()), ("currency", string()), ("time_zone", string())]);
    let permissions = json!({"type": "array", "items": of("Permission")});
    json!({
        "Credentials": body([("email", string()), ("password", string())]),
        "PasswordChange": body([("current_password", string()), ("new_password", password())]),
        "Role": one_of(&Role::ALL.map(Role::as_str)),
        "Permission": one_of(&Permission::ALL.map(Permission::as_str)),
        "SignedIn": object([
            ("access_token", string()),
            ("expires_in", count()),
            ("staff", staff.clone()),
            ("permissions", permissions.clone()),
            ("shop", shop.clone()),
        ]),
        "Me": object([("staff", staff), ("permissions", permissions), ("shop", shop)]),
    })
}

/// The schema of a new password.
pub fn password() -> Value {
    json!({"type": "string", "minLength": PASSWORD_CHARS_MIN, "maxLength": PASSWORD_CHARS_MAX})
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Credentials {
    email: String,
    password: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PasswordChange {
    current_password: String,
    new_password: String,
}

/// Who has signed in, and what every page needs to show prices and times.
#[derive(Serialize)]
struct MeView {
    staff: MyStaffView,
    permissions: Vec<Permission>,
    shop: MyShopView,
}

#[derive(Serialize)]
struct MyStaffView {
    id: DocumentId<Staff>,
    email: String,
    name: String,
    role: Role,
}

#[derive(Serialize)]
struct MyShopView {
    name: Option<String>,
    currency: Option<String>,
    time_zone: Option<String>,
}

#[derive(Serialize)]
struct SignedInView {
    access_token: String,
    /// Seconds for which the access token is valid.
    expires_in: u64,
    #[serde(flatten)]
    me: MeView,
}

fn describe(call: &Call, view: &ReadView, id: Uid, staff: Staff) -> ApiResult<MeView> {
    let settings =
        view.document::<GeneralSettings>(GeneralSettings::KIND.only_id().into()).map_err(Problem::storage)?;
    let settings = settings.map_or(Ok(GeneralSettings::default()), |document| document.read());
    let settings = settings.map_err(Problem::storage)?.or(&call.api.shop.default_settings());
    Ok(MeView {
        permissions: staff.role.permissions().iter().collect(),
        staff: MyStaffView { id: id.into(), email: staff.email, name: staff.name, role: staff.role },
        shop: MyShopView {
            name: settings.name,
            currency: settings.currency.map(|currency| currency.to_string()),
            time_zone: settings.time_zone,
        },
    })
}

async fn me(call: Call) -> ApiResult<Reply> {
    let Principal::Staff(id) = call.principal() else { return Err(unauthenticated("sign in first")) };
    let view = read(&call.api, Consistency::Local, None).await?;
    let document = view.document::<Staff>(id.into()).map_err(Problem::storage)?;
    let document = document.ok_or_else(|| unauthenticated("the session has ended: sign in again"))?;
    let body = describe(&call, &view, id, document.read().map_err(Problem::storage)?)?;
    Ok(Reply::json(Success::Ok, &body).read(view.index(), view.staleness()))
}

async fn sign_in(mut call: Call) -> ApiResult<Reply> {
    let given = parse::<Credentials>(&call.body().await?)?;
    let email = email_key(given.email.trim());
    // Neither is stored or hashed, so nobody can fill the memory of a node with long texts.
    if email.chars().count() > EMAIL_CHARS_MAX || given.password.chars().count() > PASSWORD_CHARS_MAX {
        return Err(wrong_credentials());
    }
    call.api.passwords.count_attempt(&email)?;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let document = view.document_by_code::<Staff>(&email).map_err(Problem::storage)?;
    let staff: Option<Staff> = document.as_ref().map(Document::read).transpose().map_err(Problem::storage)?;
    let first = if staff.is_none() { first_owner(&call, &view, &email)? } else { None };
    let hash = staff.as_ref().or(first.as_ref()).map(|staff| staff.password_hash.clone());
    let is_right = call.api.passwords.is_right(given.password, hash).await?;
    let is_active = staff.as_ref().or(first.as_ref()).is_some_and(|staff| staff.status == StaffStatus::Active);
    if !is_right || !is_active {
        return Err(wrong_credentials());
    }
    call.api.passwords.right(&email);
    let (id, staff) = match (document, staff, first) {
        (Some(document), Some(staff), _) => (document.id, staff),
        (_, _, Some(first)) => (create_first_owner(&call, &first).await?, first),
        _ => return Err(wrong_credentials()),
    };
    begin(&call, id, staff).await
}

fn wrong_credentials() -> Box<Problem> {
    unauthenticated("the e-mail address or the password is wrong")
}

/// Returns the owner in the configuration, if the shop has no staff yet.
fn first_owner(call: &Call, view: &ReadView, email: &str) -> ApiResult<Option<Staff>> {
    let Some(owner) = call.api.config.first_owner.as_ref().filter(|owner| email_key(&owner.email) == email) else {
        return Ok(None);
    };
    let has_staff = !view.documents::<Staff>(ListKey::ALL, None, 1).map_err(Problem::storage)?.items.is_empty();
    Ok((!has_staff).then(|| Staff {
        email: email.to_owned(),
        name: email.split('@').next().unwrap_or(email).to_owned(),
        role: Role::Owner,
        status: StaffStatus::Active,
        password_hash: owner.password_hash.clone(),
        sign_in_epoch: 0,
        account_id: None,
    }))
}

async fn create_first_owner(call: &Call, owner: &Staff) -> ApiResult<Uid> {
    let operation = DocumentOperation::Create(json_text(owner));
    match write(call, Staff::KIND.number, None, None, operation).await {
        Ok((document, _)) => Ok(document.id),
        // Another request has created the same owner at the same time.
        Err(problem) if problem.code == Code::DuplicateExternalId => {
            let view = read(&call.api, Consistency::Linearizable, None).await?;
            let document = view.document_by_code::<Staff>(&owner.email).map_err(Problem::storage)?;
            document.map(|document| document.id).ok_or(problem)
        }
        Err(problem) => Err(problem),
    }
}

/// Writes a document for a request without an idempotency key. Repeating such a request has a new
/// effect, such as another session.
async fn write(
    call: &Call,
    kind: u16,
    id: Option<Uid>,
    if_version: Option<u64>,
    operation: DocumentOperation,
) -> ApiResult<(Document, Written)> {
    let request = DocumentRequest { kind, id, if_version, operation };
    let written = call.write_once(Command::Document(request)).await?;
    let Answer::Document(document) = &written.answer else { return Err(odd_answer(&written)) };
    Ok(((**document).clone(), written))
}

/// Begins a session.
async fn begin(call: &Call, id: Uid, staff: Staff) -> ApiResult<Reply> {
    let now = now()?;
    let client = call.headers.get(http::header::USER_AGENT).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let session = Session {
        staff_id: id.into(),
        status: SessionStatus::Active,
        sign_in_epoch: staff.sign_in_epoch,
        generation: 0,
        refreshed_at: now,
        expires_at: Session::expiry(now),
        client: client.chars().take(CLIENT_CHARS_MAX).collect(),
    };
    end_oldest(call, id).await?;
    let (document, written) =
        write(call, Session::KIND.number, None, None, DocumentOperation::Create(json_text(&session))).await?;
    continued(call, &document, &written, id, staff).await
}

/// Ends the oldest session of a member of staff who has as many as possible.
async fn end_oldest(call: &Call, staff: Uid) -> ApiResult<()> {
    let view = read(&call.api, Consistency::Local, None).await?;
    let sessions = view.documents::<Session>(Session::of(staff), None, SESSIONS_MAX).map_err(Problem::storage)?;
    let Some(oldest) = sessions.items.first().filter(|_| sessions.items.len() == SESSIONS_MAX) else { return Ok(()) };
    let request = DocumentRequest {
        kind: Session::KIND.number,
        id: Some(oldest.id),
        if_version: None,
        operation: DocumentOperation::Remove,
    };
    match call.write_once(Command::Document(request)).await {
        Err(problem) if problem.code != Code::NotFound => Err(problem),
        _ => Ok(()),
    }
}

fn now() -> ApiResult<Timestamp> {
    let now_ms = i64::try_from(now_s()).ok().and_then(|now_s| now_s.checked_mul(1_000));
    let now = now_ms.and_then(Timestamp::from_ms);
    now.ok_or_else(|| Problem::new(Code::Internal, "the clock of this node is wrong"))
}

/// Returns the tokens of a session that has begun or was refreshed.
async fn continued(
    call: &Call,
    document: &Document,
    written: &Written,
    staff_id: Uid,
    staff: Staff,
) -> ApiResult<Reply> {
    let session: Session = document.read().map_err(Problem::storage)?;
    let view = read(&call.api, Consistency::Local, None).await?;
    let access = AccessToken { session: document.id, index: written.index, expires_s: now_s() + ACCESS_TOKEN_S };
    let refresh = RefreshToken { session: document.id, index: written.index, generation: session.generation };
    let body = SignedInView {
        access_token: call.api.tokens.access_text(access),
        expires_in: ACCESS_TOKEN_S,
        me: describe(call, &view, staff_id, staff)?,
    };
    let cookie = cookie(call, &call.api.tokens.refresh_text(refresh), SESSION_MS / 1_000);
    Ok(Reply::json(Success::Ok, &body).written(written.index, false).cookie(cookie))
}

/// Returns the cookie with the refresh token. A `max_age_s` of 0 deletes it.
fn cookie(call: &Call, token: &str, max_age_s: i64) -> String {
    let is_https = call.headers.get("x-forwarded-proto").is_some_and(|scheme| scheme == "https");
    let secure = if is_https { "; Secure" } else { "" };
    format!("{COOKIE_NAME}={token}; Path=/api/v2/auth; Max-Age={max_age_s}; HttpOnly; SameSite=Strict{secure}")
}

/// Returns the session in the cookie.
///
/// # Errors
/// 401 when there is none.
fn refresh_token(call: &Call) -> ApiResult<RefreshToken> {
    let token = cookie_value(&call.headers).and_then(|text| call.api.tokens.refresh(text));
    token.ok_or_else(|| unauthenticated("there is no session: sign in"))
}

fn cookie_value(headers: &HeaderMap) -> Option<&str> {
    let cookies = headers.get_all(COOKIE).iter().filter_map(|value| value.to_str().ok());
    let mut cookies = cookies.flat_map(|value| value.split(';'));
    cookies.find_map(|cookie| cookie.trim().strip_prefix(COOKIE_NAME)?.strip_prefix('='))
}

/// Checks the body of a request that a cookie authenticates. A form of another site cannot send
/// JSON.
async fn check_body(call: &mut Call) -> ApiResult<()> {
    let Nothing {} = parse::<Nothing>(&call.body().await?)?;
    Ok(())
}

async fn refresh(mut call: Call) -> ApiResult<Reply> {
    check_body(&mut call).await?;
    let token = refresh_token(&call)?;
    let view = read_session(&call.api, token.index).await?;
    let (_, id, staff) = staff_of(&view, token.session)?;
    let action = SessionAction::Refresh { generation: token.generation, now: now()? };
    let operation = DocumentOperation::Perform(json_text(&action));
    let refreshed = write(&call, Session::KIND.number, Some(token.session), None, operation).await;
    let (document, written) = refreshed.map_err(|problem| match problem.code {
        Code::NotFound => unauthenticated("the session has ended: sign in again"),
        _ => problem,
    })?;
    let session: Session = document.read().map_err(Problem::storage)?;
    if session.status == SessionStatus::Revoked {
        let detail = "an old copy of the session was used, so the session was ended: sign in again";
        return Err(unauthenticated(detail));
    }
    continued(&call, &document, &written, id, staff).await
}

async fn sign_out(mut call: Call) -> ApiResult<Reply> {
    check_body(&mut call).await?;
    let token = refresh_token(&call)?;
    let request = DocumentRequest {
        kind: Session::KIND.number,
        id: Some(token.session),
        if_version: None,
        operation: DocumentOperation::Remove,
    };
    signed_out(&call, call.write_once(Command::Document(request)).await)
}

async fn sign_out_everywhere(mut call: Call) -> ApiResult<Reply> {
    check_body(&mut call).await?;
    let token = refresh_token(&call)?;
    let view = read_session(&call.api, token.index).await?;
    let (_, id, _) = staff_of(&view, token.session)?;
    let operation = DocumentOperation::Perform(json_text(&StaffAction::SignOut));
    let written = write(&call, Staff::KIND.number, Some(id), None, operation).await;
    signed_out(&call, written.map(|(_, written)| written))
}

fn signed_out(call: &Call, written: ApiResult<Written>) -> ApiResult<Reply> {
    let reply = Reply::json(Success::Ok, &json!({})).cookie(cookie(call, "", 0));
    match written {
        Ok(written) => Ok(reply.written(written.index, false)),
        // The session had already ended.
        Err(problem) if problem.code == Code::NotFound => Ok(reply),
        Err(problem) => Err(problem),
    }
}

async fn change_password(mut call: Call) -> ApiResult<Reply> {
    let given = parse::<PasswordChange>(&call.body().await?)?;
    let Principal::Staff(id) = call.principal() else { return Err(unauthenticated("sign in first")) };
    let mut check = Check::default();
    let new = check.password(format_args!("/new_password"), &given.new_password);
    let new = check.done(new)?;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let ended = || unauthenticated("the session has ended: sign in again");
    let document = view.document::<Staff>(id.into()).map_err(Problem::storage)?.ok_or_else(ended)?;
    let staff: Staff = document.read().map_err(Problem::storage)?;
    call.api.passwords.count_attempt(&staff.email)?;
    let is_short = given.current_password.chars().count() <= PASSWORD_CHARS_MAX;
    if !is_short || !call.api.passwords.is_right(given.current_password, Some(staff.password_hash)).await? {
        let mut check = Check::default();
        check.wrong(format_args!("/current_password"), "INVALID", format_args!("is not the current password"));
        return check.done(None);
    }
    call.api.passwords.right(&staff.email);
    let action = StaffAction::SetPassword { password_hash: call.hash_password(new).await? };
    let operation = DocumentOperation::Perform(json_text(&action));
    // If an owner has reset the password in the meantime, the reset wins.
    let changed = write(&call, Staff::KIND.number, Some(id), Some(document.version), operation).await;
    let (document, _) = changed.map_err(|problem| match problem.code {
        Code::VersionMismatch => ended(),
        _ => problem,
    })?;
    begin(&call, id, document.read().map_err(Problem::storage)?).await
}

impl Call {
    /// Hashes a password with a salt that a retry of the request has, too, so that it is the same
    /// request.
    ///
    /// # Errors
    /// 429 when too many passwords are being hashed.
    pub async fn hash_password(&self, password: String) -> ApiResult<String> {
        let mut salt = [0; 16];
        salt.copy_from_slice(&self.secret("salt", "")?[..16]);
        self.api.passwords.hash(password, salt).await
    }

    /// Returns a secret that belongs to the idempotency key of this request, and to `subject`.
    ///
    /// # Errors
    /// 400 when the idempotency key is missing or invalid.
    pub fn secret(&self, purpose: &str, subject: &str) -> ApiResult<[u8; 32]> {
        let key = crate::headers::idempotency_key(&self.headers)?;
        let hash = key_hash(self.principal(), self.method().as_str(), self.route(), key);
        Ok(self.api.tokens.secret(&format!("{purpose}:{subject}"), hash))
    }
}
