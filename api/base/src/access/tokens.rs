//! The tokens of sessions and of guests, and secrets that are returned once.
//!
//! An access token identifies a session for a few minutes. A refresh token continues it, see
//! [`agora_domain::people::Session`]. Both are sealed with a key that only the nodes know, so no
//! node has to store them. They contain the log index at which their session was written: a node
//! that has not applied it yet waits for it instead of rejecting the token.
//!
//! A retired key may have been stolen, so its tokens are valid only for what is older than its retirement.

use agora_domain::{OrderId, Uid, time::DAY_MS};

use crate::{
    keyring::{KeyUse, Keyring},
    request::seal::{number, open, seal},
    vault::KeyVault,
};

/// Lifetime of an access token, in seconds.
pub const ACCESS_TOKEN_S: u64 = 15 * 60;
/// Age of an order at which its pay token expires: twice the longest time to pay.
const PAY_TOKEN_MS: i64 = 60 * DAY_MS;
const VERSION: u8 = 1;
const ACCESS_BYTES: usize = 1 + 16 + 8 + 8;
const REFRESH_BYTES: usize = 1 + 16 + 8 + 4;
const BROWSER_BYTES: usize = 16 + 16 + 8;
/// The last byte of a [`GuestToken`] that hides gift codes.
const HIDES_CODES: u8 = 1;
/// 32 characters that people do not confuse, for generated passwords.
const PASSWORD_ALPHABET: &[u8; 32] = b"23456789abcdefghijkmnpqrstuvwxyz";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AccessToken {
    pub session: Uid,
    /// Log index at which the session was last written.
    pub index: u64,
    /// Seconds since the Unix epoch.
    pub expires_s: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RefreshToken {
    pub session: Uid,
    /// Log index at which the session was last written.
    pub index: u64,
    pub generation: u32,
}

/// The people for whom a session's tokens are made. Each audience has its own keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Audience {
    Staff,
    Customers,
}

#[derive(Clone, Copy)]
pub(super) struct GuestToken {
    pub id: Uid,
    /// The log index at which the tokens that it replaces were revoked.
    pub revoked_index: Option<u64>,
    /// See [`super::auth::Caller::hides_gift_codes`].
    pub hides_codes: bool,
}

/// Makes the tokens that give a guest access to one cart or one order, whose ids can be guessed.
pub struct GuestKey {
    prefix: &'static str,
    keyring: Keyring,
    key: KeyUse,
}

impl GuestKey {
    pub fn token(&self, id: Uid) -> String {
        self.text(GuestToken { id, revoked_index: None, hides_codes: false })
    }

    pub(super) fn text(&self, token: GuestToken) -> String {
        let mut bytes = token.id.0.to_be_bytes().to_vec();
        bytes.extend(token.revoked_index.into_iter().flat_map(u64::to_be_bytes));
        bytes.extend(token.hides_codes.then_some(HIDES_CODES));
        format!("{}{}", self.prefix, seal(self.keyring.keys().in_use().derived(self.key), bytes))
    }

    /// Returns the id in a token, or `None` for any other text.
    pub fn open(&self, text: &str) -> Option<Uid> {
        self.read(text).map(|token| token.id)
    }

    pub(super) fn read(&self, text: &str) -> Option<GuestToken> {
        let sealed = text.strip_prefix(self.prefix)?;
        self.keyring.verify(|key| {
            let bytes = open(key.derived(self.key), sealed)?;
            let (id, rest) = bytes.split_first_chunk::<16>()?;
            let id = Uid(u128::from_be_bytes(*id));
            let (index, mark) = rest.as_chunks::<8>();
            let revoked_index = index.first().copied().map(u64::from_be_bytes);
            key.covers_id(id).then_some(GuestToken { id, revoked_index, hides_codes: mark == [HIDES_CODES] })
        })
    }
}

/// Staff see pay tokens, so these must not outlast a job for long.
pub fn pay_token_is_valid(order: OrderId, now_ms: i64) -> bool {
    now_ms < order.0.time_ms() + PAY_TOKEN_MS
}

/// Makes the tokens of one [`Audience`].
pub struct SessionKeys {
    access_prefix: &'static str,
    keyring: Keyring,
    access: KeyUse,
    refresh: KeyUse,
}

impl SessionKeys {
    pub fn access_text(&self, token: AccessToken) -> String {
        let mut bytes = Vec::with_capacity(ACCESS_BYTES + 16);
        bytes.push(VERSION);
        bytes.extend_from_slice(&token.session.0.to_be_bytes());
        bytes.extend_from_slice(&token.index.to_be_bytes());
        bytes.extend_from_slice(&token.expires_s.to_be_bytes());
        format!("{}{}", self.access_prefix, seal(self.keyring.keys().in_use().derived(self.access), bytes))
    }

