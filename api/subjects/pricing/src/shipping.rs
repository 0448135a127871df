//! `/shipping-templates` and `/shipping-methods`: the fees, and the choices that buyers have.

use agora_api_base::{
    documents::{
        self,
        forms::{
            form::{
                FieldType, FormField, SchemaPurpose, currency, flag, form_schema, name, optional, preset, required,
                several, status,
            },
            reader::{Form, without_faults},
            routes,
            write::RuleWrite,
        },
    },
    endpoint::{Call, Endpoint, written_document},
    response::{
        problem::{ApiResult, Success},
        reply::Reply,
        schema::merge,
    },
};
use agora_domain::{
    Command, Currency,
    document::DocumentId,
    people::Permission,
    pricing::{CheckedRule, STANDARD_TAX_CLASS, ShippingMethod, ShippingTemplate},
    rule_request::RuleRequest,
};
use http::Method;
use serde_json::{Value, json};

use crate::flat_fee;

const TEMPLATES: &str = "/api/v2/shipping-templates";
const TEMPLATE: &str = "/api/v2/shipping-templates/{shipping_template_id}";
const METHODS: &str = "/api/v2/shipping-methods";
const METHOD: &str = "/api/v2/shipping-methods/{shipping_method_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        routes::create(&TEMPLATE_FORM, TEMPLATES, "createShippingTemplate")
            .needs(Permission::SettingsWrite)
            .about("Creates a shipping template: fees by zone, and by weight or quantity.")
            .takes("NewShippingTemplate")
            .makes("ShippingTemplate"),
        routes::list(&TEMPLATE_FORM, TEMPLATES, "listShippingTemplates", None)
            .needs(Permission::SettingsRead)
            .about("Lists shipping templates, oldest first.")
            .gives("ShippingTemplatePage"),
        documents::read::<ShippingTemplate>(TEMPLATE, "getShippingTemplate")
            .needs(Permission::SettingsRead)
            .about("Returns a shipping template.")
            .gives("ShippingTemplate"),
        routes::patch(&TEMPLATE_FORM, TEMPLATE, "changeShippingTemplate")
            .needs(Permission::SettingsWrite)
            .about("Changes a shipping template, if `If-Match` names its version.")
            .takes("ShippingTemplatePatch")
            .gives("ShippingTemplate"),
        documents::delete::<ShippingTemplate>(TEMPLATE, "deleteShippingTemplate")
            .needs(Permission::SettingsWrite)
            .about("Deletes a shipping template that no method names."),
        routes::create(&METHOD_FORM, METHODS, "createShippingMethod")
            .needs(Permission::SettingsWrite)
            .about("Creates a shipping method.")
            .takes("NewShippingMethod")
            .makes("ShippingMethod"),
        Endpoint::write(Method::POST, "/api/v2/shipping-methods/flat", "createFlatShippingMethod", create_flat)
            .needs(Permission::SettingsWrite)
            .about("Creates a shipping method with one fee, together with its template. It needs no codes.")
            .takes("NewFlatShippingMethod")
            .makes("ShippingMethod"),
        routes::list(&METHOD_FORM, METHODS, "listShippingMethods", None)
            .needs(Permission::SettingsRead)
            .about("Lists shipping methods, oldest first.")
            .gives("ShippingMethodPage"),
        documents::read::<ShippingMethod>(METHOD, "getShippingMethod")
            .needs(Permission::SettingsRead)
            .about("Returns a shipping method.")
            .gives("ShippingMethod"),
        routes::patch(&METHOD_FORM, METHOD, "changeShippingMethod")
            .needs(Permission::SettingsWrite)
            .about("Changes, pauses or resumes a shipping method, if `If-Match` names its version.")
            .takes("ShippingMethodPatch")
            .gives("ShippingMethod"),
    ]
}

pub fn schemas() -> Value {
    merge([
        routes::schemas(&TEMPLATE_FORM, "ShippingTemplate", None),
        routes::schemas(&METHOD_FORM, "ShippingMethod", None),
        json!({"NewFlatShippingMethod": form_schema(&flat_fields(), SchemaPurpose::New)}),
    ])
}

const TEMPLATE_FORM: Form<ShippingTemplate> = Form::new(template_fields, without_faults);

fn template_fields() -> Vec<FormField> {
    let zone = FieldType::Object(vec![
        required("regions", FieldType::Text("CN-54").list()).items(1..=300),
        preset("first", FieldType::COUNT, 0),
        required("first_fee_minor", FieldType::PRICE),
        optional("step", FieldType::POSITIVE_COUNT),
        optional("step_fee_minor", FieldType::PRICE),
        optional("free_over_minor", FieldType::POSITIVE_AMOUNT),
        flag("never_free"),
    ]);
    vec![
        required("code", FieldType::Code),
        required("by", FieldType::Choice(&["WEIGHT", "QUANTITY"])),
        currency(),
        preset("tax_class", FieldType::Line(STANDARD_TAX_CLASS), STANDARD_TAX_CLASS),
        required("zones", zone.list()).items(1..=100),
        optional("tax_like_goods", FieldType::Flag),
    ]
}

const METHOD_FORM: Form<ShippingMethod> = Form::new(method_fields, without_faults);

fn method_fields() -> Vec<FormField> {
    vec![
        required("code", FieldType::Code),
        name(),
        required("template_id", FieldType::document::<ShippingTemplate>()),
        optional("carrier", FieldType::Line("manual")),
        status(),
    ]
}

fn flat_fields() -> Vec<FormField> {
    let regions = several("regions", FieldType::Text("DE")).items(0..=300);
    let regions = regions.about("Countries, regions such as US-NY, or `*` for all. Default: the shop's country.");
    flat_fee::fields().into_iter().chain([regions]).collect()
}

async fn create_flat(mut call: Call) -> ApiResult<Reply> {
    let write = RuleWrite::receive(&mut call, None).await?;
    let fee = write.read(|reader| {
        let content = reader.object("", &flat_fields(), &write.given, &Value::Null)?;
        let Some(fee) = flat_fee::read(reader, "", &content) else { return Ok(None) };
        // Only the regions can be wrong here, so code, country and currency do not matter.
        for fault in fee.template("A", "CN", Currency::CNY, None).faults() {
            reader.wrong(fault.pointer.trim_start_matches("/zones/0"), fault.code, fault.message);
        }
        Ok(Some(fee))
    })?;
    let written = write.submit(&call, |_| Ok(Command::Rule(RuleRequest::AddFlatFee(Box::new(fee))))).await?;
    let document = written_document(&written)?;
    let location = format!("{METHODS}/{}", DocumentId::<ShippingMethod>::from(document.id));
    Ok(documents::show_written::<ShippingMethod>(&written, document, Success::Created)?.at(location))
}
