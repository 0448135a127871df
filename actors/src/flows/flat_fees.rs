//! Writes a shipping method together with its template, and chooses their codes.

use agora_domain::{
    Currency, Uid,
    document::{DocumentBody, DocumentRequest},
    pricing::{RuleSet, RuleStatus, ShippingMethod, ShippingTemplate, TaxSettings},
    shop::FlatFee,
    transaction::Outcome,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{documents, rule_checks::check_room},
};

/// The code of the fee of a setup, by which a repeated setup finds it. Other fees add a number.
pub(super) const SETUP_CODE: &str = "FLAT";

/// Adds a new method.
pub(super) async fn add(checkout: &Checkout<'_>, fee: &FlatFee) -> FlowResult<Decided> {
    let lock = checkout.change_rules().await?;
    let rules = checkout.applied_rules()?;
    let set = rules.pricing.set();
    // There are more numbers than rules, so one is free.
    let numbers = 1..=set.shipping_templates.len() + set.shipping_methods.len() + 1;
    let code = numbers.map(|number| format!("{SETUP_CODE}-{number}")).find(|code| with_code(set, code) == (None, None));
    let mut decided = Decided::nothing(Outcome::Document(Uid(0)), 0);
    let method =
        write(checkout, fee, &code.unwrap_or_default(), &set.trade.country, set.currency, &set.tax, &mut decided)
            .await?;
    decided.outcome = Outcome::Document(method);
    decided.grants.rules = Some(lock);
    Ok(decided)
}

/// Returns the ids of the template and of the method that have a code.
fn with_code(set: &RuleSet, code: &str) -> (Option<Uid>, Option<Uid>) {
    let template = set.shipping_templates.iter().find(|(_, template)| template.code == code);
    let method = set.shipping_methods.iter().find(|(_, method)| method.code == code);
    (template.map(|(id, _)| *id), method.map(|(id, _)| *id))
}

/// Creates or changes the template and the method with a code, and returns the id of the method. The
/// caller must hold the exclusive lock of the rules.
pub(super) async fn write(
    checkout: &Checkout<'_>,
    fee: &FlatFee,
    code: &str,
    country: &str,
    currency: Currency,
    tax: &TaxSettings,
    decided: &mut Decided,
) -> FlowResult<Uid> {
    let rules = checkout.applied_rules()?;
    let set = rules.pricing.set();
    let (template_id, method_id) = with_code(set, code);
    let earlier = template_id.map(|id| set.shipping_templates[&id].as_ref());
    let mut template: ShippingTemplate = fee.template(code, country, currency, earlier);
    if earlier.is_none() && tax.policy.as_ref().is_some_and(|policy| policy.fees_like_goods == Some(false)) {
        template.tax_like_goods = None;
    }
    template.overseas_apart |= earlier.is_none() && tax.policy.is_some();

    let carrier = fee.carrier.clone().or_else(|| method_id.map(|id| set.shipping_methods[&id].carrier.clone()));
    let method = ShippingMethod {
        code: code.to_owned(),
        name: fee.name.clone(),
        template_id: put(checkout, template_id, &template, decided).await?.into(),
        carrier: carrier.unwrap_or_else(|| "manual".to_owned()),
        status: RuleStatus::Active,
        app: method_id.and_then(|id| set.shipping_methods[&id].app.clone()),
        pick_up: method_id.is_some_and(|id| set.shipping_methods[&id].pick_up),
        condition: method_id.and_then(|id| set.shipping_methods[&id].condition.clone()),
    };
    put(checkout, method_id, &method, decided).await
}

/// Replaces a rule, or creates one without an `id`.
async fn put<T: DocumentBody>(
    checkout: &Checkout<'_>,
    id: Option<Uid>,
    rule: &T,
    decided: &mut Decided,
) -> FlowResult<Uid> {
    if let Some(id) = id {
        documents::write_also(checkout, id, &DocumentRequest::put(id, rule), decided).await?;
        return Ok(id);
    }
    check_room(checkout, checkout.applied_rules()?.as_ref(), T::KIND.number)?;
    let id = checkout.ids.next(checkout.now_ms, checkout.reign);
    documents::create(checkout, id, rule, decided).await?;
    Ok(id)
}
