//! Who sends a request, and what an endpoint requires.
//!
//! Two bearer keys are in the configuration: one for the shop, one for cluster administration. Each
//! opens the endpoints of its part. The administrator's key does not give access to the shop,
//! because operators of the cluster do not need to read its orders. Staff and other programs have
//! [`Permission`]s, which [`crate::access::permissions`] compares with the endpoint; [`crate::access::identity`]
//! recognizes them. Customers and guests have tokens for the endpoints that are open to them.
//! Only health probes, signing in, signed callbacks and creating a cart work without any of these.
//!
//! Keys are compared as hashes in constant time, so that the response time reveals neither
//! their bytes nor their length. A missing or unknown key gives 401, and one without the permission
//! gives 403.

use std::{borrow::Cow, sync::Arc};

use agora_domain::{
    AccountId, KeyRef, OrderId, Uid,
    document::DocumentId,
    people::{Actor, ApiKey, Credential, Permissions, Role, Staff},
};
use http::{HeaderMap, header::AUTHORIZATION};
use parking_lot::RwLock;

use super::guest_accounts::GuestAccounts;
use crate::{
    keyring::key_id,
    request::fingerprint::{fingerprint, truncated},
    response::problem::{ApiResult, Code, Problem},
};

/// What an endpoint requires.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// Nothing; only for health probes.
    Open,
    /// Nothing, and a key is ignored. Requests count against the limit of their address.
    Public,
    /// Nothing, because the request itself proves who sends it; only for signing in and callbacks.
    SignIn,
    /// The session of a member of staff, regardless of the role.
    Staff,
    /// The session of a customer.
    Customer,
    /// Nothing. A key that is sent is checked as for [`Self::Shop`].
    Visitor,
    /// The shop's key, or the endpoint's permission.
    Shop,
    /// The administrator's key, or the endpoint's permission.
    Admin,
}

/// The client of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Principal {
    /// A client of an endpoint that requires no key.
    Anyone,
    /// The shop's key in the configuration.
    Shop,
    /// The administrator's key in the configuration.
    Admin,
    /// A member of staff.
    Staff(Uid),
    /// A program with an [`ApiKey`].
    Program(Uid),
    /// A customer who has signed in.
    Customer(AccountId),
    /// A guest with the token of this cart.
    GuestCart(Uid),
    /// A guest with the token of this order.
    GuestOrder(OrderId),
}

impl Principal {
    /// Returns the actor that the events of this client's writes name.
    pub fn actor(self) -> Actor {
        match self {
            Self::Anyone | Self::GuestCart(_) | Self::GuestOrder(_) => Actor::Guest,
            Self::Shop | Self::Admin => Actor::Shop,
            Self::Staff(id) => Actor::Staff(id),
            Self::Program(id) => Actor::Key(id),
            Self::Customer(id) => Actor::Customer(id),
        }
    }

    /// Returns the name that documents show: the id of a member of staff or of an API key, or `shop`.
    pub fn public_name(self) -> String {
        match self {
            Self::Staff(id) => DocumentId::<Staff>::from(id).to_string(),
            Self::Program(id) => DocumentId::<ApiKey>::from(id).to_string(),
            other => other.name().into_owned(),
        }
    }

    /// Name of the principal. It is part of the hash under which outcomes are stored, so it must be
    /// the same on every node and must not change when a key is replaced.
    pub fn name(self) -> Cow<'static, str> {
        match self {
            Self::Anyone => "anyone".into(),
            Self::Shop => "shop".into(),
            Self::Admin => "admin".into(),
            Self::Staff(id) => format!("staff {id}").into(),
            Self::Program(id) => format!("program {id}").into(),
            Self::Customer(id) => format!("customer {id}").into(),
            Self::GuestCart(id) => format!("cart {id}").into(),
            Self::GuestOrder(id) => format!("order {id}").into(),
        }
    }
}

