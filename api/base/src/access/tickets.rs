//! Tickets for WebSockets, and the check that the client of a long connection still has its rights.
//!
//! A browser cannot add a header to a handshake, and proxies log URLs. So the URL has a ticket: a sealed
//! name of the session or key, which is valid for a few seconds. Each node accepts it once; once in the
//! whole cluster would need a write.

use std::collections::BTreeSet;

use agora_actors::{Consistency, ReadView};
use agora_domain::{
    OrderId, Uid,
    people::{ApiKey, Credential},
};
use parking_lot::Mutex;

use crate::{
    access::{
        auth::{Caller, Principal, unauthenticated, unknown_key},
        identity::{customer_caller, program_caller, read, staff_caller},
        order_tokens::order_caller,
        person::{person_of, session_ended},
    },
    config::ApiConfig,
    parts::Part,
    request::seal::{self, number},
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};

/// Lifetime of a ticket, in seconds.
pub const TICKET_S: u64 = 30;
const PREFIX: &str = "wt_";
const PURPOSE: &str = "socket tickets";
/// The kind and the id of the holder, the expiry, and a number that is never repeated.
const TICKET_BYTES: usize = 1 + 16 + 8 + 16;
/// Maximum number of used tickets that are remembered. Beyond it, the oldest are forgotten early.
const USED_MAX: usize = 200_000;

/// The kinds of holders. Nodes of two releases must agree on the numbers.
const SHOP_KEY: u8 = 1;
const API_KEY: u8 = 2;
const STAFF_SESSION: u8 = 3;
const CUSTOMER_SESSION: u8 = 4;
const GUEST_ORDER: u8 = 5;
const GUEST_ORDER_WITHOUT_CODES: u8 = 6;

/// The expiry and the number of each ticket that this node has accepted.
struct UsedTickets(Mutex<BTreeSet<(u64, u128)>>);

impl Part for UsedTickets {
    fn new(_: &ApiConfig) -> Self {
        Self(Mutex::default())
    }
}

impl UsedTickets {
    /// Returns false if the ticket was used before.
    fn add(&self, expires_s: u64, serial: u128, now_s: u64) -> bool {
        let mut used = self.0.lock();
        while used.len() >= USED_MAX || used.first().is_some_and(|(oldest_s, _)| *oldest_s < now_s) {
            used.pop_first();
        }
        used.insert((expires_s, serial))
    }
}

/// Returns a new ticket. `now_s` is in seconds since the Unix epoch.
///
/// # Errors
/// 403 for the administrator's key and the token of a cart.
pub fn issue(api: &ApiState, caller: Caller, now_s: u64) -> ApiResult<String> {
    let (kind, id) = holder_of(caller)?;
    let (expires_s, serial) = (now_s + TICKET_S, api.new_trace());
    let bytes = [&[kind][..], &id.0.to_be_bytes(), &expires_s.to_be_bytes(), &serial.to_be_bytes()].concat();
    Ok(format!("{PREFIX}{}", seal::seal(&api.tokens.secret(PURPOSE, 0), bytes)))
}

/// Uses a ticket, and returns its client with the rights that it has now.
///
/// # Errors
/// 401 if the ticket or its session is not valid, 503 if this node's rows are not current.
pub async fn redeem(api: &ApiState, ticket: &str) -> ApiResult<Caller> {
    let bytes = ticket.strip_prefix(PREFIX).and_then(|sealed| api.tokens.open(PURPOSE, sealed));
    let bytes = bytes.filter(|bytes| bytes.len() == TICKET_BYTES);
    let bytes = bytes.ok_or_else(|| unauthenticated("the ticket is not one of this shop"))?;
    let expires_s = number::<8>(&bytes, 17) as u64;
    let now_s = api.shop.now_s();
    if expires_s <= now_s {
        return Err(Problem::new(Code::TokenExpired, "the ticket has expired: request a new one"));
    }
    if !api.part::<UsedTickets>().add(expires_s, number::<16>(&bytes, 25), now_s) {
        return Err(unauthenticated("the ticket was already used: request a new one"));
    }
    let view = read(api, Consistency::Linearizable, None).await?;
    caller_of(api, &view, bytes[0], Uid(number::<16>(&bytes, 1)))
}

/// Checks that a client has the same rights as at its admission.
///
/// # Errors
/// 401 if its session has ended, its role has changed, or its key was deleted or has expired.
pub fn recheck(api: &ApiState, view: &ReadView, caller: Caller) -> ApiResult<()> {
    let (kind, id) = holder_of(caller)?;
    if caller_of(api, view, kind, id)? == caller { Ok(()) } else { Err(session_ended()) }
}

fn holder_of(caller: Caller) -> ApiResult<(u8, Uid)> {
    match (caller.credential, caller.principal) {
        (Credential::Key(id), _) => Ok((API_KEY, id)),
        (Credential::StaffSession { id, .. } | Credential::ScopedSession { id, .. }, _) => Ok((STAFF_SESSION, id)),
        (Credential::CustomerSession(id), _) => Ok((CUSTOMER_SESSION, id)),
        (Credential::Permanent, Principal::Shop) => Ok((SHOP_KEY, Uid(caller.key_mark.into()))),
        (Credential::Permanent, Principal::GuestOrder(order)) => {
            Ok((if caller.hides_gift_codes { GUEST_ORDER_WITHOUT_CODES } else { GUEST_ORDER }, order.0))
        }
        (Credential::Permanent, _) => Err(Problem::new(Code::Forbidden, "this key or token opens no socket")),
    }
}

fn caller_of(api: &ApiState, view: &ReadView, kind: u8, id: Uid) -> ApiResult<Caller> {
    match kind {
        SHOP_KEY => api.keys.shop_caller(id.0 as u32).ok_or_else(unknown_key),
        API_KEY => program_caller(api, id, &view.content::<ApiKey>(id)?.ok_or_else(unknown_key)?),
        STAFF_SESSION => Ok(staff_caller(id, &person_of(view, id)?)),
        CUSTOMER_SESSION => customer_caller(view, id, &person_of(view, id)?),
        GUEST_ORDER => order_caller(view, OrderId(id), false),
        GUEST_ORDER_WITHOUT_CODES => order_caller(view, OrderId(id), true),
        _ => Err(unknown_key()),
    }
}
