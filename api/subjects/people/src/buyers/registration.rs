//! `/auth/register` and `/auth/customer`: how customers register and sign in.

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{
        auth::Access,
        identity::{read, read_session},
        person::session_ended,
    },
    endpoint::{Call, Endpoint, Later, SentBody, Valid, written_document},
    kinds::Scene,
    request::{
        check::Check,
        checked_body::{ValidFields, apply},
        inputs::{BuyerEmail, GivenPassword},
    },
    response::{
        problem::{ApiResult, Code, Problem},
        typed::{Created, Json},
    },
    shared::buyers::{cart_access::check_not_disabled, invite_codes::InvitationResult, language::remember_language},
};
use agora_domain::{
    AccountId, Command, Uid,
    agents::TeamRequest,
    buyers::{BuyerRequest, Customer, CustomerAction, Registrant, Registration},
    fields::GivenValues,
    id::PrefixedId,
    typed::with_ascii_domain,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::profile::ProfileView;
use crate::{
    customer_fields,
    inputs::{TypedLabel, TypedPhone, check_phone},
    mails::{Mails, busy_account},
    passwords::Passwords,
    session_steps::{
        AccessTokenView, Credentials, DescribedPerson, SessionProof, begin, begin_with, change_password,
        confirm_customer, refresh, salted_hash, sign_out, sign_out_everywhere,
    },
};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::sign_in("/api/v2/auth/register", "registerCustomer", register)
            .about("Creates an account and signs its customer in. If the response is lost, try to sign in."),
        Endpoint::sign_in("/api/v2/auth/customer/login", "signInCustomer", sign_in)
            .about("Signs in a customer. After several wrong passwords, the next attempt has to wait."),
        Endpoint::sign_in("/api/v2/auth/customer/refresh", "refreshCustomerSession", refresh::<Customer>)
            .about("Returns a new access token for the customer's session in the cookie or in the body."),
        Endpoint::sign_in("/api/v2/auth/customer/logout", "signOutCustomer", sign_out::<Customer>)
            .about("Ends the customer's session in the cookie or in the body."),
        Endpoint::sign_in(
            "/api/v2/auth/customer/logout-all",
            "signOutCustomerEverywhere",
            sign_out_everywhere::<Customer>,
        )
        .about("Ends all sessions of the customer whose session is in the cookie or in the body."),
        Endpoint::write(
            Method::POST,
            "/api/v2/auth/customer/password",
            "changeCustomerPassword",
            change_password::<Customer>,
        )
        .requires(Access::Customer)
        .about("Changes the customer's password, ends all sessions and begins a new one."),
        Endpoint::write(Method::POST, "/api/v2/auth/customer/first-password", "setFirstPassword", set_first_password)
            .requires(Access::Customer)
            .about("Gives a password to a customer who has only an address, ends all sessions and begins a new one."),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewCustomer {
    /// For signing in. Unique, regardless of case.
    email: String,
    password: GivenPassword,
    name: TypedLabel,
    phone: Option<TypedPhone>,
    /// Binds the customer to the active agent with this code.
    invite_code: Option<String>,
    /// The values of the own fields that customers enter, by their keys.
    fields: Option<GivenValues>,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct FirstPassword {
    new_password: GivenPassword,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "CustomerSignedIn")]
pub struct SignedInCustomerView {
    #[serde(flatten)]
    token: AccessTokenView,
    /// Only with `"session": "token"`. It gets the next tokens once, within 30 days.
    #[serde(skip_serializing_if = "Option::is_none")]
    refresh_token: Option<String>,
    customer: ProfileView,
    /// Only after a sign-in without a password, with an `invite_code`. After `TRY_LATER`, keep the
    /// code and send it to `POST /me/referrer` in a minute.
    #[serde(skip_serializing_if = "Option::is_none")]
    invitation: Option<InvitationResult>,
}

impl DescribedPerson for Customer {
    type View = SignedInCustomerView;
    type Addition = Option<InvitationResult>;
    type Proof = SessionProof;

    fn describe(
        self,
        _: Uid,
        call: &Call,
        view: &ReadView,
        token: AccessTokenView,
        invitation: Self::Addition,
    ) -> ApiResult<Self::View> {
        let refresh_token = token.refresh_token.clone();
        Ok(SignedInCustomerView { token, refresh_token, customer: ProfileView::new(call, view, self)?, invitation })
    }
}

async fn register(mut call: Call, sent: Later<SentBody<NewCustomer>>) -> ApiResult<Created<SignedInCustomerView>> {
    call.check_public()?;
    call.count_write()?;
    let given = sent.receive(&mut call).await?.parse()?;
    let mut check = Check::default();
    let email = check.read("/email", BuyerEmail(given.email));
    let password = check.read("/password", given.password);
    let name = check.read("/name", given.name);
    let rules = call.api.shop.rules()?;
    let phone = check_phone(&mut check, &rules, &given.phone.unwrap_or_default());
    let fields = customer_fields::check_new(&rules.fields, &mut check, &given.fields.unwrap_or_default());
    let ((email, password), name) = check.done(email.zip(password).zip(name))?;
    let referrer = match given.invite_code.filter(|code| !code.trim().is_empty()) {
        Some(code) => Some(call.check_invite_code(&code).await?.uid()),
        None => None,
    };
    call.api.limits.count_new_account(call.network)?;
    check_not_disabled(&call.api.shop.read_local()?, &email)?;
    let salt = call.api.new_trace().to_be_bytes();
    let password_hash = Some(call.api.part::<Passwords>().hash(password, salt).await?);
    let command = match referrer {
        _ if !fields.is_empty() => {
            let registrant = Registrant { email, name, phone, password_hash, referrer, fields };
            Command::Buyer(BuyerRequest::RegisterWithFields(Box::new(registrant)))
        }
        Some(referrer) => {
            Command::Team(Box::new(TeamRequest::Register { email, name, phone, password_hash, referrer }))
        }
        None => Command::Buyer(BuyerRequest::Register { email, name, phone, password_hash }),
    };
    let written = call.write_once(command).await;
    let written = written.map_err(|problem| match problem.code {
        // The original problem contains the id of the other customer.
        code @ Code::DuplicateExternalId => {
            Problem::new(code, "this e-mail address is already registered: sign in, or reset the password")
        }
        _ => problem,
    })?;
    // The response shows the account, which this node may not have applied yet.
    let view = read_session(&call.api, written.index).await?;
    let document = written_document(&written)?;
    remember_language(&call, AccountId(document.id)).await;
    let customer: Customer = document.read()?;
    if let Some(mails) = Mails::available(&call.api, &view)? {
        let mail = mails.to_customer(Scene::VerifyEmail, &customer);
        mails.send_later(mails.limited_by_mailbox(&view, mail)?);
    }
    drop(view);
    begin_with(&mut call, document.id, customer, None).await
}

async fn sign_in(mut call: Call, sent: Later<SentBody<Credentials>>) -> ApiResult<Json<SignedInCustomerView>> {
    call.count_write()?;
    let given = sent.receive(&mut call).await?.parse()?.checked()?;
    let code = Registration::Registered.code(&with_ascii_domain(&given.email));
    let (_, customer) = given.verify::<Customer>(&call, &code, |_| Ok(None)).await?;
    begin(&mut call, customer.account_id.0, customer).await
}

async fn set_first_password(
    mut call: Call,
    Valid(given): Valid<FirstPassword>,
) -> ApiResult<Json<SignedInCustomerView>> {
    let id = call.caller.person()?;
    let stored = read(&call.api, Consistency::Linearizable, None).await?.stored::<Customer>(id)?;
    let stored = stored.ok_or_else(session_ended)?;
    if !stored.needs_password() {
        let detail = "only an account with an e-mail address and without a password can get a first one";
        return Err(Problem::new(Code::InvalidTransition, detail));
    }
    confirm_customer(&call, None).await?;
    let action = CustomerAction::SetPassword { password_hash: salted_hash(&call, given.new_password).await? };
    let written = call.write_once(stored.request(&action)).await;
    let customer = written_document(&written.map_err(busy_account)?)?.read()?;
    begin::<Customer>(&mut call, id, customer).await
}
