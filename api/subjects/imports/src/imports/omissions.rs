//! Names the columns that an import reads but does not write, because of its options or its sender.

use std::collections::HashSet;

use agora_actors::ReadView;
use agora_api_base::response::problem::ApiResult;
use agora_files::{CellPlace, Effect, ImportedVariant, ProblemCode, ReadFile};

use super::price_lists;

const OMISSIONS: [(&str, ProblemCode, &str); 3] = [
    ("Price", ProblemCode::ValuesKept, "SKUs that the shop has keep their prices, unless you choose to change them"),
    ("Stock", ProblemCode::ValuesKept, "SKUs that the shop has keep their stock: import a table of changes to set it"),
    (
        "Cost",
        ProblemCode::ColumnSkipped,
        "costs are left out: they need the permission stock:write, and a finished upgrade",
    ),
];

/// Reports each omission once, at its first variant.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn report(file: &mut ReadFile, view: &ReadView, changes_prices: bool, adds_costs: bool) -> ApiResult<()> {
    let mut found: [Option<(ImportedVariant, u64)>; 3] = Default::default();
    let mut existing_rows = HashSet::new();
    for variant in file.catalogue.variants() {
        let sku = view.sku_by_code(&variant.sku_code)?;
        existing_rows.extend(sku.is_some().then_some(variant.row));
        let has_other_price = sku.as_ref().is_some_and(|sku| sku.terms.price != variant.price.0);
        let has_other_stock = sku.zip(variant.on_hand).is_some_and(|(sku, units)| {
            let may_be_booked = !variant.located.is_empty() && units > sku.on_hand_units;
            variant.is_tracked && units != sku.on_hand_units && !may_be_booked
        });

        let cases = [has_other_price && !changes_prices, has_other_stock, variant.cost.is_some() && !adds_costs];
        for (first, _) in found.iter_mut().zip(cases).filter(|(_, applies)| *applies) {
            first.get_or_insert_with(|| (variant.clone(), 0)).1 += 1;
        }
    }

    for (found, (column, code, message)) in found.into_iter().zip(OMISSIONS) {
        let Some((first, count)) = found else { continue };
        let place = CellPlace { row: first.row, line: first.line, column, value: &first.sku_code };
        file.problems.keep(&place, code, format!("{message} (cases in this file: {count})"));
    }

    reword_effects(file, &existing_rows);
    price_lists::report_left_out(file, view)
}

/// The reader of a file describes what happens to a new SKU. One that the shop has keeps its stock and its switches.
fn reword_effects(file: &mut ReadFile, existing_rows: &HashSet<u64>) {
    for problem in &mut file.problems.kept {
        let cause = match problem.code {
            ProblemCode::NegativeStock => "stock cannot be negative",
            ProblemCode::UnknownWord => "the word is not known",
            _ => continue,
        };
        if problem.effect == Effect::Changed && existing_rows.contains(&problem.row) {
            problem.message = format!("{cause}: the shop has this SKU already, and keeps its own value");
        }
    }
}
