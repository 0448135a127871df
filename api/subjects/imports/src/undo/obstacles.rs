//! Decides whether an object that a job has created must stay. A new product stays or is removed with all its SKUs.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
};

use agora_actors::{ReadView, read::EarlierState};
use agora_api_base::response::problem::ApiResult;
use agora_domain::{
    SkuId, Uid,
    buyers::PastOrder,
    catalogue::Product,
    document::DocumentBody,
    id::PrefixedId,
    stock::{SafetyPolicy, SkuPolicy},
};

use super::{
    conflict::ConflictReason,
    footprint::{Footprint, ObjectKey, SKU, TouchedObject},
    merge::{content_of, contents_around, revert},
};

pub struct UndoObstacles<'a> {
    view: &'a ReadView,
    footprint: &'a Footprint,
    known: RefCell<BTreeMap<Uid, Option<ConflictReason>>>,
}

impl<'a> UndoObstacles<'a> {
    pub fn new(view: &'a ReadView, footprint: &'a Footprint) -> Self {
        Self { view, footprint, known: RefCell::default() }
    }

    /// Returns the new product of a new SKU, or else the object itself.
    pub fn owner_of(&self, id: Uid) -> ApiResult<Uid> {
        let created = &self.footprint.created;
        let is_new_sku = created.get(&id).is_some_and(|uses| uses.kind == SKU);
        let product = if is_new_sku { self.view.product_of(SkuId(id))? } else { None };
        Ok(product.map(PrefixedId::uid).filter(|product| created.contains_key(product)).unwrap_or(id))
    }

    /// Returns why an object stays; `None` also if the job has not created it.
    pub fn of(&self, id: Uid) -> ApiResult<Option<ConflictReason>> {
        let id = self.owner_of(id)?;
        if let Some(known) = self.known.borrow().get(&id) {
            return Ok(*known);
        }

        // Objects that name each other do not keep each other.
        self.known.borrow_mut().insert(id, None);
        let reason = self.find(id)?;
        self.known.borrow_mut().insert(id, reason);
        Ok(reason)
    }

    fn find(&self, id: Uid) -> ApiResult<Option<ConflictReason>> {
        let variants = self.view.content::<Product>(id)?.map(|product| product.variants).unwrap_or_default();
        let members = variants.iter().map(|variant| variant.sku_id.0).chain([id]);

        let mut reason = None;
        for member in members {
            let Some(uses) = self.footprint.created.get(&member) else { continue };
            let safety = (SafetyPolicy::KIND.number, SafetyPolicy::id_of(SkuId(member)));
            for key in [(uses.kind, member), (SkuPolicy::KIND.number, member), safety] {
                if self.is_edited(key)? {
                    return Ok(Some(ConflictReason::Changed));
                }
            }

            if reason != Some(ConflictReason::Ordered) {
                reason = uses.lasting.or(reason);
            }
            if reason.is_none() && self.is_named(member, &uses.named_by)? {
                reason = Some(ConflictReason::InUse);
            }
        }
        Ok(reason)
    }

    /// Whether a document that stays still names an object.
    fn is_named(&self, id: Uid, named_by: &BTreeSet<Uid>) -> ApiResult<bool> {
        let text = id.to_string();
        for &other in named_by {
            if self.footprint.created.contains_key(&other) && self.of(other)?.is_none() {
                continue;
            }
            let document = self.view.document_of_any_kind(other)?;
            if document.is_some_and(|found| found.kind == PastOrder::KIND.number || found.body.contains(&text)) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether a new object differs from what the job has left. Another status is no edit.
    pub fn is_edited(&self, key: ObjectKey) -> ApiResult<bool> {
        let (kind, id) = key;
        let Some(object) = self.footprint.objects.get(&key) else { return Ok(false) };
        if kind == SKU {
            return self.is_sku_edited(id, object);
        }
        let Some((creation, changes)) = object.writes.split_first().filter(|_| object.is_edited) else {
            return Ok(false);
        };
        let Some(document) = self.view.document_of_kind(kind, id)? else { return Ok(false) };

        let mut content = content_of(&document.body)?;
        for place in changes.iter().rev() {
            let [before, after] = contents_around(self.view, id, *place)?;
            content = revert(&before, &after, &content, &mut BTreeSet::new());
        }

        let [_, created] = contents_around(self.view, id, *creation)?;
        if kind == Product::KIND.number {
            content["status"].clone_from(&created["status"]);
        }
        Ok(content != created)
    }

    fn is_sku_edited(&self, id: Uid, object: &TouchedObject) -> ApiResult<bool> {
        let Some(sku) = self.view.sku(SkuId(id))?.filter(|sku| !sku.terms.is_discarded()) else { return Ok(false) };
        let booked_units: i64 = object.stock.iter().map(|booked| booked.units).sum();
        let is_used = self.footprint.created.get(&id).is_some_and(|uses| uses.lasting.is_some());
        if !is_used && sku.on_hand_units.cast_signed() != booked_units {
            return Ok(true);
        }

        let Some(last) = object.writes.last().filter(|_| object.is_edited) else { return Ok(false) };
        let [_, left] = self.view.states_around(id, *last)?;
        Ok(!matches!(left, EarlierState::Terms(left) if left.price == sku.terms.price && left.name == sku.terms.name))
    }
}
