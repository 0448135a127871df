//! Writes the customers of a file. One whom the shop has already only gets what is missing.

use std::collections::BTreeSet;

use agora_actors::{ReadView, ShopRules};
use agora_api_base::response::problem::ApiResult;
use agora_domain::{
    Command, Uid,
    buyers::{
        BuyerRequest, Customer, CustomerAction, CustomerOrigin, CustomerStatus, ImportedDetails, MovedCustomer,
        TaxExemption,
    },
    document::{DocumentRequest, TERMS_LEVEL},
    fields::{FieldOwner, GivenValues},
};
use agora_files::{ImportedCustomer, RowIssue, values_in_cells};

use super::{
    addresses::address,
    writer::{Done, RowPlan, StepPlan},
};

/// The groups that PrestaShop and Magento give to everybody.
const USUAL_GROUPS: [&str; 6] = ["", "1", "customer", "general", "guest", "visitor"];

/// Returns the code of the level with this code or name.
fn level_named(name: &str, rules: &ShopRules) -> Option<String> {
    let is_name = |text: &str| text.to_lowercase() == name.to_lowercase();
    let levels = || rules.levels.levels.iter();
    let level = levels().find(|level| level.code == name);
    let level = level.or_else(|| levels().find(|level| is_name(&level.code) || is_name(&level.name)));
    level.map(|level| level.code.clone())
}

/// Converts a customer. In a file without levels, the first tag that is the code or the name of one assigns it.
fn moved(view: &ReadView, given: &ImportedCustomer, rules: &ShopRules) -> MovedCustomer {
    let level = match &given.level {
        Some(names) => {
            level_named(names, rules).or_else(|| names.split(',').find_map(|name| level_named(name.trim(), rules)))
        }
        None => given.tags.iter().find_map(|tag| level_named(tag, rules)),
    };
    // A row without an id has its contact data in that place, which not all staff may see.
    let digits = given.phone.as_ref().map(|phone| phone.replace(|sign: char| !sign.is_ascii_digit(), ""));
    let external_id = Some(given.external_id.clone());
    let is_contact = external_id == given.email || external_id == digits;
    let home = &rules.pricing.set().trade.country;
    MovedCustomer {
        email: given.email.clone(),
        name: given.name.clone(),
        phone: given.phone.clone().unwrap_or_default(),
        level,
        addresses: given.addresses.iter().map(|one| address(one, home, view.state().feature_level)).collect(),
        details: ImportedDetails {
            accepts_marketing: given.accepts_marketing,
            accepts_sms_marketing: given.accepts_sms_marketing,
            tags: given.tags.clone(),
            note: given.note.clone(),
            origin: CustomerOrigin {
                number: external_id.filter(|_| !is_contact),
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
                   no imported data: import the file again when the address is verified, or after you have reset \
                   the password for the real customer";
    RowIssue::warning("CUSTOMER_UNVERIFIED", message)
}

/// Returns the warning for a customer who is known to the shop by nothing but a reset of the password,
/// which may have been made for a stranger.
pub fn only_reset(customer: &Customer) -> Option<RowIssue> {
    let message = "somebody has registered here with this e-mail address, and the account gets the imported data \
                   because its password was reset: unless that was done for the real customer, reset it again";
    let is_only_reset = customer.imported.is_none() && !customer.email_verified && !customer.is_unclaimed();
    is_only_reset.then(|| RowIssue::warning("CUSTOMER_RESET", message))
}

/// # Errors
/// 500 when the rows cannot be read.
pub fn plan(view: &ReadView, given: &ImportedCustomer, rules: &ShopRules) -> ApiResult<RowPlan> {
    let moved = moved(view, given, rules);
    let (plan, warnings) = plan_given(view, find(view, &moved)?, given, moved, rules)?;
    let is_complete = matches!(plan, Ok(StepPlan::Nothing));
    Ok((if is_complete { Ok(plan_fields(view, given, rules, None)?) } else { plan }, warnings))
}

/// An exemption without a place applies in the countries of the customer's addresses, else in that of the shop.
fn exemptions(given: &ImportedCustomer, rules: &ShopRules) -> Vec<TaxExemption> {
    if !given.is_tax_exempt {
        return given.tax_exemptions.clone();
    }

    let mut places: BTreeSet<String> = given.addresses.iter().map(|address| address.country.clone()).collect();
    if places.iter().all(String::is_empty) {
        places.insert(rules.pricing.set().trade.country.clone());
    }
    places.remove("");
    places.into_iter().map(|place| TaxExemption { place, certificate: "Imported".to_owned(), ends_at: None }).collect()
}

/// Fills the empty own fields of a customer. Only one whom `import` has created gets tax exemptions, because
/// staff may have removed those of another.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn plan_fields(
    view: &ReadView,
    given: &ImportedCustomer,
    rules: &ShopRules,
    import: Option<Uid>,
) -> ApiResult<StepPlan> {
    let mut values = values_in_cells(&rules.fields, FieldOwner::Customer, &given.field_cells);
    let exempt =
        Some(exemptions(given, rules)).filter(|all| !all.is_empty() && view.state().feature_level >= TERMS_LEVEL);
    let customer = if values.is_empty() && exempt.is_none() { None } else { find(view, &moved(view, given, rules))? };
    let Some(customer) = customer.filter(Customer::is_known_to_shop) else { return Ok(StepPlan::Nothing) };

    values.0.retain(|key, _| !customer.fields.contains_key(key));
    let is_new = import.is_some_and(|import| customer.account_id.0 > import);
    let exempt = exempt.filter(|_| is_new && customer.tax_exemptions.is_empty());
    let is_unchanged = exempt.is_none() && values.applied_to(customer.fields.clone()) == customer.fields;
    Ok(if is_unchanged { StepPlan::Nothing } else { perform(&customer, &managing(None, values, exempt)) })
}

/// Disables a customer whom the import has just created.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn plan_disabling(view: &ReadView, given: &ImportedCustomer, rules: &ShopRules) -> ApiResult<StepPlan> {
    let action = managing(Some(CustomerStatus::Disabled), GivenValues::default(), None);
    Ok(find(view, &moved(view, given, rules))?.map_or(StepPlan::Nothing, |customer| perform(&customer, &action)))
}

fn managing(
    status: Option<CustomerStatus>,
    fields: GivenValues,
    tax_exemptions: Option<Vec<TaxExemption>>,
) -> CustomerAction {
    CustomerAction::Manage {
        fields,
        tax_exemptions,
        level: None,
        status,
        accepts_marketing: None,
        accepts_sms_marketing: None,
        tags: None,
        note: None,
        name: None,
        phone: None,
    }
}

fn perform(customer: &Customer, action: &CustomerAction) -> StepPlan {
    StepPlan::write(DocumentRequest::perform::<Customer>(customer.account_id.0, action), Done::Changed)
}

/// Returns the plan that has led to the latest change of a customer.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn earlier_plan(view: &ReadView, given: &ImportedCustomer, rules: &ShopRules) -> ApiResult<RowPlan> {
    let moved = moved(view, given, rules);
    let document = Customer::code_of(&moved).map(|code| view.document_by_code::<Customer>(&code)).transpose()?;
    let before = match document.flatten() {
        Some(document) if document.version > 1 => view.content_as_of::<Customer>(document.id, document.index - 1)?,
        _ => None,
    };
    plan_given(view, before, given, moved, rules)
}

