//! Translations, and the pictures, conditions and order of categories, from Agora's own file. They are written
//! after the products, and only for what the import has created.

use agora_actors::{ReadView, block_in_place};
use agora_api_base::response::problem::ApiResult;
use agora_api_catalogue::translations::checked;
use agora_domain::{
    Command, Uid,
    catalogue::{Category, ORDERED_PRODUCTS_MAX, Product, Translation},
    check::Check,
    command::NAME_CHARS_MAX,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest},
};
use agora_files::{Catalogue, ImportedTranslation, RowIssue};
use serde_json::{Map, Value, json};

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
        let Some(id) = categories.find(&category.path).filter(|id| *id > writer.import) else { continue };
        let (row, line) = category.place;

        if let Some(source) = &category.condition {
            let plan = |view: &ReadView| plan_condition(view, id, source, catalogue, categories);
            let refusal = writer.write("condition", number, plan).await?.err();
            issues.extend(refusal.map(|issue| issue.at(row, line).in_column("Category condition").into_warning()));
        }

        let mut changes = Map::new();
        if let Some((servers, (address, text))) = servers.zip(category.picture.as_ref()) {
            let alt: String = text.chars().take(NAME_CHARS_MAX).collect();
            // No product has this number.
            match download(writer, servers, [u64::MAX, number], address).await? {
                Ok(hash) => changes.extend([("picture".to_owned(), json!({"hash": hash, "alt": alt}))]),
                Err(why) => issues.push(RowIssue::warning("PICTURE_MISSING", why).at(row, line).for_value("", address)),
            }
        }

        let plan = |view: &ReadView| plan_category(view, id, &category.product_order, changes.clone()).map(Ok);
        issues.extend(
            writer.write("presentation", number, plan).await?.err().map(|issue| issue.at(row, line).into_warning()),
        );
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
    source: &str,
    catalogue: &Catalogue,
    categories: &Categories,
) -> ApiResult<Result<StepPlan, RowIssue>> {
    let mut condition = source.to_owned();
    for former in source.split(['"', '\'']) {
        let Some((prefix, _)) = former.split_once('_').filter(|(_, rest)| rest.parse::<Uid>().is_ok()) else {
            continue;
        };
        let Some(present) = present_id(view, former, catalogue, categories)? else {
            let message = format!("the condition names {former} of the other shop: it is left out");
            return Ok(Err(RowIssue::warning("NOT_SUPPORTED", message)));
        };
        condition = condition.replace(former, &format!("{prefix}_{present}"));
    }

    Ok(Ok(patch(id, &json!({"condition": condition}))))
}

fn present_id(view: &ReadView, former: &str, catalogue: &Catalogue, categories: &Categories) -> ApiResult<Option<Uid>> {
    if let Some(category) = catalogue.categories.iter().find(|category| category.external_id == former) {
        return Ok(categories.find(&category.path));
    }

    let product = block_in_place(|| catalogue.products().find(|product| product.external_id == former));
    let Some(slug) = product.and_then(|product| product.slug) else { return Ok(None) };
    Ok(view.document_by_code::<Product>(&slug)?.map(|document| document.id))
}

fn plan_category(view: &ReadView, id: Uid, slugs: &[String], mut changes: Map<String, Value>) -> ApiResult<StepPlan> {
    let mut order: Vec<DocumentId<Product>> = Vec::new();
    for slug in slugs.iter().take(ORDERED_PRODUCTS_MAX) {
        let product = view.document_by_code::<Product>(slug)?.map(|document| DocumentId::from(document.id));
        let product = product.filter(|product| !order.contains(product));
        order.extend(product);
    }
    changes.extend((!order.is_empty()).then(|| ("product_order".to_owned(), json!(order))));
    Ok(if changes.is_empty() { StepPlan::Nothing } else { patch(id, &Value::Object(changes)) })
}

fn patch(id: Uid, changes: &Value) -> StepPlan {
    let operation = DocumentOperation::Patch(changes.to_string());
    let request = DocumentRequest { kind: Category::KIND.number, id: Some(id), if_version: None, operation };
    StepPlan::Write(Box::new(Command::Document(request)), Done::Changed)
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
        Some(fault) => Err(RowIssue::of(fault.code, fault.message).in_column(&fault.pointer)),
        None if object < writer.import => {
            let stored = view.content::<Translation>(Translation::id_of(object, texts.language))?;
            let message = "the shop has this already, and keeps its own values of: translation";
            if stored == Some(texts) { Ok(StepPlan::Nothing) } else { Err(RowIssue::warning("VALUES_KEPT", message)) }
        }
        None => Ok(put(Translation::id_of(object, texts.language), &texts)),
    })
}
