//! Queries for reviews: those that a product shows, and those that the buyer of an order can write.

use agora_domain::{
    Document, Order,
    catalogue::Product,
    document::{DocumentBody, DocumentId},
    reviews::{ProductRating, Review, ReviewSettings},
};
use agora_storage::Result;

use super::ReadView;

impl ReadView {
    /// # Errors
    /// Storage errors.
    pub fn review_settings(&self) -> Result<ReviewSettings> {
        Ok(self.content(ReviewSettings::KIND.only_id())?.unwrap_or_default())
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
        let mut products = Vec::new();
        for sku in order.reviewable_skus() {
            let product = self.product_of(sku)?.or(self.former_product_of(sku)?);
            let new = product.filter(|product| !products.contains(product));
            products.extend(new);
        }
        Ok(products)
    }

    /// Returns the review of a product by the buyer of an order. It may belong to another order.
    ///
    /// # Errors
    /// Storage errors.
    pub fn review_by_buyer(&self, order: &Order, product: DocumentId<Product>) -> Result<Option<Document>> {
        self.document_by_code::<Review>(&Review::code_of(order.account, product))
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
