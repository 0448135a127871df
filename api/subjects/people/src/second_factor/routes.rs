//! `/auth/mfa`, `/me/mfa`, the reset of a colleague's second factor, and `/config/staff`.

use agora_actors::Consistency;
use agora_api_base::{
    access::{
        auth::{Access, Principal},
        identity::read,
        person::staff_settings,
    },
    documents::{DocumentView, find, shown},
    endpoint::{Call, Endpoint, JsonBody, Later, NoBody, SentBody},
    forms::{
        Form, NewBody,
        replace::{self, ReplacedView},
    },
    request::headers::{Expected, Reading},
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
};
use agora_domain::{
    Uid,
    document::{DocumentBody, DocumentId, DocumentRequest, Stored},
    id::PrefixedId,
    people::{Permission, Staff, StaffIdentity, StaffSettings},
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    challenge::{SecondFactorSetup, new_setup, verify},
    codes::new_recovery_codes,
    kind::{SecondFactor, SecondFactorAction},
    steps::{StaffConfirmation, confirm_member, factor_of, set_factor, write_member},
};
use crate::{session_steps::begin, sign_in::SignedInStaffView, staff::check_role};

const SETTINGS: &str = "/api/v2/config/staff";
static FORM: Form<StaffSettings> = Form::plain();

pub fn endpoints() -> Vec<Endpoint> {
    // A code works once, so an idempotency key could not make these repeatable.
    let confirmed = |endpoint: Endpoint| endpoint.requires(Access::Staff).may_fail_with(&[Code::InvalidTransition]);
    vec![
        Endpoint::sign_in("/api/v2/auth/mfa/verify", "verifySecondFactor", verify)
            .about("Signs in with a challenge and a code. After a setup, all other sessions end.")
            .may_fail_with(&[Code::LinkExpired, Code::SignInUnavailable]),
        Endpoint::get("/api/v2/me/sign-in", Access::Staff, "getMySignIn", own_state)
            .about("Returns the ways in which this member of staff signs in."),
        confirmed(Endpoint::sign_in("/api/v2/me/mfa/setup", "setUpSecondFactor", set_up))
            .about("Returns a new secret for an app. Nothing changes until its first code is verified."),
        confirmed(Endpoint::sign_in("/api/v2/me/mfa/recovery-codes", "replaceRecoveryCodes", replace_codes))
            .about("Replaces all recovery codes. The response contains the new ones, once."),
        confirmed(Endpoint::sign_in("/api/v2/me/mfa/remove", "removeSecondFactor", remove))
            .about("Removes the own second factor, unless the shop requires one. All other sessions end."),
        Endpoint::write(Method::POST, "/api/v2/staff/{staff_id}/reset-mfa", "resetSecondFactor", reset)
            .needs(Permission::StaffWrite)
            .about("Removes the second factor of another member, and ends that member's sessions."),
        replace::read::<StaffSettings>(SETTINGS, "getStaffSettings")
            .needs(Permission::StaffRead)
            .about("Returns whether staff need a second factor."),
        Endpoint::write(Method::PUT, SETTINGS, "setStaffSettings", put_settings)
            .needs(Permission::StaffWrite)
            .about("Sets whether staff need a second factor.")
            .may_fail_with(&[Code::InvalidTransition]),
    ]
}

#[derive(Serialize, JsonSchema)]
struct MySignIn {
    /// False for an invited member who signs in only at a provider.
    has_password: bool,
    /// True if the member signs in with one-time passwords.
    has_second_factor: bool,
    /// Whether all staff need one-time passwords. Members without them set them up when they sign
    /// in.
    require_second_factor: bool,
    /// The number of unused recovery codes.
    recovery_codes_left: usize,
    /// The member's linked accounts at identity providers.
    identities: Vec<StaffIdentity>,
}

