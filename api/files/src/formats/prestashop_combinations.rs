//! The table of combinations of `PrestaShop`, which is read beside that of its products.

use crate::{
    problem::ProblemCode,
    shelf::{Shelf, Skipped, list},
    table::{Cells, ColumnIndex, Columns, key},
};

/// Stands before the names of its columns, because the products have some of the same names.
const PREFIX: &str = "Combinations: ";
const PRODUCT: [&str; 3] = ["product id", "id", "id del producto"];
const NAMES: [&str; 3] =
    ["attribute (name:type:position)", "atributo (nombre:tipo:posicion)", "atributo (nombre:tipo:posición)"];
const VALUES: [&str; 3] = ["value (value:position)", "valor (valor:posicion)", "valor (valor:posición)"];
/// What merchants choose to divide lists, besides the comma.
const SEPARATORS: [&str; 3] = ["~~", "|", ";"];
/// Maximum number of attributes that are read for a product.
const ATTRIBUTES_MAX: usize = 32;

/// Returns whether these are the columns of a table that has only combinations.
pub fn is_table(columns: &Columns) -> bool {
    columns.has_any(&PRODUCT) && columns.has_any(&NAMES) && columns.has_any(&VALUES) && !columns.has("name")
}

/// Returns the name that one of its columns has beside those of the products.
pub fn paired_name(name: &str) -> String {
    if name.trim().is_empty() { String::new() } else { format!("{PREFIX}{name}") }
}

pub struct Combinations {
    pub product: Option<ColumnIndex>,
    pub sku: Option<ColumnIndex>,
    pub barcode: Option<ColumnIndex>,
    pub impact: Option<ColumnIndex>,
    pub stock: Option<ColumnIndex>,
    names: Option<ColumnIndex>,
    values: Option<ColumnIndex>,
    picture: Option<ColumnIndex>,
    picture_position: Option<ColumnIndex>,
}

impl Combinations {
    /// Takes the columns of the combinations from a pair of tables.
    pub fn take(columns: &mut Columns) -> Option<Self> {
        let mut take = |names: &[&str]| names.iter().find_map(|name| columns.take(&[key(&paired_name(name)).as_str()]));
        Some(Self {
            product: Some(take(&PRODUCT)?),
            sku: take(&["reference", "referencia"]),
            barcode: take(&["ean13", "ean-13"]),
            impact: take(&["impact on price", "impacto en el precio"]),
            stock: take(&["quantity", "cantidad"]),
            names: take(&NAMES),
            values: take(&VALUES),
            picture: take(&["image urls (x,y,z...)", "image url", "urls de las imagenes(x,y,z...)"]),
            picture_position: take(&[
                "image position",
                "choose among product images by position (1,2,3...)",
                "elegir entre imagenes de productos por posicion(1,2,3)",
            ]),
        })
    }

    pub fn has_row(&self, cells: &Cells<'_>) -> bool {
        !cells.are_empty(&[self.product, self.names, self.values])
    }

    /// Returns the first picture of a row: its own, or one of those of its product.
    pub fn picture(&self, cells: &Cells<'_>, pictures: &[String], shelf: &mut Shelf) -> Option<String> {
        list(cells, self.picture).into_iter().next().or_else(|| {
            let position = cells.text(self.picture_position).split(|letter: char| !letter.is_ascii_digit()).next()?;
            let picture = pictures.get(position.parse::<usize>().ok()?.checked_sub(1)?)?;
            Some(shelf.copies.of(picture))
        })
    }

    /// Returns the values of a row in the order of `options`, to which it adds new names.
    ///
    /// # Errors
    /// When names and values do not fit each other.
    pub fn options(
        &self,
        cells: &Cells<'_>,
        options: &mut Vec<String>,
        shelf: &mut Shelf,
    ) -> Result<Vec<String>, Skipped> {
        let (names, values) = (shelf.text(cells, self.names), shelf.text(cells, self.values));
        let pairs = pairs(&names, &values).filter(|pairs| {
            let new = pairs.iter().filter(|(name, _)| !options.iter().any(|option| option.as_str() == *name));
            options.len() + new.count() <= ATTRIBUTES_MAX
        });
        let Some(pairs) = pairs else {
            let message = format!(
                "write one value for each of up to {ATTRIBUTES_MAX} attributes, such as S:0,Red:1 for \
                 Size:select:0,Colour:color:1"
            );
            shelf.problems.skip(&cells.place(self.values), ProblemCode::MissingValue, message);
            return Err(Skipped);
        };
        let mut ordered = vec![String::new(); options.len()];
        for (name, value) in pairs {
            if let Some(at) = options.iter().position(|option| option == name) {
                value.clone_into(&mut ordered[at]);
            } else {
                options.push(name.to_owned());
                ordered.push(value.to_owned());
            }
        }
        Ok(ordered)
    }
}

/// Returns each attribute with its value, without types and positions.
fn pairs<'a>(names: &'a str, values: &'a str) -> Option<Vec<(&'a str, &'a str)>> {
    let separator = SEPARATORS.into_iter().find(|separator| names.contains(*separator)).unwrap_or(",");
    let names = entries(names, separator);
    let values = if names.len() == 1 && !values.contains(':') { vec![values] } else { entries(values, separator) };
    if names.is_empty() || names.len() != values.len() {
        return None;
    }
    let pairs = names.into_iter().zip(values).map(|(entry, value)| {
        let name = entry.split(':').next()?.trim();
        let placed = value.rsplit_once(':').filter(|(_, end)| end.trim().bytes().all(|byte| byte.is_ascii_digit()));
        let value = placed.map_or(value, |(value, _)| value).trim();
        // More colons are a list with an unknown separator.
        (entry.matches(':').count() <= 2 && !name.is_empty() && !value.is_empty()).then_some((name, value))
    });
    pairs.collect()
}

/// Divides a list. Where entries have positions, a separator before the colon belongs to the text: `1,5 m:0`.
fn entries<'a>(text: &'a str, separator: &str) -> Vec<&'a str> {
    let has_positions = text.contains(':');
    let (mut entries, mut start, mut last) = (Vec::new(), 0, 0);
    for (at, _) in text.match_indices(separator) {
        if !has_positions || text[last..at].contains(':') {
            entries.push(&text[start..at]);
            start = at + separator.len();
        }
        last = at;
    }
    entries.push(&text[start..]);
    entries.retain(|entry| !entry.trim().is_empty());
    entries
}
