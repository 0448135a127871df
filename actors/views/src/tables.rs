//! All tables as one view, so that they are always at the same log index.

use std::{mem, panic::resume_unwind, path::Path, sync::mpsc, thread, time::Instant};

use agora_actors::{FeedItem, OrderFilter, ReadView, StoredEntity, read::PAGE_MAX};
use agora_domain::{
    AccountEvent, AccountId, AccountKind, Change, DocumentEvent, Money, OrderEvent, OrderId, SkuEvent, SkuId, Uid,
    buyers::Customer,
    catalogue::{Category, Product, Translation},
    document::{DocumentBody, ListKey},
    id::PrefixedId,
    order::Part,
    payments::Refund,
    privacy::{Erasure, Redaction},
    shop::OrderNumbering,
};
use agora_storage::{Error, Result, codec};

use crate::{
    contacts::ContactQuery,
    customers::{CustomerEntry, CustomerTable, CustomerText},
    listings::StateStamp,
    order_numbers::{NumberHash, OrderNumbers},
    orders::{NumberPart, OrderEntry, OrderTable, OrderText},
    paged::{ALL_IDS, SharedPages},
    products::ProductTable,
    skus::{LOW_STOCK_UNITS, SkuEntry, SkuTable},
    text::folded,
    view::FeedView,
    word_index::{IN_DESCRIPTION, TermBatch},
};

/// SKUs, products, customers and orders at one log index.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct ShopTables {
    pub skus: SkuTable,
    pub products: ProductTable,
    pub customers: CustomerTable,
    pub orders: OrderTable,
    numbers: OrderNumbers,
    numbering: OrderNumbering,
}

/// Numbers of the kinds of documents in the tables.
const PRODUCTS: u16 = Product::KIND.number;
const CUSTOMERS: u16 = Customer::KIND.number;
const CATEGORIES: u16 = Category::KIND.number;
const NUMBERING: u16 = OrderNumbering::KIND.number;
const TRANSLATIONS: u16 = Translation::KIND.number;
const ERASURES: u16 = Erasure::KIND.number;
const REDACTION: u16 = Redaction::KIND.number;
/// Maximum number of customers, and of SKUs, that a search text for orders stands for.
const TEXT_MATCHES_MAX: usize = 10_000;
/// Number of descriptions that are passed together to the thread that indexes them.
const DESCRIPTIONS_PER_CHUNK: usize = 256;
/// Maximum number of such chunks that wait for it.
const WAITING_CHUNKS_MAX: usize = 8;

impl ShopTables {
    /// Returns what a search text stands for in orders themselves: a part of their number, a number of
    /// one of their documents and, with `has_names`, their recipient.
    pub fn own_order_text(&self, text: &str, has_names: bool, has_postal_codes: bool) -> OrderText {
        OrderText {
            number: NumberPart::parse(text),
            counts: self.numbering.counts_in(text),
            recipient: has_names.then(|| ContactQuery::new(text, has_postal_codes)),
            tracking_no: NumberHash::of(text),
            orders: self.numbers.orders(text),
            ..OrderText::default()
        }
    }

    /// Returns what a search text for orders stands for: [`Self::own_order_text`], the id of a customer
    /// or, with `has_names`, who the customer is, and a part of the code or the name of SKUs.
    pub fn order_text(&self, text: &str, has_names: bool, has_postal_codes: bool) -> OrderText {
        let account = AccountId::parse_prefixed(text.trim()).ok();
        let (folded, contact) = (folded(text), ContactQuery::new(text, has_postal_codes));
        let customers = self.customers.select(|id, customer| customer.is_named_by(&contact).then_some(id));
        let mut accounts: Vec<AccountId> =
            customers.take(if has_names { TEXT_MATCHES_MAX } else { 0 }).chain(account).collect();
        accounts.sort_unstable();
        let skus = self.skus.select(|id, sku| sku.contains(&folded).then_some(id));
        let variants = self.products.find(text, TEXT_MATCHES_MAX).flat_map(|product| &product.variants);
        let mut skus: Vec<SkuId> = skus.chain(variants.map(|variant| variant.sku)).take(TEXT_MATCHES_MAX).collect();
        skus.sort_unstable();
        OrderText { accounts, skus, ..self.own_order_text(text, has_names, has_postal_codes) }
    }

