//! Products and categories in the language of a buyer.

use agora_domain::{
    Order, SkuId, Uid,
    catalogue::{Product, Translation, sku_name},
    shop::ShopLanguage,
};
use agora_storage::Result;

use super::ReadView;

impl ReadView {
    /// Whether anything is translated into a language. If not, it reads no row.
    ///
    /// # Errors
    /// Storage errors.
    pub fn has_translations(&self, language: ShopLanguage) -> Result<bool> {
        Ok(self.document_ids::<Translation>(Translation::listed(language), None, false).next().transpose()?.is_some())
    }

    /// # Errors
    /// Storage errors.
    pub fn translation(&self, object: Uid, language: ShopLanguage) -> Result<Option<Translation>> {
        self.content(Translation::id_of(object, language))
    }

    /// Translates the name of a SKU, if it is the one that its product gives it now. Another name
    /// stays, so that an order never seems to contain other goods.
    ///
    /// # Errors
    /// Storage errors.
    pub fn translate_name(&self, sku: SkuId, name: &mut String, language: ShopLanguage) -> Result<()> {
        let Some((id, product)) = self.product_with(sku)? else { return Ok(()) };
        let Some(translation) = self.translation(id, language)? else { return Ok(()) };
        let Some(at) = product.variants.iter().position(|variant| variant.sku_id == sku) else { return Ok(()) };
        if *name == sku_name(&product.title, &product.variants[at].options) {
            let mut product = Product::clone(&product);
            translation.apply(&mut product);
            *name = sku_name(&product.title, &product.variants[at].options);
        }
        Ok(())
    }

    /// Returns an order with translated names, only to show it. `None` if no name differs.
    ///
    /// # Errors
    /// Storage errors.
    pub fn translated_order(&self, order: &Order, language: ShopLanguage) -> Result<Option<Order>> {
        if !self.has_translations(language)? {
            return Ok(None);
        }
        let mut lines = order.lines.to_vec();
        for line in &mut lines {
            self.translate_name(line.sku, &mut line.name, language)?;
        }
        Ok((lines[..] != order.lines[..]).then(|| Order { lines: lines.into(), ..order.clone() }))
    }
}
