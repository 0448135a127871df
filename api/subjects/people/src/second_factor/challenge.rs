//! The second step of signing in.
//!
//! A password, a link or a provider gives a member with a second factor only a sealed challenge, and
//! changes nothing. A challenge with a new seed sets a second factor up. So no session is half valid,
//! and an abandoned setup leaves the earlier app working.

use agora_actors::Consistency;
use agora_api_base::{
    access::{identity::read, person::Person},
    endpoint::{Call, Later, SentBody},
    response::{
        problem::{ApiResult, Code, Details, Problem},
        typed::Json,
    },
    shared::settings::settings_in,
};
use agora_domain::{
    Uid,
    document::DocumentId,
    id::PrefixedId,
    people::{Actor, Staff, StaffAction},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{
    codes::{new_recovery_codes, new_seed, seed_uri, step_of},
    kind::SecondFactor,
    steps::{perform_on, set_factor, use_code, write_member, wrong_code},
};
use crate::{
    session_steps::{DescribedPerson, begin_with},
    staff_secrets::{encrypt, open_step, seal_step, step_expired},
};

const PURPOSE: &str = "second factor";

#[derive(Serialize, Deserialize)]
struct FactorChallenge {
    staff_id: DocumentId<Staff>,
    email: String,
    sign_in_epoch: u32,
    new_seed: Option<String>,
    /// The effect of the first step.
    pending: Option<StaffAction>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SecondStep {
    /// From `details` of `MFA_REQUIRED`, or from a setup. It is valid for 15 minutes.
    challenge: String,
    /// The six digits of the app, or a recovery code. Each works once.
    code: String,
}

#[derive(Serialize, JsonSchema)]
pub struct SecondFactorSetup {
    /// Send it to `POST /auth/mfa/verify` with the app's first code.
    challenge: String,
    /// In Base32, to type into the app.
    secret: String,
    /// The content of a QR code for the app.
    uri: String,
}

fn challenge(call: &Call, id: Uid, staff: &Staff, new_seed: Option<String>, pending: Option<StaffAction>) -> String {
    let email = staff.email.clone();
    let state = FactorChallenge { staff_id: id.into(), email, sign_in_epoch: staff.sign_in_epoch, new_seed, pending };
    seal_step(&call.api, PURPOSE, &state)
}

/// Returns a challenge with a new seed, and what an app needs for it.
pub fn new_setup(call: &Call, id: Uid, staff: &Staff, pending: Option<StaffAction>) -> ApiResult<SecondFactorSetup> {
    let secret = new_seed()?;
    let shop = settings_in(&call.api.shop.read_local()?, &call.api.shop)?.name;
    let uri = seed_uri(&secret, shop.as_deref().unwrap_or("Agora"), &staff.email);
    Ok(SecondFactorSetup { challenge: challenge(call, id, staff, Some(secret.clone()), pending), secret, uri })
}

/// Must follow every first step of signing in. `pending` is performed after the code.
///
/// # Errors
/// 403 with a challenge, if the member has a second factor or needs one.
pub fn demand_code(call: &Call, id: Uid, staff: &Staff, pending: Option<StaffAction>) -> ApiResult<()> {
    let is_lacking = staff.lacks_second_factor(&call.api.shop.read_local()?)?;
    if !staff.has_second_factor && !is_lacking {
        return Ok(());
    }
    let details = if is_lacking {
        json!(new_setup(call, id, staff, pending)?)
    } else {
        json!({"challenge": challenge(call, id, staff, None, pending)})
    };
    let detail = "send `details.challenge` with a one-time password to /api/v2/auth/mfa/verify";
    Err(Problem::new(Code::MfaRequired, detail).with(Details::Coded(details)))
}

pub async fn verify(
    mut call: Call,
    sent: Later<SentBody<SecondStep>>,
) -> ApiResult<Json<<Staff as DescribedPerson>::View>> {
    call.count_write()?;
    let given = sent.receive(&mut call).await?.parse()?;
    let state: FactorChallenge = open_step(&call.api, PURPOSE, &given.challenge)?;
    let id = state.staff_id.uid();
    let member = read(&call.api, Consistency::Linearizable, None).await?.stored::<Staff>(id)?;
    let mut member = member.ok_or_else(step_expired)?;
    if !member.may_sign_in() || member.sign_in_epoch != state.sign_in_epoch || member.email != state.email {
        return Err(step_expired());
    }
    call.act_as(Actor::Staff(id));
    let recovery_codes = if let Some(seed) = state.new_seed {
        let used_step = step_of(&seed, &given.code, call.api.shop.wall_ms()).ok_or_else(wrong_code)?;
        let (codes, recovery_hashes) = new_recovery_codes(id)?;
        let factor = SecondFactor {
            staff_id: state.staff_id,
            encrypted_seed: encrypt(&call.api, &seed),
            recovery_hashes,
            used_step,
            failures: 0,
            paused_until_ms: 0,
        };
        member = write_member(&call, set_factor(&call, &member, Some(&factor))?).await?;
        codes
    } else {
        use_code(&call, id, &given.code).await?;
        Vec::new()
    };
    let staff = perform_on(&call, member, state.pending).await?;
    begin_with(&mut call, id, staff, recovery_codes).await
}
