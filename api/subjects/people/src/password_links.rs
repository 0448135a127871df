//! `/auth/password-reset` and `/auth/customer/password-reset`: staff and customers choose a password
//! with the link of a reset or of an invitation.

use agora_actors::{Consistency, OrderFilter, ReadView};
use agora_api_base::{
    access::{
        identity::read,
        mail_links::{LinkHolder, LinkPurpose, holder_of},
    },
    endpoint::{Call, Endpoint, Later, SentBody, written_document},
    kinds::{Addressee, MessageRecipient, Scene},
    request::{
        body::Nothing,
        checked_body::{ValidFields, apply},
        inputs::{GivenPassword, Omittable, Plain},
    },
    response::{
        problem::{ApiResult, Code},
        typed::{Accepted, Json},
    },
    shared::settings::settings_in,
};
use agora_domain::{
    AccountId, Command, Uid,
    address::Address,
    buyers::{Cart, Customer, CustomerAction, CustomerIdentity, Registration},
    document::{DocumentBody, DocumentRequest, Stored},
    id::PrefixedId,
    people::{Staff, StaffAction},
    shop::CheckoutSettings,
    typed::with_ascii_domain,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    buyers::email_address::MailLink,
    inputs::TypedEmail,
    mails::{Mails, accepted_mail, busy_account},
    passwords::Passwords,
    second_factor::demand_code,
    session_steps::{DescribedPerson, begin},
};

/// Maximum number of attempts to set a password while the account changes in other ways.
const ATTEMPTS_MAX: usize = 3;
/// Maximum number of an account's newest orders among which a paid one is sought.
const ORDERS_MAX: usize = 100;

