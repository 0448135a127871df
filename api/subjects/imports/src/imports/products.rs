//! Products: new ones are created. Those that the shop has already stay as they are; they only get
//! new variants, and new prices, compare-at prices and contents if the import changes prices. Their empty
//! own fields are filled, and an import that changes prices also replaces the other values.

use std::collections::HashMap;

use agora_actors::{ReadView, ShopRules};
use agora_api_base::{
    request::{body::parse, checked_body::valid},
    response::problem::ApiResult,
};
use agora_api_catalogue::product_bodies::NewProduct;
use agora_domain::{
    AUDIT_LEVEL, Command, Sku, SkuId, Uid,
    catalogue::{PRODUCT_TEXTS, Product, ProductFields, ProductStatus, RequestedSku, RequestedVariant, slug_of},
    document::{DocumentRequest, TERMS_LEVEL},
    fields::{FieldOwner, FieldValues, GivenValues, OwnFields},
    markdown::to_plain,
};
use agora_files::{
    CODE_OPTION, Catalogue, ImportedPrice, ImportedProduct, ImportedVariant, ReadFile, RowIssue, values_in_cells,
};

use super::{
    categories::Categories,
    levels::{self, ShopLocations},
    manufacturers, price_lists,
    writer::{Done, ImportWriter, StepPlan, StoppedImport},
};

/// Returns what a request for a new product would contain.
///
/// # Errors
/// The first value that no product can have.
fn fields(product: &ImportedProduct, categories: &Categories, own: &OwnFields) -> Result<ProductFields, Box<RowIssue>> {
    let mut fields = built_in_fields(product, categories)?;
    fields.fields = values_in_cells(own, FieldOwner::Product, &product.field_cells);
    for (variant, given) in fields.variants.iter_mut().flatten().zip(&product.variants) {
        variant.fields = values_in_cells(own, FieldOwner::Variant, &given.field_cells);
    }
    Ok(fields)
}

fn built_in_fields(product: &ImportedProduct, categories: &Categories) -> Result<ProductFields, Box<RowIssue>> {
    let body = product.request_body(&categories.of(product)).to_string();
    let fields = parse::<NewProduct>(body.as_bytes()).and_then(valid);
    fields.map_err(|problem| {
        let Some(error) = problem.errors.first() else {
            return Box::new(RowIssue::of("INVALID", problem.detail.into_owned()));
        };
        let column = error.pointer.rsplit('/').find(|part| part.parse::<usize>().is_err()).unwrap_or_default();
        let variant = error.pointer.strip_prefix("/variants/").and_then(|rest| rest.split('/').next());
        let variant = variant.and_then(|at| product.variants.get(at.parse::<usize>().ok()?));
        let issue = RowIssue::of(error.code, error.message.to_string()).in_column(column);
        Box::new(match variant {
            Some(variant) => issue.at(variant.row, variant.line),
            None => issue,
        })
    })
}

/// Adds to a preview the problems that its products would have in the import.
pub fn rehearse(file: &mut ReadFile, rules: &ShopRules) {
    let categories = Categories::default();
    file.catalogue.check_products(&mut file.problems, |product| match fields(product, &categories, &rules.fields) {
        Ok(fields) => {
            let (stored, _) = fields.apply(None, || SkuId(Uid(0)));
            stored.check_size(AUDIT_LEVEL).err().map(|refusal| refusal.detail)
        }
        Err(issue) => Some(issue.describe()),
    });
}

/// Adds to a preview what depends on the contents of the shop.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn compare(file: &mut ReadFile, view: &ReadView) -> ApiResult<()> {
    let mut failure = None;
    file.catalogue.check_zeros(&mut file.problems, |code, title| {
        twin(view, code, title).unwrap_or_else(|problem| {
            failure = Some(problem);
            None
        })
    });
    for (code, list) in std::mem::take(&mut file.catalogue.exported_lists) {
        if let Some(part) = price_lists::missing_part(view, &list)? {
            file.catalogue.exported_lists.insert(code, part);
        }
    }
    failure.map_or(Ok(()), Err)
}

