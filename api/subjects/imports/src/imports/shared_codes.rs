//! SKUs that several variants of the other shop share. A file gives the plain code to its first such row, and
//! endings to the others. A later file can have fewer rows or another order, so the codes in the shop decide.

use std::collections::{HashMap, HashSet};

use agora_actors::ReadView;
use agora_api_base::response::problem::ApiResult;
use agora_domain::{annotation::AnnotatedKind, catalogue::Product, id::PrefixedId};
use agora_files::{CellPlace, ImportedProduct, ImportedVariant, ProblemCode, ReadFile, with_ending};

/// Gives the rows of a file the codes that their variants have got in an earlier import.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn find(file: &mut ReadFile, view: &ReadView) -> ApiResult<()> {
    let codes = std::mem::take(&mut file.catalogue.codes_with_ending);
    for stock in &mut file.catalogue.stock {
        if let Some(code) = codes.get(&stock.row)
            && view.sku_by_code(code)?.is_some()
        {
            stock.sku_code.clone_from(code);
        }
    }

    if file.catalogue.may_share_codes {
        let codes = codes_in_shop(file, view)?;
        replace_codes(file, &codes);
        report_other_owners(file, view)?;
    }
    Ok(())
}

/// Returns the codes of the file that must be replaced, each with its replacement.
fn codes_in_shop(file: &ReadFile, view: &ReadView) -> ApiResult<HashMap<String, String>> {
    let mut codes = HashMap::new();
    for product in file.catalogue.products() {
        for variant in &product.variants {
            codes.extend(own_plain_code(view, &product, variant)?.map(|plain| (variant.sku_code.clone(), plain)));
        }
    }

    let taken: HashSet<String> = codes.values().cloned().collect();
    for product in file.catalogue.products() {
        for variant in &product.variants {
            let longer = with_ending(&variant.sku_code, &product.external_id, &variant.options);
            if taken.contains(&variant.sku_code) || view.sku_by_code(&longer)?.is_some() {
                codes.insert(variant.sku_code.clone(), longer);
            }
        }
    }
    Ok(codes)
}

/// Returns a variant's code without its ending, if the shop has this variant under that code.
fn own_plain_code(view: &ReadView, product: &ImportedProduct, variant: &ImportedVariant) -> ApiResult<Option<String>> {
    let Some((plain, _)) = variant.sku_code.rsplit_once('-') else { return Ok(None) };
    if with_ending(plain, &product.external_id, &variant.options) != variant.sku_code {
        return Ok(None);
    }

    let Some(sku) = view.sku_by_code(plain)? else { return Ok(None) };
    let Some(id) = view.by_external_id(AnnotatedKind::Product, &product.external_id)? else { return Ok(None) };
    let stored = view.content::<Product>(id)?.unwrap_or_default();
    let is_own = stored.variants.iter().any(|own| own.sku_id == sku.id && own.options == variant.options);
    Ok(is_own.then(|| plain.to_owned()))
}

fn replace_codes(file: &mut ReadFile, codes: &HashMap<String, String>) {
    if codes.is_empty() {
        return;
    }

    for product in &mut file.catalogue.products {
        for variant in &mut product.open().variants {
            let Some(code) = codes.get(&variant.sku_code) else { continue };
            for problem in file.problems.kept.iter_mut().filter(|problem| problem.row == variant.row) {
                if problem.code == ProblemCode::DuplicateSku {
                    problem.message = problem.message.replace(&variant.sku_code, code);
                }
            }
            variant.sku_code.clone_from(code);
        }
        product.pack();
    }

    for price in &mut file.catalogue.prices {
        if let Some(code) = codes.get(&price.sku_code) {
            price.sku_code.clone_from(code);
        }
    }
}

/// A product with another handle and title was either renamed, or only shares the SKU. No file tells which.
fn report_other_owners(file: &mut ReadFile, view: &ReadView) -> ApiResult<()> {
    for product in file.catalogue.products() {
        let own = view.by_external_id(AnnotatedKind::Product, &product.external_id)?;
        for variant in &product.variants {
            let Some(sku) = view.sku_by_code(&variant.sku_code)? else { continue };
            let Some(owner) = view.product_of(sku.id)?.filter(|owner| Some(owner.uid()) != own) else { continue };

            let title = view.content::<Product>(owner.uid())?.unwrap_or_default().title;
            if title != product.title {
                let place = CellPlace { row: variant.row, line: variant.line, column: "SKU", value: &variant.sku_code };
                let message = format!("the row counts for {title}, which has this SKU: give other goods another one");
                file.problems.keep(&place, ProblemCode::SkuOfOtherProduct, message);
            }
            break;
        }
    }
    Ok(())
}
