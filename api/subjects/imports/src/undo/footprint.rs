//! Reads in the feed which objects a job has written, and what has happened to them since.
//!
//! It keeps only places and sums, about 500 bytes for each object. Contents are read when they are needed.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use agora_actors::{FeedItem, ReadView};
use agora_api_base::{kinds::SkuCost, pacer::Pacer, response::problem::ApiResult};
use agora_domain::{
    Change, ClaimEvent, DocumentEvent, Money, OrderEvent, SkuEvent, SkuId, Uid,
    buyers::{Customer, PastOrder},
    catalogue::{Category, Manufacturer, PriceList, Product, UNLISTED_SKUS, VariantSale},
    claim,
    document::{DocumentBody, DocumentRules, state::parse_body},
    fulfilment::ShippingReport,
    media::MediaFile,
    order::Part,
    people::{Actor, Permission},
    reviews::ProductRating,
    sku::{LocationId, MoveKind, StockHolder, StockMovement},
    stock::{SafetyPolicy, SkuPolicy, StockAlert},
};

use super::{
    conflict::ConflictReason,
    job::{JOB_KINDS, UndoneJob, impossible},
    merge::contents_around,
};
use crate::imports::levels::REASON;

const EVENTS_PER_READ: usize = 1_000;
/// Reason of the stock movements of an undo.
pub const UNDO_REASON: &str = "import undone";
/// Stands for SKUs among the numbers of kinds.
pub const SKU: u16 = 0;
/// The kinds that describe one SKU, and stay with it.
pub const SKU_PARTS: [u16; 3] = [SkuPolicy::KIND.number, SafetyPolicy::KIND.number, SkuCost::KIND.number];
/// These are undone after all other kinds, each before those that it names.
const LAST_KINDS: [u16; 8] = [
    Product::KIND.number,
    SkuPolicy::KIND.number,
    SafetyPolicy::KIND.number,
    SkuCost::KIND.number,
    SKU,
    Customer::KIND.number,
    Manufacturer::KIND.number,
    Category::KIND.number,
];
/// The kinds that the shop keeps in step with others, or clears by other means.
const FOLLOWING_KINDS: [u16; 4] =
    [ProductRating::KIND.number, ShippingReport::KIND.number, StockAlert::KIND.number, MediaFile::KIND.number];

/// The number of a kind, and an id. A SKU shares its id with its policy.
pub type ObjectKey = (u16, Uid);

#[derive(Clone, Copy, PartialEq, Eq)]
enum EventAuthor {
    Job,
    Undo,
    Timer,
    Other,
}

#[derive(Default)]
pub struct TouchedObject {
    pub is_created: bool,
    /// Log index and sub of the job's changes of the content or the terms, oldest first.
    pub writes: Vec<(u64, u32)>,
    /// Whether others have written it since. They may have restored the job's values.
    pub is_edited: bool,
    /// Whether the undo has written its content or its terms.
    pub is_reverted: bool,
    /// The price of the SKU in the last write of the undo, which may be one of its product.
    pub price_after_undo: Option<Money>,
    /// Whether the job has listed the SKU.
    pub was_unlisted: bool,
    pub stock: Vec<BookedUnits>,
}

/// The job's effect on the stock of a SKU at one location.
pub struct BookedUnits {
    pub location: LocationId,
    /// Without those that were taken back.
    pub units: i64,
    is_counted: bool,
    /// The sum of later imports and their undos.
    imported_units: i64,
}

impl BookedUnits {
    /// After a reduction, any raise counts as its correction, because adding both could oversell.
    fn is_corrected_by(&self, adjusted_units: i64) -> bool {
        adjusted_units == -self.units || (self.units < 0 && adjusted_units > 0)
    }

    /// Whether somebody has set the stock since, so that it no longer contains the job's mistake.
    /// `withheld_units` are those that the undos of later imports have yet to take back.
    pub fn is_superseded(&self, withheld_units: i64) -> bool {
        self.is_counted || self.imported_units != withheld_units
    }
}

/// What depends on an object that the job has created.
pub struct ObjectUses {
    pub kind: u16,
    /// A use that cannot end, such as an order.
    pub lasting: Option<ConflictReason>,
    /// The documents that have named it at some time.
    pub named_by: BTreeSet<Uid>,
}

#[derive(Default)]
pub struct Footprint {
    job_trace: u128,
    undo_trace: u128,
    /// Log index up to which the feed was read.
    after: u64,
    pub objects: BTreeMap<ObjectKey, TouchedObject>,
    pub created: BTreeMap<Uid, ObjectUses>,
    /// The last sale price that the job has written for each SKU, in minor units.
    pub sales: BTreeMap<SkuId, i64>,
    /// The codes of the price lists that later orders name.
    pub billed_lists: BTreeSet<String>,
}

impl Footprint {
    pub fn job_id(&self) -> Uid {
        Uid(self.job_trace)
    }