/// The client of a request, and what it may do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Caller {
    pub principal: Principal,
    pub permissions: Permissions,
    /// The only account whose data the client may use. `None` for no such restriction.
    pub account: Option<AccountId>,
    pub guests: GuestAccounts,
    /// False if [`crate::access::contact_data`] is masked for the client.
    pub sees_contacts: bool,
    /// True for staff, and for a customer whose password one of them may know.
    pub may_be_staff: bool,
    /// True for the token in a link that staff have copied, or in another message than an e-mail.
    pub hides_gift_codes: bool,
    /// Whether reports show the client only a part of the sales, see `Call::report_scope`.
    pub has_report_scope: bool,
    pub credential: Credential,
    /// Tells the keys of the configuration apart, and the tokens of one order, so that a socket ends
    /// with its key. 0 for others.
    pub key_mark: u32,
}

impl Caller {
    pub const ANYONE: Self = Self::buyer(Principal::Anyone);

    /// Returns a customer or a guest. A guest is restricted to an account that does not exist.
    pub const fn buyer(principal: Principal) -> Self {
        let account = if let Principal::Customer(own) = principal { own } else { AccountId::NOBODY };
        Self {
            principal,
            permissions: Permissions::NONE,
            account: Some(account),
            guests: GuestAccounts::NONE,
            sees_contacts: true,
            may_be_staff: false,
            hides_gift_codes: false,
            has_report_scope: false,
            credential: Credential::Permanent,
            key_mark: 0,
        }
    }

    pub(super) fn with_key(principal: Principal) -> Self {
        let permissions = match principal {
            Principal::Shop => Role::Owner.permissions(),
            Principal::Admin => Role::ClusterAdmin.permissions(),
            _ => Permissions::NONE,
        };
        Self { principal, permissions, account: None, ..Self::ANYONE }
    }

    /// Whether the client is a member of the public, and not one of the shop's programs or staff.
    pub fn is_buyer(&self) -> bool {
        !matches!(self.principal, Principal::Shop | Principal::Admin | Principal::Staff(_) | Principal::Program(_))
    }

    /// Returns the id of the member of staff or the customer who has signed in.
    ///
    /// # Errors
    /// 401 for any other client.
    pub fn person(&self) -> ApiResult<Uid> {
        match self.principal {
            Principal::Staff(id) | Principal::Customer(AccountId(id)) => Ok(id),
            _ => Err(unauthenticated("sign in first")),
        }
    }

    /// Whether the client may use the data of an account.
    pub fn may_use(&self, account: AccountId) -> bool {
        self.account.is_none_or(|own| own == account)
    }
}

/// What a client has sent to identify itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bearer<'a> {
    /// One of the keys in the configuration.
    Key(Caller),
    /// An access token, the key of a program, or neither.
    Token(&'a str),
}

/// Hashes of the bearer keys of the configuration. The keys themselves are not stored. Clones share them.
#[derive(Clone)]
pub struct Keys(Arc<RwLock<Vec<BearerKey>>>);

struct BearerKey {
    hash: blake3::Hash,
    id: String,
    caller: Caller,
}

impl Keys {
    pub fn new(shop: &[String], admin: &[String]) -> Self {
        let keys = Self(Arc::default());
        keys.replace(shop, admin);
        keys
    }

    pub fn replace(&self, shop: &[String], admin: &[String]) {
        let entry = |key: &String, principal| {
            let (hash, id) = (blake3::hash(key.as_bytes()), key_id(key));
            let key_mark = Uid::hash_of(id.as_bytes()).0 as u32;
            BearerKey { hash, id, caller: Caller { key_mark, ..Caller::with_key(principal) } }
        };
        let admin = admin.iter().map(|key| entry(key, Principal::Admin));
        *self.0.write() = shop.iter().map(|key| entry(key, Principal::Shop)).chain(admin).collect();
    }

    pub fn ids_of(&self, principal: Principal) -> Vec<String> {
        self.0.read().iter().filter(|key| key.caller.principal == principal).map(|key| key.id.clone()).collect()
    }

