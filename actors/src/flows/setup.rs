//! Sets up a shop, applies a country file, or gives a shop the defaults of a later release. All settings
//! change in one transaction.

use agora_domain::{
    check::CheckedRule,
    document::{
        AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind, DocumentOperation, DocumentRequest, GUARDS_LEVEL,
        RefusalCode, TERMS_LEVEL,
    },
    pricing::{STANDARD_TAX_CLASS, TradeSettings},
    shop::{
        CheckoutSettings, CountryRequest, CountrySettings, GeneralSettings, ManualPayment, OpeningSettings, PROTECTED,
        ShopLanguage, ShopSetup,
    },
    time::Timestamp,
};
use serde_json::{Map, Value, json};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{document_grants::failed, documents, flat_fees, rule_checks::refuse},
};

fn put<T: DocumentBody>(settings: &T) -> DocumentRequest {
    DocumentRequest::put(T::KIND.only_id(), settings)
}

fn patch_of<T: DocumentBody>(fields: &Value) -> DocumentRequest {
    DocumentRequest::patch::<T>(T::KIND.only_id(), fields)
}

fn request(kind: DocumentKind, operation: DocumentOperation) -> DocumentRequest {
    DocumentRequest::of_kind(kind.number, Some(kind.only_id()), operation)
}

pub(super) async fn set_up(checkout: &Checkout<'_>, setup: &ShopSetup, country: Option<&str>) -> FlowResult<Decided> {
    let lock = checkout.change_rules().await?;
    super::languages::check_languages_exist(checkout, &setup.language)?;
    let (requests, tax) = {
        let rows = checkout.view()?;
        let before: GeneralSettings = rows.content(GeneralSettings::KIND.only_id())?.unwrap_or_default();
        let earlier = before.set_up_at.and(before.currency);
        // A script that repeats the setup must not take the defaults of releases that it does not know.
        let level = if before.set_up_at.is_some() { AUDIT_LEVEL } else { checkout.journal.feature_level() };
        let mut local = rows.country_settings()?;
        let chosen = before.language.filter(|language| *language != ShopLanguage::of_country(&local.trade.country));

        // Without a policy, the file would take the rate of the former country for a registration abroad.
        let former_ppm = local.tax.rate_ppm(STANDARD_TAX_CLASS, &local.trade.country, None, checkout.now_ms);
        if country.is_some() && former_ppm > 0 && local.trade.country != setup.country {
            local.tax.policy.get_or_insert_default();
        }
        local.trade.country.clone_from(&setup.country);
        let mut others = match country {
            Some(country) => merge_country(checkout, country, &mut local)?,
            None => Vec::new(),
        };

        let general = GeneralSettings {
            name: setup.name.clone().or(before.name),
            currency: Some(setup.currency),
            time_zone: Some(setup.time_zone.clone()),
            language: Some(setup.language.or(chosen).unwrap_or_else(|| ShopLanguage::of_country(&setup.country))),
            further_languages: before.further_languages.or_else(|| Some(vec![ShopLanguage::ENGLISH])),
            public_url: setup.public_url.clone().or(before.public_url),
            set_up_at: before.set_up_at.or(Some(Timestamp::clamped(checkout.now_ms))),
            set_up_level: (level >= GUARDS_LEVEL).then_some(level).or(before.set_up_level),
            defaults_level: (level >= TERMS_LEVEL).then_some(level).or(before.defaults_level),
            files_in_own_language: before.files_in_own_language.or((level >= TERMS_LEVEL).then_some(true)),
            rounding: local.rounding,
            ..before
        };
        for settings in PROTECTED {
            let mut content = rows.protected_content(settings)?;
            let mut patch = settings.set_up(&content, earlier, setup.currency, level);
            if let Some(payment) = setup.payment.as_ref().filter(|_| settings.kind == CheckoutSettings::KIND) {
                offer(payment, &mut patch);
            }
            let operation = if settings.kind == TradeSettings::KIND {
                // A new version in any case, because clients read the currency with these settings.
                content["country"] = json!(setup.country);
                content["tax_calculation"] = json!(local.trade.tax_calculation);
                if let Some(is_included) = setup.tax.as_ref().and_then(|tax| tax.prices_include_tax) {
                    content["prices_include_tax"] = is_included.into();
                }
                patch.into_iter().for_each(|(field, value)| content[field] = value);
                DocumentOperation::Put(content.to_string())
            } else if patch.is_empty() {
                continue;
            } else {
                DocumentOperation::Patch(Value::from(patch).to_string())
            };
            others.push(request(settings.kind, operation));
        }
        let mut tax = local.tax;
        if let Some(home) = &setup.tax {
            home.merge_into(&mut tax, &setup.country, checkout.now_ms);
            if !tax.faults().is_empty() {
                let most = tax.classes.iter().map(|class| class.rates.len()).fold(tax.classes.len(), usize::max) - 1;
                return Err(refuse(
                    checkout,
                    CodedRefusal::limit("the number of tax classes or rates".to_owned(), most),
                ));
            }
        }
        if setup.tax.is_some() || country.is_some() {
            others.push(put(&tax));
        }
        if let Some(mode) = setup.opening {
            others.push(patch_of::<OpeningSettings>(&json!({"mode": mode})));
        }
        others.insert(0, put(&general));
        (others, tax)
    };
    let mut decided = documents::together(checkout, &requests).await?;
    if let Some(fee) = &setup.shipping {
        flat_fees::write(checkout, fee, flat_fees::SETUP_CODE, &setup.country, setup.currency, &tax, &mut decided)
            .await?;
    }
    decided.grants.rules = Some(lock);
    Ok(decided)
}

