//! The owner in the configuration, who is created when the printed password is first used.
//!
//! After that, only the stored member counts. Staff are never deleted, so [`Staff::is_first_owner`]
//! shows permanently that it has happened.

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::identity::read,
    endpoint::{Call, written_document},
    response::problem::{ApiResult, Code},
};
use agora_domain::{
    AUDIT_LEVEL, Document, Uid,
    document::{DocumentRequest, ListKey},
    people::{Actor, Role, Staff, StaffStatus, email_key},
};
use serde_json::json;

use crate::{mails::busy_account, session_steps::Credentials};

fn configured_hash<'a>(call: &'a Call, email: &str) -> Option<&'a String> {
    let owner = call.api.config.first_owner.as_ref()?;
    (email_key(&owner.email) == email).then_some(&owner.password_hash)
}

/// Whether a new member with this address takes the place of the owner in the configuration.
pub fn is_configured(call: &Call, email: &str) -> bool {
    configured_hash(call, email).is_some() && call.require_level(AUDIT_LEVEL).is_ok()
}

/// Returns the member with this password, which may be the printed one.
///
/// # Errors
/// Those of [`Credentials::verify`].
pub async fn verify_staff(call: &mut Call, given: Credentials) -> ApiResult<(Uid, Staff)> {
    let email = given.email.clone();
    let verified = given.clone().verify(call, &email, |view| unused_owner(call, view, &email, None)).await;
    let problem = match verified {
        Ok((Some(id), staff)) => return Ok((id, staff)),
        Ok((None, staff)) => {
            call.act_as(Actor::Shop);
            return Ok((create_first_owner(call, &staff).await?, staff));
        }
        Err(problem) if problem.code == Code::Unauthenticated => problem,
        Err(problem) => return Err(problem),
    };
    // A program may have created a member with the owner's address and another password.
    let view = call.api.shop.read_local()?;
    let Some(member) = view.document_by_code::<Staff>(&email)? else { return Err(problem) };
    let stored_hash = member.read::<Staff>()?.password_hash;
    let owner = unused_owner(call, &view, &email, Some(&member))?.filter(|owner| owner.password_hash != stored_hash);
    let Some(owner) = owner else { return Err(problem) };
    drop(view);
    let (_, owner) = given.verify(call, "first owner", |_| Ok(Some(owner))).await?;
    call.act_as(Actor::Shop);
    let patch = json!({
        "role": owner.role,
        "password_hash": owner.password_hash,
        "sign_in_epoch": 1,
        "needs_password": null,
        "account_id": null,
        "report_scope": null,
    });
    let written = call.write_once(DocumentRequest::patch::<Staff>(member.id, &patch).if_version(member.version)).await;
    Ok((member.id, written_document(&written.map_err(busy_account)?)?.read()?))
}

/// Returns the owner in the configuration, if the printed password still works. `member` has its address.
fn unused_owner(call: &Call, view: &ReadView, email: &str, member: Option<&Document>) -> ApiResult<Option<Staff>> {
    let Some(hash) = configured_hash(call, email) else { return Ok(None) };
    let oldest_in = |list| view.documents::<Staff>(list, None, 1).map(|mut page| page.items.pop());
    if let Some(oldest) = oldest_in(ListKey::ALL)? {
        // Below feature level 8, the first owner has no mark, and is always the oldest member.
        let may_be_renamed = oldest.version > 1 && view.creator_of(oldest.id)?.is_none();
        if may_be_renamed || call.require_level(AUDIT_LEVEL).is_err() {
            return Ok(None);
        }
    }
    let marked = oldest_in(Staff::FIRST_OWNERS)?.map(|first| (first.id, first.version));
    let is_unused = match member {
        Some(member) => marked == Some((member.id, 1)) && !has_signed_in(view, member.id)?,
        None => marked.is_none(),
    };
    Ok(is_unused.then(|| owner(call, email, hash.clone())))
}

/// Sessions are deleted, but the audit trail keeps their beginning.
fn has_signed_in(view: &ReadView, member: Uid) -> ApiResult<bool> {
    Ok(view.has_acted(Actor::Staff(member))?)
}

pub fn owner(call: &Call, email: &str, password_hash: String) -> Staff {
    Staff {
        email: email.to_owned(),
        name: email.split('@').next().unwrap_or(email).to_owned(),
        role: Role::Owner,
        status: StaffStatus::Active,
        password_hash,
        sign_in_epoch: 0,
        account_id: None,
        needs_password: false,
        report_scope: None,
        has_second_factor: false,
        identities: Vec::new(),
        is_first_owner: call.require_level(AUDIT_LEVEL).is_ok(),
    }
}

pub async fn create_first_owner(call: &Call, owner: &Staff) -> ApiResult<Uid> {
    match call.write_once(DocumentRequest::create(owner)).await {
        Ok(written) => Ok(written_document(&written)?.id),
        // Another request has created the same owner at the same time.
        Err(problem) if problem.code == Code::DuplicateExternalId => {
            let view = read(&call.api, Consistency::Linearizable, None).await?;
            let document = view.document_by_code::<Staff>(&owner.email)?;
            document.map(|document| document.id).ok_or(problem)
        }
        Err(problem) => Err(problem),
    }
}