    /// Returns what a search text for customers stands for. They are also found by the recipients of
    /// their orders and, with `has_numbers`, by the numbers of these.
    pub fn customer_text(&self, text: &str, has_numbers: bool, has_postal_codes: bool) -> CustomerText {
        let contact = ContactQuery::new(text, has_postal_codes);
        let numbers = if has_numbers { self.own_order_text(text, false, false) } else { OrderText::default() };
        let of_orders = OrderText { recipient: Some(contact.clone()), ..numbers };
        let buyers = self.orders.select(ALL_IDS, |order| of_orders.matches(order).then_some(order.account));
        let given = AccountId::parse_prefixed(text.trim()).ok();
        let mut accounts: Vec<AccountId> = buyers.take(TEXT_MATCHES_MAX).chain(given).collect();
        accounts.sort_unstable();
        CustomerText { contact, accounts }
    }

    /// Whether a SKU is counted, and only a few units are available.
    pub fn is_low(&self, id: SkuId, sku: &SkuEntry) -> bool {
        sku.available_units() <= LOW_STOCK_UNITS
            && self.products.of_sku(id).is_none_or(|(_, variant)| !variant.handling.is_uncounted)
    }

    pub fn low_count(&self) -> usize {
        let variants = self.products.iter().flat_map(|product| &product.variants);
        let uncounted =
            variants.filter(|variant| variant.handling.is_uncounted).filter_map(|variant| self.skus.get(variant.sku));
        let exempt = uncounted.filter(|sku| sku.available_units() <= LOW_STOCK_UNITS).count();
        self.skus.count_with_few_units().saturating_sub(exempt)
    }

    fn change_sku(&mut self, id: SkuId, event: &SkuEvent, item: &FeedItem) {
        let [before, after] = self.skus.fold(id, event, item);
        if matches!(event, SkuEvent::Created { .. } | SkuEvent::Changed { .. }) {
            self.products.change_terms(id, &self.skus);
        } else {
            self.products.change_stock(id, before, after);
        }
    }

    fn write_document(&mut self, kind: u16, id: Uid, body: &str, index: u64) {
        match kind {
            PRODUCTS => self.products.write(id, body, index, &self.skus),
            CUSTOMERS => self.customers.write(id, body),
            CATEGORIES => self.products.write_category(id, body),
            NUMBERING => self.numbering = OrderNumbering::parse(body).unwrap_or_default(),
            TRANSLATIONS => self.products.translations.write(id, body),
            _ => self.numbers.write(kind, id, body),
        }
    }

    fn delete_document(&mut self, kind: u16, id: Uid) {
        match kind {
            PRODUCTS => self.products.delete(id),
            CATEGORIES => self.products.delete_category(id),
            TRANSLATIONS => self.products.translations.delete(id),
            _ => self.numbers.delete(kind, id),
        }
    }

    /// Reads the products from their file, and later changes from the rows.
    fn open_products(&mut self, dir: &Path, rows: &ReadView) -> Result<()> {
        let saved = self.products.saved.get_mut().take();
        let saved = saved.ok_or_else(|| Error::Missing("it is outdated, or was not written".to_owned()))?;
        self.products = ProductTable::open(dir, &saved, &self.skus)?;

        for (kind, id) in saved.changed {
            match rows.document_of_kind(kind, id)? {
                Some(document) => self.load(StoredEntity::Document(document)),
                None => self.delete_document(kind, id),
            }
        }
        Ok(())
    }

    fn place(&mut self, entry: OrderEntry, placed_ms: i64) {
        self.customers.change(entry.account, |customer| {
            customer.last_order_ms = customer.last_order_ms.max(Some(placed_ms));
            count_order(customer, &entry, 1);
        });
        self.orders.insert(entry);
    }

