//! Queries for documents.
//!
//! Generic methods are compiled for each kind in each crate that calls them, so they leave reading
//! and decoding rows to methods that are not generic.

use std::sync::Arc;

use agora_domain::{
    AccountId, Claim, Document, Kind, Order, Sku, SkuId, Uid,
    annotation::{AnnotatedKind, Annotation},
    buyers::{Customer, Registration},
    catalogue::{Category, Handling, PRODUCT_OLD_SKUS, PRODUCT_OLD_SLUGS, PRODUCT_SKUS, Product},
    document::{
        DocumentBody, DocumentId, DocumentKind, DocumentList, ListKey, Stored,
        state::{UnreadableBody, parse_body},
    },
    id::PrefixedId,
    people::Credential,
    shop::ShopLanguage,
};
use agora_storage::{Error, Result};

use super::{PAGE_MAX, ReadView, RowPage};
use crate::{
    credentials,
    document_lists::{documents_between, documents_by_age},
    ids::claim_id,
};

impl ReadView {
    /// Returns a document by its id.
    ///
    /// # Errors
    /// Storage errors.
    pub fn document<T: DocumentBody>(&self, id: DocumentId<T>) -> Result<Option<Document>> {
        self.document_of_kind(T::KIND.number, id.uid())
    }

    /// # Errors
    /// Storage errors.
    pub fn document_of_kind(&self, kind: u16, id: Uid) -> Result<Option<Document>> {
        let document: Option<Document> = self.entity(Kind::Document, id.0)?;
        Ok(document.filter(|document| document.kind == kind))
    }

    /// Returns the content of a document, or `None` if there is none of this kind with this id.
    ///
    /// # Errors
    /// Storage errors, and a content that cannot be parsed.
    pub fn content<T: DocumentBody>(&self, id: Uid) -> Result<Option<T>> {
        let Some(body) = self.body_of(T::KIND.number, id)? else { return Ok(None) };
        match parse_body(id, &body) {
            Ok(content) => Ok(Some(content)),
            Err(error) => Err(corrupt(error)),
        }
    }

    /// Returns a document that is read in order to change it.
    pub fn stored<T: DocumentBody>(&self, id: Uid) -> Result<Option<Stored<T>>> {
        self.document_of_kind(T::KIND.number, id)?.as_ref().map(Stored::of).transpose().map_err(corrupt)
    }

    /// Returns a document like [`Self::stored`], or `initial` if it was never written.
    pub fn stored_or<T: DocumentBody>(&self, id: Uid, initial: impl FnOnce() -> T) -> Result<Stored<T>> {
        Ok(self.stored(id)?.unwrap_or_else(|| Stored::unwritten(id, initial())))
    }

    fn body_of(&self, kind: u16, id: Uid) -> Result<Option<Arc<str>>> {
        Ok(self.document_of_kind(kind, id)?.map(|document| document.body))
    }

    /// Returns the only document of a kind, or a page of those in [`ListKey::ALL`].
    ///
    /// # Errors
    /// Storage errors.
    pub fn page_of_kind(&self, kind: &DocumentKind, after: Option<Uid>, limit: usize) -> Result<RowPage<Document>> {
        match self.document_of_kind(kind.number, kind.only_id())? {
            Some(only) => Ok(RowPage { items: vec![only], more: false }),
            None => self.page_of_list(DocumentList { kind: kind.number, key: ListKey::ALL }, after, limit),
        }
    }

    /// Returns the present name of a customer, or `None` if there is no such account.
    ///
    /// # Errors
    /// Those of [`Self::content`].
    pub fn customer_name(&self, id: AccountId) -> Result<Option<String>> {
        match self.content::<Customer>(id.0)?.and_then(|customer| customer.name) {
            Some(name) => Ok(Some(name)),
            None => Ok(self.account(id)?.map(|account| account.name)),
        }
    }

    /// Returns the name of an order's buyer, which may be empty. All guests with an e-mail address share
    /// an account that is named after the first of them, so a guest has only the name in the order.
    ///
    /// # Errors
    /// Those of [`Self::content`].
    pub fn buyer_name(&self, order: &Order) -> Result<String> {
        if self.content::<Customer>(order.account.0)?.is_some_and(|buyer| buyer.is_guest()) {
            return Ok(order.address().map(|address| address.name.clone()).unwrap_or_default());
        }
        Ok(self.customer_name(order.account)?.unwrap_or_default())
    }