/// Returns `458` for a new code `000458` if the shop has it, and whether its product has this title.
/// Release 0.7 read the cells of workbooks without the zeros of their format.
fn twin(view: &ReadView, code: &str, title: &str) -> ApiResult<Option<(String, bool)>> {
    let bare = code.trim_start_matches('0');
    if bare == code || !code.bytes().all(|byte| byte.is_ascii_digit()) || view.sku_by_code(code)?.is_some() {
        return Ok(None);
    }
    let Some(sku) = view.sku_by_code(bare)? else { return Ok(None) };
    let owner = view.product_of(sku.id)?.map(|id| view.document(id)).transpose()?.flatten();
    let owner = owner.map(|document| document.read::<Product>()).transpose()?;
    Ok(Some((bare.to_owned(), owner.is_some_and(|owner| owner.title == title))))
}

/// Writes a product with its opening stock. Returns what became of it, and the problems of its stock.
///
/// # Errors
/// [`StoppedImport`]
pub async fn write(
    writer: &ImportWriter,
    number: u64,
    product: &ImportedProduct,
    (categories, locations): (&Categories, &ShopLocations),
    changes_prices: bool,
) -> Result<(Result<Done, RowIssue>, Vec<RowIssue>), StoppedImport> {
    let rules = writer.api.shop.rules()?;
    let done = match fields(product, categories, &rules.fields) {
        Ok(mut fields) => {
            // Nodes of an earlier release import such a file without these values.
            let level = writer.api.shop.cluster().journal().feature_level();
            for text in PRODUCT_TEXTS.iter().filter(|text| level < text.level()) {
                text.requested.set(&mut fields, None);
            }
            if level < TERMS_LEVEL {
                for variant in fields.variants.iter_mut().flatten() {
                    if variant.gift_card.take().is_some() {
                        fields.status = Some(ProductStatus::Draft);
                    }
                    copy_comparisons(&RequestedVariant::of(variant.sku.clone()), variant);
                }
            } else if !product.plain_field("/name").is_empty() {
                let written = writer.write("manufacturer", number, |view| manufacturers::plan(view, product)).await?;
                if let Err(issue) = written {
                    return Ok((Err(issue.at(product.row, product.line)), Vec::new()));
                }
            }
            fields.manufacturer_id = manufacturers::find(&writer.api.shop.read_local()?, product)?.map(Some);

            let plan = |view: &ReadView| match product.variants.first().filter(|_| product.is_bare_sku) {
                Some(variant) => plan_sku(view, &product.title, variant, changes_prices),
                None => plan(view, &fields, changes_prices),
            };
            writer.write("product", number, plan).await?
        }
        Err(issue) => Err(*issue),
    };
    let (has_booked, mut issues) = match done {
        Ok(_) => levels::write_opening_stock(writer, number, product, locations).await?,
        Err(_) => (false, Vec::new()),
    };
    let unlisted = product.variants.first().filter(|_| product.is_bare_sku && product.hidden);
    if let (Some(variant), Ok(Done::Created | Done::Changed)) = (unlisted, &done) {
        let written = writer.write("listing", number, |view| unlist(view, writer.import, &variant.sku_code)).await?;
        issues.extend(written.err().map(|issue| issue.at(variant.row, variant.line)));
    }
    let issues = issues.into_iter().map(RowIssue::into_warning).collect();
    let done = done.map(|done| if has_booked && done == Done::Unchanged { Done::Changed } else { done });
    Ok((done.map_err(|issue| issue.at(product.row, product.line).for_value("", &product.title)), issues))
}

/// Hides a SKU from buyers, if this import has created it.
fn unlist(view: &ReadView, import: Uid, code: &str) -> ApiResult<Result<StepPlan, RowIssue>> {
    let Some(sku) = view.sku_by_code(code)?.filter(|sku| sku.id.0 > import) else { return Ok(Ok(StepPlan::Nothing)) };
    let (sku, expected_version) = (sku.id, sku.version);
    let command = Command::ListSku { sku, expected_version, price: None, name: None, sellable: None, listed: false };
    Ok(Ok(StepPlan::Write(Box::new(command), Done::Changed)))
}