    fn change_order(&mut self, id: OrderId, event: &OrderEvent, item: &FeedItem, rows: &ReadView) -> Result<()> {
        let read =
            || rows.order(id).map(|order| order.map(|order| order.at_version(item.fact.version.saturating_sub(1))));
        if let Some([before, after]) = self.orders.change(id, event, item.time_ms, read)? {
            self.customers.change(after.account, |customer| {
                count_order(customer, &before, -1);
                count_order(customer, &after, 1);
            });
        }
        Ok(())
    }

    fn redact_orders(&mut self, record: &str, rows: &ReadView) -> Result<()> {
        let ids = Redaction::parse(record).unwrap_or_default().order_ids;
        for id in ids.iter().filter_map(|id| OrderId::parse_prefixed(id).ok()) {
            if let Some(order) = rows.order(id)? {
                self.orders.replace_texts(OrderEntry::from(&order));
            }
        }
        Ok(())
    }

    /// Reads the refunds of an erased customer again. Their typed references change without an event.
    fn redact_refunds(&mut self, erasure: &str, rows: &ReadView) -> Result<()> {
        let Ok(erasure) = Erasure::parse(erasure) else { return Ok(()) };
        let (filter, mut after) = (OrderFilter { account: Some(erasure.customer_id), status: None }, None);
        loop {
            let (page, last) = rows.orders(filter, after, false, PAGE_MAX)?;
            for order in &page.items {
                visit_listed::<Refund>(rows, Refund::of_order(order.id), &mut |refund| self.load(refund))?;
            }
            if !page.more {
                return Ok(());
            }
            after = last;
        }
    }

    /// Descriptions have most of the words, so a second thread indexes them.
    fn load_described(&mut self, source: EntitySource<'_>) -> Result<()> {
        let (sender, receiver) = mpsc::sync_channel::<Vec<(u32, String)>>(WAITING_CHUNKS_MAX);
        let indexer = thread::Builder::new().name("agora-words".to_owned()).spawn(move || {
            let mut terms = TermBatch::default();
            for (row, description) in receiver.into_iter().flatten() {
                terms.add_text(row, &description, IN_DESCRIPTION);
            }
            terms
        });
        let indexer = indexer.map_err(Error::io("the thread that indexes descriptions"))?;
        let mut chunk = Vec::new();
        source(&mut |entity| match entity {
            StoredEntity::Document(product) if product.kind == PRODUCTS => {
                chunk.extend(self.products.write_undescribed(product.id, &product.body, product.index, &self.skus));
                if chunk.len() == DESCRIPTIONS_PER_CHUNK {
                    // Sending fails only after a panic, which `join` reports.
                    let _ = sender.send(mem::take(&mut chunk));
                }
            }
            other => self.load(other),
        })?;
        let _ = sender.send(chunk);
        drop(sender);
        self.products.add_descriptions(indexer.join().unwrap_or_else(|panic| resume_unwind(panic)));
        Ok(())
    }
}

/// Passes entities to its argument.
type EntitySource<'a> = &'a dyn Fn(&mut dyn FnMut(StoredEntity)) -> Result<()>;

fn visit_listed<T: DocumentBody>(rows: &ReadView, list: ListKey, visit: &mut dyn FnMut(StoredEntity)) -> Result<()> {
    for id in rows.document_ids::<T>(list, None, false) {
        if let Some(document) = rows.document(id?)? {
            visit(StoredEntity::Document(document));
        }
    }
    Ok(())
}

/// Adds an order to the figures of its customer if `sign` is 1, and removes it if it is -1.
fn count_order(customer: &mut CustomerEntry, order: &OrderEntry, sign: i64) {
    if order.is_cancelled() {
        return;
    }
    if !order.is_replacement {
        customer.orders = customer.orders.saturating_add_signed(sign);
    }
    if order.was_paid {
        customer.spend(Money::new(order.net_minor.saturating_mul(sign), order.currency));
    }
}

impl FeedView for ShopTables {
    fn load(&mut self, entity: StoredEntity) {
        match entity {
            StoredEntity::Sku(sku) => self.skus.load(&sku),
            StoredEntity::Account(account) => self.customers.load(&account),
            StoredEntity::Order(order) => self.place(OrderEntry::from(&order), order.created_ms()),
            StoredEntity::Document(document) => {
                self.write_document(document.kind, document.id, &document.body, document.index);
            }
        }
    }