async fn own_state(call: Call) -> ApiResult<Json<MySignIn>> {
    let (id, view) = (call.caller.person()?, call.view(Reading::One).await?);
    let staff: Staff = find::<Staff>(&view, id.into())?.read()?;
    let body = MySignIn {
        has_password: !staff.needs_password,
        has_second_factor: staff.has_second_factor,
        require_second_factor: staff_settings(&view)?.require_second_factor,
        recovery_codes_left: factor_of(&view, id)?.map_or(0, |(_, factor)| factor.recovery_hashes.len()),
        identities: staff.identities,
    };
    Ok(Json::new(&body).read(&view))
}

/// Returns the id of the caller's second factor.
fn own_factor(call: &Call) -> ApiResult<Uid> {
    let factor = factor_of(&call.api.shop.read_local()?, call.caller.person()?)?;
    Ok(factor.ok_or_else(|| Problem::new(Code::InvalidTransition, "you have no second factor: set it up first"))?.0)
}

async fn set_up(call: Call, JsonBody(given): JsonBody<StaffConfirmation>) -> ApiResult<Json<SecondFactorSetup>> {
    let member = confirm_member(&call, given).await?;
    Ok(Json::new(&new_setup(&call, member.id.uid(), &member, None)?))
}

#[derive(Serialize, JsonSchema)]
struct RecoveryCodes {
    /// Each replaces one one-time password. They are shown only when they are new.
    recovery_codes: Vec<String>,
}

async fn replace_codes(call: Call, JsonBody(given): JsonBody<StaffConfirmation>) -> ApiResult<Json<RecoveryCodes>> {
    let member = confirm_member(&call, given).await?;
    let (codes, hashes) = new_recovery_codes(member.id.uid())?;
    let action = SecondFactorAction::ReplaceRecoveryCodes { hashes };
    let written = call.write_once(DocumentRequest::perform::<SecondFactor>(own_factor(&call)?, &action)).await?;
    Ok(Json::new(&RecoveryCodes { recovery_codes: codes }).written_at(written.index, false))
}

async fn remove(mut call: Call, sent: Later<SentBody<StaffConfirmation>>) -> ApiResult<Json<SignedInStaffView>> {
    if staff_settings(&read(&call.api, Consistency::Linearizable, None).await?)?.require_second_factor {
        return Err(Problem::new(Code::InvalidTransition, "the shop requires a second factor: replace it instead"));
    }
    let sent = sent.receive(&mut call).await?;
    let member = confirm_member(&call, sent.parse()?).await?;
    own_factor(&call)?;
    let member = write_member(&call, set_factor(&call, &member, None)?).await?;
    begin::<Staff>(&mut call, member.id.uid(), member.content).await
}

async fn reset(call: Call, id: DocumentId<Staff>, _: NoBody) -> ApiResult<Json<DocumentView<Staff>>> {
    if call.principal() == Principal::Staff(id.uid()) {
        let detail = "nobody can reset their own second factor: use a recovery code, or ask another owner";
        return Err(Problem::new(Code::Forbidden, detail));
    }
    let member = Stored::<Staff>::of(&find(&read(&call.api, Consistency::Linearizable, None).await?, id)?)?;
    check_role(&call, member.role)?;
    let key = call.key_of_content(id.to_string().as_bytes())?;
    let written = call.write_under(key, set_factor(&call, &member, None)?).await?;
    shown(&written)
}

async fn put_settings(
    call: Call,
    expected: Expected,
    sent: SentBody<NewBody<StaffSettings>>,
) -> ApiResult<Json<ReplacedView<StaffSettings>>> {
    // The requirement would end the session of the owner who sets it.
    let own = if let Principal::Staff(_) = call.principal() { own_factor(&call).map(drop) } else { Ok(()) };
    let accept = move |new: &StaffSettings| if new.require_second_factor { own.clone() } else { Ok(()) };
    let write = replace::begin(&call, StaffSettings::KIND.only_id(), expected, &sent).await?;
    replace::finish(&FORM, &call, write, accept).await
}
