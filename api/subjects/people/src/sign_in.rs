//! `/auth` and `/me`: how staff sign in, and what they may do.

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{auth::Access, identity::read, person::session_ended},
    endpoint::{Call, Endpoint},
    request::check::{PASSWORD_CHARS_MAX, PASSWORD_CHARS_MIN},
    response::{
        problem::{ApiResult, Code, Success},
        reply::Reply,
        schema::{body, count, id, object, of, one_of, string},
    },
    shared::settings::settings_in,
};
use agora_domain::{
    Uid,
    document::{DocumentBody, DocumentId},
    people::{Permission, ReportScope, Role, Staff},
};
use http::Method;
use serde::Serialize;
use serde_json::{Value, json};

use crate::{
    first_owner::verify_staff,
    second_factor::demand_code,
    session_steps::{Credentials, DescribedPerson, begin, change_password, refresh, sign_out, sign_out_everywhere},
};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::sign_in("/api/v2/auth/login", "signIn", sign_in)
            .about("Signs in a member of staff. After several wrong passwords, the next attempt has to wait.")
            .takes("Credentials").may_fail_with(&[Code::MfaRequired])
            .gives("SignedIn"),
        Endpoint::sign_in("/api/v2/auth/refresh", "refreshSession", refresh::<Staff>)
            .about("Returns a new access token for the session in the cookie.")
            .takes("Nothing")
            .gives("SignedIn"),
        Endpoint::sign_in("/api/v2/auth/logout", "signOut", sign_out::<Staff>)
            .about("Ends the session in the cookie.")
            .takes("Nothing")
            .gives("Nothing"),
        Endpoint::sign_in("/api/v2/auth/logout-all", "signOutEverywhere", sign_out_everywhere::<Staff>)
            .about("Ends all sessions of the member of staff whose session is in the cookie.")
            .takes("Nothing")
            .gives("Nothing"),
        Endpoint::get("/api/v2/me", Access::Staff, "getMe", me)
            .about("Returns who has signed in, and what this member of staff may do.")
            .gives("Me"),
        Endpoint::write(Method::POST, "/api/v2/me/password", "changePassword", change_password::<Staff>)
            .requires(Access::Staff)
            .about(
                "Changes the password of the member of staff who has signed in. All other sessions end. If the response is \
                 lost, sign in with the new password.",
            )
            .takes("PasswordChange")
            .gives("SignedIn"),
    ]
}

pub fn schemas() -> Value {
    let staff =
        object([("id", id(Staff::KIND.id_prefix)), ("email", string()), ("name", string()), ("role", of("Role"))]);
    let shop = object([("name", string()), ("currency", string()), ("time_zone", string())]);
    let permissions = json!({"type": "array", "items": of("Permission")});
    json!({
        "Credentials": body([("email", string()), ("password", string())]),
        "PasswordChange": body([("current_password", string()), ("new_password", password())]),
        "Role": one_of(&Role::ALL.map(Role::as_str)),
        "Permission": one_of(&Permission::ALL.map(Permission::as_str)),
        "SignedIn": object([
            ("access_token", string()),
            ("expires_in", count()),
            ("recovery_codes?", json!({"type": "array", "items": string()})),
            ("staff", staff.clone()),
            ("permissions", permissions.clone()),
            ("report_scope?", of("ReportScope")),
            ("shop", shop.clone()),
        ]),
        "Me": object([
            ("staff", staff),
            ("permissions", permissions),
            ("report_scope?", of("ReportScope")),
            ("shop", shop),
        ]),
    })
}

/// The schema of a new password.
pub fn password() -> Value {
    json!({"type": "string", "minLength": PASSWORD_CHARS_MIN, "maxLength": PASSWORD_CHARS_MAX})
}

/// Who has signed in, and what every page needs to show prices and times.
#[derive(Serialize)]
pub struct MeView {
    staff: MyStaffView,
    permissions: Vec<Permission>,
    #[serde(skip_serializing_if = "Option::is_none")]
    report_scope: Option<ReportScope>,
    shop: MyShopView,
}

#[derive(Serialize)]
struct MyStaffView {
    id: DocumentId<Staff>,
    email: String,
    name: String,
    role: Role,
}

#[derive(Serialize)]
struct MyShopView {
    name: Option<String>,
    currency: Option<String>,
    time_zone: Option<String>,
}

impl DescribedPerson for Staff {
    type View = MeView;

    fn describe(self, id: Uid, call: &Call, view: &ReadView) -> ApiResult<MeView> {
        let settings = settings_in(view, &call.api.shop)?;
        Ok(MeView {
            permissions: self.granted().iter().collect(),
            report_scope: self.report_scope,
            staff: MyStaffView { id: id.into(), email: self.email, name: self.name, role: self.role },
            shop: MyShopView {
                name: settings.name,
                currency: settings.currency.map(|currency| currency.to_string()),
                time_zone: settings.time_zone,
            },
        })
    }
}

async fn me(call: Call) -> ApiResult<Reply> {
    let id = call.caller.person()?;
    let view = read(&call.api, Consistency::Local, None).await?;
    let staff: Staff = view.content(id)?.ok_or_else(session_ended)?;
    Ok(Reply::json(Success::Ok, &staff.describe(id, &call, &view)?).read(view.index(), view.staleness()))
}

async fn sign_in(mut call: Call) -> ApiResult<Reply> {
    let given = Credentials::receive(&mut call).await?;
    let (id, staff) = verify_staff(&mut call, given).await?;
    demand_code(&call, id, &staff, None)?;
    begin(&mut call, id, staff, Success::Ok).await
}