pub(super) async fn apply_country(checkout: &Checkout<'_>, country: &str) -> FlowResult<Decided> {
    let lock = checkout.change_rules().await?;
    let mut local = checkout.view()?.country_settings()?;
    let mut requests = merge_country(checkout, country, &mut local)?;
    requests.extend([
        patch_of::<GeneralSettings>(&json!({"rounding": local.rounding})),
        put(&local.trade),
        put(&local.tax),
    ]);

    let mut decided = documents::together(checkout, &requests).await?;
    decided.grants.rules = Some(lock);
    Ok(decided)
}

/// Merges a [`CountryRequest`] into the settings. Returns the writes of the documents that only a file changes.
fn merge_country(checkout: &Checkout<'_>, json: &str, local: &mut CountrySettings) -> FlowResult<Vec<DocumentRequest>> {
    let country = CountryRequest::parse(json).map_err(|error| failed(error.to_string()))?;
    if let Err(error) = local.apply(&country, checkout.now_ms) {
        let detail = format!("the country file does not fit the shop's settings: {error}");
        return Err(refuse(checkout, CodedRefusal::new(RefusalCode::LimitExceeded, detail, &json!({}))));
    }

    Ok(vec![put(&local.applied), put(&local.consumer)])
}

/// Turns on the protections in `taken` that are off, with the values that a setup would give them.
pub(super) async fn review_defaults(checkout: &Checkout<'_>, taken: &[String]) -> FlowResult<Decided> {
    let lock = checkout.change_rules().await?;
    let level = checkout.journal.feature_level();
    let mut requests = vec![patch_of::<GeneralSettings>(&json!({"defaults_level": level}))];
    {
        let rows = checkout.view()?;
        let currency = checkout.applied_rules()?.pricing.set().currency;
        let earlier = rows.is_set_up()?.then_some(currency);
        for settings in PROTECTED {
            let content = rows.protected_content(settings)?;
            let off = settings.turned_on(&content, level);
            let mut patch = settings.set_up(&content, earlier, currency, level);
            patch.retain(|field, _| off.contains_key(field) && taken.contains(field));
            if !patch.is_empty() {
                requests.push(request(settings.kind, DocumentOperation::Patch(Value::from(patch).to_string())));
            }
        }
    }

    let mut decided = documents::together(checkout, &requests).await?;
    decided.grants.rules = Some(lock);
    Ok(decided)
}

/// Adds a method to the patch of the checkout settings, which lists the methods that stay.
fn offer(payment: &ManualPayment, patch: &mut Map<String, Value>) {
    let method = json!(payment.method);
    if let Some(Value::Array(methods)) = patch.get_mut("payment_methods")
        && !methods.contains(&method)
    {
        methods.insert(0, method);
    }
    if let Some(details) = &payment.bank_details {
        patch.insert("bank_details".to_owned(), json!(details));
    }
}
