//! Translations, and the pictures, conditions and order of categories, from Agora's own file. They are written
//! after the products, and only for what the import has created. An older category only gets a missing order.

use agora_actors::ReadView;
use agora_api_base::response::problem::ApiResult;
use agora_api_catalogue::translations::checked;
use agora_domain::{
    Uid,
    catalogue::{Category, ORDERED_PRODUCTS_MAX, Product, SortedProductId, Translation},
    check::Check,
    command::NAME_CHARS_MAX,
    document::{DocumentBody, DocumentRequest},
};
use agora_files::{Catalogue, ImportedCategory, ImportedTranslation, RowIssue, pictures_in_cells};
use serde_json::{Value, json};

use super::{
    categories::Categories,
    pictures::{PictureServers, download},
    policies::put,
    writer::{Done, ImportWriter, StepPlan, StoppedImport},
};

/// Returns the problems. Pictures are downloaded only with `servers`.
///
/// # Errors
/// [`StoppedImport`]
pub async fn write(
    writer: &ImportWriter,
    catalogue: &Catalogue,
    categories: &Categories,
    servers: Option<&PictureServers>,
) -> Result<Vec<RowIssue>, StoppedImport> {
    let mut issues = Vec::new();
    for (number, category) in (0..).zip(&catalogue.categories) {
        let Some(id) = categories.find(&category.path) else { continue };
        let is_new = id > writer.import;
        let mut found = Vec::new();

        let mut picture = None;
        if let Some(servers) = servers.filter(|_| is_new) {
            let own = category.picture.iter().map(|(address, text)| (address, Some(text)));
            let of_fields = pictures_in_cells(&category.field_cells).into_iter().map(|address| (address, None));
            let addresses: Vec<(&String, Option<&String>)> = own.chain(of_fields).collect();
            for (at, (address, text)) in (0_u64..).zip(addresses) {
                let alt: Option<String> = text.map(|text| text.chars().take(NAME_CHARS_MAX).collect());
                // No product has such a number.
                match download(writer, servers, [u64::MAX - at, number], address).await? {
                    Ok(hash) => picture = alt.map(|alt| json!({"hash": hash, "alt": alt})).or(picture),
                    Err(why) => found.push(RowIssue::warning("PICTURE_MISSING", why).for_value("", address)),
                }
            }
        }
        if let Some(picture) = picture {
            let plan = |_: &ReadView| Ok(Ok(patch(id, &json!({"picture": picture}))));
            found.extend(writer.write("presentation", number, plan).await?.err());
        }

        let plan = |view: &ReadView| plan_condition(view, id, is_new, category, catalogue, categories);
        found.extend(
            writer.write("condition", number, plan).await?.err().map(|issue| issue.in_column("Category condition")),
        );
        let plan = |view: &ReadView| plan_order(view, id, &category.product_order);
        found.extend(writer.write("order", number, plan).await?.err().map(|issue| issue.in_column("Product order")));

        let (row, line) = category.place;
        issues.extend(found.into_iter().map(|issue| issue.at(row, line).into_warning()));
    }

    for (number, given) in (0..).zip(&catalogue.translations) {
        let (row, line) = given.place;
        let plan = |view: &ReadView| plan_translation(view, writer, given, categories);
        issues.extend(writer.write("translation", number, plan).await?.err().map(|issue| issue.at(row, line)));
    }
    Ok(issues)
}

/// Replaces the ids of the other shop. With one left in it, `not in` would match every product.
fn plan_condition(
    view: &ReadView,
    id: Uid,
    is_new: bool,
    given: &ImportedCategory,
    catalogue: &Catalogue,
    categories: &Categories,
) -> ApiResult<Result<StepPlan, RowIssue>> {
    let Some(source) = &given.condition else { return Ok(Ok(StepPlan::Nothing)) };
    let mut condition = source.clone();
    for former in source.split(['"', '\'']) {
        let Some((prefix, _)) = former.split_once('_').filter(|(_, rest)| rest.parse::<Uid>().is_ok()) else {
            continue;
        };
        let present = match given.condition_skus.iter().find(|(_, named)| named == former) {
            Some((code, _)) => view.sku_by_code(code)?.map(|sku| sku.id.0),
            None => {
                let named = catalogue.categories.iter().find(|category| category.external_id == former);
                named.and_then(|category| categories.find(&category.path))
            }
        };
        let Some(present) = present else {
            let message = format!("the condition names {former} of the other shop: it is left out");
            return Ok(Err(RowIssue::warning("NOT_SUPPORTED", message)));
        };
        condition = condition.replace(former, &format!("{prefix}_{present}"));
    }

    if view.content::<Category>(id)?.is_none_or(|stored| stored.condition.as_ref() == Some(&condition)) {
        return Ok(Ok(StepPlan::Nothing));
    }
    Ok(if is_new { Ok(patch(id, &json!({"condition": condition}))) } else { Err(kept("condition")) })
}

fn plan_order(view: &ReadView, id: Uid, slugs: &[String]) -> ApiResult<Result<StepPlan, RowIssue>> {
    let mut order = Vec::new();
    for slug in slugs.iter().take(ORDERED_PRODUCTS_MAX) {
        let product = view.document_by_code::<Product>(slug)?.map(|document| SortedProductId::from(document.id));
        let product = product.filter(|product| !order.contains(product));
        order.extend(product);
    }

    let stored = view.content::<Category>(id)?.map(|category| category.product_order).unwrap_or_default();
    if order.is_empty() || order == stored {
        return Ok(Ok(StepPlan::Nothing));
    }
    Ok(if stored.is_empty() { Ok(patch(id, &json!({"product_order": order}))) } else { Err(kept("order of products")) })
}

fn kept(what: &str) -> RowIssue {
    RowIssue::warning("VALUES_KEPT", format!("the shop has this already, and keeps its own {what}"))
}

fn patch(id: Uid, changes: &Value) -> StepPlan {
    StepPlan::write(DocumentRequest::patch::<Category>(id, changes), Done::Changed)
}

fn plan_translation(
    view: &ReadView,
    writer: &ImportWriter,
    given: &ImportedTranslation,
    categories: &Categories,
) -> ApiResult<Result<StepPlan, RowIssue>> {
    let (object, prefix) = match given.slug.as_str() {
        "" => (categories.find(&given.path), Category::KIND.id_prefix),
        slug => (view.document_by_code::<Product>(slug)?.map(|document| document.id), Product::KIND.id_prefix),
    };
    let Some(object) = object else { return Ok(Ok(StepPlan::Nothing)) };

    let mut check = Check::default();
    let texts = checked(Translation { object_id: format!("{prefix}{object}"), ..given.texts.clone() }, &mut check);
    Ok(match check.faults.pop() {
        Some(fault) => Err(RowIssue::of(fault.code, fault.message.to_string()).in_column(&fault.pointer)),
        None if object < writer.import => {
            let stored = view.content::<Translation>(Translation::id_of(object, texts.language))?;
            if stored == Some(texts) { Ok(StepPlan::Nothing) } else { Err(kept("translation")) }
        }
        None => Ok(put(Translation::id_of(object, texts.language), &texts)),
    })
}
