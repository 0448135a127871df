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
    documents::{self, DocumentView, FieldChanges, change, json_text},
    endpoint::{Call, Endpoint, odd_answer},
    kinds::{Addressee, Scene},
    request::{
        body::{Nothing, parse, parse_or_empty},
        check::Check,
        fields::{nullable, present},
        headers::{self, Reading},
    },
    response::{
        page,
        problem::{ApiResult, Code, Problem, Success, WasApplied},
        reply::Reply,
        schema::{body, boolean, id, label, list, object, of, one_of, or_null, string},
    },
};
use agora_domain::{
    AccountId, Answer, Change, Command, KeyRef, Uid,
    buyers::Customer,
    command::NAME_CHARS_MAX,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, ListKey},
    id::PrefixedId,
    people::{Actor, ApiKey, EMAIL_CHARS_MAX, Permission, Role, Staff, StaffAction, StaffStatus},
};
use http::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    first_owner,
    mails::{Mails, accepted_mail, cannot_invite},
    report_scopes::{ReportScopeBody, check_scoped_role, replacement},
    session_steps::salted_hash,
    sign_in,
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
            .may_fail_with(&[Code::MailUnavailable])
            .takes("NewStaff")
            .makes("StaffWithPassword"),
        documents::list::<Staff>(PATH, "listStaff", |_| Ok(ListKey::ALL))
            .needs(Permission::StaffRead)
            .about("Lists the members of staff, oldest first.")
            .reads(&["limit", "cursor"])
            .gives("StaffPage"),
        documents::read::<Staff>(ONE, "getStaff")
            .needs(Permission::StaffRead)
            .about("Returns a member of staff.")
            .gives("Staff"),
        Endpoint::write(Method::PATCH, ONE, "changeStaff", patch)
            .needs(Permission::StaffWrite)
            .about("Changes a member of staff, if `If-Match` names the version. `DISABLED` ends all sessions.")
            .versioned()
            .takes("StaffPatch")
            .gives("ChangedStaff"),
        Endpoint::write(Method::POST, "/api/v2/staff/{staff_id}/reset-password", "resetPassword", reset_password)
            .needs(Permission::StaffWrite)
            .about("Replaces the password by a new one, which the response contains once, and ends all sessions.")
            .may_take("Nothing")
            .gives("StaffWithPassword"),
        Endpoint::write(Method::POST, "/api/v2/staff/{staff_id}/invite", "inviteStaff", invite_again)
            .needs(Permission::StaffWrite)
            .about("Sends another invitation to a member who has not chosen a password yet.")
            .may_take("Nothing")
            .may_fail_with(&[Code::MailUnavailable])
            .accepts("Nothing"),
        Endpoint::get(
            "/api/v2/staff/{staff_id}/reset-customers",
            Access::Shop,
            "listResetCustomers",
            list_reset_customers,
        )
        .needs(Permission::StaffRead)
        .about("Lists the customers whose password the member was the last to reset. Also needs `customers:read`.")
        .gives("ResetCustomers"),
        Endpoint::get("/api/v2/roles", Access::Shop, "listRoles", roles)
            .needs(Permission::StaffRead)
            .about("Lists all roles with their permissions.")
            .gives("Roles"),
    ]
}

pub fn schemas() -> Value {
    let status = || one_of(&["ACTIVE", "DISABLED"]);
    let email = || json!({"type": "string", "format": "email", "maxLength": EMAIL_CHARS_MAX});
    let mut patch = body([
        ("email?", email()),
        ("name?", label(NAME_CHARS_MAX)),
        ("role?", of("Role")),
        ("status?", status()),
        ("account_id?", json!({"oneOf": [id(AccountId::PREFIX), {"type": "null"}]})),
        ("report_scope?", or_null(of("ReportScope"))),
    ]);
    patch["minProperties"] = 1.into();
    let staff = documents::schema::<Staff>(object([
        ("email", string()),
        ("name", string()),
        ("role", of("Role")),
        ("status", status()),
        // Present if the member is restricted to the data of one account.
        ("account_id?", id(AccountId::PREFIX)),
        ("needs_password?", boolean()),
        ("has_second_factor?", boolean()),
        ("identities?", list("StaffIdentity")),
        ("report_scope?", of("ReportScope")),
    ]));
    let mut with_password = staff.clone();
    with_password["properties"]["password"] = string();
    let mut changed = staff.clone();
    changed["properties"]["api_keys"] = list("ApiKey");
    changed["properties"]["api_keys"]["description"] =
        "After `DISABLED` or another role: the keys that the member has created. They work until they are deleted."
            .into();
    changed["properties"]["reset_customers"] = list("ResetCustomer");
    changed["properties"]["reset_customers"]["description"] =
        "After `DISABLED` or another role: the customers whose password the member may know. Reset these again.".into();
    json!({
        "ChangedStaff": changed,
        "ResetCustomer": object([("id", id(AccountId::PREFIX)), ("email", string())]),
        "ResetCustomers": object([("data", list("ResetCustomer"))]),
        "NewStaff": body([
            ("email", email()),
            ("name", label(NAME_CHARS_MAX)),
            ("role", of("Role")),
            ("password?", sign_in::password()),
            ("invite?", boolean()),
            ("account_id?", id(AccountId::PREFIX)),
            ("report_scope?", of("ReportScope")),
        ]),
        "StaffPatch": patch,
        "Staff": staff,
        "StaffWithPassword": with_password,
        "StaffPage": page::schema("Staff"),
        "Roles": object([("data", json!({
            "type": "array",
            "items": object([("role", of("Role")), ("permissions", json!({"type": "array", "items": of("Permission")}))]),
        }))]),
    })
}