    /// Reads the feed up to the view. The first call begins before the job.
    pub fn catch_up(&mut self, view: &ReadView, job: &UndoneJob, pacer: &Pacer) -> ApiResult<()> {
        if self.after == 0 {
            self.after = view.index_at(view.time_returns()?.id_ms(job.document.id) - 1)?;
            self.job_trace = job.document.id.0;
            self.undo_trace = job.undo_trace().0;
        }
        if view.gap_after(self.after)?.is_some() {
            return Err(impossible("NOT_RECORDED", "a part of the history is lost: import a corrected file instead"));
        }
        loop {
            let items = view.feed(self.after, EVENTS_PER_READ)?;
            let Some(last) = items.last() else { return Ok(()) };
            for item in &items {
                self.add(view, item)?;
            }
            self.after = last.index;
            pacer.rest();
        }
    }

    /// Returns the objects in the order in which every leader undoes them.
    pub fn sequence(&self) -> Vec<ObjectKey> {
        let mut keys: Vec<ObjectKey> = self.objects.keys().copied().collect();
        keys.sort_unstable_by_key(|&(kind, id)| (LAST_KINDS.iter().position(|last| *last == kind), kind, Reverse(id)));
        keys
    }

    fn author_of(&self, item: &FeedItem) -> EventAuthor {
        match item.fact.origin.map(|origin| origin.actor) {
            Some(Actor::Timer) => EventAuthor::Timer,
            // A buyer can choose the trace of a request.
            Some(actor) if !actor.works_for_shop() => EventAuthor::Other,
            _ if item.fact.trace == self.job_trace => EventAuthor::Job,
            _ if item.fact.trace == self.undo_trace => EventAuthor::Undo,
            _ => EventAuthor::Other,
        }
    }

    fn add(&mut self, view: &ReadView, item: &FeedItem) -> ApiResult<()> {
        let author = self.author_of(item);
        match &item.fact.change {
            Change::Document(id, event) if id.0 == self.job_trace => check_traced(item, *id, event)?,
            Change::Document(id, event) if is_relevant(author, event.kind()) => {
                let is_undone_product = author == EventAuthor::Undo
                    && matches!(event.as_ref(), DocumentEvent::Written { kind, .. } if *kind == Product::KIND.number);
                if is_undone_product && changes_only_derived_fields(view, *id, item)? {
                    return Ok(());
                }

                let key = (event.kind(), *id);
                self.add_write(author, key, item, item.fact.version == 1);
                if let DocumentEvent::Written { body, .. } = event.as_ref() {
                    self.add_content(view, author, key, body)?;
                }
            }
            Change::Sku(id, event) => match event.movement() {
                Some(movement) => self.add_movement(author, *id, &movement),
                None => self.add_write(author, (SKU, id.0), item, matches!(event, SkuEvent::Created { .. })),
            },
            Change::Claim(_, ClaimEvent::Released { name, owner })
                if author == EventAuthor::Job && claim::parts(name).0 == UNLISTED_SKUS =>
            {
                self.objects.entry((SKU, *owner)).or_default().was_unlisted = true;
            }
            Change::Claim(_, ClaimEvent::Taken { name, owner })
                if author == EventAuthor::Other && claim::parts(name).0 == claim::SKU_CODES =>
            {
                self.add_use(*owner, ConflictReason::Changed);
            }
            Change::Account(id, _) if author == EventAuthor::Other => self.add_use(id.0, ConflictReason::InUse),
            Change::Order(_, event) => self.add_order(event),
            Change::Document(..) | Change::Claim(..) | Change::Account(..) | Change::Quota(..) => {}
        }
        Ok(())
    }

    fn add_write(&mut self, author: EventAuthor, key: ObjectKey, item: &FeedItem, is_creation: bool) {
        if author != EventAuthor::Job {
            if let Some(object) = self.objects.get_mut(&key) {
                object.is_edited |= author == EventAuthor::Other;
                object.is_reverted |= author == EventAuthor::Undo;
                if author == EventAuthor::Undo
                    && let Change::Sku(_, SkuEvent::Changed { terms }) = &item.fact.change
                {
                    object.price_after_undo = Some(terms.price);
                }
            }
            return;
        }

        let object = self.objects.entry(key).or_default();
        object.writes.push((item.index, item.sub));
        object.is_created |= is_creation;
        if is_creation && !SKU_PARTS.contains(&key.0) {
            self.created.insert(key.1, ObjectUses { kind: key.0, lasting: None, named_by: BTreeSet::new() });
        }
    }

