//! Recognizes staff, customers and guests by their tokens, and programs by their keys.
//!
//! Sessions and keys are looked up in this node's rows for every request. These rows may be old, so
//! the credential is checked again before the request has an effect or a response, see
//! `revocation`.

use std::time::Duration;

use agora_actors::{Consistency, ReadView};
use agora_domain::{
    AccountId, OrderId, Uid,
    buyers::Customer,
    document::DocumentId,
    id::PrefixedId,
    people::{ApiKey, Credential, Role, Staff},
};
use http::{HeaderMap, header::AUTHORIZATION};
use tokio::time::Instant;

use crate::{
    access::{
        auth::{Access, Bearer, Caller, Principal, check_key, unauthenticated, unknown_key},
        guest_accounts::GuestAccounts,
        order_tokens::admit_holder,
        permissions::{AccessRules, OpenTo},
        person::{Person, person_of},
        tokens::pay_token_is_valid,
    },
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};

/// Beginning of the keys of programs. An id and the secret follow, separated by `_`.
pub const KEY_PREFIX: &str = "sk_";

/// Returns the client of a request, if it may use an endpoint with this access.
///
/// # Errors
/// 401 and 403; 503 when this node cannot read the session.
pub async fn admit(api: &ApiState, access: Access, rules: AccessRules, headers: &HeaderMap) -> ApiResult<Caller> {
    let is_visitor = access == Access::Visitor && !headers.contains_key(AUTHORIZATION);
    if is_visitor || matches!(access, Access::Open | Access::Public | Access::SignIn) {
        return Ok(Caller::ANYONE);
    }
    let token = match api.keys.bearer(headers)? {
        Bearer::Key(caller) => return check_key(access, caller),
        Bearer::Token(token) => token,
    };
    if let Some(order) = api.tokens.payers.open(token) {
        return payer(api, OrderId(order), rules);
    }
    check_rules(access, rules, of_token(api, token).await?)
}

/// Checks that a client who has no key of the configuration may use an endpoint.
///
/// # Errors
/// 403 if not.
pub(crate) fn check_rules(access: Access, rules: AccessRules, caller: Caller) -> ApiResult<Caller> {
    match (access, caller.principal) {
        (Access::Staff, Principal::Staff(_)) | (Access::Customer, Principal::Customer(_)) => return Ok(caller),
        (Access::Staff, _) => return Err(forbidden("a member of staff")),
        (Access::Customer, _) => return Err(forbidden("a customer who has signed in")),
        (_, buyer) if caller.is_buyer() && rules.is_open_to(buyer) => return Ok(caller),
        _ => {}
    }
    match rules.permission {
        Some(_) if rules.admits(caller.permissions) => {
            if caller.account.is_some() && !rules.is_for_one_account {
                let detail = "this endpoint has data of all customers, and you may only use that of one";
                return Err(Problem::new(Code::RowScope, detail));
            }
            Ok(caller)
        }
        Some(permission) => Err(forbidden(&format!("the permission {}", permission.as_str()))),
        None => Err(forbidden("a key of the configuration")),
    }
}

/// Returns the client that a bearer key belongs to, on whichever endpoint it is used.
///
/// # Errors
/// 401, and 503 when this node cannot read the session.
pub async fn identify(api: &ApiState, headers: &HeaderMap) -> ApiResult<Caller> {
    match api.keys.bearer(headers)? {
        Bearer::Key(caller) => Ok(caller),
        Bearer::Token(token) => of_token(api, token).await,
    }
}

/// Admits the holder of a pay token as the guest of its order, but only where it reads or pays.
fn payer(api: &ApiState, order: OrderId, rules: AccessRules) -> ApiResult<Caller> {
    if !pay_token_is_valid(order, api.shop.now_ms()) {
        return Err(unauthenticated("the link to pay has expired: request the link of the order"));
    }
    if rules.open_to != Some(OpenTo::AlsoPayToken) {
        return Err(forbidden("more than the token of a link to pay"));
    }
    Ok(Caller::buyer(Principal::GuestOrder(order)))
}

fn forbidden(needed: &str) -> Box<Problem> {
    Problem::new(Code::Forbidden, format!("this endpoint requires {needed}"))
}

