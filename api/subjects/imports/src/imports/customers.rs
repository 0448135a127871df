//! Writes the customers of a file. One whom the shop has already only gets what is missing.

use agora_actors::{ReadView, ShopRules};
use agora_api_base::{documents::json_text, response::problem::ApiResult};
use agora_domain::{
    Command,
    buyers::{BuyerRequest, Customer, CustomerAction, CustomerOrigin, ImportedDetails, MovedCustomer},
    document::{DocumentBody, DocumentOperation, DocumentRequest},
};
use agora_files::ImportedCustomer;

use super::{
    addresses::address,
    row_issue::RowIssue,
    writer::{Done, RowPlan, StepPlan},
};

/// Converts a customer. The first tag that is the code or the name of a level assigns that level.
pub fn moved(given: &ImportedCustomer, rules: &ShopRules) -> MovedCustomer {
    let level = given.tags.iter().find_map(|tag| {
        let is_tag = |text: &str| text.to_lowercase() == tag.to_lowercase();
        rules.levels.levels.iter().find(|level| is_tag(&level.code) || is_tag(&level.name))
    });
    // A row without an id has its contact data in that place, which not all staff may see.
    let digits = given.phone.as_ref().map(|phone| phone.replace(|sign: char| !sign.is_ascii_digit(), ""));
    let external_id = Some(given.external_id.clone());
    let is_contact = external_id == given.email || external_id == digits;
    MovedCustomer {
        email: given.email.clone(),
        name: given.name.clone(),
        phone: given.phone.clone().unwrap_or_default(),
        level: level.map(|level| level.code.clone()),
        addresses: given.addresses.iter().map(|one| address(one, &rules.pricing.set().trade.country)).collect(),
        details: ImportedDetails {
            accepts_marketing: given.accepts_marketing,
            accepts_sms_marketing: given.accepts_sms_marketing,
            tags: given.tags.clone(),
            note: given.note.clone(),
            origin: CustomerOrigin {
                external_id: external_id.filter(|_| !is_contact),
                customer_since: given.created_at.map(|moment| moment.0),
            },
        },
    }
}

/// # Errors
/// 500 when the rows cannot be read.
pub fn find(view: &ReadView, moved: &MovedCustomer) -> ApiResult<Option<Customer>> {
    let Some(code) = Customer::code_of(moved) else { return Ok(None) };
    let Some(document) = view.document_by_code::<Customer>(&code)? else { return Ok(None) };
    Ok(Some(document.read()?))
}

pub fn create(moved: &MovedCustomer) -> StepPlan {
    StepPlan::Write(Box::new(Command::Buyer(BuyerRequest::MoveIn(Box::new(moved.clone())))), Done::Created)
}

/// The warning for a customer who is not [`Customer::is_known_to_shop`].
pub fn unverified() -> RowIssue {
    let message = "somebody has registered here with this e-mail address, and may be a stranger, so the account gets \
                   no imported data: reset its password for the real customer, then import the file again";
    RowIssue::warning("CUSTOMER_UNVERIFIED", message)
}

/// Returns the warning for a customer who is known to the shop by nothing but a reset of the password,
/// which may have been made for a stranger.
pub fn only_reset(customer: &Customer) -> Option<RowIssue> {
    let message = "somebody has registered here with this e-mail address, and the account gets the imported data \
                   because its password was reset: unless that was done for the real customer, reset it again";
    customer.imported.is_none().then(|| RowIssue::warning("CUSTOMER_RESET", message))
}

/// # Errors
/// 500 when the rows cannot be read.
pub fn plan(view: &ReadView, moved: &MovedCustomer) -> ApiResult<RowPlan> {
    plan_from(view, find(view, moved)?, moved)
}

/// Returns the plan that has led to the latest change of a customer.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn earlier_plan(view: &ReadView, moved: &MovedCustomer) -> ApiResult<RowPlan> {
    let document = Customer::code_of(moved).map(|code| view.document_by_code::<Customer>(&code)).transpose()?;
    let before = match document.flatten() {
        Some(document) if document.version > 1 => view.content_as_of::<Customer>(document.id, document.index - 1)?,
        _ => None,
    };
    plan_from(view, before, moved)
}

