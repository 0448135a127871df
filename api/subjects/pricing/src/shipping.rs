//! `/shipping-templates` and `/shipping-methods`: the fees, and the choices that buyers have.

use agora_api_base::{
    documents::{
        self,
        forms::{
            form::{FieldType, FormField, currency, flag, name, optional, preset, required, status},
            reader::{Form, without_faults},
            routes,
        },
    },
    endpoint::Endpoint,
    response::schema::merge,
};
use agora_domain::{
    people::Permission,
    pricing::{STANDARD_TAX_CLASS, ShippingMethod, ShippingTemplate},
};
use serde_json::Value;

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
