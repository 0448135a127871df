//! `/auth` and `/me`: how staff sign in, and what they may do.

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{auth::Access, identity::read, person::session_ended},
    endpoint::{Call, Endpoint, JsonBody},
    request::body::Nothing,
    response::{
        problem::{ApiResult, Code},
        typed::Json,
    },
    shared::settings::settings_in,
};
use agora_domain::{
    Uid,
    document::DocumentId,
    people::{Permission, ReportScope, Role, Staff},
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    first_owner::verify_staff,
    second_factor::demand_code,
    session_steps::{
        AccessTokenView, Credentials, DescribedPerson, begin, change_password, refresh, sign_out, sign_out_everywhere,
    },
};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::sign_in("/api/v2/auth/login", "signIn", sign_in)
            .about("Signs in a member of staff. After several wrong passwords, the next attempt has to wait.")
            .may_fail_with(&[Code::MfaRequired]),
        Endpoint::sign_in("/api/v2/auth/refresh", "refreshSession", refresh::<Staff>)
            .about("Returns a new access token for the session in the cookie."),
        Endpoint::sign_in("/api/v2/auth/logout", "signOut", sign_out::<Staff>)
            .about("Ends the session in the cookie."),
        Endpoint::sign_in("/api/v2/auth/logout-all", "signOutEverywhere", sign_out_everywhere::<Staff>)
            .about("Ends all sessions of the member of staff whose session is in the cookie."),
        Endpoint::get("/api/v2/me", Access::Staff, "getMe", me)
            .about("Returns who has signed in, and what this member of staff may do."),
        Endpoint::write(Method::POST, "/api/v2/me/password", "changePassword", change_password::<Staff>)
            .requires(Access::Staff)
            .about(
                "Changes the password of the member of staff who has signed in. All other sessions end. If the response is \
                 lost, sign in with the new password.",
            ),
    ]
}

/// The member of staff who has signed in, and what every page needs to show prices and times.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Me")]
struct MeView {
    staff: MyStaffView,
    /// Those of the member's role, as far as the report scope allows them.
    permissions: Vec<Permission>,
    /// Present if reports show the member only a part of the sales.
    #[serde(skip_serializing_if = "Option::is_none")]
    report_scope: Option<ReportScope>,
    shop: MyShopView,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct MyStaffView {
    id: DocumentId<Staff>,
    email: String,
    name: String,
    role: Role,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct MyShopView {
    #[schemars(with = "String")]
    name: Option<String>,
    #[schemars(with = "String")]
    currency: Option<String>,
    #[schemars(with = "String")]
    time_zone: Option<String>,
    /// The country of the shop, in ISO 3166-1.
    country: String,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "SignedIn")]
pub struct SignedInStaffView {
    #[serde(flatten)]
    token: AccessTokenView,
    /// Each replaces one one-time password. They are shown only when they are new.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    recovery_codes: Vec<String>,
    #[serde(flatten)]
    me: MeView,
}

impl DescribedPerson for Staff {
    type View = SignedInStaffView;
    type Addition = Vec<String>;
    type Proof = Nothing;

    fn describe(
        self,
        id: Uid,
        call: &Call,
        view: &ReadView,
        token: AccessTokenView,
        recovery_codes: Vec<String>,
    ) -> ApiResult<Self::View> {
        Ok(SignedInStaffView { token, recovery_codes, me: MeView::new(self, id, call, view)? })
    }
}

impl MeView {
    fn new(staff: Staff, id: Uid, call: &Call, view: &ReadView) -> ApiResult<Self> {
        let settings = settings_in(view, &call.api.shop)?;
        Ok(Self {
            permissions: staff.granted().iter().collect(),
            report_scope: staff.report_scope,
            staff: MyStaffView { id: id.into(), email: staff.email, name: staff.name, role: staff.role },
            shop: MyShopView {
                name: settings.name,
                currency: settings.currency.map(|currency| currency.to_string()),
                time_zone: settings.time_zone,
                country: call.api.shop.rules()?.pricing.set().trade.country.clone(),
            },
        })
    }
}

async fn me(call: Call) -> ApiResult<Json<MeView>> {
    let id = call.caller.person()?;
    let view = read(&call.api, Consistency::Local, None).await?;
    let staff: Staff = view.content(id)?.ok_or_else(session_ended)?;
    Ok(Json::new(&MeView::new(staff, id, &call, &view)?).read(&view))
}

async fn sign_in(mut call: Call, JsonBody(given): JsonBody<Credentials>) -> ApiResult<Json<SignedInStaffView>> {
    let (id, staff) = verify_staff(&mut call, given.checked()?).await?;
    demand_code(&call, id, &staff, None)?;
    begin(&mut call, id, staff).await
}
