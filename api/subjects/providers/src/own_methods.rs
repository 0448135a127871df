//! `/payment-methods`: the ways to pay that the shop defines.

use agora_api_base::{
    documents,
    endpoint::Endpoint,
    forms::{Form, RuleReader, routes},
    response::problem::ApiResult,
};
use agora_domain::{
    ErrorText,
    app::{App, AppCapability},
    document::ListKey,
    id::PrefixedId,
    order::PaymentMethod,
    payments::OwnPaymentMethod,
    people::Permission,
};

const ALL: &str = "/api/v2/payment-methods";
const ONE: &str = "/api/v2/payment-methods/{own_payment_method_id}";

static FORM: Form<OwnPaymentMethod> = Form::new(checked);

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        routes::create(&FORM, ALL, "createPaymentMethod").needs(Permission::SettingsWrite).about(
            "Defines a payment method. To offer it, add its `code` to `payment_methods` of the checkout settings.",
        ),
        documents::list::<OwnPaymentMethod>(ALL, "listPaymentMethods", |_| Ok(ListKey::ALL))
            .needs(Permission::SettingsRead)
            .about("Lists the shop's own payment methods, oldest first."),
        documents::read::<OwnPaymentMethod>(ONE, "getPaymentMethod")
            .needs(Permission::SettingsRead)
            .about("Returns an own payment method."),
        routes::patch(&FORM, ONE, "changePaymentMethod")
            .needs(Permission::SettingsWrite)
            .about("Changes the texts of an own payment method, also for past orders."),
    ]
}

/// Gives a new method its code. The leader refuses one that another request has taken meanwhile.
fn checked(mut method: OwnPaymentMethod, reader: &mut RuleReader<'_>) -> ApiResult<OwnPaymentMethod> {
    reader.report(method.text_faults());

    let defined = reader.rows.own_methods()?;
    let is_free = |code: &str| defined.iter().all(|other| other.code != code);
    if is_free(&method.code)
        && let Some(id) = method.app_id
        && reader.rows.content::<App>(id.uid())?.is_none_or(|app| !app.capabilities.contains(&AppCapability::Payments))
    {
        reader.wrong("/app_id", "INVALID", "must be an app with the capability PAYMENTS");
    }

    let numbered = if method.app_id.is_some() { PaymentMethod::App } else { PaymentMethod::Manual };
    let mut codes = (1..=PaymentMethod::OWN_MAX).map(|number| numbered(number).as_str());
    match codes.find(|code| if method.code.is_empty() { is_free(code) } else { *code == method.code }) {
        Some(code) => code.clone_into(&mut method.code),
        None => {
            let [first, last] = [1, PaymentMethod::OWN_MAX].map(|number| numbered(number).as_str());
            let message =
                ErrorText::new("must be a free code from {first} to {last}").with("first", first).with("last", last);
            reader.wrong("/code", "INVALID", message);
        }
    }
    Ok(method)
}
