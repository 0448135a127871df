//! The checks and writes that the endpoints of second factors share.

use std::time::Duration;

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{
        identity::read,
        person::{person_of, session_ended},
    },
    documents::find,
    endpoint::{Call, written_document},
    response::problem::{ApiResult, Code, FieldError, Problem},
};
use agora_domain::{
    AUDIT_LEVEL, Command, Uid,
    document::{DocumentRequest, Stored},
    id::PrefixedId,
    people::{Credential, Session, Staff, StaffAction},
};
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    codes::{recovery_hash, step_of},
    kind::{FactorProof, SecondFactor, SecondFactorAction},
};
use crate::{
    mails::busy_account,
    session_steps::{RECENT_MS, check_current_password},
    staff_secrets::{decrypt, step_expired},
};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StaffConfirmation {
    /// Required of other members, unless they have signed in within ten minutes.
    current_password: Option<String>,
    /// A one-time password or a recovery code. Required of a member who has a second factor.
    code: Option<String>,
}

pub fn factor_of(view: &ReadView, staff: Uid) -> ApiResult<Option<(Uid, SecondFactor)>> {
    Ok(view.latest(SecondFactor::of(staff))?)
}

pub fn wrong_code() -> Box<Problem> {
    let message = "is wrong or was already used: wait for the next code, and check the phone's clock";
    Problem::invalid(FieldError::body("/code", "INVALID", message))
}

fn paused(for_ms: i64) -> Box<Problem> {
    let detail = "too many wrong codes: wait, or use a recovery code";
    Problem::new(Code::RateLimited, detail).after(Duration::from_millis(for_ms.unsigned_abs()))
}

/// Uses up a one-time password or a recovery code. It must follow a linearizable read.
///
/// # Errors
/// 400 if it is wrong or used, 429 after several such codes.
pub async fn use_code(call: &Call, staff: Uid, typed: &str) -> ApiResult<()> {
    let (id, factor) = factor_of(&call.api.shop.read_local()?, staff)?.ok_or_else(step_expired)?;
    let (now_ms, hash) = (call.api.shop.wall_ms(), recovery_hash(staff, typed));
    let is_recovery = factor.recovery_hashes.contains(&hash);
    if !is_recovery && factor.is_paused(&FactorProof::Nothing, now_ms) {
        return Err(paused(factor.paused_until_ms - now_ms));
    }
    let proof = if is_recovery {
        FactorProof::RecoveryHash(hash)
    } else {
        let detail = "the app was set up under another key of the nodes: use a recovery code";
        let seed =
            decrypt(&call.api, &factor.encrypted_seed).ok_or_else(|| Problem::new(Code::SignInUnavailable, detail))?;
        step_of(&seed, typed, now_ms).map_or(FactorProof::Nothing, FactorProof::Step)
    };
    let action = SecondFactorAction::Try { proof, now_ms };
    match call.write_once(DocumentRequest::perform::<SecondFactor>(id, &action)).await {
        Ok(written) if written_document(&written)?.read::<SecondFactor>()?.failures == 0 => Ok(()),
        Ok(_) => Err(wrong_code()),
        // The pause has begun since the read. The next request learns its length.
        Err(problem) if problem.code == Code::InvalidTransition => Err(paused(1_000)),
        Err(problem) if problem.code == Code::NotFound => Err(step_expired()),
        Err(problem) => Err(problem),
    }
}

/// Precedes every change of the ways in which a member signs in, for which an access token is not
/// enough. It takes a code. A member without a second factor gives the password, or has just signed in.
///
/// # Errors
/// 400 for a missing or wrong proof, 429 after several wrong ones.
pub async fn confirm_member(call: &Call, given: StaffConfirmation) -> ApiResult<Stored<Staff>> {
    call.require_level(AUDIT_LEVEL)?;
    let (Credential::StaffSession { id: session, .. } | Credential::ScopedSession { id: session, .. }) =
        call.caller.credential
    else {
        return Err(session_ended());
    };
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let (id, _) = person_of::<Staff>(&view, session)?;
    let member = Stored::<Staff>::of(&find::<Staff>(&view, id.into())?)?;
    let began_ms = find::<Session>(&view, session.into())?.created_ms;
    drop(view);
    let missing = |field: &str| Problem::invalid(FieldError::body(field, "REQUIRED", "is required"));
    if member.has_second_factor {
        use_code(call, id, &given.code.ok_or_else(|| missing("/code"))?).await?;
    } else if let Some(password) = given.current_password {
        check_current_password(call, id, &member.content, password).await?;
    } else if call.api.shop.now_ms() - began_ms > RECENT_MS {
        return Err(missing("/current_password"));
    }
    Ok(member)
}

/// Returns the command that adds, replaces or removes a second factor, and ends the member's sessions.
pub fn set_factor(call: &Call, member: &Stored<Staff>, new: Option<&SecondFactor>) -> ApiResult<Command> {
    let action = if new.is_some() { StaffAction::AddSecondFactor } else { StaffAction::RemoveSecondFactor };
    let old = factor_of(&call.api.shop.read_local()?, member.id.uid())?;
    let mut requests = vec![member.request(&action)];
    requests.extend(old.map(|(id, _)| DocumentRequest::remove::<SecondFactor>(id)));
    requests.extend(new.map(DocumentRequest::create));
    Ok(Command::Documents(requests))
}

/// Submits a command whose first request changes a member, and returns that member.
pub async fn write_member(call: &Call, command: Command) -> ApiResult<Stored<Staff>> {
    let written = call.write_once(command).await.map_err(busy_account)?;
    Ok(Stored::of(written_document(&written)?)?)
}

/// Performs an action, if there is one, on the version of a member that was checked.
pub async fn perform_on(call: &Call, member: Stored<Staff>, action: Option<StaffAction>) -> ApiResult<Staff> {
    let Some(action) = action else { return Ok(member.content) };
    Ok(write_member(call, member.request(&action).into()).await?.content)
}
