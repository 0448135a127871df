//! Queries for reviews: those that a product shows, and those that the buyer of an order can write.

use agora_domain::{
    Document, Order,
    buyers::Customer,
    catalogue::Product,
    document::{DocumentBody, DocumentId},
    reviews::{ProductRating, Review, ReviewSettings},
    shop::CheckoutSettings,
};
use agora_storage::Result;

use super::ReadView;

impl ReadView {
    /// # Errors
    /// Storage errors.
    pub fn review_settings(&self) -> Result<ReviewSettings> {
        Ok(self.content(ReviewSettings::KIND.only_id())?.unwrap_or_default())
    }

    fn are_reviewers_limited(&self) -> Result<bool> {
        let settings = self.content::<CheckoutSettings>(CheckoutSettings::KIND.only_id())?;
        Ok(settings.is_some_and(|settings| settings.reviewers_limited))
    }

    /// Returns `None` for a product without published reviews.
    ///
    /// # Errors
    /// Storage errors.
    pub fn rating_of(&self, product: DocumentId<Product>) -> Result<Option<ProductRating>> {
        Ok(self.content::<ProductRating>(ProductRating::id_of(product))?.filter(|rating| rating.count() > 0))
    }

    /// Returns the products of [`Order::reviewable_skus`], each once.
    ///
    /// # Errors
    /// Storage errors.
    pub fn reviewable_products(&self, order: &Order) -> Result<Vec<DocumentId<Product>>> {
        let is_accepted = order.is_paid() || order.last_delivery_ms().is_some();
        if !is_accepted && self.are_reviewers_limited()? {
            return Ok(Vec::new());
        }

        let mut products = Vec::new();
        for sku in order.reviewable_skus() {
            let product = self.product_of(sku)?.or(self.former_product_of(sku)?);
            let new = product.filter(|product| !products.contains(product));
            products.extend(new);
        }
        Ok(products)
    }

    /// Returns the review of a product by the buyer of an order. It may belong to another order, or to
    /// another account with the same mailbox.
    ///
    /// # Errors
    /// Storage errors.
    pub fn review_by_buyer(&self, order: &Order, product: DocumentId<Product>) -> Result<Option<Document>> {
        let review_by = |account| self.document_by_code::<Review>(&Review::code_of(account, product));
        let own = review_by(order.account)?;
        if own.is_some() || !self.are_reviewers_limited()? {
            return Ok(own);
        }

        let buyer = self.content::<Customer>(order.account.0)?;
        let Some((registration, email)) = buyer.and_then(|buyer| buyer.registration.zip(buyer.email)) else {
            return Ok(None);
        };
        let has_reviewed = |account| Ok(review_by(account)?.is_some());
        let others = self.sharing_accounts(order.account, registration, &email, has_reviewed)?;
        others.into_iter().find_map(|other| review_by(other.id).transpose()).transpose()
    }

    /// Whether the buyer can review a product of an order now, and has not done so yet.
    ///
    /// # Errors
    /// Storage errors.
    pub fn awaits_review(&self, order: &Order, now_ms: i64) -> Result<bool> {
        if self.review_settings()?.is_open(order, now_ms) {
            for product in self.reviewable_products(order)? {
                if self.review_by_buyer(order, product)?.is_none() {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }
}
