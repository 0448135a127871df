//! Finds or creates the customer of proven identities, and adds and removes a customer's identities.

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{
        identity::{read, read_session},
        person::{Person, session_ended},
    },
    endpoint::{Call, written_document},
    kinds::MessageRecipient,
    response::problem::{ApiResult, Code, Details, Problem},
    shared::buyers::{
        cart_access::check_not_disabled,
        language::{accepted_language, remember_language},
    },
};
use agora_domain::{
    AccountId, Command, Uid,
    buyers::{
        BuyerRequest, Customer, CustomerAction, CustomerIdentity, CustomerStatus, IdentityKind, ProvenIdentity,
        Registration,
    },
    command::NAME_CHARS_MAX,
    country::{Country, mobile_number},
    document::{DocumentRequest, Stored},
    id::PrefixedId,
};
use agora_language::TextArea;
use serde_json::json;

/// Maximum number of attempts while other requests change the same customer or identity.
const ATTEMPTS_MAX: usize = 3;

/// A person who signs in.
pub struct ProvenUser {
    pub identities: Vec<ProvenIdentity>,
    /// The name of a new account.
    pub name: Option<String>,
    /// An address for which an identity provider vouches.
    pub verified_email: Option<String>,
}

/// Returns the customer of some identities, who may be new.
pub async fn enter(call: &mut Call, user: &ProvenUser) -> ApiResult<Customer> {
    for _ in 0..ATTEMPTS_MAX {
        match try_to_enter(call, user).await {
            Err(problem) if has_lost_race(&problem) => {}
            result => return result,
        }
    }
    Err(busy())
}

/// The details of these rejections name other customers and identities, so no client may get them.
fn has_lost_race(problem: &Problem) -> bool {
    matches!(problem.code, Code::DuplicateExternalId | Code::VersionMismatch | Code::NotFound)
}

fn busy() -> Box<Problem> {
    Problem::new(Code::Overloaded, "the account has changed at the same time: repeat the request")
}

pub fn unless_lost_race(problem: Box<Problem>) -> Box<Problem> {
    if has_lost_race(&problem) { busy() } else { problem }
}

pub fn owner_of(view: &ReadView, identity: &ProvenIdentity) -> ApiResult<Option<AccountId>> {
    let Some(document) = view.document_by_code::<CustomerIdentity>(&identity.code())? else { return Ok(None) };
    Ok(Some(document.read::<CustomerIdentity>()?.customer_id))
}

/// Whether a sign-in with this number would open an account that exists.
pub fn has_account(call: &Call, view: &ReadView, phone: &str) -> ApiResult<bool> {
    let identity = ProvenIdentity { kind: IdentityKind::Phone, app_id: None, subject: phone.to_owned() };
    Ok(owner_of(view, &identity)?.is_some() || imported_owner(call, view, &[identity])?.is_some())
}

/// Returns the requests that give a customer more identities, and remove the one that they replace.
pub fn linking(
    view: &ReadView,
    customer: &Stored<Customer>,
    added: &[ProvenIdentity],
    replaced: Option<&(Uid, CustomerIdentity)>,
) -> ApiResult<Vec<DocumentRequest>> {
    let count = view.identities(customer.account_id)?.len() + added.len() - usize::from(replaced.is_some());
    let lacks_phone = customer.phone.is_empty() || replaced.is_some_and(|(_, old)| old.subject == customer.phone);
    let phone = ProvenIdentity::phone_in(added).filter(|_| lacks_phone);
    let mut requests = vec![customer.request(&CustomerAction::Link { count, phone })];
    requests.extend(replaced.map(|(id, _)| DocumentRequest::remove::<CustomerIdentity>(*id)));
    requests.extend(added.iter().map(|identity| DocumentRequest::create(&identity.owned_by(customer.account_id))));
    Ok(requests)
}

/// Returns the requests that remove identities of a customer, and end all sessions.
pub fn unlinking(
    view: &ReadView,
    customer: &Stored<Customer>,
    removed: &[(Uid, CustomerIdentity)],
    kept: usize,
) -> ApiResult<Vec<DocumentRequest>> {
    let mut requests = vec![customer.request(&CustomerAction::Unlink { count: kept })];
    requests.extend(removed.iter().map(|(id, _)| DocumentRequest::remove::<CustomerIdentity>(*id)));

    // The former user of a mini program must get no further messages of the account.
    let id = MessageRecipient::id_of(customer.id.uid());
    let stored = view.content::<MessageRecipient>(id)?.unwrap_or_default();
    let mut recipient = stored.clone();
    for (_, identity) in removed {
        match identity.kind {
            IdentityKind::Wechat | IdentityKind::WechatUnion => {
                recipient.openid = None;
                recipient.consents.clear();
            }
            IdentityKind::Alipay => recipient.alipay_consents.clear(),
            IdentityKind::Phone | IdentityKind::Oidc => {}
        }
    }

    if recipient != stored {
        requests.push(DocumentRequest::put(id, &recipient));
    }
    Ok(requests)
}

/// Precedes a reset of the password by staff. With an unverified address, a stranger may have registered
/// the account, and would keep it through an identity.
pub async fn unlink_if_unverified(call: &Call, account: AccountId) -> ApiResult<()> {
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let Some(customer) = view.stored::<Customer>(account.0)? else { return Ok(()) };
    let all = view.identities(account)?;
    if all.is_empty() || customer.email.is_none() || customer.email_verified || call.is_retry(&view)? {
        return Ok(());
    }
    let requests = unlinking(&view, &customer, &all, 0)?;
    drop(view);
    call.write_once(Command::Documents(requests)).await.map(drop).map_err(unless_lost_race)
}

