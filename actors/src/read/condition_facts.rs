//! The product and the customer that conditions see, now or when an order was placed.

use std::sync::Arc;

use agora_domain::{AccountId, SkuId, buyers::Customer, catalogue::Product, id::PrefixedId};
use agora_storage::Result;

use super::ReadView;
use crate::conditions::GoodsFacts;

impl ReadView {
    /// # Errors
    /// Storage errors.
    pub fn goods_facts(&self, sku: SkuId) -> Result<Arc<GoodsFacts>> {
        let Some((id, product)) = self.product_with(sku)? else { return Ok(GoodsFacts::without_product(sku)) };
        Ok(GoodsFacts::of_sku(sku, &product, self.categories_of(id, &product)?))
    }

    pub(crate) fn goods_as_of(&self, sku: SkuId, index: u64) -> Result<Arc<GoodsFacts>> {
        let product = self.product_of(sku)?.map_or(Ok(None), |id| self.known_as_of::<Product>(id.uid(), index))?;
        let Some(product) = product else { return self.goods_facts(sku) };
        Ok(GoodsFacts::of_sku(sku, &product, self.categories_as_of(sku, index)?))
    }

    /// Returns `None` for a guest, because anybody can order with a guest's e-mail address.
    pub(crate) fn proven_customer(&self, account: AccountId, index: Option<u64>) -> Result<Option<Customer>> {
        let customer = match index.map_or(Ok(None), |index| self.known_as_of::<Customer>(account.0, index))? {
            Some(earlier) => earlier,
            None => self.content(account.0)?.unwrap_or_else(|| Customer::of_account(account)),
        };
        Ok(Some(customer).filter(|customer| !customer.is_guest()))
    }
}