    /// Returns an access token, which may have expired, or `None` for any other text.
    pub fn access(&self, text: &str) -> Option<AccessToken> {
        let sealed = text.strip_prefix(self.access_prefix)?;
        self.keyring.verify(|key| {
            let bytes = open(key.derived(self.access), sealed)?;
            let token = (bytes.len() == ACCESS_BYTES && bytes[0] == VERSION).then(|| AccessToken {
                session: Uid(number::<16>(&bytes, 1)),
                index: number::<8>(&bytes, 17) as u64,
                expires_s: number::<8>(&bytes, 25) as u64,
            })?;
            let issued_ms = i64::try_from(token.expires_s.saturating_sub(ACCESS_TOKEN_S)).ok()?.saturating_mul(1_000);
            key.covers(issued_ms.max(token.session.time_ms())).then_some(token)
        })
    }

    pub fn refresh_text(&self, token: RefreshToken) -> String {
        let mut bytes = Vec::with_capacity(REFRESH_BYTES + 16);
        bytes.push(VERSION);
        bytes.extend_from_slice(&token.session.0.to_be_bytes());
        bytes.extend_from_slice(&token.index.to_be_bytes());
        bytes.extend_from_slice(&token.generation.to_be_bytes());
        seal(self.keyring.keys().in_use().derived(self.refresh), bytes)
    }

    /// Returns a refresh token, and the log index at which its key was retired.
    pub(super) fn refresh(&self, text: &str) -> Option<(RefreshToken, Option<u64>)> {
        let (bytes, retired) =
            self.keyring.verify(|key| Some((open(key.derived(self.refresh), text)?, key.retired_index())))?;
        let token = (bytes.len() == REFRESH_BYTES && bytes[0] == VERSION).then(|| RefreshToken {
            session: Uid(number::<16>(&bytes, 1)),
            index: number::<8>(&bytes, 17) as u64,
            generation: number::<4>(&bytes, 25) as u32,
        })?;
        Some((token, retired))
    }
}

/// The keys that make tokens and secrets. The same on all nodes.
pub struct TokenKeys {
    staff: SessionKeys,
    customers: SessionKeys,
    pub carts: GuestKey,
    /// Only a new order has a plain token, see [`super::order_tokens`].
    pub orders: GuestKey,
    /// Tokens that only read and pay an order, see [`pay_token_is_valid`].
    pub payers: GuestKey,
    keyring: Keyring,
}

impl TokenKeys {
    pub fn new(keyring: &Keyring) -> Self {
        let sessions =
            |access_prefix, access, refresh| SessionKeys { access_prefix, keyring: keyring.clone(), access, refresh };
        let guests = |prefix, key| GuestKey { prefix, keyring: keyring.clone(), key };
        Self {
            staff: sessions("at_", KeyUse::StaffAccess, KeyUse::StaffRefresh),
            customers: sessions("cu_", KeyUse::CustomerAccess, KeyUse::CustomerRefresh),
            carts: guests("ct_", KeyUse::Carts),
            orders: guests("ot_", KeyUse::Orders),
            payers: guests("pt_", KeyUse::Payers),
            keyring: keyring.clone(),
        }
    }

    pub fn of(&self, audience: Audience) -> &SessionKeys {
        match audience {
            Audience::Staff => &self.staff,
            Audience::Customers => &self.customers,
        }
    }

    /// Returns a number for an account with its current password, from which neither can be told.
    pub fn account_mark(&self, code: &str, password_hash: &str) -> u128 {
        number::<16>(&self.mark(&format!("account:{password_hash}:{code}"), 0), 0)
    }

    /// Returns the token which shows that a browser has signed in to an account. `browser` tells it
    /// from others, and `expires_s` is in seconds since the Unix epoch.
    pub fn browser_text(&self, account_mark: u128, browser: u128, expires_s: u64) -> String {
        seal(
            self.keyring.keys().in_use().derived(KeyUse::Browsers),
            [&account_mark.to_be_bytes()[..], &browser.to_be_bytes(), &expires_s.to_be_bytes()].concat(),
        )
    }

    /// Returns the number of the browser in a token, or `None` for a token of another account, an
    /// expired one, and any other text.
    pub fn browser(&self, text: &str, account_mark: u128, now_s: u64) -> Option<u128> {
        let bytes = self.keyring.verify(|key| {
            let bytes = open(key.derived(KeyUse::Browsers), text).filter(|bytes| bytes.len() == BROWSER_BYTES)?;
            // The number of a browser is the id of a session.
            key.covers(Uid(number::<16>(&bytes, 16)).time_ms()).then_some(bytes)
        })?;
        let is_valid = number::<16>(&bytes, 0) == account_mark && number::<8>(&bytes, 32) > now_s.into();
        is_valid.then(|| number::<16>(&bytes, 16))
    }

    /// Returns a secret of the key in use. It changes with that key, so nothing stored may depend on it.
    pub fn secret(&self, purpose: &str, number: u128) -> [u8; 32] {
        self.keyring.keys().in_use().secret(purpose, number)
    }