/// `POST /staff`
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewStaff {
    email: String,
    name: String,
    role: Role,
    #[serde(default, deserialize_with = "present")]
    password: Option<String>,
    #[serde(default)]
    invite: bool,
    #[serde(default, deserialize_with = "present")]
    account_id: Option<String>,
    #[serde(default, deserialize_with = "present")]
    report_scope: Option<ReportScopeBody>,
}

/// `PATCH /staff/{staff_id}`
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct StaffPatch {
    #[serde(default, deserialize_with = "present")]
    email: Option<String>,
    #[serde(default, deserialize_with = "present")]
    name: Option<String>,
    #[serde(default, deserialize_with = "present")]
    role: Option<Role>,
    #[serde(default, deserialize_with = "present")]
    status: Option<StaffStatus>,
    /// `null` ends the restriction.
    #[serde(default, deserialize_with = "nullable")]
    account_id: Option<Option<String>>,
    #[serde(default, deserialize_with = "nullable")]
    report_scope: Option<Option<ReportScopeBody>>,
}

/// A member of staff with the new password.
#[derive(Serialize)]
struct WithPasswordView {
    #[serde(flatten)]
    staff: DocumentView<Staff>,
    /// `None` if the client has chosen the password.
    #[serde(skip_serializing_if = "Option::is_none")]
    password: Option<String>,
}

#[derive(Serialize)]
struct ChangedStaffView {
    #[serde(flatten)]
    staff: DocumentView<Staff>,
    #[serde(skip_serializing_if = "Option::is_none")]
    api_keys: Option<Vec<DocumentView<ApiKey>>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    reset_customers: Vec<Value>,
}

#[derive(Serialize)]
struct RoleView {
    role: Role,
    permissions: Vec<Permission>,
}

async fn roles(_call: Call) -> ApiResult<Reply> {
    let roles = Role::ALL.map(|role| RoleView { role, permissions: role.permissions().iter().collect() });
    Ok(Reply::json(Success::Ok, &json!({ "data": roles })))
}

async fn create(mut call: Call) -> ApiResult<Reply> {
    let given = parse::<NewStaff>(&call.body().await?)?;
    let mut check = Check::default();
    let email = check.email(format_args!("/email"), &given.email);
    let name = check.label(format_args!("/name"), &given.name, NAME_CHARS_MAX);
    let chosen = given.password.map(|password| check.password(format_args!("/password"), &password));
    if given.invite && chosen.is_some() {
        check.wrong(format_args!("/invite"), "INVALID", format_args!("cannot be combined with a password"));
    }
    let account_id = match given.account_id {
        Some(account) => call.read_own_account(&mut check, &account).await?,
        None => None,
    };
    let report_scope = given.report_scope.map(|scope| scope.read(&mut check));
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
    let operation = DocumentOperation::Create(json_text(&staff));
    let request = DocumentRequest { kind: Staff::KIND.number, id: None, if_version: None, operation };
    let written = call.write(Command::Document(request)).await?;
    let Answer::Document(document) = &written.answer else { return Err(odd_answer(&written)) };
    if let Some(mails) = mails {
        // The member exists, so an error must not claim otherwise. A retry sends the invitation.
        let invited = invite(&call, &mails, document.id, &staff).await;
        invited.map_err(|problem| Box::new(Problem { applied: WasApplied::Unknown, ..*problem }))?;
    }
    let location = format!("{PATH}/{}", DocumentId::<Staff>::from(document.id));
    let view = WithPasswordView { staff: DocumentView::new(document, written.index)?, password: generated };
    let reply = Reply::json(Success::Created, &view).version(document.version).at(location);
    Ok(reply.written(written.index, written.replayed))
}

/// Sends one invitation for each idempotency key, besides another write under that key.
async fn invite(call: &Call, mails: &Mails, id: Uid, staff: &Staff) -> ApiResult<Written> {
    let key =
        KeyRef { hash: Uid::hash_of(&call.api.tokens.mark("invitation:", call.key_hash()?)).0, fingerprint: id.0 };
    let mail = mails.to(Scene::Invitation, Addressee::Staff(id), &staff.email);
    call.write_under(key, Command::Document(mail.create())).await
}