    fn load_catalogue(&mut self, rows: &ReadView) -> Result<()> {
        self.load_described(&|visit| rows.visit_catalogue(visit))
    }

    fn paged_tables(&self) -> Vec<SharedPages> {
        let tables =
            [&self.skus.skus.pages, &self.customers.customers.pages, &self.orders.orders.pages, &self.numbers.0.pages];
        tables.into_iter().cloned().collect()
    }

    fn save_copies(&self, dir: &Path) {
        self.products.save(dir);
    }

    fn take_save_request(&self) -> bool {
        self.products.take_save_request(Instant::now())
    }

    fn summary(&self) -> Vec<u8> {
        codec::encode(&(&self.orders.tally, &self.numbering, &*self.products.saved.lock()))
    }

    fn load_summary(&mut self, summary: &[u8]) -> Result<()> {
        (self.orders.tally, self.numbering, *self.products.saved.get_mut()) = codec::decode(summary)?;
        Ok(())
    }

    fn load_unsaved(&mut self, dir: &Path, rows: &ReadView) -> Result<()> {
        let Err(reason) = self.open_products(dir, rows) else { return Ok(()) };
        tracing::info!(%reason, "file of the products not usable; reading them from the rows");

        self.products = ProductTable::default();
        self.load_described(&|visit| {
            visit_listed::<Category>(rows, ListKey::ALL, visit)?;
            visit_listed::<Translation>(rows, ListKey::ALL, visit)?;
            visit_listed::<Product>(rows, ListKey::ALL, visit)
        })
    }

    /// A visitor must not wait for the search of the storefront.
    fn is_kept(rows: &ReadView) -> bool {
        rows.document_ids::<Product>(ListKey::ALL, None, false).next().is_some()
    }

    fn fold(&mut self, item: &FeedItem, rows: &ReadView) -> Result<()> {
        if let Change::Document(id, event) = &item.fact.change
            && [PRODUCTS, CATEGORIES, TRANSLATIONS].contains(&event.kind())
        {
            self.products.stamp = StateStamp::default();
            self.products.note_change(event.kind(), *id, Instant::now());
        }
        match &item.fact.change {
            Change::Sku(id, event) => self.change_sku(*id, event, item),
            Change::Account(_, AccountEvent::Created { kind: AccountKind::GiftCard, .. }) => {}
            Change::Account(id, AccountEvent::Created { kind, name, .. }) => self.customers.create(*id, *kind, name),
            Change::Order(id, event) => match event {
                OrderEvent::Placed { account, lines, total, .. }
                | OrderEvent::PlacedWithPictures { account, lines, total, .. }
                | OrderEvent::PlacedWithParts { account, lines, total, .. } => {
                    let bill = Part::bill_in(event.parts());
                    let is_replacement = event.parts().iter().any(|part| matches!(part, Part::Replaces(_)));
                    let entry = OrderEntry {
                        is_replacement,
                        updated_ms: item.time_ms,
                        ..OrderEntry::placed(*id, *account, *total, lines, bill)
                    };
                    let entry = event.parts().iter().fold(entry, OrderEntry::with_delivery);
                    self.place(entry.with_savings(event.parts()), item.time_ms);
                }
                _ => self.change_order(*id, event, item, rows)?,
            },
            Change::Document(id, event) => match event.as_ref() {
                DocumentEvent::Written { kind: REDACTION, body, .. } => self.redact_orders(body, rows)?,
                DocumentEvent::Written { kind: ERASURES, body, .. } => self.redact_refunds(body, rows)?,
                DocumentEvent::Written { kind, body, .. } => self.write_document(*kind, *id, body, item.index),
                DocumentEvent::Removed { kind, .. } => self.delete_document(*kind, *id),
            },
            Change::Quota(id, _) => self.products.outdate_dependents(*id),
            Change::Account(..) | Change::Claim(..) => {}
        }
        Ok(())
    }
}
