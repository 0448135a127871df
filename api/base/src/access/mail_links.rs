//! The links in e-mails that prove who reads a mailbox.
//!
//! No link is stored. Its token names a person and an expiry, and has a keyed hash of that state of
//! the account which the link changes, so it works once. The token is in the fragment, which reaches
//! no log, and has an effect only in a `POST`, because mail scanners open links.

use agora_actors::ReadView;
use agora_domain::{
    Document, Uid,
    buyers::{Customer, CustomerStatus, Registration},
    document::DocumentBody,
    id::PrefixedId,
    messages::Medium,
    people::{Staff, StaffStatus},
    time::DAY_MS,
};

use crate::{
    access::order_tokens::order_token,
    keyring::RingKey,
    kinds::{Notification, NotificationChannel, Scene},
    request::seal::{number, open, seal},
    response::problem::{ApiResult, Code, Problem},
    shared::settings::settings_in,
    state::ApiState,
};

/// Lifetime of a link that resets a password, in milliseconds.
pub const RESET_MS: i64 = 30 * 60 * 1_000;
/// The `detail` of an `order.link` that leads to the list of a guest's orders.
pub const ALL_ORDERS: &str = "ALL_ORDERS";
const INVITATION_MS: i64 = 7 * DAY_MS;
/// Maximum number of messages that are searched for a person's request to reset the password.
const RESETS_MAX: usize = 1_000;
const TOKEN_BYTES: usize = 16 + 16 + 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkPurpose {
    Password,
    Verification,
    NewAddress,
    GuestOrders,
}

/// A kind of documents whose owners get links.
pub trait LinkHolder: DocumentBody {
    /// Returns what must stay the same for a link to work, or `None` if there can be no such link. It
    /// begins with the purpose.
    fn link_state(&self, purpose: LinkPurpose) -> Option<String>;

    /// Whether the person can be invited to set a first password.
    fn lacks_password(&self) -> bool;
}

impl LinkHolder for Staff {
    fn lacks_password(&self) -> bool {
        self.is_invited()
    }

    fn link_state(&self, purpose: LinkPurpose) -> Option<String> {
        (purpose == LinkPurpose::Password && self.status == StaffStatus::Active)
            .then(|| format!("staff-password {} {}", self.email, self.sign_in_epoch))
    }
}

impl LinkHolder for Customer {
    fn lacks_password(&self) -> bool {
        self.needs_password()
    }

