//! The commands that take a job's changes out of one object. The preview and the undo make the same plans,
//! and an object that was undone gets no commands again.

use std::{collections::BTreeSet, sync::Arc};

use agora_actors::{ReadView, Shop, ShopRules, read::EarlierState};
use agora_api_base::{
    kinds::Import,
    response::problem::{ApiResult, Problem},
};
use agora_domain::{
    AccountId, Command, Document, Money, Sku, SkuId, Uid,
    buyers::{Customer, CustomerAction},
    catalogue::{PriceList, Product, ProductAction, Translation, VariantSale},
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, DocumentRules, GUARDS_LEVEL},
    fulfilment::{Shipment, ShipmentRequest},
    id::PrefixedId,
    payments::GiftCard,
    people::Actor,
    privacy::Erasure,
    sku::LocationId,
    stock::{MissingUnits, StockShortfall},
    time::Timestamp,
};
use serde_json::{Value, json};

use super::{
    conflict::{ConflictReason, UndoConflict},
    footprint::{Footprint, ObjectKey, SKU, SKU_PARTS, TouchedObject},
    merge::{content_of, contents_around, revert},
    obstacles::UndoObstacles,
    price_lists,
    shortfalls::{booking_back, import_of, up_to_date},
};

#[derive(Default)]
pub struct UndoStep {
    /// The kind and the id under which people know the object.
    pub kind: &'static str,
    pub id: String,
    /// A refusal of one omits the following ones.
    pub commands: Vec<Command>,
    pub is_removal: bool,
    reason: Option<ConflictReason>,
    kept: BTreeSet<String>,
    /// The code of the error with which a command was refused.
    pub refusal: Option<String>,
}

impl UndoStep {
    pub fn into_conflict(self) -> Option<UndoConflict> {
        let refused = self.refusal.as_ref().map(|_| ConflictReason::Refused);
        let reason = refused.or(self.reason).or((!self.kept.is_empty()).then_some(ConflictReason::Changed))?;
        Some(UndoConflict {
            kind: self.kind.to_owned(),
            id: self.id,
            name: None,
            reason,
            fields: self.kept,
            code: self.refusal,
        })
    }

    /// Adds a request that applies only to this version of `document`.
    fn write(&mut self, document: &Document, request: DocumentRequest) {
        self.is_removal = request.operation == DocumentOperation::Remove;
        self.commands.push(request.if_version(document.version).into());
    }

    fn remove(&mut self, document: &Document) {
        self.write(document, DocumentRequest::of_kind(document.kind, Some(document.id), DocumentOperation::Remove));
    }

    fn change_terms(&mut self, sku: &Sku, price: Option<Money>, sellable: Option<bool>, unlists: bool) {
        let Sku { id: sku, version: expected_version, .. } = *sku;
        if unlists {
            self.commands.push(Command::ListSku { sku, expected_version, price, name: None, sellable, listed: false });
        } else if price.is_some() || sellable.is_some() {
            self.commands.push(Command::ChangeSku { sku, expected_version, price, name: None, sellable });
        }
    }
}

pub struct UndoPlanner<'a> {
    view: &'a ReadView,
    footprint: &'a Footprint,
    obstacles: UndoObstacles<'a>,
    rules: Arc<ShopRules>,
    actor: Actor,
    now_ms: i64,
    /// False while nodes of release 0.9 run, which know no shortfalls.
    can_withhold: bool,
}

impl<'a> UndoPlanner<'a> {
    /// The footprint must have caught up with the view.
    pub fn new(shop: &Shop, view: &'a ReadView, footprint: &'a Footprint, actor: Actor) -> ApiResult<Self> {
        let obstacles = UndoObstacles::new(view, footprint);
        let can_withhold = shop.cluster().journal().feature_level() >= GUARDS_LEVEL;
        Ok(Self { view, footprint, obstacles, rules: shop.rules()?, actor, now_ms: shop.now_ms(), can_withhold })
    }

