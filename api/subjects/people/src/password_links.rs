//! `/auth/password-reset` and `/auth/customer/password-reset`: staff and customers choose a password
//! with the link of a reset or of an invitation.

use agora_actors::Consistency;
use agora_api_base::{
    access::{
        identity::read,
        mail_links::{LinkHolder, LinkPurpose, holder_of},
    },
    endpoint::{Call, Endpoint, written_document},
    request::{body::parse, check::Check},
    response::{
        problem::{ApiResult, Code, Success},
        reply::Reply,
        schema::{body, string},
    },
};
use agora_domain::{
    AccountId, Command, Uid,
    buyers::{Customer, CustomerAction, Registration},
    messages::{Addressee, Scene},
    people::{Staff, StaffAction},
    typed::with_ascii_domain,
};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    mails::{Mails, accepted_mail, action_on, busy_account},
    passwords::Passwords,
    session_steps::{DescribedPerson, begin},
    sign_in::password,
};

/// Maximum number of attempts to set a password while the account changes in other ways.
const ATTEMPTS_MAX: usize = 3;

pub fn endpoints() -> Vec<Endpoint> {
    let request = |endpoint: Endpoint| {
        endpoint.takes("PasswordResetRequest").may_fail_with(&[Code::MailUnavailable]).accepts("Nothing")
    };
    let confirm = |endpoint: Endpoint| endpoint.takes("PasswordByLink").may_fail_with(&[Code::LinkExpired]);
    vec![
        request(Endpoint::sign_in("/api/v2/auth/password-reset", "requestPasswordReset", send_link::<Staff>))
            .about("Sends a link for a new password, if the address is that of a member of staff."),
        confirm(Endpoint::sign_in("/api/v2/auth/password-reset/confirm", "confirmPasswordReset", use_link::<Staff>))
            .about(
                "Sets a member's password with the link of a reset or an invitation, and signs in. Other sessions end.",
            )
            .gives("SignedIn"),
        request(Endpoint::sign_in(
            "/api/v2/auth/customer/password-reset",
            "requestCustomerPasswordReset",
            send_link::<Customer>,
        ))
        .about("Sends a link for a new password, if the address is that of a customer."),
        confirm(Endpoint::sign_in(
            "/api/v2/auth/customer/password-reset/confirm",
            "confirmCustomerPasswordReset",
            use_link::<Customer>,
        ))
        .about("Sets a customer's password with a link, verifies the address, and signs in. Other sessions end.")
        .gives("CustomerSignedIn"),
    ]
}

pub fn schemas() -> Value {
    json!({
        "PasswordResetRequest": body([("email", string())]),
        "PasswordByLink": body([("token", string()), ("password", password())]),
    })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PasswordResetRequest {
    email: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PasswordByLink {
    token: String,
    password: String,
}

trait ResettablePerson: DescribedPerson + LinkHolder {
    /// Returns the code of the person with an e-mail address.
    fn code_with(email: &str) -> String;

    fn addressee(id: Uid) -> Addressee;

    fn mail_address(&self) -> &str;

    fn set_password_by_link(password_hash: String) -> Self::Action;

    /// Whether the password may be that of a stranger to the address.
    fn is_unproven(&self) -> bool;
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

    fn set_password_by_link(password_hash: String) -> StaffAction {
        StaffAction::SetPassword { password_hash }
    }

    fn is_unproven(&self) -> bool {
        false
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

    fn set_password_by_link(password_hash: String) -> CustomerAction {
        CustomerAction::SetPasswordByLink { password_hash }
    }

    fn is_unproven(&self) -> bool {
        !self.email_verified
    }
}

async fn send_link<P: ResettablePerson>(mut call: Call) -> ApiResult<Reply> {
    call.count_write()?;
    let given = parse::<PasswordResetRequest>(&call.body().await?)?;
    let mut check = Check::default();
    let email = check.email(format_args!("/email"), given.email.trim());
    let email = check.done(email)?;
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

async fn use_link<P: ResettablePerson>(mut call: Call) -> ApiResult<Reply> {
    call.count_write()?;
    let given = parse::<PasswordByLink>(&call.body().await?)?;
    let mut check = Check::default();
    let password = check.password(format_args!("/password"), &given.password);
    let password = check.done(password)?;
    let mut attempts = 0;
    let written = loop {
        let view = read(&call.api, Consistency::Linearizable, None).await?;
        let (document, _) = holder_of::<P>(&call.api, &view, LinkPurpose::Password, &given.token)?;
        drop(view);
        call.act_as(P::actor(document.id));
        let salt = call.api.new_trace().to_be_bytes();
        let action = P::set_password_by_link(call.api.part::<Passwords>().hash(password.clone(), salt).await?);
        attempts += 1;
        match call.write_once(Command::Document(action_on::<P>(&document, &action))).await {
            Err(problem) if problem.code == Code::VersionMismatch && attempts < ATTEMPTS_MAX => {}
            written => break written.map_err(busy_account)?,
        }
    };
    let document = written_document(&written)?;
    begin::<P>(&mut call, document.id, document.read()?, Success::Ok).await
}