    /// Returns the name under which staff see an order: [`Self::buyer_name`], but never an empty one.
    ///
    /// # Errors
    /// Those of [`Self::content`].
    pub fn listed_buyer_name(&self, order: &Order) -> Result<Option<String>> {
        let name = self.buyer_name(order)?;
        if !name.is_empty() {
            return Ok(Some(name));
        }

        // Staff have chosen the account of a manual order. Only they or an erasure rename a guest.
        let buyer = self.content::<Customer>(order.account.0)?;
        let is_unnamed =
            order.manual_terms().is_none() && buyer.is_some_and(|one| one.is_guest() && one.name.is_none());
        if is_unnamed { Ok(Some(Customer::GUEST_NAME.to_owned())) } else { self.customer_name(order.account) }
    }

    /// Returns the language of an order's messages and invoices; `None` for the shop's own. Each checkout
    /// sets that of a guest, so an order keeps the one of its time, unless that version was archived.
    ///
    /// # Errors
    /// Those of [`Self::content`].
    pub fn buyer_language(&self, order: &Order) -> Result<Option<ShopLanguage>> {
        let Some(present) = self.content::<Customer>(order.account.0)? else { return Ok(None) };
        if !present.is_guest() {
            return Ok(present.language);
        }

        let at_checkout = self.known_as_of::<Customer>(order.account.0, order.steps[0].index)?;
        Ok(at_checkout.unwrap_or(present).language)
    }

    /// Returns whether a key or a session gives the same access as when its client was admitted.
    ///
    /// # Errors
    /// Those of [`Self::content`].
    pub fn accepts(&self, credential: Credential) -> Result<bool> {
        credentials::is_valid(credential, &|keyspace, key| self.view.get(keyspace, key))
    }

    /// Returns the id and the content of the newest document in a list.
    ///
    /// # Errors
    /// Those of [`Self::content`].
    pub fn latest<T: DocumentBody>(&self, key: ListKey) -> Result<Option<(Uid, T)>> {
        let Some(id) = self.document_ids::<T>(key, None, true).next().transpose()? else { return Ok(None) };
        Ok(self.content(id.uid())?.map(|content| (id.uid(), content)))
    }

    /// Returns the ids of some categories and of all above them, each once.
    ///
    /// # Errors
    /// Storage errors.
    pub fn with_ancestors(&self, categories: &[DocumentId<Category>]) -> Result<Vec<Uid>> {
        let mut all = Vec::new();
        for category in categories {
            let mut next = Some(category.uid());
            while let Some(id) = next.filter(|id| !all.contains(id)) {
                all.push(id);
                next = self.content::<Category>(id)?.and_then(|category| category.parent_id).map(PrefixedId::uid);
            }
        }
        Ok(all)
    }

    /// Returns the document with a code, see [`DocumentBody::code`].
    ///
    /// # Errors
    /// Storage errors.
    pub fn document_by_code<T: DocumentBody>(&self, code: &str) -> Result<Option<Document>> {
        self.document_with_code(&T::KIND, code)
    }

    /// Returns the account of the guests with an e-mail address, if one has checked out before.
    ///
    /// # Errors
    /// Storage errors.
    pub fn guest_with(&self, email: &str) -> Result<Option<AccountId>> {
        Ok(self.document_by_code::<Customer>(&Registration::Guest.code(email))?.map(|guest| AccountId(guest.id)))
    }

    /// Returns the object that has an external id.
    ///
    /// # Errors
    /// Storage errors.
    pub fn by_external_id(&self, kind: AnnotatedKind, external_id: &str) -> Result<Option<Uid>> {
        let claim: Option<Claim> = self.entity(Kind::Claim, claim_id(&kind.realm(), external_id).0.0)?;
        Ok(claim.map(|claim| claim.owner))
    }

    /// Returns the annotation that an object had after the log entry `index`.
    ///
    /// # Errors
    /// Those of [`Self::content`].
    pub fn annotation_as_of(&self, kind: AnnotatedKind, object: Uid, index: u64) -> Result<Option<Annotation>> {
        let id = kind.annotation_id(object);
        // Annotations are never removed, so most objects need no scan of the audit trail.
        if self.document_of_kind(Annotation::KIND.number, id)?.is_none() {
            return Ok(None);
        }
        self.content_as_of(id, index)
    }

    fn document_with_code(&self, kind: &DocumentKind, code: &str) -> Result<Option<Document>> {
        let claim: Option<Claim> = self.entity(Kind::Claim, claim_id(&kind.code_realm(), code).0.0)?;
        claim.map_or(Ok(None), |claim| self.document_of_kind(kind.number, claim.owner))
    }

