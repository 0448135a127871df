//! `/staff` and `/roles`: who may sign in, and what each role may do.

use std::collections::BTreeMap;

use agora_actors::{
    Consistency, ReadView, Written,
    read::{AuditFilter, AuditSubject},
};
use agora_api_base::{
    access::{
        auth::{Access, Principal},
        identity::read,
        tokens::readable_password,
    },
    documents::{self, DocumentView, FieldChanges, write_expected},
    endpoint::{Call, Endpoint, JsonBody, NoBody, written_document},
    kinds::{Addressee, Scene},
    request::{
        body::Nothing,
        check::Check,
        headers::{Expected, Reading},
        inputs::{GivenEmail, GivenId, GivenPassword, Label, Omittable},
    },
    response::{
        problem::{ApiResult, Code, Problem},
        text::Text,
        typed::{Accepted, Created, Json},
    },
};
use agora_domain::{
    AccountId, Change, KeyRef, Uid,
    buyers::Customer,
    command::NAME_CHARS_MAX,
    document::{DocumentBody, DocumentId, DocumentRequest, ListKey},
    form,
    id::PrefixedId,
    people::{Actor, ApiKey, Permission, Role, Staff, StaffAction, StaffStatus},
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    first_owner,
    mails::{Mails, accepted_mail, cannot_invite},
    report_scopes::{ReportScopeBody, check_scoped_role, replacement},
    session_steps::salted_hash,
};

const PATH: &str = "/api/v2/staff";
const ONE: &str = "/api/v2/staff/{staff_id}";
/// Maximum number of a member's changes of passwords among which customers are searched.
const SEARCHED_RESETS_MAX: usize = 1_000;
const RESETS_PER_PAGE: usize = 200;
/// Maximum number of keys among which those of one member are searched.
const SEARCHED_KEYS_MAX: usize = 10_000;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "createStaff", create)
            .needs(Permission::StaffWrite)
            .about("Creates a member of staff. Without `password` and `invite`, the response has a password, once.")
            .may_fail_with(&[Code::MailUnavailable]),
        documents::list::<Staff>(PATH, "listStaff", |_| Ok(ListKey::ALL))
            .needs(Permission::StaffRead)
            .about("Lists the members of staff, oldest first."),
        documents::read::<Staff>(ONE, "getStaff").needs(Permission::StaffRead).about("Returns a member of staff."),
        Endpoint::write(Method::PATCH, ONE, "changeStaff", patch)
            .needs(Permission::StaffWrite)
            .about("Changes a member of staff, if `If-Match` names the version. `DISABLED` ends all sessions."),
        Endpoint::write(Method::POST, "/api/v2/staff/{staff_id}/reset-password", "resetPassword", reset_password)
            .needs(Permission::StaffWrite)
            .about("Replaces the password by a new one, which the response contains once, and ends all sessions."),
        Endpoint::write(Method::POST, "/api/v2/staff/{staff_id}/invite", "inviteStaff", invite_again)
            .needs(Permission::StaffWrite)
            .about("Sends another invitation to a member who has not chosen a password yet.")
            .may_fail_with(&[Code::MailUnavailable]),
        Endpoint::get(
            "/api/v2/staff/{staff_id}/reset-customers",
            Access::Shop,
            "listResetCustomers",
            list_reset_customers,
        )
        .needs(Permission::StaffRead)
        .about("Lists the customers whose password the member was the last to reset. Also needs `customers:read`."),
        Endpoint::get("/api/v2/roles", Access::Shop, "listRoles", roles)
            .needs(Permission::StaffRead)
            .about("Lists all roles with their permissions."),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewStaff {
    email: GivenEmail,
    name: Label<NAME_CHARS_MAX>,
    role: Role,
    /// Without it and without `invite`, the response has one that the shop has made.
    #[serde(default)]
    password: Omittable<GivenPassword>,
    /// Sends a link by e-mail, with which the member chooses the password. Default: false.
    #[serde(default)]
    #[schemars(transform = form::optional)]
    invite: bool,
    #[serde(default)]
    account_id: Omittable<GivenId<AccountId>>,
    #[serde(default)]
    report_scope: Omittable<ReportScopeBody>,
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("minProperties" = 1))]
struct StaffPatch {
    email: Omittable<GivenEmail>,
    name: Omittable<Label<NAME_CHARS_MAX>>,
    role: Omittable<Role>,
    status: Omittable<StaffStatus>,
    /// Restricts the access to the data of this one account. Null ends the restriction.
    account_id: Omittable<Option<GivenId<AccountId>>>,
    report_scope: Omittable<Option<ReportScopeBody>>,
}