    /// Opens a short-lived text that was sealed with `secret(purpose, 0)` of a key that is not retired.
    pub fn open(&self, purpose: &str, text: &str) -> Option<Vec<u8>> {
        self.keyring.verify(|key| open(&key.secret(purpose, 0), text).filter(|_| key.retired_index().is_none()))
    }

    /// Returns the token of a link that names an id, and opens neither an account nor an order.
    pub fn link_token(&self, purpose: &str, id: Uid) -> String {
        seal(&self.secret(purpose, 0), id.0.to_be_bytes().to_vec())
    }

    /// Returns the id in a [`Self::link_token`], also after its key was retired.
    pub fn linked_id(&self, purpose: &str, token: &str) -> Option<Uid> {
        let bytes = self.keyring.verify(|key| open(&key.secret(purpose, 0), token))?;
        Some(Uid(u128::from_be_bytes(bytes.try_into().ok()?)))
    }

    /// Returns the token of a link that names an e-mail address. It is encrypted, because logs keep links.
    pub fn address_token(&self, purpose: &str, email: &str) -> String {
        let mut text = Some(email.to_owned());
        KeyVault::new(&self.keyring).conceal(&mut text);
        seal(&self.secret(purpose, 0), text.unwrap_or_default().into_bytes())
    }

    /// Returns the address in a [`Self::address_token`], also after its key was retired.
    pub fn linked_address(&self, purpose: &str, token: &str) -> Option<String> {
        let bytes = self.keyring.verify(|key| open(&key.secret(purpose, 0), token))?;
        let mut text = String::from_utf8(bytes).ok();
        KeyVault::new(&self.keyring).reveal(&mut text);
        text
    }

    /// Returns a keyed hash that survives every change of the keyring. It must not give access,
    /// because its key may have been stolen.
    pub fn mark(&self, purpose: &str, number: u128) -> [u8; 32] {
        self.keyring.keys().first.secret(purpose, number)
    }
}

/// Returns a password of 80 bits that can be read to somebody, such as `k7qm-4dtx-9hwa-b2vn`.
pub fn readable_password(secret: &[u8; 32]) -> String {
    let letters = secret.iter().take(16).map(|byte| char::from(PASSWORD_ALPHABET[usize::from(byte & 31)]));
    let mut password = String::with_capacity(19);
    for (at, letter) in letters.enumerate() {
        if at > 0 && at % 4 == 0 {
            password.push('-');
        }
        password.push(letter);
    }
    password
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tokens_are_valid_on_all_nodes_of_a_cluster_and_no_others() {
        let (keys, other) = (TokenKeys::new(&Keyring::of("a")).staff, TokenKeys::new(&Keyring::of("b")).staff);
        let access = AccessToken { session: Uid(u128::MAX - 7), index: 120_331, expires_s: 1_763_600_000 };
        let text = keys.access_text(access);
        assert_eq!(keys.access(&text), Some(access));
        assert_eq!(other.access(&text), None);
        let refresh = RefreshToken { session: Uid(7), index: u64::MAX, generation: 3 };
        let text = keys.refresh_text(refresh);
        assert_eq!(keys.refresh(&text), Some((refresh, None)));
        assert_eq!((other.refresh(&text), keys.access(&format!("at_{text}"))), (None, None));
        // A JSON Web Token without a signature, and other texts.
        for wrong in ["", "at_", "eyJhbGciOiJub25lIn0.eyJzdWIiOiJvd25lciJ9.", "at_eyJhbGciOiJub25lIn0"] {
            assert_eq!((keys.access(wrong), keys.refresh(wrong)), (None, None), "{wrong}");
        }
    }

    #[test]
    fn a_token_cannot_be_renamed_into_one_of_another_kind() {
        let keys = TokenKeys::new(&Keyring::of("a"));
        let customer = keys.customers.access_text(AccessToken { session: Uid(7), index: 1, expires_s: 1 });
        assert_eq!(keys.staff.access(&customer.replacen("cu_", "at_", 1)), None);
        let cart = keys.carts.token(Uid(7));
        assert_eq!((keys.carts.open(&cart), keys.orders.open(&cart.replacen("ct_", "ot_", 1))), (Some(Uid(7)), None));
    }

    #[test]
    fn a_retry_gets_the_same_password_and_nobody_else_does() {
        let keys = TokenKeys::new(&Keyring::of("a"));
        let password = readable_password(&keys.secret("password", 1));
        assert_eq!(password, readable_password(&keys.secret("password", 1)));
        assert_ne!(password, readable_password(&keys.secret("password", 2)));
        assert_ne!(password, readable_password(&keys.secret("salt", 1)));
        assert_eq!(password.len(), 19);
        assert!(password.split('-').all(|group| group.len() == 4), "{password}");
    }
}
