//! `/fields`: the definitions of own fields. Their values are written with their objects.

use agora_api_base::{
    documents,
    endpoint::Endpoint,
    forms::{Form, RuleReader, routes},
    response::problem::ApiResult,
    shared::conditions::check_field,
};
use agora_domain::{
    ErrorText,
    document::ListKey,
    fields::{FIELDS_MAX, OwnField},
    people::Permission,
};

const PATH: &str = "/api/v2/fields";
const ONE: &str = "/api/v2/fields/{own_field_id}";
static FORM: Form<OwnField> = Form::new(checked);

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        routes::create(&FORM, PATH, "createField")
            .needs(Permission::SettingsWrite)
            .about("Defines an own field. Its objects then accept a value under its key in `fields`."),
        documents::list::<OwnField>(PATH, "listFields", |_| Ok(ListKey::ALL))
            .needs(Permission::SettingsRead)
            .about("Lists all own fields with the archived ones, oldest first."),
        documents::read::<OwnField>(ONE, "getField").needs(Permission::SettingsRead).about("Returns an own field."),
        routes::patch(&FORM, ONE, "changeField")
            .needs(Permission::SettingsWrite)
            .about("Changes or archives an own field, if `If-Match` names its version. Stored values stay."),
    ]
}

fn checked(mut field: OwnField, reader: &mut RuleReader<'_>) -> ApiResult<OwnField> {
    reader.report(field.faults());
    check_field(reader, &field)?;

    // Simultaneous requests can pass this limit, but not that of the kind.
    let active = reader.rows.own_fields()?.keys(&[field.on]);
    let is_added = !field.archived && !active.contains(&field.key);
    if is_added && active.len() >= FIELDS_MAX {
        let message = ErrorText::new("has {max} fields already: archive one").with("max", FIELDS_MAX);
        reader.wrong("/on", "TOO_MANY", message);
    }

    for texts in field.translations.values_mut() {
        texts.choices.retain(|choice, _| field.choices.contains(choice));
    }
    Ok(field)
}