fn plan_from(view: &ReadView, before: Option<Customer>, moved: &MovedCustomer) -> ApiResult<RowPlan> {
    if Customer::code_of(moved).is_none() {
        let issue = RowIssue::of("MISSING_VALUE", "the customer needs an e-mail address or a telephone number");
        return Ok((Err(issue), Vec::new()));
    }
    let Some(before) = before else {
        let message = "the customer has no e-mail address, and so can never sign in";
        let warning = moved.email.is_none().then(|| RowIssue::warning("CUSTOMER_WITHOUT_EMAIL", message));
        return Ok((Ok(create(moved)), warning.into_iter().collect()));
    };
    if !before.is_known_to_shop() {
        return Ok((Ok(StepPlan::Nothing), vec![unverified()]));
    }
    let after = before.clone().completed(moved);
    let mut warnings: Vec<RowIssue> = only_reset(&before).into_iter().collect();
    let account = view.account(before.account_id)?.filter(|_| before.imported.is_none());
    let name = before.name.as_deref().or(account.as_ref().map(|account| account.name.as_str()));
    let replaced = replaced(name, &before, &after).join(", ");
    if !replaced.is_empty() {
        let message = format!("the file replaces values that a stranger may have entered: {replaced}");
        warnings.push(RowIssue::warning("CUSTOMER_REPLACED", message));
    }
    let differences = differences(&after, moved).join(", ");
    if !differences.is_empty() {
        let message = format!("the shop has this customer already, and keeps its own values of: {differences}");
        warnings.push(RowIssue::warning("CUSTOMER_DIFFERS", message));
    }
    if consents(&after).into_iter().zip(consents(&before)).any(|pair| pair == (Some(false), Some(true))) {
        let message = "the file says that the customer refuses marketing: the consent is removed";
        warnings.push(RowIssue::warning("CONSENT_WITHDRAWN", message));
    }
    if after == before {
        return Ok((Ok(StepPlan::Nothing), warnings));
    }
    let operation = DocumentOperation::Perform(json_text(&CustomerAction::Complete(Box::new(moved.clone()))));
    let id = Some(before.account_id.0);
    let request = DocumentRequest { kind: Customer::KIND.number, id, if_version: None, operation };
    Ok((Ok(StepPlan::Write(Box::new(Command::Document(request)), Done::Changed)), warnings))
}

fn consents(customer: &Customer) -> [Option<bool>; 2] {
    [customer.accepts_marketing, customer.accepts_sms_marketing]
}

/// Returns the names of the values that a customer had, and has no longer. `name` is the one that was shown.
fn replaced(name: Option<&str>, before: &Customer, after: &Customer) -> Vec<&'static str> {
    let default_addresses = before.addresses.first().zip(after.addresses.first());
    let checks = [
        ("name", name.zip(after.name.as_deref()).is_some_and(|(old, new)| old != new)),
        ("telephone number", !before.phone.is_empty() && before.phone != after.phone),
        ("default address", default_addresses.is_some_and(|(old, new)| old.address != new.address)),
    ];
    checks.into_iter().filter_map(|(name, is_replaced)| is_replaced.then_some(name)).collect()
}

/// Returns the names of the values of `moved` that a customer does not have.
fn differences(customer: &Customer, moved: &MovedCustomer) -> Vec<&'static str> {
    let given = &moved.details;
    let differs = |own: &str, given: &str| !given.is_empty() && own != given;
    let lacks_consent = |own: Option<bool>, given: Option<bool>| given.is_some() && own != given;
    let checks = [
        ("name", differs(customer.name.as_deref().unwrap_or_default(), &moved.name)),
        ("telephone number", differs(&customer.phone, &moved.phone)),
        ("level", moved.level.is_some() && customer.level != moved.level),
        ("addresses", moved.addresses.iter().any(|one| customer.addresses.iter().all(|saved| saved.address != *one))),
        ("consent to e-mail", lacks_consent(customer.accepts_marketing, given.accepts_marketing)),
        ("consent to SMS", lacks_consent(customer.accepts_sms_marketing, given.accepts_sms_marketing)),
        ("tags", !given.tags.is_empty() && customer.tags != given.tags),
        ("note", differs(&customer.note, &given.note)),
    ];
    checks.into_iter().filter_map(|(name, is_different)| is_different.then_some(name)).collect()
}