    pub fn plan(&self, key: ObjectKey) -> ApiResult<UndoStep> {
        let (kind, id) = key;
        let object = &self.footprint.objects[&key];
        if kind == SKU {
            return self.plan_sku(id, object);
        }

        let rules = DocumentRules::find(kind).ok_or_else(|| Problem::storage("a job has written an unknown kind"))?;
        let mut step = UndoStep { kind: rules.kind.name, id: rules.id_text(id), ..UndoStep::default() };
        let Some(document) = self.view.document_of_kind(kind, id)? else { return Ok(step) };
        if kind == Customer::KIND.number {
            step.id = AccountId(id).to_string();
            if document.read::<Customer>()?.erased_at.is_some() {
                return Ok(step);
            }
        }

        if kind == Shipment::KIND.number {
            self.remove_number(&document, object, &mut step)?;
        } else if kind == PriceList::KIND.number {
            self.restore_prices(&document, object, &mut step)?;
        } else if SKU_PARTS.contains(&kind) {
            self.plan_sku_part(&document, object, &mut step)?;
        } else if object.is_created {
            self.remove(&document, object, &mut step)?;
        } else {
            self.restore(&document, object, &mut step)?;
        }
        Ok(step)
    }

    fn remove(&self, document: &Document, object: &TouchedObject, step: &mut UndoStep) -> ApiResult<()> {
        if document.kind == Translation::KIND.number
            && let Some(original) = document.read::<Translation>()?.object()
            && self.obstacles.of(original)?.is_some()
        {
            return Ok(());
        }

        step.reason = self.obstacles.of(document.id)?;
        match step.reason {
            None if document.kind == Customer::KIND.number => {
                // An erasure in the name of staff would also reach the corrected import, by the e-mail address.
                let erasure = Erasure::new(AccountId(document.id), None, Actor::Timer.to_string());
                let discard = CustomerAction::Discard { at: Timestamp::clamped(self.now_ms) };
                step.is_removal = true;
                step.commands.push(Command::Documents(vec![
                    DocumentRequest::perform::<Customer>(document.id, &discard).if_version(document.version),
                    DocumentRequest::create(&erasure),
                ]));
            }
            None => step.remove(document),
            Some(_) if !object.is_reverted && self.must_be_archived(document)? => {
                let archive = ProductAction::Archive { paused_variants: Vec::new() };
                step.write(document, DocumentRequest::perform::<Product>(document.id, &archive));
            }
            Some(_) if !object.is_reverted && pays_imported_balance(document)? => {
                step.write(document, DocumentRequest::patch::<GiftCard>(document.id, &json!({"disabled": true})));
            }
            Some(_) => {}
        }
        Ok(())
    }

    /// Whether nothing of a product would be left for sale without the variants that have the job's prices.
    fn must_be_archived(&self, document: &Document) -> ApiResult<bool> {
        if document.kind != Product::KIND.number {
            return Ok(false);
        }

        let mut has_imported_price = false;
        for variant in document.read::<Product>()?.variants {
            if self.sells_at_imported_price(variant.sku_id)? {
                has_imported_price = true;
            } else if self.view.sku(variant.sku_id)?.is_some_and(|sku| sku.terms.sellable) {
                return Ok(false);
            }
        }
        Ok(has_imported_price)
    }

    /// Whether a new SKU is still for sale at the job's price, which may be the reason for the undo.
    fn sells_at_imported_price(&self, id: SkuId) -> ApiResult<bool> {
        let object = self.footprint.objects.get(&(SKU, id.0)).filter(|object| object.is_created);
        let Some(last) = object.and_then(|object| object.writes.last()) else { return Ok(false) };
        let Some(sku) = self.view.sku(id)?.filter(|sku| sku.terms.sellable) else { return Ok(false) };

        let [_, left] = self.view.states_around(id.0, *last)?;
        Ok(matches!(left, EarlierState::Terms(left) if left.price == sku.terms.price))
    }

    fn restore(&self, document: &Document, object: &TouchedObject, step: &mut UndoStep) -> ApiResult<()> {
        let present = content_of(&document.body)?;
        let mut content = present.clone();
        for place in object.writes.iter().rev() {
            let [before, mut after] = contents_around(self.view, document.id, *place)?;
            if before.is_null() {
                return Err(Problem::storage(format!("the earlier state of {} is lost", step.id)));
            }
            self.omit_staying_variants(&mut after)?;
            content = revert(&before, &after, &content, &mut step.kept);
        }

        // The refusal may be true, whatever else was wrong with the file.
        for consent in ["accepts_marketing", "accepts_sms_marketing"] {
            if present[consent] == false && content[consent] == true {
                content[consent] = false.into();
                step.reason = Some(ConflictReason::OptedOut);
            }
        }

        if content != present && !object.is_reverted {
            let operation = DocumentOperation::Put(content.to_string());
            step.write(document, DocumentRequest::of_kind(document.kind, Some(document.id), operation));
        }
        Ok(())
    }

