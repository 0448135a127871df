//! `/manufacturers`: the names and addresses that the pages of products show.

use agora_api_base::{
    documents,
    endpoint::Endpoint,
    forms::{Form, RuleReader, routes},
    response::problem::ApiResult,
};
use agora_domain::{catalogue::Manufacturer, document::ListKey, people::Permission};

const PATH: &str = "/api/v2/manufacturers";
const ONE: &str = "/api/v2/manufacturers/{manufacturer_id}";
static FORM: Form<Manufacturer> = Form::new(checked);

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        routes::create(&FORM, PATH, "createManufacturer")
            .needs(Permission::CatalogWrite)
            .about("Creates a manufacturer, which products can then name."),
        documents::list::<Manufacturer>(PATH, "listManufacturers", |_| Ok(ListKey::ALL))
            .needs(Permission::CatalogRead)
            .about("Lists manufacturers, oldest first."),
        documents::read::<Manufacturer>(ONE, "getManufacturer")
            .needs(Permission::CatalogRead)
            .about("Returns a manufacturer."),
        routes::patch(&FORM, ONE, "changeManufacturer")
            .needs(Permission::CatalogWrite)
            .about("Changes a manufacturer for all its products, if `If-Match` names its version."),
        documents::delete::<Manufacturer>(ONE, "deleteManufacturer")
            .needs(Permission::CatalogWrite)
            .about("Deletes a manufacturer that no product names."),
    ]
}

fn checked(maker: Manufacturer, reader: &mut RuleReader<'_>) -> ApiResult<Manufacturer> {
    reader.report(maker.faults());
    Ok(maker)
}