    /// Returns the id of the product that once had a slug.
    ///
    /// # Errors
    /// Storage errors.
    pub fn product_by_old_slug(&self, slug: &str) -> Result<Option<DocumentId<Product>>> {
        let claim: Option<Claim> = self.entity(Kind::Claim, claim_id(PRODUCT_OLD_SLUGS, slug).0.0)?;
        Ok(claim.map(|claim| claim.owner.into()))
    }

    /// Returns the id of the product that a SKU belongs to.
    ///
    /// # Errors
    /// Storage errors.
    pub fn product_of(&self, sku: SkuId) -> Result<Option<DocumentId<Product>>> {
        let claim: Option<Claim> = self.entity(Kind::Claim, claim_id(PRODUCT_SKUS, &sku.to_string()).0.0)?;
        Ok(claim.map(|claim| claim.owner.into()))
    }

    /// Returns the last product from which a SKU was removed.
    ///
    /// # Errors
    /// Storage errors.
    pub fn former_product_of(&self, sku: SkuId) -> Result<Option<DocumentId<Product>>> {
        let claim: Option<Claim> = self.entity(Kind::Claim, claim_id(PRODUCT_OLD_SKUS, &sku.to_string()).0.0)?;
        Ok(claim.map(|claim| claim.owner.into()))
    }

    /// Returns the SKU of each variant.
    ///
    /// # Errors
    /// Storage errors.
    pub fn skus_of(&self, product: &Product) -> Result<Vec<Sku>> {
        let sku =
            |id: SkuId| self.sku(id)?.ok_or_else(|| Error::corrupt(format!("a product names {id}, which has no row")));
        product.variants.iter().map(|variant| sku(variant.sku_id)).collect()
    }

    /// Reads the whole product of a SKU.
    ///
    /// # Errors
    /// Storage errors.
    pub fn handling_of(&self, sku: SkuId) -> Result<Handling> {
        let product = self.product_with(sku)?;
        let variant = product.iter().flat_map(|(_, product)| &product.variants).find(|variant| variant.sku_id == sku);
        Ok(variant.map(|variant| variant.handling()).unwrap_or_default())
    }

    /// Returns the ids of the documents in a list after the document `after`, oldest or newest
    /// first. The caller must limit how many it reads.
    pub fn document_ids<T: DocumentBody>(
        &self,
        key: ListKey,
        after: Option<DocumentId<T>>,
        newest_first: bool,
    ) -> impl Iterator<Item = Result<DocumentId<T>>> + '_ {
        let list = DocumentList { kind: T::KIND.number, key };
        self.ids_in_list(list, after.map(PrefixedId::uid), newest_first).map(|id| id.map(DocumentId::from))
    }

    /// Returns ids like [`Self::document_ids`], for code that knows only the number of the kind.
    pub fn ids_in_list(
        &self,
        list: DocumentList,
        after: Option<Uid>,
        newest_first: bool,
    ) -> impl Iterator<Item = Result<Uid>> + '_ {
        let (returns, failure) = match self.time_returns() {
            Ok(returns) => (Some(returns), None),
            Err(error) => (None, Some(Err(error))),
        };
        let ids = returns.map(|returns| documents_by_age(self.view.as_ref(), list, after, newest_first, returns));
        failure.into_iter().chain(ids.into_iter().flatten())
    }

    /// Returns the ids of the documents in a list from the key `from` up to, but without, `to`. The
    /// caller must limit how many it reads.
    pub fn document_ids_between<T: DocumentBody>(
        &self,
        from: ListKey,
        to: ListKey,
    ) -> impl Iterator<Item = Result<Uid>> + '_ {
        documents_between(self.view.as_ref(), T::KIND.number, from, to)
    }

    /// Returns a page of the documents in a list, oldest first.
    ///
    /// # Errors
    /// Storage errors.
    pub fn documents<T: DocumentBody>(
        &self,
        key: ListKey,
        after: Option<Uid>,
        limit: usize,
    ) -> Result<RowPage<Document>> {
        self.page_of_list(DocumentList { kind: T::KIND.number, key }, after, limit)
    }

    fn page_of_list(&self, list: DocumentList, after: Option<Uid>, limit: usize) -> Result<RowPage<Document>> {
        let limit = limit.clamp(1, PAGE_MAX);
        let mut items = Vec::new();
        for id in self.ids_in_list(list, after, false) {
            if items.len() == limit {
                return Ok(RowPage { items, more: true });
            }
            let id = id?;
            let document = self.document_of_kind(list.kind, id)?;
            items.push(document.ok_or_else(|| Error::corrupt(format!("an index names {id}, which has no row")))?);
        }
        Ok(RowPage { items, more: false })
    }
}

fn corrupt(error: UnreadableBody) -> Error {
    Error::corrupt(error.to_string())
}
