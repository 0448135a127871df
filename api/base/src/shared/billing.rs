//! Billing data in request bodies: a billing address, a company with its VAT id, and a 发票抬头.

use std::fmt;

use agora_domain::{
    ErrorText,
    command::NAME_CHARS_MAX,
    country::Country,
    invoices::{BillingDetails, FapiaoHolder, FapiaoKind, FapiaoTitle, chinese_tax_no, vat_id},
    people::Permission,
};
use bytes::Bytes;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};

use super::postal_address::AddressBody;
use crate::{
    endpoint::Call,
    request::{
        body::{fields_if_any, parse},
        checked_body::{Check, FieldFault, Unchecked, ValidFields, apply, valid},
        inputs::GivenEmail,
    },
    response::problem::ApiResult,
    state::ApiState,
    vault::KeyVault,
};

/// Whether the client sees the addresses of orders unmasked.
pub fn sees_buyers(call: &Call) -> bool {
    let may_read = call.may(Permission::CustomersRead) || call.may(Permission::OrdersWrite);
    call.caller.is_buyer() || (call.caller.sees_contacts && may_read)
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "NewBillingDetails")]
pub struct BillingBody {
    /// The billing address, with a street, and a name unless there is a company. Default: the
    /// address of the order.
    address: Option<AddressBody>,
    /// The buyer's company.
    #[schemars(length(max = NAME_CHARS_MAX))]
    company: Option<String>,
    /// The buyer's VAT id. A new order to another member state has no tax if VIES confirms it.
    vat_id: Option<String>,
    /// Requests a Chinese tax invoice.
    fapiao: Option<FapiaoTitle>,
}

/// A body that has nothing but the field `billing`.
#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(description = "")]
pub struct BillingField {
    /// For the order's invoice.
    pub(super) billing: Option<BillingBody>,
}

/// Takes the field `billing` out of a request that places an order.
///
/// # Errors
/// 400 with all errors of the field.
pub fn take_billing(body: Bytes) -> ApiResult<(Bytes, Option<BillingDetails>)> {
    let Some(mut fields) = fields_if_any(&body, &["\"billing\""]) else { return Ok((body, None)) };
    let Some(given) = fields.remove("billing") else { return Ok((body, None)) };
    let details = valid(parse::<BillingField>(json!({"billing": given}).to_string().as_bytes())?)?.billing;
    Ok((Value::Object(fields).to_string().into(), details.filter(|details| *details != BillingDetails::default())))
}

/// Returns billing data with its tax numbers and bank account encrypted, as it is stored.
pub fn concealed(api: &ApiState, mut details: BillingDetails) -> BillingDetails {
    details.numbers().for_each(|field| KeyVault::new(&api.config.keyring).conceal(field));
    details
}

/// Returns stored billing data as people read it.
pub fn revealed(api: &ApiState, mut details: BillingDetails) -> BillingDetails {
    details.numbers().for_each(|field| KeyVault::new(&api.config.keyring).reveal(field));
    details
}

/// People type these fields, so blanks at the ends are removed, and an empty one counts as absent.
fn typed(text: Option<&str>) -> Option<&str> {
    text.map(str::trim).filter(|text| !text.is_empty())
}

impl Unchecked for BillingBody {
    type Valid = BillingDetails;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<BillingDetails> {
        self.read("", true).map_err(|faults| check.report(at, faults)).ok()
    }
}

impl BillingBody {
    /// Accepts an address without name and street, which is enough to decide a tax.
    ///
    /// # Errors
    /// 400 with all errors of the field `billing`.
    pub fn for_quote(self) -> ApiResult<BillingDetails> {
        Ok(self.read("/billing", false)?)
    }

    fn read(self, at: &str, needs_street: bool) -> Result<BillingDetails, Vec<FieldFault>> {
        let mut check = Check::default();
        let company = typed(self.company.as_deref())
            .and_then(|text| check.label(format_args!("{at}/company"), text, NAME_CHARS_MAX));
        let given_id = typed(self.vat_id.as_deref());
        let vat_id = given_id.and_then(vat_id);
        if given_id.is_some() && vat_id.is_none() {
            let message = "must be a VAT id with its country, such as DE123456789";
            check.wrong(format_args!("{at}/vat_id"), "INVALID", message);
        }
        let mut address = self.address.and_then(|given| check.read(format_args!("{at}/address"), given));
        let company = company.or_else(|| address.as_mut().map(|address| std::mem::take(&mut address.company)));
        let company = company.filter(|name| !name.is_empty());
        if let Some(address) = address.as_ref().filter(|_| needs_street && !check.has_errors()) {
            let lacks_name = address.name.is_empty() && company.is_none();
            for (field, is_missing) in [("name", lacks_name), ("line1", address.line1.is_empty())] {
                if is_missing {
                    check.wrong(format_args!("{at}/address/{field}"), "REQUIRED", "is required");
                }
            }
        }
        if let Some(address) = address.as_ref().filter(|address| needs_street && !address.postal_code.is_empty())
            && let Some(country) = Country::of(&address.country)
            && !country.allows_postal_code(&address.postal_code)
        {
            let message = ErrorText::new("must be a postal code of {code} such as {example}")
                .with("code", &address.country)
                .with("example", &country.postal_example);
            check.wrong(format_args!("{at}/address/postal_code"), "INVALID", message);
        }
        let fapiao = self.fapiao.map(|given| checked_title(&mut check, &format!("{at}/fapiao"), &given));
        check.done(Some(BillingDetails { address, company, vat_id, fapiao }))
    }
}

fn checked_title(check: &mut Check, at: &str, given: &FapiaoTitle) -> FapiaoTitle {
    let (is_special, is_company) = (given.kind == FapiaoKind::Special, given.holder == FapiaoHolder::Company);
    if is_special && !is_company {
        check.wrong(format_args!("{at}/holder"), "INVALID", "must be COMPANY for a special invoice");
    }
    let given_no = typed(given.tax_no.as_deref());
    let tax_no = given_no.and_then(chinese_tax_no);
    if tax_no.is_none() && (is_company || given_no.is_some()) {
        let message = "must be a Chinese tax number with the right check character";
        check.wrong(format_args!("{at}/tax_no"), "INVALID", message);
    }
    let email = typed(given.email.as_deref())
        .and_then(|text| check.read(format_args!("{at}/email"), GivenEmail(text.to_owned())));
    let mut line = |name: &str, text: Option<&str>, is_required: bool| {
        if is_required && typed(text).is_none() {
            check.wrong(format_args!("{at}/{name}"), "REQUIRED", "is required");
        }
        check.label(format_args!("{at}/{name}"), typed(text)?, NAME_CHARS_MAX)
    };
    FapiaoTitle {
        kind: given.kind,
        holder: given.holder,
        title: line("title", Some(given.title.as_str()), true).unwrap_or_default(),
        tax_no,
        registered_address: line("registered_address", given.registered_address.as_deref(), is_special),
        registered_phone: line("registered_phone", given.registered_phone.as_deref(), is_special),
        bank_name: line("bank_name", given.bank_name.as_deref(), is_special),
        bank_account: line("bank_account", given.bank_account.as_deref(), is_special),
        email,
    }
}
