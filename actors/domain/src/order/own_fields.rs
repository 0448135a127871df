//! The values of own fields in an order, and their correction.

use std::sync::Arc;

use serde_json::json;

use super::{
    decision::{NO_CHANGE, OrderDecision, amend},
    parts::Part,
    state::Order,
};
use crate::{
    document::{CodedRefusal, RefusalCode},
    fields::{FieldCorrection, FieldEntry, OrderFields, check_entered_size, surcharge_of},
    id::SkuId,
};

/// Maximum number of versions of an order's values. Each is stored whole.
const VERSIONS_MAX: usize = 40;

impl Part {
    /// Records the values of an order, if it has any.
    pub fn fields(order: Vec<FieldEntry>, lines: Vec<Vec<FieldEntry>>) -> Option<Self> {
        let fields = OrderFields { order, lines };
        let has_any = fields.all().next().is_some();
        has_any.then(|| Self::Fields(Arc::new(fields)))
    }

    pub fn as_fields(&self) -> Option<&OrderFields> {
        if let Self::Fields(fields) = self { Some(fields) } else { None }
    }
}

impl Order {
    pub fn fields(&self) -> Option<&OrderFields> {
        // The values before an edit are those of other lines.
        self.latest(|part| matches!(part, Part::Fields(_) | Part::Replaced { .. }).then(|| part.as_fields()))?
    }

    pub fn order_fields(&self) -> &[FieldEntry] {
        self.fields().map(|fields| fields.order.as_slice()).unwrap_or_default()
    }

    /// Returns the values of the line at a position, from 0.
    pub fn line_fields(&self, position: usize) -> &[FieldEntry] {
        self.fields().map(|fields| fields.of_line(position)).unwrap_or_default()
    }

    /// Returns what the values of a line add to its unit price, before a deduction of the home tax.
    pub fn field_surcharge_minor(&self, line_id: u32) -> i64 {
        surcharge_of(self.line_fields(line_id as usize - 1))
    }

    /// Whether a line is made for its buyer, who therefore cannot cancel it or withdraw from it.
    pub fn is_personalised(&self, line_id: u32) -> bool {
        self.line_fields(line_id as usize - 1).iter().any(|entry| entry.personalises)
    }

    /// Returns the ids and quantities of the purchased lines of a SKU, which reach a quantity price together.
    pub fn lines_of(&self, sku: SkuId) -> impl Iterator<Item = (u32, u32)> {
        self.purchased().zip(1..).filter(move |((own, _), _)| *own == sku).map(|((_, units), id)| (id, units))
    }

    /// Returns the purchased units of a SKU.
    pub fn quantity_of(&self, sku: SkuId) -> u32 {
        self.lines_of(sku).map(|(_, units)| units).sum()
    }
}

pub(super) fn correct_fields(order: &Order, correction: &FieldCorrection) -> OrderDecision {
    let mut fields = order.fields().cloned().unwrap_or_default();
    fields.lines.resize(order.purchased().count(), Vec::new());
    let entries = match correction.line_id {
        None => &mut fields.order,
        Some(id) => {
            let line = fields.lines.get_mut((id as usize).wrapping_sub(1));
            line.ok_or_else(|| CodedRefusal::not_found("line", &id.to_string()))?
        }
    };

    let is_removed = |entry: &FieldEntry| correction.removed_keys.contains(&entry.key);
    if let Some(paid) = entries.iter().find(|entry| is_removed(entry) && entry.surcharge_minor > 0) {
        let detail = format!("the price includes a surcharge for {}: edit the order, or refund it", paid.key);
        let details = json!({"reason": "CHARGED", "key": paid.key});
        return Err(CodedRefusal::new(RefusalCode::FieldInvalid, detail, &details).into());
    }

    let before = entries.clone();
    entries.retain(|entry| !is_removed(entry));
    for new in &correction.set {
        match entries.iter_mut().find(|entry| entry.key == new.key) {
            Some(entry) => {
                entry.value = new.value.clone();
                entry.is_public = new.is_public;
            }
            None => entries.push(new.clone()),
        }
    }
    if *entries == before {
        return NO_CHANGE;
    }

    check_entered_size(&mut fields.all().map(|entry| &entry.value))?;
    if order.parts.iter().filter_map(|(_, part)| part.as_fields()).count() >= VERSIONS_MAX {
        return Err(CodedRefusal::limit("the changes to the order", VERSIONS_MAX).into());
    }
    Ok(amend(order, "", vec![Part::Fields(Arc::new(fields))]))
}
