//! Queries that read many entities: all of them, or the orders that match any condition.

use std::ops::{Bound, Range};

use agora_apply::schema;
use agora_domain::{
    Account, Change, Claim, ClaimEvent, Document, DocumentEvent, Entity, Kind, Order, OrderId, Sku, Uid,
    catalogue::{Category, PRODUCT_OLD_SLUGS, Product, Translation},
    claim,
    document::{DocumentBody, DocumentId, ListKey},
    fact::Fact,
};
use agora_storage::{Error, Keyspace, Result, key};

use super::{PAGE_MAX, ReadView, RowPage, SCAN_MAX};

/// An entity as the rows contain it.
#[derive(Clone, Debug, PartialEq)]
pub enum StoredEntity {
    Sku(Sku),
    Account(Account),
    Document(Document),
    Order(Order),
}

impl ReadView {
    /// Calls `visit` with every entity of [`Self::visit_catalogue`], and then of [`Self::visit_trade`].
    /// Takes about a second per 500,000 entities, so the caller must run on a thread of its own.
    ///
    /// # Errors
    /// Storage errors.
    pub fn visit_entities(&self, mut visit: impl FnMut(StoredEntity)) -> Result<()> {
        self.visit_catalogue(&mut visit)?;
        self.visit_trade(&mut visit)
    }

    /// Calls `visit` with every SKU, category and product, in this order of kinds, and within a kind
    /// by age. Reads no other rows.
    ///
    /// # Errors
    /// Storage errors.
    pub fn visit_catalogue(&self, visit: &mut dyn FnMut(StoredEntity)) -> Result<()> {
        self.visit(|sku| visit(StoredEntity::Sku(sku)))?;
        self.visit_listed::<Category>(visit)?;
        self.visit_listed::<Translation>(visit)?;
        self.visit_listed::<Product>(visit)
    }

    /// Calls `visit` with every account, document outside the catalogue and order, in this order of
    /// kinds, and within a kind by age.
    ///
    /// # Errors
    /// Storage errors.
    pub fn visit_trade(&self, visit: &mut dyn FnMut(StoredEntity)) -> Result<()> {
        self.visit(|account| visit(StoredEntity::Account(account)))?;
        self.visit(|document: Document| {
            if ![Category::KIND.number, Product::KIND.number, Translation::KIND.number].contains(&document.kind) {
                visit(StoredEntity::Document(document));
            }
        })?;
        self.visit(|order| visit(StoredEntity::Order(order)))
    }

    /// Returns the former slugs with their products. Reads all names that are taken, so the caller must
    /// run on a thread of its own.
    ///
    /// # Errors
    /// Storage errors.
    pub fn old_slugs(&self) -> Result<Vec<(String, DocumentId<Product>)>> {
        let mut slugs = Vec::new();
        self.visit(|taken: Claim| {
            if let (PRODUCT_OLD_SLUGS, slug) = claim::parts(&taken.name) {
                slugs.push((slug.to_owned(), DocumentId::from(taken.owner)));
            }
        })?;
        Ok(slugs)
    }

    /// Calls `visit` with a substitute for the last event of each document and claim, if that is lost.
    /// Reads all of them, so the caller must run on a thread of its own.
    ///
    /// # Errors
    /// Storage errors, and the first one of `visit`.
    pub fn visit_lost(&self, visit: &mut dyn FnMut(&Fact) -> Result<()>) -> Result<()> {
        if !self.has_lost(0..=u64::MAX)? {
            return Ok(());
        }
        let mut outcome: Result<()> = Ok(());
        let mut offer = |index: u64, version: u64, change: Change| {
            if outcome.is_ok() {
                let fact = Fact { trace: 0, origin: None, version, change, stock: None };
                outcome = self.has_lost(index..=index).and_then(|is_lost| if is_lost { visit(&fact) } else { Ok(()) });
            }
        };
        self.visit(|Document { kind, id, version, body, keys, due, index, .. }: Document| {
            let event = DocumentEvent::Written { kind, id, version, event_type: String::new(), body, keys, due };
            offer(index, version, Change::Document(id, Box::new(event)));
        })?;
        self.visit(|Claim { name, owner, index }: Claim| {
            let (realm, code) = claim::parts(&name);
            let id = claim::claim_id(realm, code);
            offer(index, 1, Change::Claim(id, ClaimEvent::Taken { name, owner }));
        })?;
        outcome
    }

    fn visit_listed<T: DocumentBody>(&self, visit: &mut dyn FnMut(StoredEntity)) -> Result<()> {
        for id in self.document_ids::<T>(ListKey::ALL, None, false) {
            if let Some(document) = self.document(id?)? {
                visit(StoredEntity::Document(document));
            }
        }
        Ok(())
    }

    fn visit<T: Entity>(&self, mut visit: impl FnMut(T)) -> Result<()> {
        let first = [T::KIND as u8];
        let end = key::prefix_end(&first).unwrap_or_default();
        for row in self.view.scan(Keyspace::Entity, Bound::Included(&first), Bound::Excluded(&end), false) {
            visit(schema::decode_entity(&row?.1)?.0);
        }
        Ok(())
    }

    /// Returns a page of the orders that match, sorted by id, and the cursor for the next page: the
    /// last order scanned. `ids` are the ids to search. At most 20,000 orders are scanned, so a page
    /// may have fewer items than requested although `more` is set.
    ///
    /// # Errors
    /// Storage errors.
    pub fn find_orders(
        &self,
        ids: Range<u128>,
        newest_first: bool,
        limit: usize,
        mut matches: impl FnMut(&Order) -> bool,
    ) -> Result<(RowPage<Order>, Option<OrderId>)> {
        self.scan_orders(ids, newest_first, limit, &mut matches)
    }

    fn scan_orders(
        &self,
        ids: Range<u128>,
        newest_first: bool,
        limit: usize,
        matches: &mut dyn FnMut(&Order) -> bool,
    ) -> Result<(RowPage<Order>, Option<OrderId>)> {
        let limit = limit.clamp(1, PAGE_MAX);
        let (from, to) = (schema::entity(Kind::Order, ids.start), schema::entity(Kind::Order, ids.end));
        let (mut items, mut last) = (Vec::new(), None);
        if ids.is_empty() {
            return Ok((RowPage { items, more: false }, last));
        }
        let rows = self.view.scan(Keyspace::Entity, Bound::Included(&from), Bound::Excluded(&to), newest_first);
        for (seen, row) in rows.enumerate() {
            if items.len() == limit || seen == SCAN_MAX {
                return Ok((RowPage { items, more: true }, last));
            }
            let (row_key, value) = row?;
            let id = schema::tail_id(&row_key).ok_or_else(|| Error::corrupt("an order's row without an id"))?;
            last = Some(OrderId(Uid(id)));
            let order: Order = schema::decode_entity(&value)?.0;
            if matches(&order) {
                items.push(order);
            }
        }
        Ok((RowPage { items, more: false }, last))
    }
}