    /// Lets new variants that must stay count as later additions.
    fn omit_staying_variants(&self, content: &mut Value) -> ApiResult<()> {
        let Some(Value::Array(variants)) = content.get_mut("variants") else { return Ok(()) };
        for variant in std::mem::take(variants) {
            if sku_in(&variant).map_or(Ok(None), |sku| self.obstacles.of(sku.0))?.is_none() {
                variants.push(variant);
            }
        }
        Ok(())
    }

    fn restore_prices(&self, document: &Document, object: &TouchedObject, step: &mut UndoStep) -> ApiResult<()> {
        let has_later_sale = |sku: SkuId| {
            let sale = VariantSale::of(&self.rules.pricing.set().price_lists, sku, self.now_ms);
            sale.is_some_and(|sale| self.footprint.sales.get(&sku) != Some(&sale.price.minor))
        };
        if object.is_reverted && !object.is_edited {
            return Ok(());
        }
        let list = price_lists::reverted(self.view, document, &object.writes, &has_later_sale, &mut step.kept)?;

        // An edit of an order reads the lists of its bill.
        if object.is_created && list.prices.is_empty() && !self.footprint.billed_lists.contains(&list.code) {
            step.remove(document);
        } else if !object.is_reverted && list != document.read::<PriceList>()? {
            step.write(document, DocumentRequest::put(document.id, &list));
        }

        let displaced = price_lists::displaced(self.view, document.id, &object.writes, &list)?;
        let is_open = |list: &PriceList| list.ends_at.is_none_or(|end| end.ms() > self.now_ms);
        let Some(mut displaced) = displaced.filter(is_open) else { return Ok(()) };
        price_lists::keep_later_sales(&mut displaced, &|price| has_later_sale(price.sku_id), &mut step.kept);
        if !displaced.prices.is_empty() {
            step.commands.push(DocumentRequest::create(&displaced).into());
        }
        Ok(())
    }

    /// The goods have left, so the shipment stays. The corrected file gives it another number.
    fn remove_number(&self, document: &Document, object: &TouchedObject, step: &mut UndoStep) -> ApiResult<()> {
        let Shipment { order_id, tracking, packed_with, .. } = document.read()?;
        let Some(place) = object.writes.first().filter(|_| packed_with.is_none()) else { return Ok(()) };
        step.kind = "order";
        step.id = order_id.to_string();
        step.reason = object.is_created.then_some(ConflictReason::Shipped);
        let Some(number) = tracking.tracking_no else { return Ok(()) };

        let [before, after] = contents_around(self.view, document.id, *place)?;
        if object.is_reverted || after["tracking"]["tracking_no"] != number.as_str() {
            step.reason = Some(ConflictReason::Changed);
            return Ok(());
        }
        let carrier = serde_json::from_value(before["tracking"]["carrier"].clone()).unwrap_or(tracking.carrier);
        step.commands
            .push(Command::Shipment(Box::new(ShipmentRequest::RemoveNumber { shipment: document.id, carrier })));
        Ok(())
    }

    fn plan_sku_part(&self, document: &Document, object: &TouchedObject, step: &mut UndoStep) -> ApiResult<()> {
        let sku = sku_in(&content_of(&document.body)?).unwrap_or(SkuId(document.id));
        step.id = sku.to_string();
        if !object.is_created {
            return self.restore(document, object, step);
        }

        let is_of_older_sku = !self.footprint.created.contains_key(&sku.0);
        if is_of_older_sku && (object.is_reverted || self.obstacles.is_edited((document.kind, document.id))?) {
            step.reason = Some(ConflictReason::Changed);
        } else if self.obstacles.of(sku.0)?.is_none() {
            step.remove(document);
        }
        Ok(())
    }