/// A member of staff with the new password.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "StaffWithPassword")]
struct WithPasswordView {
    #[serde(flatten)]
    staff: DocumentView<Staff>,
    /// Made by the shop, and shown only in this response.
    #[serde(skip_serializing_if = "Option::is_none")]
    password: Option<String>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ChangedStaff")]
struct ChangedStaffView {
    #[serde(flatten)]
    staff: DocumentView<Staff>,
    /// After `DISABLED` or another role: the keys that the member has created. They work until they
    /// are deleted.
    #[serde(skip_serializing_if = "Option::is_none")]
    api_keys: Option<Vec<DocumentView<ApiKey>>>,
    /// After `DISABLED` or another role: the customers whose password the member may know. Reset
    /// these again.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    reset_customers: Vec<ResetCustomer>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct RoleView {
    role: Role,
    permissions: Vec<Permission>,
}

#[derive(Serialize, JsonSchema)]
struct Roles {
    data: Vec<RoleView>,
}

async fn roles(_call: Call) -> ApiResult<Json<Roles>> {
    let roles = Role::ALL.map(|role| RoleView { role, permissions: role.permissions().iter().collect() });
    Ok(Json::new(&Roles { data: roles.into() }))
}

async fn create(call: Call, JsonBody(given): JsonBody<NewStaff>) -> ApiResult<Created<WithPasswordView>> {
    let mut check = Check::default();
    let email = check.read("/email", given.email);
    let name = check.read("/name", given.name);
    let chosen = given.password.0.map(|password| check.read("/password", password));
    if given.invite && chosen.is_some() {
        check.wrong("/invite", "INVALID", "cannot be combined with a password");
    }
    let account_id = match given.account_id.0 {
        Some(account) => call.read_own_account(&mut check, &account.0).await?,
        None => None,
    };
    let report_scope = given.report_scope.0.map(|scope| scope.read(&mut check));
    if report_scope.is_some() {
        check_scoped_role(&mut check, given.role);
    }
    let (email, name) = check.done(email.zip(name))?;
    check_role(&call, given.role)?;
    let (mails, generated, password_hash) = if given.invite {
        (Some(Mails::new(&call.api, &read(&call.api, Consistency::Linearizable, None).await?)?), None, String::new())
    } else {
        let (generated, password) = match chosen.flatten() {
            Some(password) => (None, password),
            None => new_password(&call, &email)?,
        };
        (None, generated, salted_hash(&call, password).await?)
    };
    let is_first_owner = first_owner::is_configured(&call, &email);
    let staff = Staff {
        email,
        name,
        role: given.role,
        status: StaffStatus::Active,
        password_hash,
        sign_in_epoch: 0,
        account_id,
        needs_password: given.invite,
        report_scope,
        has_second_factor: false,
        identities: Vec::new(),
        is_first_owner,
    };
    let written = call.write(DocumentRequest::create(&staff)).await?;
    let document = written_document(&written)?;
    if let Some(mails) = mails {
        // After an error, a retry sends the invitation.
        invite(&call, &mails, document.id, &staff).await.map_err(Problem::after_write)?;
    }
    let location = documents::location::<Staff>(&written, PATH)?;
    let view = WithPasswordView { staff: DocumentView::new(document, written.index)?, password: generated };
    let reply = Created::new(&view).version(document.version).at(location);
    Ok(reply.written(&written))
}

/// Sends one invitation for each idempotency key, besides another write under that key.
async fn invite(call: &Call, mails: &Mails, id: Uid, staff: &Staff) -> ApiResult<Written> {
    let key = KeyRef { hash: invitation_key(call)?, fingerprint: id.0 };
    let mail = mails.to(Scene::Invitation, Addressee::Staff(id), &staff.email);
    call.write_under(key, mail.create()).await
}

fn invitation_key(call: &Call) -> ApiResult<u128> {
    Ok(Uid::hash_of(&call.api.tokens.mark("invitation:", call.key_hash()?)).0)
}

fn check_invitable(staff: &Staff) -> ApiResult<()> {
    if !staff.identities.is_empty() {
        let detail = "the member signs in at a provider, and can request a link for a password on the sign-in page";
        return Err(Problem::new(Code::InvalidTransition, detail));
    }
    if !staff.needs_password || staff.status != StaffStatus::Active {
        return Err(cannot_invite());
    }
    Ok(())
}

async fn invite_again(call: Call, id: DocumentId<Staff>, _: NoBody) -> ApiResult<Accepted<Nothing>> {
    let staff = below(&call, id).await?;

    let rows = call.api.shop.read_local()?;
    let is_retry = rows.outcome(invitation_key(&call)?)?.is_some();
    if !is_retry {
        check_invitable(&staff)?;
    }

    let mails = Mails::for_write(&call.api, &rows, is_retry)?;
    let written = invite(&call, &mails, id.uid(), &staff).await?;
    Ok(accepted_mail().written(&written))
}

/// Returns a new password twice: for the response, and to be hashed.
fn new_password(call: &Call, subject: &str) -> ApiResult<(Option<String>, String)> {
    let password = readable_password(&call.secret("password", subject)?);
    Ok((Some(password.clone()), password))
}

/// Returns a member of staff whom the client may change.
///
/// # Errors
/// 403 if the member has permissions that the client does not have.
async fn below(call: &Call, id: DocumentId<Staff>) -> ApiResult<Staff> {
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let document = documents::find(&view, id)?;
    let staff: Staff = document.read()?;
    check_role(call, staff.role)?;
    Ok(staff)
}

/// Checks that the client may give somebody this role, or change somebody who has it. A member of staff who may change staff may
/// appoint everybody, also administrators of the cluster. A program cannot, because its key may be
/// in many hands: it only gives what it has.
pub fn check_role(call: &Call, role: Role) -> ApiResult<()> {
    let is_staff = matches!(call.principal(), Principal::Staff(_));
    if is_staff || call.caller.permissions.include(role.permissions()) {
        return Ok(());
    }
    let detail = format!("the role {} has permissions that this key does not have", role.as_str());
    Err(Problem::new(Code::Forbidden, detail))
}

async fn patch(
    call: Call,
    id: DocumentId<Staff>,
    expected: Expected,
    JsonBody(given): JsonBody<StaffPatch>,
) -> ApiResult<Json<ChangedStaffView>> {
    let is_own = call.principal() == Principal::Staff(id.uid());
    if is_own && (given.role.0.is_some() || given.status.0.is_some() || given.account_id.0.is_some()) {
        let detail = "nobody can change their own role, status or account: ask another owner";
        return Err(Problem::new(Code::Forbidden, detail));
    }
    if let Some(role) = given.role.0 {
        check_role(&call, role)?;
    }
    let stored = below(&call, id).await?;
    let loses_access = given.status.0 == Some(StaffStatus::Disabled) || given.role.0.is_some();
    // Read before the write, so that a failed read does not hide its success.
    let api_keys = (loses_access && call.may(Permission::ApiKeysRead)).then(|| keys_of(&call, id)).transpose()?;
    let reset_customers = if loses_access && call.may(Permission::CustomersRead) {
        // Taking access away must not depend on the archive of the feed.
        let view = call.api.shop.read_local()?;
        customers_reset_by(&view, id, view.archived_through()? + 1)?
    } else {
        Vec::new()
    };
    let (mut check, mut changes) = (Check::default(), FieldChanges::default());
    changes.read(&mut check, "", "email", given.email);
    changes.read(&mut check, "", "name", given.name);
    changes.set("role", given.role.0);
    changes.set("status", given.status.0);
    match given.account_id.0 {
        Some(Some(account)) => {
            let account = call.read_own_account(&mut check, &account.0).await?;
            changes.set("account_id", account.map(|account| account.to_string()));
        }
        Some(None) => changes.reset("account_id"),
        None => {}
    }
    let has_scope = given.report_scope.0.as_ref().map_or(stored.report_scope.is_some(), Option::is_some);
    // A retry gets its first response, also if the member has changed since.
    if has_scope
        && (given.role.0.is_some() || given.report_scope.0.is_some())
        && !call.is_retry(&call.api.shop.read_local()?)?
    {
        check_scoped_role(&mut check, given.role.0.unwrap_or(stored.role));
    }
    match given.report_scope.0 {
        Some(Some(scope)) => changes.set("report_scope", Some(replacement(&scope.read(&mut check)))),
        Some(None) => changes.reset("report_scope"),
        None => {}
    }
    if given.status.0 == Some(StaffStatus::Disabled) {
        // Any other number ends all sessions. A retry must contain the same one.
        let [a, b, c, d, ..] = call.secret("sign-in epoch", "")?;
        changes.set("sign_in_epoch", Some(u32::from_be_bytes([a, b, c, d])));
    }
    let changes = changes.not_empty(&mut check, "");
    let request = DocumentRequest::patch::<Staff>(id.uid(), &check.done(changes)?);
    let written = write_expected(&call, None, request, Some(&expected)).await?;
    let document = written_document(&written)?;
    let view = ChangedStaffView { staff: DocumentView::new(document, written.index)?, api_keys, reset_customers };
    Ok(Json::new(&view).version(document.version).written(&written))
}

#[derive(Serialize, JsonSchema)]
struct ResetCustomers {
    data: Vec<ResetCustomer>,
}

#[derive(Serialize, JsonSchema)]
struct ResetCustomer {
    id: Text<AccountId>,
    email: String,
}

async fn list_reset_customers(call: Call, id: DocumentId<Staff>) -> ApiResult<Json<ResetCustomers>> {
    let view = call.view(Reading::Many).await?;
    documents::find(&view, id)?;
    if !call.may(Permission::CustomersRead) {
        return Err(Problem::new(Code::Forbidden, "this list also needs the permission customers:read"));
    }
    let body = ResetCustomers { data: customers_reset_by(&view, id, 0)? };
    Ok(Json::new(&body).read(&view))
}

/// Returns the customers whose password a member of staff was the last to reset.
fn customers_reset_by(view: &ReadView, member: DocumentId<Staff>, first_index: u64) -> ApiResult<Vec<ResetCustomer>> {
    let mut customers = BTreeMap::new();
    let (actor, subjects) = (Some(Actor::Staff(member.uid())), vec![AuditSubject::Passwords]);
    let filter = AuditFilter { actor, subjects, first_index, ..AuditFilter::default() };
    let (mut resets, mut until) = (Vec::new(), (view.index(), u32::MAX));
    for _ in 0..SEARCHED_RESETS_MAX / RESETS_PER_PAGE {
        let (page, next) = view.audit_trail(&filter, until, RESETS_PER_PAGE)?;
        resets.extend(page.items);
        until = next;
        if !page.more {
            break;
        }
    }
    for one in resets.iter().flat_map(|record| &record.events) {
        if let Change::Document(id, event) = &one.event.change
            && event.kind() == Customer::KIND.number
            && let Some(customer) = view.content::<Customer>(*id)?
            && customer.password_reset.as_ref().is_some_and(|reset| reset.by.parse::<Actor>().ok() == actor)
        {
            customers.insert(customer.account_id, customer.email.unwrap_or_default());
        }
    }
    Ok(customers.into_iter().map(|(id, email)| ResetCustomer { id: Text(id), email }).collect())
}

/// Returns the keys that a member of staff has created, among the newest [`SEARCHED_KEYS_MAX`].
fn keys_of(call: &Call, creator: DocumentId<Staff>) -> ApiResult<Vec<DocumentView<ApiKey>>> {
    let (view, mut keys) = (call.api.shop.read_local()?, Vec::new());
    for id in view.document_ids::<ApiKey>(ListKey::ALL, None, true).take(SEARCHED_KEYS_MAX) {
        let document = documents::find(&view, id?)?;
        let key: ApiKey = document.read()?;
        if key.created_by == Some(creator) {
            keys.push(DocumentView::with(key, &document, document.index));
        }
    }
    Ok(keys)
}

async fn reset_password(call: Call, id: DocumentId<Staff>, _: NoBody) -> ApiResult<Json<WithPasswordView>> {
    let staff = below(&call, id).await?;
    let (generated, password) = new_password(&call, &staff.email)?;
    let action = StaffAction::SetPassword { password_hash: salted_hash(&call, password).await? };
    let written = call.write(DocumentRequest::perform::<Staff>(id.uid(), &action)).await?;
    let document = written_document(&written)?;
    let view = WithPasswordView { staff: DocumentView::new(document, written.index)?, password: generated };
    Ok(Json::new(&view).version(document.version).written(&written))
}