async fn of_token(api: &ApiState, token: &str) -> ApiResult<Caller> {
    if let Some((session, staff)) = signed_in::<Staff>(api, token).await? {
        return Ok(staff_caller(session, &staff));
    }
    if let Some((session, customer)) = signed_in::<Customer>(api, token).await? {
        return customer_caller(&api.shop.read_local()?, session, &customer);
    }
    if let Some(cart) = api.tokens.carts.open(token) {
        return Ok(Caller::buyer(Principal::GuestCart(cart)));
    }
    if let Some(of_order) = api.tokens.orders.read(token) {
        return admit_holder(&api.shop.read_local()?, of_order);
    }
    let (id, secret) = key_parts(token).ok_or_else(unknown_key)?;
    let local = read(api, Consistency::Local, None).await?;
    let key = match key(&local, id)? {
        Some(key) => Some(key),
        // It may have been created a moment ago, through another node.
        None => key_now(api, id).await?,
    };
    let given = blake3::hash(secret.as_bytes());
    let stored = key.as_ref().and_then(|key| blake3::Hash::from_hex(&key.secret_hash).ok());
    let is_right = stored.unwrap_or(blake3::Hash::from_bytes([0; 32])) == given;
    program_caller(api, id.uid(), &key.filter(|_| is_right).ok_or_else(unknown_key)?)
}

pub(super) fn staff_caller(session: Uid, (id, staff): &(Uid, Staff)) -> Caller {
    let (permissions, sees_contacts) = (staff.granted(), staff.role != Role::Support);
    let account = staff.account_id;
    let credential = Credential::of_staff(session, staff);
    Caller {
        principal: Principal::Staff(*id),
        permissions,
        account,
        sees_contacts,
        may_be_staff: true,
        has_report_scope: staff.report_scope.is_some(),
        credential,
        ..Caller::ANYONE
    }
}

pub(super) fn customer_caller(view: &ReadView, session: Uid, (id, customer): &(Uid, Customer)) -> ApiResult<Caller> {
    let (credential, may_be_staff) = (Credential::CustomerSession(session), customer.password_reset.is_some());
    let guests = GuestAccounts::of(view, customer)?;
    Ok(Caller { guests, may_be_staff, credential, ..Caller::buyer(Principal::Customer(AccountId(*id))) })
}

/// # Errors
/// 401 if the key has expired.
pub(super) fn program_caller(api: &ApiState, id: Uid, key: &ApiKey) -> ApiResult<Caller> {
    if key.expires_at.is_some_and(|at| at.ms() / 1_000 <= api.shop.now_s() as i64) {
        return Err(unauthenticated("the key has expired: create a new one"));
    }
    let (permissions, has_report_scope) = (key.granted(), key.report_scope.is_some());
    let (principal, credential) = (Principal::Program(id), Credential::Key(id));
    Ok(Caller { principal, permissions, account: key.account_id, has_report_scope, credential, ..Caller::ANYONE })
}

async fn key_now(api: &ApiState, id: DocumentId<ApiKey>) -> ApiResult<Option<ApiKey>> {
    key(&read(api, Consistency::Linearizable, None).await?, id)
}

fn key(view: &ReadView, id: DocumentId<ApiKey>) -> ApiResult<Option<ApiKey>> {
    let document = view.document(id)?;
    document.map(|document| document.read().map_err(Problem::storage)).transpose()
}

/// Splits the key of a program into its id and its secret.
fn key_parts(token: &str) -> Option<(DocumentId<ApiKey>, &str)> {
    let (id, secret) = token.strip_prefix(KEY_PREFIX)?.split_once('_')?;
    Some((id.parse::<Uid>().ok()?.into(), secret))
}

/// Returns the session and the person of an access token, or `None` if the text is no token of such
/// a person.
async fn signed_in<P: Person>(api: &ApiState, token: &str) -> ApiResult<Option<(Uid, (Uid, P))>> {
    let Some(access) = api.tokens.of(P::AUDIENCE).access(token) else { return Ok(None) };
    if access.expires_s <= api.shop.now_s() {
        return Err(Problem::new(Code::TokenExpired, "the access token has expired: refresh the session"));
    }
    person_of(&read_session(api, access.index).await?, access.session).map(|person| Some((access.session, person)))
}

/// Returns a view that contains the session of a token, if there is one. `index` is the log index in
/// the token.
///
/// # Errors
/// 503 when it is not available in time.
pub async fn read_session(api: &ApiState, index: u64) -> ApiResult<ReadView> {
    match read(api, Consistency::Local, Some(index)).await {
        // The index may be that of an earlier cluster with the same configuration. A linearizable
        // view contains every session.
        Err(problem) if problem.code == Code::StaleRead => read(api, Consistency::Linearizable, None).await,
        read => read,
    }
}

/// Returns a view of this node's rows.
///
/// # Errors
/// 503 when it is not available in time.
pub async fn read(api: &ApiState, consistency: Consistency, min_index: Option<u64>) -> ApiResult<ReadView> {
    let deadline = Instant::now() + Duration::from_millis(api.config.read_timeout_ms);
    Ok(api.shop.read(consistency, min_index, deadline).await?)
}