    /// Returns the client with this [`Caller::key_mark`], if its key is still one of the shop.
    pub(super) fn shop_caller(&self, key_mark: u32) -> Option<Caller> {
        let caller = Caller { key_mark, ..Caller::with_key(Principal::Shop) };
        self.0.read().iter().any(|key| key.caller == caller).then_some(caller)
    }

    /// Returns what follows `Bearer` in the request's header.
    ///
    /// # Errors
    /// 401 without exactly one such header.
    pub fn bearer<'a>(&self, headers: &'a HeaderMap) -> ApiResult<Bearer<'a>> {
        let mut values = headers.get_all(AUTHORIZATION).iter();
        let (Some(value), None) = (values.next(), values.next()) else {
            return Err(unauthenticated("send exactly one header `authorization: bearer <key>`"));
        };
        let bytes = value.as_bytes();
        let is_bearer = bytes.get(..7).is_some_and(|scheme| scheme.eq_ignore_ascii_case(b"bearer "));
        if !is_bearer {
            return Err(unauthenticated("the authorization header must have the form `bearer <key>`"));
        }
        let key = bytes[7..].trim_ascii();
        let given = blake3::hash(key);
        // Each comparison takes constant time, as `blake3::Hash` guarantees.
        match self.0.read().iter().find(|known| known.hash == given) {
            Some(known) => Ok(Bearer::Key(known.caller)),
            None => std::str::from_utf8(key).map(Bearer::Token).map_err(|_| unknown_key()),
        }
    }
}

/// Checks that an endpoint accepts a key of the configuration.
///
/// # Errors
/// 403 when the endpoint requires the other key, or a session.
pub fn check_key(access: Access, caller: Caller) -> ApiResult<Caller> {
    let detail = match (access, caller.principal) {
        (Access::Open | Access::Public | Access::SignIn, _)
        | (Access::Shop | Access::Visitor, Principal::Shop)
        | (Access::Admin, Principal::Admin) => {
            return Ok(caller);
        }
        (Access::Customer, _) => "this endpoint requires that a customer has signed in",
        (Access::Shop | Access::Visitor, _) => "this endpoint requires the shop's key",
        (Access::Admin, _) => "this endpoint requires the administrator's key",
        (Access::Staff, _) => "this endpoint requires that a member of staff has signed in",
    };
    Err(Problem::new(Code::Forbidden, detail))
}

pub fn unknown_key() -> Box<Problem> {
    unauthenticated("the bearer key is unknown")
}

pub fn unauthenticated(detail: &'static str) -> Box<Problem> {
    Problem::new(Code::Unauthenticated, detail)
}

/// The hash under which the outcome of a write is stored: principal, method, route template and
/// idempotency key, truncated to 128 bits.
pub fn key_hash(principal: Principal, method: &str, route: &str, key: &str) -> u128 {
    let mut hasher = blake3::Hasher::new_derive_key("agora-api 2026 idempotency key");
    for part in [principal.name().as_ref(), method, route, key] {
        hasher.update(&(part.len() as u64).to_le_bytes()).update(part.as_bytes());
    }
    truncated(&hasher)
}

pub fn key_ref(principal: Principal, method: &str, route: &str, key: &str, command: &agora_domain::Command) -> KeyRef {
    KeyRef { hash: key_hash(principal, method, route, key), fingerprint: fingerprint(command) }
}

#[cfg(test)]
mod tests {
    use agora_domain::{Command, PlaceOrder, SkuId, Uid};

    use super::*;

    fn headers(values: &[&str]) -> HeaderMap {
        let mut headers = HeaderMap::new();
        for value in values {
            headers.append(AUTHORIZATION, http::HeaderValue::from_bytes(value.as_bytes()).unwrap());
        }
        headers
    }

