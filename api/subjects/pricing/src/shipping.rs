//! `/shipping-templates` and `/shipping-methods`: the fees, and the choices that buyers have.

use agora_actors::conditions::ConditionPlace;
use agora_api_base::{
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint, SentBody},
    forms::{Form, NewBody, RuleReader, RuleWrite, routes, without_faults},
    response::{problem::ApiResult, typed::Created},
    shared::conditions::check_condition,
};
use agora_domain::{
    Command, Currency, ErrorText,
    app::{App, AppCapability},
    check::CheckedRule,
    document::DocumentId,
    id::PrefixedId,
    people::Permission,
    pricing::{ShippingMethod, ShippingTemplate},
    rule_request::RuleRequest,
    shop::FlatFee,
};
use http::Method;
use serde_json::{Value, json};

use crate::{flat_fee, lists};

const TEMPLATES: &str = "/api/v2/shipping-templates";
const TEMPLATE: &str = "/api/v2/shipping-templates/{shipping_template_id}";
const METHODS: &str = "/api/v2/shipping-methods";
const METHOD: &str = "/api/v2/shipping-methods/{shipping_method_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        routes::create(&TEMPLATE_FORM, TEMPLATES, "createShippingTemplate")
            .needs(Permission::SettingsWrite)
            .about("Creates a shipping template: fees by zone, and by weight or quantity."),
        lists::list::<ShippingTemplate, ()>(TEMPLATES, "listShippingTemplates", None)
            .reads(lists::WITHOUT_STATUS)
            .needs(Permission::SettingsRead)
            .about("Lists shipping templates, oldest first."),
        documents::read::<ShippingTemplate>(TEMPLATE, "getShippingTemplate")
            .needs(Permission::SettingsRead)
            .about("Returns a shipping template."),
        routes::patch(&TEMPLATE_FORM, TEMPLATE, "changeShippingTemplate")
            .needs(Permission::SettingsWrite)
            .about("Changes a shipping template, if `If-Match` names its version."),
        documents::delete::<ShippingTemplate>(TEMPLATE, "deleteShippingTemplate")
            .needs(Permission::SettingsWrite)
            .about("Deletes a shipping template that no method names."),
        routes::create(&METHOD_FORM, METHODS, "createShippingMethod")
            .needs(Permission::SettingsWrite)
            .about("Creates a shipping method."),
        Endpoint::write(Method::POST, "/api/v2/shipping-methods/flat", "createFlatShippingMethod", create_flat)
            .needs(Permission::SettingsWrite)
            .about("Creates a shipping method with one fee, together with its template. It needs no codes."),
        lists::list::<ShippingMethod, ()>(METHODS, "listShippingMethods", None)
            .needs(Permission::SettingsRead)
            .about("Lists shipping methods, oldest first."),
        documents::read::<ShippingMethod>(METHOD, "getShippingMethod")
            .needs(Permission::SettingsRead)
            .about("Returns a shipping method."),
        routes::patch(&METHOD_FORM, METHOD, "changeShippingMethod")
            .needs(Permission::SettingsWrite)
            .about("Changes, pauses or resumes a shipping method, if `If-Match` names its version."),
    ]
}

static TEMPLATE_FORM: Form<ShippingTemplate> = Form::new(without_faults).checking_changes(check_kept);
static METHOD_FORM: Form<ShippingMethod> = Form::new(checked_method);
static FLAT_FORM: Form<FlatFee> = Form::plain();

fn checked_method(method: ShippingMethod, reader: &mut RuleReader<'_>) -> ApiResult<ShippingMethod> {
    check_condition(reader, "/condition", method.condition.as_deref(), ConditionPlace::ShippingMethod, method.status)?;
    if let Some(app) = &method.app {
        check_app(reader, "/app/app_id", app.app_id, AppCapability::ShippingRates)?;
    }
    without_faults(method, reader)
}

pub fn check_app(reader: &mut RuleReader<'_>, at: &str, id: DocumentId<App>, needed: AppCapability) -> ApiResult<()> {
    if !reader.rows.content::<App>(id.uid())?.is_some_and(|app| app.capabilities.contains(&needed)) {
        reader.wrong(at, "INVALID", "must be an app that has this capability");
    }
    Ok(())
}

/// A list is replaced as a whole, so a client that does not know a field of zones would remove it unnoticed.
fn check_kept(_: &ShippingTemplate, before: &ShippingTemplate, patch: &Value, reader: &mut RuleReader<'_>) {
    let has = |zones: &Value, field: &str| zones.as_array().into_iter().flatten().any(|zone| zone.get(field).is_some());
    let Some(given) = patch.get("zones") else { return };

    let stored = json!(before.zones);
    for field in ["postcodes", "delivery_days"] {
        if has(&stored, field) && !has(given, field) {
            let message = ErrorText::new("would lose {field}: send it, or null to remove it").with("field", field);
            reader.wrong("/zones", "REQUIRED", message);
        }
    }
}

async fn create_flat(call: Call, sent: SentBody<NewBody<FlatFee>>) -> ApiResult<Created<DocumentView<ShippingMethod>>> {
    let write = RuleWrite::new(&call, &sent).await?;
    let fee = write.read(|reader| {
        let content = reader.content(&FLAT_FORM, &write.given, &Value::Null)?;
        let Some(fee) = flat_fee::read(reader, "", &content) else { return Ok(None) };
        // Only the regions can be wrong here, so code, country and currency do not matter.
        for fault in fee.template("A", "CN", Currency::CNY, None).faults() {
            reader.wrong(fault.pointer.trim_start_matches("/zones/0"), fault.code, fault.message);
        }
        Ok(Some(fee))
    })?;
    let written = write.submit(&call, |_| Ok(Command::Rule(RuleRequest::AddFlatFee(Box::new(fee))))).await?;
    documents::created(&written, METHODS)
}
