//! Checks that the key or the session by which a client was admitted is still valid.

use agora_apply::schema;
use agora_domain::{
    Document, Kind, Uid,
    buyers::{Customer, CustomerSession, CustomerStatus},
    document::DocumentBody,
    id::PrefixedId,
    people::{Credential, Session, SessionDocument, SessionStatus, Staff, StaffSettings},
    shop::ConsoleSettings,
};
use agora_storage::{Error, Keyspace, Result};

type GetRow<'a> = dyn Fn(Keyspace, &[u8]) -> Result<Option<Vec<u8>>> + 'a;

/// Returns whether a credential gives the same access as at its admission.
pub(crate) fn is_valid(credential: Credential, get: &GetRow<'_>) -> Result<bool> {
    let load = |id: Uid| -> Result<Option<Document>> {
        let row = get(Keyspace::Entity, &schema::entity(Kind::Document, id.0))?;
        row.map(|row| Ok(schema::decode_entity(&row)?.0)).transpose()
    };
    Ok(match credential {
        Credential::Permanent => true,
        Credential::Key(id) => load(id)?.is_some(),
        Credential::StaffSession { id, .. } | Credential::ScopedSession { id, .. } => {
            let console = load(ConsoleSettings::KIND.only_id())?;
            let returns = schema::load_returns(get)?;
            let session = load(id)?.filter(|session| {
                !returns.is_postdated(session) && !ConsoleSettings::has_moved(console.as_ref(), session, &returns)
            });
            let Some(session) = content::<Session>(session)? else { return Ok(false) };
            let settings = content::<StaffSettings>(load(StaffSettings::KIND.only_id())?)?.unwrap_or_default();
            content::<Staff>(load(session.staff_id.uid())?)?
                .filter(|staff| settings.admits(staff))
                .is_some_and(|staff| session.end(&staff).is_none() && Credential::of_staff(id, &staff) == credential)
        }
        Credential::CustomerSession(id) => {
            let returns = schema::load_returns(get)?;
            let session = load(id)?.filter(|session| !returns.is_postdated(session));
            let Some(session) = content::<CustomerSession>(session)? else { return Ok(false) };
            let (person, state) = session.into_parts();
            content::<Customer>(load(person)?)?.is_some_and(|customer| {
                (state.status, customer.status) == (SessionStatus::Active, CustomerStatus::Active)
                    && state.sign_in_epoch == customer.sign_in_epoch
            })
        }
    })
}

fn content<T: DocumentBody>(document: Option<Document>) -> Result<Option<T>> {
    document.map(|document| document.read()).transpose().map_err(|error| Error::corrupt(error.to_string()))
}