/// Adds what depends on the level and the status of a row.
fn plan_given(
    view: &ReadView,
    before: Option<Customer>,
    given: &ImportedCustomer,
    mut moved: MovedCustomer,
    rules: &ShopRules,
) -> ApiResult<RowPlan> {
    let mut found = Vec::new();
    let is_usual = |name: &str| USUAL_GROUPS.contains(&name.trim().to_lowercase().as_str());
    if let Some(level) = given.level.as_deref().filter(|level| !level.split(',').all(is_usual) && moved.level.is_none())
    {
        let message = "the shop has no such customer level: add it, and import the file again";
        found.push(RowIssue::warning("UNKNOWN_LEVEL", message).for_value("level", level));
    }
    if let Some(before) = &before {
        // An earned level is not assigned, because it would then rise no more.
        if given.level.is_some() && view.customer_level(rules, before.account_id)? == moved.level {
            moved.level = None;
        }
        if before.tax_exemptions.is_empty() && !exemptions(given, rules).is_empty() {
            let message = "the shop has this customer already, and keeps its own values of: tax exemptions";
            found.push(RowIssue::warning("CUSTOMER_DIFFERS", message));
        }
        if given.is_disabled && before.status == CustomerStatus::Active {
            let message = "the shop has this customer already, and keeps its own values of: status";
            found.push(RowIssue::warning("CUSTOMER_DIFFERS", message));
        }
    }
    let (plan, mut warnings) = plan_from(view, before, &moved)?;
    warnings.extend(found);
    Ok((plan, warnings))
}

fn plan_from(view: &ReadView, before: Option<Customer>, moved: &MovedCustomer) -> ApiResult<RowPlan> {
    if Customer::code_of(moved).is_none() {
        let issue = RowIssue::of("MISSING_VALUE", "the customer needs an e-mail address or a telephone number");
        return Ok((Err(issue), Vec::new()));
    }
    let Some(before) = before else {
        let message = "the customer has no e-mail address, and so can only sign in by SMS, if the shop offers that";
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
    Ok((Ok(perform(&before, &CustomerAction::Complete(Box::new(moved.clone())))), warnings))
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
