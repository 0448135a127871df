//! The own fields that a file needs for metafields, long attributes and the inputs of buyers.

use agora_domain::{
    command::NAME_CHARS_MAX,
    fields::{DEFINITIONS_MAX, FIELD_CHARS_MAX, FieldAccess, FieldOwner, FieldType, LONG_FIELD_CHARS_MAX, OwnField},
};
use xxhash_rust::xxh3::xxh3_64;

use crate::{
    catalogue::{ImportedProduct, Visibility},
    problem::ProblemCode,
    shelf::{PROPERTY_CHARS_MAX, Shelf, one_line, slug},
    table::CellPlace,
};

/// Maximum number of characters that a key takes from its label.
const STEM_CHARS_MAX: usize = 30;

/// Something that a buyer enters or chooses besides the variant.
pub struct BuyerInput {
    pub label: String,
    pub is_required: bool,
    pub chars_max: Option<i64>,
    /// Empty for a text.
    pub choices: Vec<String>,
}

/// Returns a field whose key is the same in every import. `identity` tells apart those with one label.
fn labelled(on: FieldOwner, label: &str, identity: &str, access: FieldAccess) -> OwnField {
    let words = slug(&label.replace(|letter: char| !letter.is_ascii_alphabetic(), " ")).replace('-', "_");
    let stem = if words.is_empty() { "field" } else { &words[..words.len().min(STEM_CHARS_MAX)] };
    let hash = xxh3_64(format!("{}\n{label}\n{identity}", on.as_str()).as_bytes());
    let key = format!("{stem}_{:06x}", hash >> 40);
    OwnField {
        label: one_line(label).chars().take(NAME_CHARS_MAX).collect(),
        ..OwnField::new(on, &key, FieldType::Text, access)
    }
}

/// Returns a field that holds any text of the column with this name.
pub fn text_field(on: FieldOwner, label: &str, column: &str, access: FieldAccess) -> OwnField {
    OwnField { max: Some(LONG_FIELD_CHARS_MAX), multiline: true, ..labelled(on, label, column, access) }
}

impl Shelf {
    /// Notes a field for the row and line in `place`. Returns false if no shop could have so many.
    pub fn need_field(&mut self, field: &OwnField, place: (u64, u64)) -> bool {
        let fields = &mut self.catalogue.fields;
        if fields.len() < DEFINITIONS_MAX {
            fields.entry(field.key.clone()).or_insert_with(|| (field.clone(), place));
        }
        fields.contains_key(&field.key)
    }

    /// Moves the texts that are too long for attributes into public fields, which a page shows beside them.
    pub(crate) fn move_long_attributes(&mut self, product: &mut ImportedProduct) {
        product.attributes.retain(|name, value| {
            let chars = value.chars().count();
            if chars <= PROPERTY_CHARS_MAX || chars as i64 > LONG_FIELD_CHARS_MAX {
                return true;
            }

            let field = text_field(FieldOwner::Product, name, name, FieldAccess::Public);
            self.need_field(&field, (product.row, product.line));
            product.field_cells.insert(field.key, std::mem::take(value));
            false
        });
    }

    /// Makes an input a field of lines. It is asked for the products that have its key as a tag.
    pub fn add_input(&mut self, product: &mut ImportedProduct, input: BuyerInput, place: &CellPlace<'_>) {
        let BuyerInput { label, is_required, chars_max, choices } = input;
        let max = chars_max.filter(|chars| *chars > 0 && choices.is_empty()).map(|chars| chars.min(FIELD_CHARS_MAX));
        let identity = format!("{is_required} {} {}", max.unwrap_or(0), choices.join("\n"));
        let plain = labelled(FieldOwner::Line, &label, &identity, FieldAccess::Buyer);
        let field = OwnField {
            kind: if choices.is_empty() { FieldType::Text } else { FieldType::Choice },
            required: is_required,
            multiline: max > Some(NAME_CHARS_MAX as i64),
            max,
            choices,
            condition: Some(format!("'{}' in line.product.tags", plain.key)),
            ..plain
        };

        if self.need_field(&field, (place.row, place.line)) {
            product.tags.insert(0, field.key);
        } else {
            self.leave_out_input(product, is_required, place);
        }
    }

    /// Reports an input that no field is made for. A product cannot be sold without a required one.
    pub fn leave_out_input(&mut self, product: &mut ImportedProduct, is_required: bool, place: &CellPlace<'_>) {
        let mut message = "buyers are not asked for this: add it as an own field of lines".to_owned();
        if is_required && product.status == Visibility::Active {
            product.status = Visibility::Draft;
            message.push_str(". The product becomes a draft");
        }
        self.problems.change(place, ProblemCode::SettingMissing, message);
    }
}
