//! The manufacturers of imported products. They are known by their names, and those of the shop stay as they are.

use agora_actors::ReadView;
use agora_api_base::response::problem::ApiResult;
use agora_domain::{
    catalogue::{Manufacturer, ResponsiblePerson},
    document::{DocumentId, DocumentRequest},
};
use agora_files::{ImportedProduct, RowIssue};

use super::writer::{Done, StepPlan};

/// Returns the manufacturer that a product names. Other shops name only a vendor or a brand.
pub fn find(view: &ReadView, product: &ImportedProduct) -> ApiResult<Option<DocumentId<Manufacturer>>> {
    let own = Some(product.plain_field("/name")).filter(|name| !name.is_empty());
    let foreign = ["Manufacturer", "Vendor", "Brand"].into_iter().find_map(|key| product.attributes.get(key));
    let Some(name) = own.or(foreign.map(String::as_str)) else { return Ok(None) };
    Ok(view.document_by_code::<Manufacturer>(name)?.map(|document| document.id.into()))
}

/// Creates the manufacturer that Agora's file describes, unless the shop has it.
pub fn plan(view: &ReadView, product: &ImportedProduct) -> ApiResult<Result<StepPlan, RowIssue>> {
    if find(view, product)?.is_some() {
        return Ok(Ok(StepPlan::Nothing));
    }

    let text = |pointer: &str| product.plain_field(pointer).to_owned();
    let person = ResponsiblePerson {
        name: text("/responsible_person/name"),
        postal_address: text("/responsible_person/postal_address"),
        electronic_address: text("/responsible_person/electronic_address"),
    };
    let maker = Manufacturer {
        name: text("/name"),
        postal_address: text("/postal_address"),
        electronic_address: text("/electronic_address"),
        country: Some(text("/country")).filter(|code| !code.is_empty()),
        responsible_person: Some(person).filter(|person| !person.name.is_empty()),
    };
    if let Some(fault) = maker.faults().first() {
        let column = format!("manufacturer{}", fault.pointer);
        return Ok(Err(RowIssue::of(fault.code, fault.message.to_string()).for_value(&column, &maker.name)));
    }

    Ok(Ok(StepPlan::write(DocumentRequest::create(&maker), Done::Created)))
}
