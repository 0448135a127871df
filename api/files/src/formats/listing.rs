//! The reader for exports in which a product has a first row and further rows for variants and
//! pictures. It collects these rows, and a [`Platform`] makes the product from all of them.

use std::collections::{HashMap, HashSet};

use agora_domain::catalogue::VARIANTS_MAX;

use super::{Properties, RowReader, grouped::complete_options};
use crate::{
    catalogue::{ImportedProduct, ImportedVariant, PriceTag, SalePrice, Visibility},
    delimited::Record,
    escape::shorten,
    problem::ProblemCode,
    shelf::{PROPERTY_CHARS_MAX, Shelf, Skipped, generated_code},
    table::{CellPlace, Cells, ColumnIndex, Columns},
};

/// Maximum number of rows that wait for the other rows of their product.
const HELD_ROWS_MAX: usize = 50_000;
/// Maximum number of variants of a file that are made from lists of choices.
const COMBINATIONS_MAX: usize = 100_000;

/// What the columns of one export mean.
pub trait Platform {
    fn properties(&self) -> Properties;

    /// Returns whether a row has the fields of a product.
    fn is_head(&self, _cells: &Cells<'_>) -> bool {
        true
    }

    /// Returns the column with the text that all rows of a product share. Without one, rows follow their product.
    fn key(&self, _cells: &Cells<'_>) -> Option<ColumnIndex> {
        None
    }

    /// Makes a product from its first row and the others.
    ///
    /// # Errors
    /// When the whole product is left out.
    fn product(
        &self,
        head: &Cells<'_>,
        rows: &[Cells<'_>],
        shelf: &mut Shelf,
        seen: &mut Seen,
    ) -> Result<ImportedProduct, Skipped>;
}

/// Returns the reader of a file with these columns.
pub fn reader(platform: impl Platform + 'static, columns: &Columns) -> Box<dyn RowReader> {
    Box::new(Listing {
        platform,
        columns: columns.clone(),
        groups: Vec::new(),
        by_key: HashMap::new(),
        held: 0,
        seen: Seen::default(),
    })
}

struct Listing<P> {
    platform: P,
    columns: Columns,
    groups: Vec<Vec<Record>>,
    /// Position in `groups`.
    by_key: HashMap<String, usize>,
    /// Number of rows in `groups`.
    held: usize,
    seen: Seen,
}

impl<P: Platform> RowReader for Listing<P> {
    fn properties(&self) -> Properties {
        self.platform.properties()
    }

    fn read(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        let column = self.platform.key(cells);
        if column.is_none() && self.platform.is_head(cells) {
            self.finish(shelf);
        }
        if column.is_some() && cells.text(column).is_empty() {
            let message = "the row belongs to no product: it has no handle";
            return shelf.problems.skip(&cells.place(column), ProblemCode::OrphanRow, message);
        }
        if self.held == HELD_ROWS_MAX {
            let message = format!("at most {HELD_ROWS_MAX} such rows are read at once: divide the file");
            return shelf.problems.skip(&cells.place(column), ProblemCode::TooManyValues, message);
        }
        let at = *self.by_key.entry(cells.text(column).to_owned()).or_insert_with(|| {
            self.groups.push(Vec::new());
            self.groups.len() - 1
        });
        self.groups[at].push(cells.record.clone());
        self.held += 1;
    }

    fn finish(&mut self, shelf: &mut Shelf) {
        self.by_key.clear();
        self.held = 0;
        for records in std::mem::take(&mut self.groups) {
            let all = records.iter().map(|record| Cells { columns: &self.columns, record });
            let (heads, rows): (Vec<_>, Vec<_>) = all.partition(|cells| self.platform.is_head(cells));
            let Some((head, others)) = heads.split_first() else {
                for cells in rows {
                    let place = cells.place(self.platform.key(&cells));
                    shelf.problems.skip(&place, ProblemCode::OrphanRow, "the row of its product is missing");
                }
                continue;
            };
            for cells in others {
                let message = format!("row {} is a product with the same handle", head.record.row);
                shelf.problems.skip(&cells.place(self.platform.key(cells)), ProblemCode::DuplicateHandle, message);
            }
            if let Ok(mut product) = self.platform.product(head, &rows, shelf, &mut self.seen) {
                complete_options(&mut product, shelf);
                shelf.add(product);
            }
        }
    }
}

/// What the earlier products of a file had.
#[derive(Default)]
pub struct Seen {
    notes: HashSet<&'static str>,
    /// Number of products with each id.
    ids: HashMap<String, usize>,
    combinations: usize,
}

impl Seen {
    /// Warns about something that concerns the whole file, at its first row.
    pub fn note(&mut self, place: &CellPlace<'_>, message: &'static str, shelf: &mut Shelf) {
        self.note_as(ProblemCode::NotSupported, place, message, shelf);
    }

    pub fn note_as(&mut self, code: ProblemCode, place: &CellPlace<'_>, message: &'static str, shelf: &mut Shelf) {
        if self.notes.insert(message) {
            shelf.problems.change(place, code, message);
        }
    }