/// Returns what has to be done for a SKU without a product.
fn plan_sku(
    view: &ReadView,
    name: &str,
    variant: &ImportedVariant,
    changes_prices: bool,
) -> ApiResult<Result<StepPlan, RowIssue>> {
    let ImportedVariant { row, line, ref sku_code, price, sellable, .. } = *variant;
    if view.sku_by_code(sku_code)?.is_none() {
        let command = Command::CreateSku { code: sku_code.clone(), name: name.to_owned(), price: price.0, sellable };
        return Ok(Ok(StepPlan::Write(Box::new(command), Done::Created)));
    }
    if changes_prices {
        return levels::price(view, &ImportedPrice::of_sku((row, line), sku_code, price));
    }
    Ok(Ok(StepPlan::Nothing))
}

/// Returns what has to be done for a product. `fields` are those of a new one.
fn plan(view: &ReadView, fields: &ProductFields, changes_prices: bool) -> ApiResult<Result<StepPlan, RowIssue>> {
    let variants = fields.variants.as_deref().unwrap_or_default();
    // A product without SKUs is known by its slug.
    if variants.is_empty() {
        let slug = slug_of(
            fields.slug.as_deref().filter(|slug| !slug.is_empty()).or(fields.title.as_deref()).unwrap_or_default(),
        );
        if view.document_by_code::<Product>(&slug)?.is_some() {
            return Ok(Ok(StepPlan::Nothing));
        }
    }
    let mut known: HashMap<&str, Sku> = HashMap::new();
    for variant in variants {
        let RequestedSku::New { code, .. } = &variant.sku else { continue };
        if let Some((bare, true)) = twin(view, code, fields.title.as_deref().unwrap_or_default())? {
            return Ok(Err(RowIssue::of("LEADING_ZEROS", Catalogue::zeros_message(&bare)).for_value("SKU", code)));
        }
        known.extend(view.sku_by_code(code)?.map(|sku| (code.as_str(), sku)));
    }
    // Some of the SKUs may have been removed from the product.
    let mut owner = None;
    for sku in variants.iter().filter_map(|variant| sku_of(&known, variant)) {
        owner = view.product_of(sku.id)?;
        if owner.is_some() {
            break;
        }
    }

    // A repeated import must not pull all products through the cache of the rows.
    let is_unchanged = |variant: &RequestedVariant| match (&variant.sku, sku_of(&known, variant)) {
        (RequestedSku::New { price, .. }, Some(sku)) => {
            !changes_prices
                || (sku.terms.price == *price && variant.compare_at_minor.is_none() && variant.content.is_none())
        }
        _ => false,
    };
    let has_texts = PRODUCT_TEXTS.iter().any(|text| text.requested.of(fields).is_some());
    if owner.is_some() && variants.iter().all(is_unchanged) && !fields.has_own_fields() && !has_texts {
        return Ok(Ok(StepPlan::Nothing));
    }

    let owner = owner.map(|id| view.document(id)).transpose()?.flatten();
    let Some(owner) = owner else {
        return create(view, fields, &known, changes_prices).map(Ok);
    };
    let mut before: Product = owner.read()?;

    let mut prices: HashMap<SkuId, _> = HashMap::new();
    let mut new = Vec::new();
    for variant in variants {
        let RequestedSku::New { price, .. } = &variant.sku else { continue };
        match sku_of(&known, variant) {
            Some(sku) if changes_prices && sku.terms.price != *price => {
                if !before.variants.iter().any(|own| own.sku_id == sku.id) {
                    let message = format!("the SKU {} belongs to another product", sku.terms.code);
                    return Ok(Err(RowIssue::of("IN_USE", message).because("SKU_OF_OTHER_PRODUCT")));
                }
                prices.insert(sku.id, *price);
            }
            Some(_) => {}
            None => new.push(variant.clone()),
        }
    }
    // The file has no options either, so its variants differ by their codes.
    let gets_codes = !new.is_empty() && before.options.is_empty() && fields.options.iter().flatten().eq([CODE_OPTION]);
    if !new.is_empty() && !gets_codes && Some(&before.options) != fields.options.as_ref() {
        let message = "the product exists with other options: add its new variants in the console";
        return Ok(Err(RowIssue::of("OPTIONS_DIFFER", message)));
    }
    for own in before.variants.iter_mut().filter(|_| gets_codes) {
        own.options = view.sku(own.sku_id)?.into_iter().map(|sku| sku.terms.code.clone()).collect();
    }
    // Variants that are only in the shop stay.
    let own = before.variants.iter().cloned().map(|own| RequestedVariant {
        options: own.options,
        barcode: own.barcode,
        weight_g: own.weight_g,
        picture: own.picture,
        ..RequestedVariant::of(RequestedSku::Existing { id: own.sku_id, price: prices.get(&own.sku_id).copied() })
    });
    let mut requested = Vec::from_iter(own);
    let new_values = |given: &GivenValues, stored: &FieldValues| {
        let mut given = given.clone();
        given.0.retain(|key, _| changes_prices || !stored.contains_key(key));
        given
    };
    for variant in variants {
        let sku = sku_of(&known, variant).map(|sku| sku.id);
        if let Some(at) = before.variants.iter().position(|own| Some(own.sku_id) == sku) {
            requested[at].fields = new_values(&variant.fields, &before.variants[at].fields);
            if changes_prices {
                copy_comparisons(variant, &mut requested[at]);
            }
        }
    }
    requested.extend(new);

    let mut change = ProductFields {
        options: fields.options.clone().filter(|_| gets_codes),
        variants: Some(requested),
        fields: new_values(&fields.fields, &before.fields),
        ..ProductFields::default()
    };
    for text in PRODUCT_TEXTS.iter().filter(|text| text.stored.of(&before).is_none()) {
        text.requested.set(&mut change, text.requested.of(fields).cloned());
    }
    if prices.is_empty() && change.clone().apply(Some(&before), || SkuId(Uid(0))).0 == before {
        return Ok(Ok(StepPlan::Nothing));
    }
    let request = DocumentRequest::patch::<Product>(owner.id, &change).if_version(owner.version);
    Ok(Ok(StepPlan::write(request, Done::Changed)))
}