/// The first identity with an owner decides. So a user keeps the account of an openid, also if the
/// unionid later turns out to belong to another one.
async fn try_to_enter(call: &mut Call, user: &ProvenUser) -> ApiResult<Customer> {
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let (mut owner, mut added) = (None, Vec::new());
    for identity in &user.identities {
        match owner_of(&view, identity)? {
            Some(found) => owner = owner.or(Some(found)),
            None => added.push(identity.clone()),
        }
    }
    let owner = if owner.is_some() { owner } else { imported_owner(call, &view, &user.identities)? };
    let by_email = if owner.is_some() { None } else { owner_of_email(&view, user)? };
    let Some(owner) = owner.or(by_email) else {
        drop(view);
        return sign_up(call, user).await;
    };
    let mut customer = view.stored::<Customer>(owner.0)?.ok_or_else(session_ended)?;
    if customer.status != CustomerStatus::Active {
        return Err(Problem::new(Code::Forbidden, "this account is blocked: contact the shop"));
    }
    let own = view.identities(owner)?;
    added.retain(|new| own.iter().all(|(_, old)| !old.is_alternative_to(new)));
    if added.is_empty() {
        return Ok(customer.content);
    }

    call.act_as(Customer::actor(owner.0));
    // A transaction has only one action of a document.
    if by_email.is_some() && !customer.email_verified {
        let verified = call.write_once(customer.request(&CustomerAction::VerifyEmail)).await?;
        customer = Stored::of(written_document(&verified)?)?;
    }
    let requests = linking(&view, &customer, &added, None)?;
    drop(view);
    let written = call.write_once(Command::Documents(requests)).await?;
    Ok(written_document(&written)?.read()?)
}

/// Returns the registered customer with the user's verified address.
///
/// # Errors
/// 403 for a blocked address. 409 if the account may be somebody else's: a stranger can register with any
/// address, and a provider can give one to another person.
fn owner_of_email(view: &ReadView, user: &ProvenUser) -> ApiResult<Option<AccountId>> {
    let Some(email) = &user.verified_email else { return Ok(None) };
    check_not_disabled(view, email)?;
    let Some(document) = view.document_by_code::<Customer>(&Registration::Registered.code(email))? else {
        return Ok(None);
    };
    let customer: Customer = document.read()?;

    let may_be_a_strangers = customer.has_credentials() && !customer.email_verified;
    let own = view.identities(customer.account_id)?;
    let has_other_user = own.iter().any(|(_, old)| user.identities.iter().any(|new| old.is_alternative_to(new)));
    if may_be_a_strangers || has_other_user {
        let detail = "an account has this e-mail address: sign in to it or reset its password, then link the provider";
        return Err(Problem::new(Code::InUse, detail).with(Details::Coded(json!({"reason": "NOT_LINKED"}))));
    }
    Ok(Some(customer.account_id))
}

/// Returns the customer whom another shop knew only by this number, and who has never signed in. A
/// number in a profile proves nothing, so it finds no account.
fn imported_owner(call: &Call, view: &ReadView, proven: &[ProvenIdentity]) -> ApiResult<Option<AccountId>> {
    let Some(phone) = ProvenIdentity::phone_in(proven) else { return Ok(None) };
    let home = call.api.shop.rules()?.pricing.set().trade.country.clone();
    let national = Country::of(&home).and_then(|country| phone[1..].strip_prefix(country.calling_code.as_str()));
    for digits in [&phone[1..]].into_iter().chain(national) {
        let Some(document) = view.document_by_code::<Customer>(&Customer::phone_code(digits))? else { continue };
        let customer: Customer = document.read()?;
        if customer.registration.is_none() && mobile_number(&customer.phone, &home).as_ref() == Some(&phone) {
            return Ok(Some(customer.account_id));
        }
    }
    Ok(None)
}

async fn sign_up(call: &Call, user: &ProvenUser) -> ApiResult<Customer> {
    call.check_public()?;
    let language = accepted_language(call)?.unwrap_or(call.api.shop.rules()?.languages.own);
    let identities = user.identities.clone();
    let name = match (user.name.as_deref(), ProvenIdentity::phone_in(&identities)) {
        (Some(name), _) => name.to_owned(),
        // People who may not see a number see the name.
        (None, Some(phone)) => format!("***{}", &phone[phone.len().saturating_sub(4)..]),
        (None, None) => call
            .api
            .languages()
            .get(language)
            .named(TextArea::Messages, "words", "wechat_user")
            .chars()
            .take(NAME_CHARS_MAX)
            .collect(),
    };
    let request = match user.verified_email.clone() {
        Some(email) => BuyerRequest::SignUpWithEmail { name, identities, email },
        None => BuyerRequest::SignUp { name, identities },
    };
    let written = call.write_once(Command::Buyer(request)).await?;
    // The next steps read the account, which this node may not have applied yet.
    drop(read_session(&call.api, written.index).await?);
    let customer: Customer = written_document(&written)?.read()?;
    remember_language(call, customer.account_id).await;
    Ok(customer)
}