    /// Notes the new objects that a document names.
    fn add_content(&mut self, view: &ReadView, author: EventAuthor, key: ObjectKey, body: &str) -> ApiResult<()> {
        let (kind, id) = key;
        if kind == PriceList::KIND.number && author == EventAuthor::Job {
            let list: PriceList = parse_body(id, body)?;
            if VariantSale::is_stored_in(&list.code) {
                self.sales.extend(list.prices.iter().map(|price| (price.sku_id, price.price_minor)));
            }
        }

        // The undo takes the job's objects out of these, or they share the fate of the SKU that they name.
        let follows = [PriceList::KIND.number, SafetyPolicy::KIND.number, SkuCost::KIND.number].contains(&kind);
        if self.created.is_empty() || self.objects.get(&key).is_some_and(|object| !object.is_created || follows) {
            return Ok(());
        }

        let mut named: Vec<Uid> =
            body.split(['"', '\'']).filter_map(|text| text.split_once('_')?.1.parse().ok()).collect();
        if kind == PastOrder::KIND.number && author == EventAuthor::Other {
            // Reports find the goods of a past order by their codes.
            for code in parse_body::<PastOrder>(id, body)?.lines.into_iter().filter_map(|line| line.sku_code) {
                named.extend(view.sku_by_code(&code)?.map(|sku| sku.id.0));
            }
        }
        if kind == SkuPolicy::KIND.number && !self.objects.contains_key(&key) {
            self.add_use(id, ConflictReason::Changed);
        }
        for other in named {
            // The order of a category skips products that are missing.
            if let Some(uses) = self.created.get_mut(&other)
                && (kind, uses.kind) != (Category::KIND.number, Product::KIND.number)
            {
                uses.named_by.insert(id);
            }
        }
        Ok(())
    }

    fn add_movement(&mut self, author: EventAuthor, sku: SkuId, movement: &StockMovement) {
        match movement.holder {
            Some(StockHolder::Order(_)) => self.add_use(sku.0, ConflictReason::Ordered),
            Some(_) => self.add_use(sku.0, ConflictReason::InUse),
            None => self.add_units(author, sku, movement),
        }
    }

    fn add_units(&mut self, author: EventAuthor, sku: SkuId, movement: &StockMovement) {
        let location = movement.location;
        if author == EventAuthor::Job {
            let stock = &mut self.objects.entry((SKU, sku.0)).or_default().stock;
            if stock.iter().all(|booked| booked.location != location) {
                stock.reserve_exact(1);
                stock.push(BookedUnits { location, units: 0, is_counted: false, imported_units: 0 });
            }
        }

        let Some(object) = self.objects.get_mut(&(SKU, sku.0)) else { return };
        let Some(booked) = object.stock.iter_mut().find(|booked| booked.location == location) else { return };
        match author {
            EventAuthor::Job | EventAuthor::Undo => booked.units += movement.effect().on_hand,
            _ if movement.kind == MoveKind::Counted => booked.is_counted = true,
            _ if [REASON, UNDO_REASON].contains(&movement.reason.as_str()) => {
                booked.imported_units += movement.effect().on_hand
            }
            _ if movement.kind == MoveKind::Adjusted && booked.is_corrected_by(movement.quantity) => {
                booked.is_counted = true
            }
            EventAuthor::Timer | EventAuthor::Other => {}
        }
    }

    fn add_order(&mut self, event: &OrderEvent) {
        let lines = match event {
            OrderEvent::Placed { account, lines, .. }
            | OrderEvent::PlacedWithPictures { account, lines, .. }
            | OrderEvent::PlacedWithParts { account, lines, .. } => {
                self.add_use(account.0, ConflictReason::Ordered);
                lines
            }
            OrderEvent::Edited { lines, .. } => lines,
            _ => return,
        };
        for line in lines.iter() {
            self.add_use(line.sku.0, ConflictReason::Ordered);
        }
        if let Some(bill) = Part::bill_in(event.parts()) {
            self.billed_lists.extend(bill.lines.iter().filter_map(|line| line.price_list.clone()));
        }
    }

    fn add_use(&mut self, id: Uid, reason: ConflictReason) {
        if let Some(uses) = self.created.get_mut(&id).filter(|uses| uses.lasting != Some(ConflictReason::Ordered)) {
            uses.lasting = Some(reason);
        }
    }
}

/// Whether a write of a document is undone, or can keep an object.
fn is_relevant(author: EventAuthor, kind: u16) -> bool {
    let Some(rules) = DocumentRules::find(kind) else { return false };
    let is_automatic = author == EventAuthor::Timer || rules.is_bookkeeping || FOLLOWING_KINDS.contains(&kind);
    // A new tax class or the definition of a field stays: anything may rely on it by now.
    let is_added_setting = author == EventAuthor::Job && rules.kind.read_permission == Permission::SettingsRead;
    !is_automatic && !is_added_setting && !JOB_KINDS.contains(&kind)
}

/// Taking a sale back also writes the matched categories of its product, whose own turn is still to come.
fn changes_only_derived_fields(view: &ReadView, product: Uid, item: &FeedItem) -> ApiResult<bool> {
    let [before, after] = contents_around(view, product, (item.index, item.sub))?;
    Ok(before == after)
}

/// The first report of a job shows whether its writes have its trace.
fn check_traced(item: &FeedItem, job: Uid, event: &DocumentEvent) -> ApiResult<()> {
    let is_first_report =
        matches!(event, DocumentEvent::Written { version: 2, event_type, .. } if !event_type.ends_with(".cancelled"));
    if is_first_report && item.fact.trace != job.0 {
        return Err(impossible("NOT_RECORDED", "it was made before release 0.9: import a corrected file instead"));
    }
    Ok(())
}