fn copy_comparisons(from: &RequestedVariant, to: &mut RequestedVariant) {
    to.compare_at_minor = from.compare_at_minor;
    to.compare_at_kind = from.compare_at_kind;
    to.content.clone_from(&from.content);
    to.content_base.clone_from(&from.content_base);
}

fn sku_of<'a>(known: &'a HashMap<&str, Sku>, variant: &RequestedVariant) -> Option<&'a Sku> {
    match &variant.sku {
        RequestedSku::New { code, .. } => known.get(code.as_str()),
        RequestedSku::Existing { .. } => None,
    }
}

/// Creates a product. Its SKUs may exist without one.
fn create(
    view: &ReadView,
    fields: &ProductFields,
    known: &HashMap<&str, Sku>,
    changes_prices: bool,
) -> ApiResult<StepPlan> {
    let mut fields = fields.clone();
    // Nodes of release 0.7 know only plain descriptions.
    if view.state().feature_level < AUDIT_LEVEL && fields.description_format.take().is_some() {
        fields.description = fields.description.as_deref().map(to_plain);
    }
    for variant in fields.variants.iter_mut().flatten() {
        if let (Some(sku), RequestedSku::New { price, .. }) = (sku_of(known, variant), &variant.sku) {
            let price = Some(*price).filter(|price| changes_prices && *price != sku.terms.price);
            variant.sku = RequestedSku::Existing { id: sku.id, price };
        }
    }
    if let Some(slug) = fields.slug.as_mut().filter(|slug| !slug.is_empty())
        && view.document_by_code::<Product>(slug)?.is_some()
    {
        // Another product has it, so the shop makes a new one from the title.
        slug.clear();
    }
    Ok(StepPlan::write(fields.creation(), Done::Created))
}
