//! What staff and customers have in common: a password and sessions.

use agora_actors::ReadView;
use agora_domain::{
    AccountId, Document, Uid,
    buyers::{Customer, CustomerAction, CustomerSession, CustomerStatus},
    document::DocumentBody,
    people::{Actor, Session, SessionDocument, SessionStatus, Staff, StaffAction, StaffSettings, StaffStatus},
    shop::ConsoleSettings,
};

use crate::{
    access::{
        auth::unauthenticated,
        tokens::{Audience, RefreshToken},
    },
    response::problem::{ApiResult, Problem},
    state::ApiState,
};

/// A kind of documents whose owners sign in. Their code identifies them.
pub trait Person: DocumentBody {
    type Session: SessionDocument;
    const AUDIENCE: Audience;
    /// The action that ends all sessions.
    const SIGN_OUT: Self::Action;

    fn set_password(password_hash: String) -> Self::Action;

    fn actor(id: Uid) -> Actor;

    /// Returns `None` if the person may not sign in with a password.
    fn valid_password_hash(&self) -> Option<&str>;

    fn may_sign_in(&self) -> bool;

    /// Whether the person lacks a second factor that the shop requires.
    ///
    /// # Errors
    /// 500 when the settings cannot be read.
    fn lacks_second_factor(&self, _view: &ReadView) -> ApiResult<bool> {
        Ok(false)
    }

    fn sign_in_epoch(&self) -> u32;
}

impl Person for Staff {
    type Session = Session;
    const AUDIENCE: Audience = Audience::Staff;
    const SIGN_OUT: StaffAction = StaffAction::SignOut;

    fn set_password(password_hash: String) -> StaffAction {
        StaffAction::SetPassword { password_hash }
    }

    fn actor(id: Uid) -> Actor {
        Actor::Staff(id)
    }

    fn valid_password_hash(&self) -> Option<&str> {
        (self.status == StaffStatus::Active && !self.needs_password).then_some(&self.password_hash)
    }

    /// An invited member needs no password to sign in at an identity provider.
    fn may_sign_in(&self) -> bool {
        self.status == StaffStatus::Active
    }

    fn lacks_second_factor(&self, view: &ReadView) -> ApiResult<bool> {
        Ok(!staff_settings(view)?.admits(self))
    }

    fn sign_in_epoch(&self) -> u32 {
        self.sign_in_epoch
    }
}

impl Person for Customer {
    type Session = CustomerSession;
    const AUDIENCE: Audience = Audience::Customers;
    const SIGN_OUT: CustomerAction = CustomerAction::SignOut;

    fn set_password(password_hash: String) -> CustomerAction {
        CustomerAction::SetPassword { password_hash }
    }

    fn actor(id: Uid) -> Actor {
        Actor::Customer(AccountId(id))
    }

    fn valid_password_hash(&self) -> Option<&str> {
        self.password_hash.as_deref().filter(|_| self.status == CustomerStatus::Active)
    }

    fn may_sign_in(&self) -> bool {
        self.status == CustomerStatus::Active && self.has_credentials()
    }

    fn sign_in_epoch(&self) -> u32 {
        self.sign_in_epoch
    }
}

/// Returns the person whose session this is.
///
/// # Errors
/// 401 when the session has ended.
pub fn person_of<P: Person>(view: &ReadView, session: Uid) -> ApiResult<(Uid, P)> {
    let session = view.document::<P::Session>(session.into())?.ok_or_else(session_ended)?;
    // A postdated session would last longer by as much as the clock was wrong.
    let is_postdated = view.time_returns()?.is_postdated(&session);
    if is_postdated || P::AUDIENCE == Audience::Staff && has_console_moved(view, &session)? {
        return Err(session_ended());
    }

    let (id, state) = session.read::<P::Session>()?.into_parts();
    // After an outage or a restore, the timer that removes it may be behind.
    if state.expires_at.ms() <= view.state().log_time_ms {
        return Err(session_ended());
    }

    let person: P = view.content(id)?.ok_or_else(session_ended)?;
    let is_current = state.status == SessionStatus::Active && state.sign_in_epoch == person.sign_in_epoch();
    if person.lacks_second_factor(view)? {
        return Err(unauthenticated("the shop requires a second factor: sign in again to set it up"));
    }
    if is_current && person.may_sign_in() { Ok((id, person)) } else { Err(session_ended()) }
}

/// # Errors
/// 500 when the settings cannot be read.
pub fn has_console_moved(view: &ReadView, session: &Document) -> ApiResult<bool> {
    let settings = view.document::<ConsoleSettings>(ConsoleSettings::KIND.only_id().into())?;
    Ok(ConsoleSettings::has_moved(settings.as_ref(), session, view.time_returns()?))
}

/// Returns a refresh token, or `None` for any other text. That of a retired key must be of a
/// generation that its session had reached by then.
///
/// # Errors
/// 500 and 503 when the rows cannot be read.
pub fn read_refresh_token(api: &ApiState, audience: Audience, text: &str) -> ApiResult<Option<RefreshToken>> {
    let Some((token, retired_index)) = api.tokens.of(audience).refresh(text) else { return Ok(None) };
    let Some(index) = retired_index else { return Ok(Some(token)) };
    let view = api.shop.read_local()?;
    let is_genuine = match audience {
        Audience::Staff => was_issued_by::<Session>(&view, token, index)?,
        Audience::Customers => was_issued_by::<CustomerSession>(&view, token, index)?,
    };
    Ok(is_genuine.then_some(token))
}

fn was_issued_by<S: SessionDocument>(view: &ReadView, token: RefreshToken, index: u64) -> ApiResult<bool> {
    let Some(session) = view.document::<S>(token.session.into())? else { return Ok(false) };
    if session.index <= index {
        return Ok(true);
    }
    // Two tabs may send the same token, and an older one must still reveal that it was copied.
    let then = view.content_written_at::<S>(token.session, token.index.min(index))?;
    Ok(then.is_some_and(|session| session.into_parts().1.generation == token.generation))
}

/// # Errors
/// 500 when the settings cannot be read.
pub fn staff_settings(view: &ReadView) -> ApiResult<StaffSettings> {
    Ok(view.content(StaffSettings::KIND.only_id())?.unwrap_or_default())
}

pub fn session_ended() -> Box<Problem> {
    unauthenticated("the session has ended: sign in again")
}