    /// Returns a draft without variants. Its title stands in for a missing id.
    ///
    /// # Errors
    /// When it has no title.
    pub fn product(
        &mut self,
        cells: &Cells<'_>,
        [id, title, description]: [Option<ColumnIndex>; 3],
        shelf: &mut Shelf,
    ) -> Result<ImportedProduct, Skipped> {
        let name = shelf.text(cells, title);
        if name.is_empty() {
            shelf.problems.skip(&cells.place(title), ProblemCode::MissingTitle, "the product has no name");
            return Err(Skipped);
        }
        let id = Some(cells.text(id)).filter(|id| !id.is_empty()).unwrap_or(&name);
        let count = *self.ids.entry(id.to_owned()).and_modify(|count| *count += 1).or_insert(1);
        // With both the id and a code of an earlier product, it is a copy of its row.
        shelf.may_share_codes = count == 1;
        Ok(ImportedProduct {
            row: cells.record.row,
            line: cells.record.line,
            external_id: if count == 1 { id.to_owned() } else { format!("{id} ({count})") },
            title: name,
            description: shelf.text(cells, description),
            ..ImportedProduct::default()
        })
    }

    /// Gives a product one variant like `model` for each combination of `choices`. Their codes begin
    /// with that of the model, which may be empty. `stock` is the cell with the units of all together.
    pub fn combine(
        &mut self,
        product: &mut ImportedProduct,
        choices: &[Vec<String>],
        mut model: ImportedVariant,
        stock: &CellPlace<'_>,
        shelf: &mut Shelf,
    ) {
        let mut all = vec![Vec::new()];
        for values in choices {
            let longer = all.iter().flat_map(|start: &Vec<String>| {
                values.iter().map(move |value| [start.as_slice(), &[shorten(value, PROPERTY_CHARS_MAX)]].concat())
            });
            // One too many, so that the shelf reports the limit.
            all = longer.take(VARIANTS_MAX + 1).collect();
        }
        self.combinations += all.len();
        if self.combinations > COMBINATIONS_MAX {
            let message = format!("a file has at most {COMBINATIONS_MAX} combinations of options: divide it");
            return shelf.problems.skip(stock, ProblemCode::TooManyValues, message);
        }
        if model.sku_code.is_empty() {
            model.sku_code = generated_code(&product.external_id, &[]);
        }
        let message = format!("the variants have no SKUs of their own: they are made from {}", model.sku_code);
        shelf.problems.change(&CellPlace { column: "SKU", value: "", ..*stock }, ProblemCode::MissingSku, message);
        for options in all {
            shelf.copies.add(options.iter().map(String::len).sum());
            let sku_code = shelf.derived_code(&model.sku_code, &options);
            let variant = ImportedVariant { sku_code, options, barcode: None, ..model.clone() };
            shelf.claim(&variant);
            product.variants.push(variant);
        }
        drop_shared_stock(product, stock, shelf);
    }
}

/// Removes the units from variants that all have those of their product.
pub fn drop_shared_stock(product: &mut ImportedProduct, stock: &CellPlace<'_>, shelf: &mut Shelf) {
    if product.variants.len() > 1 && product.variants.iter().any(|variant| variant.on_hand > Some(0)) {
        product.variants.iter_mut().for_each(|variant| variant.on_hand = None);
        let message = "the file has one stock for all variants: they are sold out until you set the stock of each";
        shelf.problems.change(stock, ProblemCode::NotSupported, message);
    }
}

/// Returns the variant of a row, with a code that is reserved for it.
///
/// # Errors
/// When an earlier row is the same variant.
pub fn variant(
    cells: &Cells<'_>,
    sku: Option<ColumnIndex>,
    product: &ImportedProduct,
    model: ImportedVariant,
    shelf: &mut Shelf,
) -> Result<ImportedVariant, Skipped> {
    let sku_code = shelf.variant_code(cells, sku, &product.external_id, &model.options)?;
    let variant = ImportedVariant { sku_code, ..model };
    shelf.claim(&variant);
    Ok(variant)
}

/// Returns a variant that has no code yet.
pub fn priced(cells: &Cells<'_>, price: PriceTag) -> ImportedVariant {
    ImportedVariant::new((cells.record.row, cells.record.line), String::new(), price)
}

/// Returns a sale without an end.
pub fn lasting(price: PriceTag) -> SalePrice {
    SalePrice { price, from: None, until: None }
}

/// Returns the status for a cell that says whether customers can open a product.
pub fn status(cells: &Cells<'_>, visible: Option<ColumnIndex>, shelf: &mut Shelf) -> Visibility {
    if shelf.flag(cells, visible) == Some(true) { Visibility::Active } else { Visibility::Draft }
}

/// Returns the items of a list.
pub fn items(text: &str, separator: char) -> impl Iterator<Item = &str> {
    text.split(separator).map(str::trim).filter(|item| !item.is_empty())
}