    #[test]
    fn only_the_two_keys_are_known() {
        let keys = Keys::new(&["shop-key".into()], &["admin-key".into()]);
        for (values, expected) in [
            (&["Bearer shop-key"][..], Ok(Bearer::Key(Caller::with_key(Principal::Shop)))),
            (&["bearer  admin-key "], Ok(Bearer::Key(Caller::with_key(Principal::Admin)))),
            (&[], Err(Code::Unauthenticated)),
            (&["shop-key"], Err(Code::Unauthenticated)),
            (&["Bearer"], Err(Code::Unauthenticated)),
            (&["Bearer "], Ok(Bearer::Token(""))),
            (&["Bearer shop-ke"], Ok(Bearer::Token("shop-ke"))),
            (&["Bearer shop-keys"], Ok(Bearer::Token("shop-keys"))),
            (&["Basic shop-key"], Err(Code::Unauthenticated)),
            (&["Bearer shop-key", "Bearer admin-key"], Err(Code::Unauthenticated)),
            (&["Bearer 密钥"], Ok(Bearer::Token("密钥"))),
        ] {
            let headers = headers(values);
            let got = keys.bearer(&headers).map_err(|problem| problem.code).map(|bearer| match bearer {
                Bearer::Key(caller) => Bearer::Key(Caller { key_mark: 0, ..caller }),
                token @ Bearer::Token(_) => token,
            });
            assert_eq!(got, expected, "{values:?}");
        }
    }

    #[test]
    fn each_key_opens_its_own_doors_only() {
        let keys = Keys::new(&["shop-key".into()], &["admin-key".into()]);
        let admit = |access, key| {
            let headers = headers(&[key]);
            let Bearer::Key(caller) = keys.bearer(&headers).unwrap() else { panic!("{key} is unknown") };
            check_key(access, caller).map(|caller| caller.principal).map_err(|problem| problem.code)
        };
        assert_eq!(admit(Access::Shop, "Bearer shop-key"), Ok(Principal::Shop));
        assert_eq!(admit(Access::Shop, "Bearer admin-key"), Err(Code::Forbidden));
        assert_eq!(admit(Access::Admin, "Bearer admin-key"), Ok(Principal::Admin));
        assert_eq!(admit(Access::Admin, "Bearer shop-key"), Err(Code::Forbidden));
        assert_eq!(admit(Access::Staff, "Bearer shop-key"), Err(Code::Forbidden));
    }

    #[test]
    fn a_key_is_kept_by_principal_method_route_and_key() {
        // Release 0.1 stored rows under this hash.
        let stored = key_hash(Principal::Shop, "POST", "/api/v2/orders", "key-1");
        assert_eq!(format!("{stored:032x}"), "4d5ff55e490a7a8bd3c3662252032e4a");
        let base = key_hash(Principal::Shop, "POST", "/a", "k");
        assert_eq!(base, key_hash(Principal::Shop, "POST", "/a", "k"));
        for other in [
            key_hash(Principal::Admin, "POST", "/a", "k"),
            key_hash(Principal::Shop, "PATCH", "/a", "k"),
            key_hash(Principal::Shop, "POST", "/ak", ""),
            key_hash(Principal::Shop, "POST", "/a", "l"),
        ] {
            assert_ne!(base, other);
        }
    }

    #[test]
    fn a_fingerprint_tells_requests_apart_and_never_changes() {
        let order = |quantity| {
            Command::PlaceOrder(PlaceOrder {
                account: AccountId(Uid(1)),
                items: vec![(SkuId(Uid(2)), quantity)],
                coupon_codes: Vec::new(),
                hold_balance: false,
                note: String::new(),
            })
        };
        assert_ne!(fingerprint(&order(1)), fingerprint(&order(2)));
        // Nodes of two releases must compute the same fingerprint: a change would reject valid
        // retries during an upgrade.
        assert_eq!(format!("{:032x}", fingerprint(&order(1))), "13457ed3bd38a81bf3088a6a59503e0d");
    }
}