    fn plan_sku(&self, id: Uid, object: &TouchedObject) -> ApiResult<UndoStep> {
        let mut step = UndoStep { kind: "sku", id: SkuId(id).to_string(), ..UndoStep::default() };
        let Some(sku) = self.view.sku(SkuId(id))? else { return Ok(step) };

        if !object.is_created {
            self.restore_terms(&sku, object, &mut step)?;
        } else if !sku.terms.is_discarded() {
            if let Some(reason) = self.obstacles.of(id)? {
                // A new product reports the conflict for all its SKUs.
                step.reason = (self.obstacles.owner_of(id)? == id).then_some(reason);
                let goes_off_sale = !object.is_reverted && self.sells_at_imported_price(sku.id)?;
                step.change_terms(&sku, None, goes_off_sale.then_some(false), false);
                return Ok(step);
            }
            step.is_removal = true;
            step.commands.push(Command::DiscardSku(sku.id));
        }
        self.restore_stock(&sku, object, &mut step)?;
        Ok(step)
    }

    /// The name of an older SKU, and whether it is for sale, follow its product.
    fn restore_terms(&self, sku: &Sku, object: &TouchedObject, step: &mut UndoStep) -> ApiResult<()> {
        let mut price = sku.terms.price;
        for place in object.writes.iter().rev() {
            let [EarlierState::Terms(before), EarlierState::Terms(after)] =
                self.view.states_around(sku.id.0, *place)?
            else {
                continue;
            };
            if price == after.price {
                price = before.price;
            } else if before.price != after.price && price != before.price {
                step.kept.insert("price".to_owned());
            }
        }

        let is_price_due = price != sku.terms.price && object.price_after_undo != Some(price);
        let unlists = object.was_unlisted && self.view.is_listed(sku.id)? && self.view.product_of(sku.id)?.is_none();
        if !sku.terms.is_discarded() {
            step.change_terms(sku, is_price_due.then_some(price), None, unlists);
        }
        Ok(())
    }

    /// Books the difference back, so that later sales and receipts stay. Units that are not free become a shortfall.
    fn restore_stock(&self, sku: &Sku, object: &TouchedObject, step: &mut UndoStep) -> ApiResult<()> {
        let stored = self.view.stored_or(StockShortfall::id_of(sku.id), || StockShortfall::none(sku.id))?;
        let (mut shortfall, _) = up_to_date(self.view, &stored)?;
        let import_id = DocumentId::<Import>::from(self.footprint.job_id()).to_string();
        shortfall.missing.retain(|units| units.import_id != import_id);

        let mut bookings = Vec::new();
        let mut missing = Vec::new();
        for booked in object.stock.iter().filter(|booked| booked.units != 0) {
            if booked.is_superseded(self.withheld_for_later_imports(&shortfall, booked.location)?) && !object.is_created
            {
                step.reason = Some(ConflictReason::Counted);
                continue;
            }

            let units = booked.units.min(sku.locations().at(booked.location).unreserved().cast_signed());
            if units < booked.units {
                step.reason = Some(ConflictReason::Sold);
                missing.push(MissingUnits {
                    import_id: import_id.clone(),
                    location_id: booked.location,
                    quantity: booked.units.unsigned_abs(),
                    as_of_index: self.view.index(),
                });
            }
            if units != 0 {
                bookings.push(booking_back(sku.id, booked.location, units, self.actor));
            }
        }

        // The free units are withheld too, so that no order takes them before they are booked back.
        if !missing.is_empty() && self.can_withhold {
            shortfall.missing.extend(missing);
            step.commands.push(stored.replace_with(&shortfall).into());
        }
        step.commands.extend(bookings);
        Ok(())
    }

    fn withheld_for_later_imports(&self, shortfall: &StockShortfall, location: LocationId) -> ApiResult<i64> {
        let mut withheld = 0;
        for units in shortfall.missing.iter().filter(|units| units.location_id == location) {
            if import_of(units)? > self.footprint.job_id() {
                withheld += units.quantity.cast_signed();
            }
        }
        Ok(withheld)
    }
}

/// Whether a gift card can still spend the job's balance, which may be the reason for the undo.
fn pays_imported_balance(document: &Document) -> ApiResult<bool> {
    if document.kind != GiftCard::KIND.number {
        return Ok(false);
    }

    let card: GiftCard = document.read()?;
    Ok(!card.disabled && card.adjusted_minor == 0)
}

fn sku_in(content: &Value) -> Option<SkuId> {
    SkuId::parse_prefixed(content["sku_id"].as_str()?).ok()
}