pub fn endpoints() -> Vec<Endpoint> {
    let request = |endpoint: Endpoint| endpoint.may_fail_with(&[Code::MailUnavailable]);
    let by_link = |endpoint: Endpoint| endpoint.may_fail_with(&[Code::LinkExpired]);
    vec![
        request(Endpoint::sign_in("/api/v2/auth/password-reset", "requestPasswordReset", send_link::<Staff>))
            .about("Sends a link for a new password, if the address is that of a member of staff."),
        by_link(Endpoint::sign_in("/api/v2/auth/password-reset/check", "checkPasswordLink", check_link::<Staff>))
            .about("Checks that a member's link for a password still works, without using it."),
        by_link(Endpoint::sign_in("/api/v2/auth/password-reset/confirm", "confirmPasswordReset", use_link::<Staff>))
            .about(
                "Sets a member's password with the link of a reset or an invitation, and signs in. Other sessions end.",
            )
            .may_fail_with(&[Code::LinkExpired, Code::MfaRequired]),
        request(Endpoint::sign_in(
            "/api/v2/auth/customer/password-reset",
            "requestCustomerPasswordReset",
            send_link::<Customer>,
        ))
        .about("Sends a link for a new password, if the address is that of a customer."),
        by_link(Endpoint::sign_in(
            "/api/v2/auth/customer/password-reset/check",
            "checkCustomerPasswordLink",
            check_link::<Customer>,
        ))
        .about("Checks that a customer's link for a password still works, without using it."),
        by_link(Endpoint::sign_in(
            "/api/v2/auth/customer/password-reset/confirm",
            "confirmCustomerPasswordReset",
            use_link::<Customer>,
        ))
        .about("Sets a customer's password with a link, verifies the address, and signs in. Other sessions end."),
    ]
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct PasswordResetRequest {
    /// The response is the same whether or not the shop knows it.
    email: TypedEmail,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct PasswordByLink {
    /// The value in the fragment of the link.
    token: Plain<String>,
    /// The new password.
    password: GivenPassword,
    /// Whether the customer has recognised the link's `unproven_profile`. Default: only after a
    /// payment, and never with `unproven_profiles_removed`.
    #[serde(default)]
    keeps_profile: Omittable<bool>,
}

#[derive(Serialize, JsonSchema)]
struct CheckedLink {
    /// Null if the shop has no name.
    shop_name: Option<String>,
    /// Entered before the customer's address was verified, so perhaps by a stranger. Show it, and
    /// ask whether to keep it.
    #[serde(skip_serializing_if = "Option::is_none")]
    unproven_profile: Option<UnprovenProfile>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct UnprovenProfile {
    name: String,
    phone: String,
    /// The saved addresses, the default first.
    addresses: Vec<Address>,
}

trait ResettablePerson: DescribedPerson + LinkHolder {
    /// Returns the code of the person with an e-mail address.
    fn code_with(email: &str) -> String;

    fn addressee(id: Uid) -> Addressee;

    fn mail_address(&self) -> &str;

    /// Returns the requests that set the password. The first one changes the person.
    fn set_password_by_link(
        person: &Stored<Self>,
        view: &ReadView,
        password_hash: String,
        keeps_profile: Option<bool>,
    ) -> ApiResult<Vec<DocumentRequest>>;

    /// Returns the data that the link removes, unless its reader recognises them.
    fn unproven_profile(&self, _view: &ReadView) -> ApiResult<Option<UnprovenProfile>> {
        Ok(None)
    }

    /// Whether the password may be that of a stranger to the address.
    fn is_unproven(&self) -> bool;

    /// Fails with a challenge if the link is not enough to set the password.
    fn check_second_factor(&self, _call: &Call, _id: Uid, _password_hash: &str) -> ApiResult<()> {
        Ok(())
    }
}

impl ResettablePerson for Staff {
    fn code_with(email: &str) -> String {
        email.to_owned()
    }

    fn addressee(id: Uid) -> Addressee {
        Addressee::Staff(id)
    }

    fn mail_address(&self) -> &str {
        &self.email
    }

    fn set_password_by_link(
        person: &Stored<Self>,
        _: &ReadView,
        password_hash: String,
        _: Option<bool>,
    ) -> ApiResult<Vec<DocumentRequest>> {
        Ok(vec![person.request(&StaffAction::SetPassword { password_hash })])
    }

    fn is_unproven(&self) -> bool {
        false
    }

    fn check_second_factor(&self, call: &Call, id: Uid, password_hash: &str) -> ApiResult<()> {
        demand_code(call, id, self, Some(StaffAction::SetPassword { password_hash: password_hash.to_owned() }))
    }
}

impl ResettablePerson for Customer {
    fn code_with(email: &str) -> String {
        Registration::Registered.code(&with_ascii_domain(email))
    }

    fn addressee(id: Uid) -> Addressee {
        Addressee::Customer(AccountId(id))
    }

    fn mail_address(&self) -> &str {
        self.email.as_deref().unwrap_or_default()
    }

    fn set_password_by_link(
        person: &Stored<Self>,
        view: &ReadView,
        password_hash: String,
        keeps_profile: Option<bool>,
    ) -> ApiResult<Vec<DocumentRequest>> {
        let keeps_profile = keeps_profile.map_or_else(|| keeps_unasked(view, person), Ok)?;
        let is_taken_over = may_be_a_strangers(person) && !keeps_profile;
        let action = if is_taken_over {
            CustomerAction::TakeOver { password_hash }
        } else {
            CustomerAction::SetPasswordByLink { password_hash }
        };
        let mut requests = vec![person.request(&action)];
        if !person.email_verified {
            let removal = |(id, _): (Uid, CustomerIdentity)| DocumentRequest::remove::<CustomerIdentity>(id);
            requests.extend(view.identities(person.account_id)?.into_iter().map(removal));
        }
        if !is_taken_over {
            return Ok(requests);
        }
        if let Some(cart) = view.document_by_code::<Cart>(&person.account_id.to_string())? {
            requests.push(DocumentRequest::remove::<Cart>(cart.id));
        }
        // It has the openid to which WeChat delivers the account's messages.
        let recipient = MessageRecipient::id_of(person.id.uid());
        if view.content::<MessageRecipient>(recipient)?.is_some() {
            requests.push(DocumentRequest::put(recipient, &MessageRecipient::default()));
        }
        Ok(requests)
    }

    fn unproven_profile(&self, view: &ReadView) -> ApiResult<Option<UnprovenProfile>> {
        let name = view.customer_name(self.account_id)?.unwrap_or_default();
        let addresses = self.addresses.iter().map(|saved| saved.address.clone()).collect();
        Ok(may_be_a_strangers(self).then(|| UnprovenProfile { name, phone: self.phone.clone(), addresses }))
    }

    fn is_unproven(&self) -> bool {
        !self.email_verified
    }
}

/// A payment proves nothing about the mailbox: a stranger can pay once to plant a delivery address.
fn may_be_a_strangers(customer: &Customer) -> bool {
    !customer.is_known_to_shop() && !customer.needs_password()
}

/// Decides for a front end that does not ask. Many real customers have never verified their address.
fn keeps_unasked(view: &ReadView, customer: &Customer) -> ApiResult<bool> {
    let settings = view.content::<CheckoutSettings>(CheckoutSettings::KIND.only_id())?;
    if settings.is_some_and(|settings| settings.unproven_profiles_removed) {
        return Ok(false);
    }

    let (orders, _) =
        view.orders(OrderFilter { account: Some(customer.account_id), status: None }, None, true, ORDERS_MAX)?;
    Ok(orders.items.iter().any(|order| order.received_minor().unwrap_or(0) > 0))
}

async fn send_link<P: ResettablePerson>(
    mut call: Call,
    sent: Later<SentBody<PasswordResetRequest>>,
) -> ApiResult<Accepted<Nothing>> {
    call.count_write()?;
    let email = sent.receive(&mut call).await?.valid()?.email;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let (mails, code) = (Mails::new(&call.api, &view)?, P::code_with(&email));
    if let Some(document) = view.document_by_code::<P>(&code)? {
        let person: P = document.read()?;
        if let Some(state) = person.link_state(LinkPurpose::Password) {
            // When the earlier links stop working, the limit begins again, unless a stranger can cause that.
            let subject = if person.is_unproven() { &code } else { &state };
            let mail = mails.to(Scene::PasswordReset, P::addressee(document.id), person.mail_address());
            mails.send_later(mails.limited(&view, mail, subject)?);
        }
    }
    Ok(accepted_mail())
}

async fn check_link<P: ResettablePerson>(
    mut call: Call,
    sent: Later<SentBody<MailLink>>,
) -> ApiResult<Json<CheckedLink>> {
    call.count_write()?;
    let MailLink { token } = sent.receive(&mut call).await?.parse()?;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let (_, person) = holder_of::<P>(&call.api, &view, LinkPurpose::Password, &token)?;
    let shop_name = settings_in(&view, &call.api.shop)?.name;
    let body = CheckedLink { shop_name, unproven_profile: person.unproven_profile(&view)? };
    Ok(Json::new(&body).read(&view))
}

async fn use_link<P: ResettablePerson>(
    mut call: Call,
    sent: Later<SentBody<PasswordByLink>>,
) -> ApiResult<Json<P::View>> {
    call.count_write()?;
    let given = sent.receive(&mut call).await?.valid()?;
    let mut attempts = 0;
    let written = loop {
        let view = read(&call.api, Consistency::Linearizable, None).await?;
        let (document, _) = holder_of::<P>(&call.api, &view, LinkPurpose::Password, &given.token)?;
        let person = Stored::<P>::of(&document)?;
        drop(view);
        call.act_as(P::actor(document.id));
        let salt = call.api.new_trace().to_be_bytes();
        let hash = call.api.part::<Passwords>().hash(given.password.clone(), salt).await?;
        person.check_second_factor(&call, document.id, &hash)?;
        let requests = P::set_password_by_link(&person, &call.api.shop.read_local()?, hash, given.keeps_profile)?;
        attempts += 1;
        match call.write_once(Command::Documents(requests)).await {
            Err(problem) if problem.code == Code::VersionMismatch && attempts < ATTEMPTS_MAX => {}
            written => break written.map_err(busy_account)?,
        }
    };
    let document = written_document(&written)?;
    begin::<P>(&mut call, document.id, document.read()?).await
}