    fn link_state(&self, purpose: LinkPurpose) -> Option<String> {
        // A customer with an identity can add a first address.
        let email = self.email.as_deref().or((purpose == LinkPurpose::NewAddress).then_some(""));
        let email = email.filter(|_| self.status == CustomerStatus::Active)?;
        let (is_registered, epoch) = (self.registration == Some(Registration::Registered), self.sign_in_epoch);
        match purpose {
            LinkPurpose::Password => is_registered.then(|| format!("password {email} {epoch}")),
            LinkPurpose::Verification => is_registered.then(|| format!("verification {email}")),
            LinkPurpose::NewAddress => self.new_email.as_ref().map(|new| format!("address {email} {new} {epoch}")),
            LinkPurpose::GuestOrders => self.is_guest().then(|| format!("orders {email} {epoch}")),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct LinkToken {
    person: Uid,
    mark: u128,
    expires_ms: i64,
}

impl LinkToken {
    fn text(self, key: &RingKey) -> String {
        let bytes = [&self.person.0.to_be_bytes()[..], &self.mark.to_be_bytes(), &self.expires_ms.to_be_bytes()];
        seal(&key.secret("mail links", 0), bytes.concat())
    }

    /// Returns `None` for an expired token, and for any other text.
    fn read(key: &RingKey, text: &str, now_ms: i64) -> Option<Self> {
        let bytes = open(&key.secret("mail links", 0), text).filter(|bytes| bytes.len() == TOKEN_BYTES)?;
        let expires_ms = i64::try_from(number::<8>(&bytes, 32)).ok().filter(|expires_ms| now_ms < *expires_ms)?;
        Some(Self { person: Uid(number::<16>(&bytes, 0)), mark: number::<16>(&bytes, 16), expires_ms })
    }
}

struct LinkSigner<'a> {
    api: &'a ApiState,
    /// The number of returns of the shop's time.
    returns: usize,
}

impl<'a> LinkSigner<'a> {
    fn new(api: &'a ApiState, view: &ReadView) -> ApiResult<Self> {
        Ok(Self { api, returns: view.time_returns()?.0.len() })
    }

    /// The lineage is part of the mark, because a restore brings back states whose links were used. A return of the
    /// time would prolong a link, so it ends all but invitations, which their readers cannot request again.
    fn mark(&self, key: &RingKey, holder: &impl LinkHolder, purpose: LinkPurpose) -> Option<u128> {
        let mut state = format!("mail link:{}", holder.link_state(purpose)?);
        let is_invitation = purpose == LinkPurpose::Password && holder.lacks_password();
        if self.returns > 0 && !is_invitation {
            state = format!("return {}:{state}", self.returns);
        }
        Some(number::<16>(&key.secret(&state, self.api.lineage()?), 0))
    }

    fn token(&self, person: Uid, holder: &impl LinkHolder, purpose: LinkPurpose, for_ms: i64) -> Option<String> {
        let keys = self.api.config.keyring.keys();
        let mark = self.mark(keys.in_use(), holder, purpose)?;
        let expires_ms = self.api.shop.now_ms() + for_ms;
        Some(LinkToken { person, mark, expires_ms }.text(keys.in_use()))
    }
}

/// Returns the path and the fragment of the link in a message of a scene of
/// [`crate::kinds::Audience::Mailbox`].
///
/// `None` means that the message must not be sent: its address is no longer that of the account, the
/// account is disabled, or what it asks for is done.
///
/// # Errors
/// Storage errors.
pub fn link(api: &ApiState, view: &ReadView, message: &Notification) -> ApiResult<Option<String>> {
    let signer = LinkSigner::new(api, view)?;
    Ok(match (message.staff_id, message.customer_id) {
        (Some(id), _) => {
            view.content::<Staff>(id.uid())?.and_then(|staff| staff_link(&signer, id.uid(), &staff, message))
        }
        (None, Some(id)) => {
            let of_order = message.order_id.map(|order| order_token(api, view, order)).transpose()?;
            view.content::<Customer>(id.0)?.and_then(|customer| customer_link(&signer, &customer, message, of_order))
        }
        (None, None) => None,
    })
}

/// Returns the lifetime of a link that sets a password, if the message is to have one.
fn password_ms(scene: Scene, needs_password: bool) -> Option<i64> {
    if scene == Scene::PasswordReset {
        return Some(RESET_MS);
    }
    (scene == Scene::Invitation && needs_password).then_some(INVITATION_MS)
}

fn staff_link(signer: &LinkSigner<'_>, id: Uid, staff: &Staff, message: &Notification) -> Option<String> {
    let is_own = message.address.as_ref().is_none_or(|address| *address == staff.email);
    let for_ms = password_ms(message.scene, staff.is_invited()).filter(|_| is_own)?;
    Some(format!("/console/#/password?token={}", signer.token(id, staff, LinkPurpose::Password, for_ms)?))
}

fn customer_link(
    signer: &LinkSigner<'_>,
    customer: &Customer,
    message: &Notification,
    order_token: Option<String>,
) -> Option<String> {
    let scene = message.scene;
    let rightful = if scene == Scene::ChangeEmail { &customer.new_email } else { &customer.email };
    let page = |name: &str, purpose: LinkPurpose, for_ms: i64| {
        Some(format!("/account#{name}={}", signer.token(customer.account_id.0, customer, purpose, for_ms)?))
    };
    if scene == Scene::EmailChanged {
        return Some("/account".to_owned());
    }
    if message.address.as_ref().or(customer.email.as_ref()) != rightful.as_ref() {
        return None;
    }
    if scene == Scene::ChangeEmail {
        page("change", LinkPurpose::NewAddress, DAY_MS)
    } else if scene == Scene::VerifyEmail {
        page("verify", LinkPurpose::Verification, DAY_MS).filter(|_| !customer.email_verified)
    } else if !matches!(scene, Scene::OrderLink | Scene::PaymentLink) {
        page("password", LinkPurpose::Password, password_ms(scene, customer.needs_password())?)
    } else if message.detail.as_deref() == Some(ALL_ORDERS) {
        page("guest", LinkPurpose::GuestOrders, DAY_MS)
    } else {
        // The orders of an account need its password, because its address may be somebody else's.
        // Only the shop sends a link to pay.
        let order = message.order_id?;
        let has_token = (customer.is_guest() && !customer.is_adopted()) || scene == Scene::PaymentLink;
        let token = if has_token { format!("#{}", order_token?) } else { String::new() };
        Some(format!("/o/{}{token}", order.number()))
    }
}

/// Returns the person whose link this is. A change that uses the link must name the document's version.
///
/// # Errors
/// 410 for a link that has expired or was used, and for any other text.
pub fn holder_of<P: LinkHolder>(
    api: &ApiState,
    view: &ReadView,
    purpose: LinkPurpose,
    text: &str,
) -> ApiResult<(Document, P)> {
    let expired = || Problem::new(Code::LinkExpired, "the link has expired or was already used: request a new one");
    let signer = LinkSigner::new(api, view)?;
    let check = |key: &RingKey, token: LinkToken| -> ApiResult<(Document, P)> {
        let document = view.document::<P>(token.person.into())?.ok_or_else(expired)?;
        let holder: P = document.read()?;
        let is_valid = signer.mark(key, &holder, purpose) == Some(token.mark)
            && key.covers(document.created_ms)
            && may_be_genuine(view, key, token, purpose, holder.lacks_password())?;
        if is_valid { Ok((document, holder)) } else { Err(expired()) }
    };
    api.config
        .keyring
        .verify(|key| Some(check(key, LinkToken::read(key, text, api.shop.now_ms())?)))
        .ok_or_else(expired)?
}

/// Whether the shop can have made a link before its key was retired. A thief of the key must not be
/// able to replace a password, so a reset also needs its message.
fn may_be_genuine(
    view: &ReadView,
    key: &RingKey,
    token: LinkToken,
    purpose: LinkPurpose,
    lacks_password: bool,
) -> ApiResult<bool> {
    if key.retired_index().is_none() {
        return Ok(true);
    }
    if purpose != LinkPurpose::Password {
        return Ok(key.covers(token.expires_ms - DAY_MS));
    }
    if lacks_password {
        return Ok(key.covers(token.expires_ms - INVITATION_MS));
    }
    let sent_ms = token.expires_ms - RESET_MS;
    for id in
        view.document_ids::<Notification>(Notification::of_scene(Scene::PasswordReset), None, true).take(RESETS_MAX)
    {
        let id = id?.uid();
        if key.covers(sent_ms.max(id.time_ms()))
            && sent_ms - id.time_ms() < DAY_MS
            && let Some(message) = view.content::<Notification>(id)?
            && message.staff_id.map(PrefixedId::uid).or(message.customer_id.map(|id| id.0)) == Some(token.person)
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether the shop can send e-mails with links.
///
/// # Errors
/// Storage errors.
pub fn sends_mail(api: &ApiState, view: &ReadView) -> ApiResult<bool> {
    mails_scene(api, view, Scene::PasswordReset)
}

/// Whether e-mails with links are sent now, or when their channel is resumed after a restore.
///
/// # Errors
/// Storage errors.
pub fn accepts_mail(api: &ApiState, view: &ReadView) -> ApiResult<bool> {
    let has_channel = view.document_by_code::<NotificationChannel>(Medium::Email.as_str())?.is_some();
    Ok(has_channel && settings_in(view, &api.shop)?.public_url.is_some())
}

/// Whether the shop can tell buyers that a product is back.
///
/// # Errors
/// Storage errors.
pub fn announces_stock(api: &ApiState, view: &ReadView) -> ApiResult<bool> {
    mails_scene(api, view, Scene::StockBack)
}

fn mails_scene(api: &ApiState, view: &ReadView, scene: Scene) -> ApiResult<bool> {
    let Some(document) = view.document_by_code::<NotificationChannel>(Medium::Email.as_str())? else {
        return Ok(false);
    };
    let channel: NotificationChannel = document.read()?;
    let may_send = api.lineage().is_some_and(|lineage| channel.may_send(lineage));
    Ok(may_send && channel.carries(scene) && settings_in(view, &api.shop)?.public_url.is_some())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{access::tokens::TokenKeys, keyring::Keyring};

    #[test]
    fn a_token_expires_and_belongs_to_one_cluster() {
        let [keys, other] = ["a", "b"].map(|secret| Keyring::of(secret).keys().in_use().clone());
        let token = LinkToken { person: Uid(7), mark: u128::MAX, expires_ms: RESET_MS };
        let text = token.text(&keys);
        assert_eq!(LinkToken::read(&keys, &text, RESET_MS - 1), Some(token));
        assert_eq!(LinkToken::read(&keys, &text, RESET_MS), None);
        assert_eq!(LinkToken::read(&other, &text, 0), None);
        assert_eq!(LinkToken::read(&keys, &TokenKeys::new(&Keyring::of("a")).browser_text(7, 7, 1), 0), None);
    }
}