async fn invite_again(mut call: Call) -> ApiResult<Reply> {
    let id = call.id::<DocumentId<Staff>>("staff_id")?;
    let Nothing {} = parse_or_empty::<Nothing>(&call.body().await?)?;
    let staff = below(&call, id).await?;
    if !staff.identities.is_empty() {
        let detail = "the member signs in at a provider, and can request a link for a password on the sign-in page";
        return Err(Problem::new(Code::InvalidTransition, detail));
    }
    if !staff.needs_password || staff.status != StaffStatus::Active {
        return Err(cannot_invite());
    }
    let mails = Mails::new(&call.api, &call.api.shop.read_local()?)?;
    let written = invite(&call, &mails, id.uid(), &staff).await?;
    Ok(accepted_mail().written(written.index, written.replayed))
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

async fn patch(mut call: Call) -> ApiResult<Reply> {
    let (id, expected) = (call.id::<DocumentId<Staff>>("staff_id")?, headers::if_match(&call.headers)?);
    let given = parse::<StaffPatch>(&call.body().await?)?;
    let is_own = call.principal() == Principal::Staff(id.uid());
    if is_own && (given.role.is_some() || given.status.is_some() || given.account_id.is_some()) {
        let detail = "nobody can change their own role, status or account: ask another owner";
        return Err(Problem::new(Code::Forbidden, detail));
    }
    if let Some(role) = given.role {
        check_role(&call, role)?;
    }
    let stored = below(&call, id).await?;
    let loses_access = given.status == Some(StaffStatus::Disabled) || given.role.is_some();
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
    changes.set("email", given.email.map(|email| check.email(format_args!("/email"), &email)));
    changes.set("name", given.name.map(|name| check.label(format_args!("/name"), &name, NAME_CHARS_MAX)));
    changes.set("role", given.role);
    changes.set("status", given.status);
    match given.account_id {
        Some(Some(account)) => {
            let account = call.read_own_account(&mut check, &account).await?;
            changes.set("account_id", account.map(|account| account.to_string()));
        }
        Some(None) => changes.reset("account_id"),
        None => {}
    }
    let has_scope = given.report_scope.as_ref().map_or(stored.report_scope.is_some(), Option::is_some);
    // A retry gets its first response, also if the member has changed since.
    if has_scope
        && (given.role.is_some() || given.report_scope.is_some())
        && !call.is_retry(&call.api.shop.read_local()?)?
    {
        check_scoped_role(&mut check, given.role.unwrap_or(stored.role));
    }
    match given.report_scope {
        Some(Some(scope)) => changes.set("report_scope", Some(replacement(&scope.read(&mut check)))),
        Some(None) => changes.reset("report_scope"),
        None => {}
    }
    if given.status == Some(StaffStatus::Disabled) {
        // Any other number ends all sessions. A retry must contain the same one.
        let [a, b, c, d, ..] = call.secret("sign-in epoch", "")?;
        changes.set("sign_in_epoch", Some(u32::from_be_bytes([a, b, c, d])));
    }
    let operation = DocumentOperation::Patch(changes.done(check)?.into_json());
    let written = change::<Staff>(&call, id, Some(&expected), operation).await?;
    let Answer::Document(document) = &written.answer else { return Err(odd_answer(&written)) };
    let view = ChangedStaffView { staff: DocumentView::new(document, written.index)?, api_keys, reset_customers };
    Ok(Reply::json(Success::Ok, &view).version(document.version).written(written.index, written.replayed))
}

async fn list_reset_customers(call: Call) -> ApiResult<Reply> {
    let id = call.id::<DocumentId<Staff>>("staff_id")?;
    let view = call.view(Reading::Many).await?;
    documents::find(&view, id)?;
    if !call.may(Permission::CustomersRead) {
        return Err(Problem::new(Code::Forbidden, "this list also needs the permission customers:read"));
    }
    let body = json!({"data": customers_reset_by(&view, id, 0)?});
    Ok(Reply::json(Success::Ok, &body).read(view.index(), view.staleness()))
}

/// Returns the customers whose password a member of staff was the last to reset.
fn customers_reset_by(view: &ReadView, member: DocumentId<Staff>, first_index: u64) -> ApiResult<Vec<Value>> {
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
            customers.insert(customer.account_id.to_string(), customer.email.unwrap_or_default());
        }
    }
    Ok(customers.into_iter().map(|(id, email)| json!({"id": id, "email": email})).collect())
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

async fn reset_password(mut call: Call) -> ApiResult<Reply> {
    let id = call.id::<DocumentId<Staff>>("staff_id")?;
    let Nothing {} = parse_or_empty::<Nothing>(&call.body().await?)?;
    let staff = below(&call, id).await?;
    let (generated, password) = new_password(&call, &staff.email)?;
    let action = StaffAction::SetPassword { password_hash: salted_hash(&call, password).await? };
    let written = change::<Staff>(&call, id, None, DocumentOperation::Perform(json_text(&action))).await?;
    let Answer::Document(document) = &written.answer else { return Err(odd_answer(&written)) };
    let view = WithPasswordView { staff: DocumentView::new(document, written.index)?, password: generated };
    Ok(Reply::json(Success::Ok, &view).version(document.version).written(written.index, written.replayed))
}
