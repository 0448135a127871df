//! Products and categories in the language of a buyer.

use std::sync::Arc;

use agora_domain::{
    Order, SkuId, Uid,
    catalogue::{Product, Translation, sku_name},
    order::Part,
    shop::{ShopLanguage, TranslatedNames},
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

    /// Returns an order with translated names and labels, only to show it. `None` if nothing can differ.
    ///
    /// # Errors
    /// Storage errors.
    pub fn translated_order(
        &self,
        order: &Order,
        language: ShopLanguage,
        names: &TranslatedNames,
    ) -> Result<Option<Order>> {
        let has_fields = order.fields().is_some();
        let has_names = !names.names.is_empty() && order.bill().is_some();
        if !has_fields && !has_names && !self.has_translations(language)? {
            return Ok(None);
        }
        let mut lines = order.lines.to_vec();
        for line in &mut lines {
            self.translate_name(line.sku, &mut line.name, language)?;
        }
        if !has_fields && !has_names && lines[..] == order.lines[..] {
            return Ok(None);
        }

        let mut shown = Order { lines: lines.into(), ..order.clone() };
        if let Some((_, Part::Fields(values))) = shown.parts.iter_mut().rfind(|(_, part)| part.as_fields().is_some()) {
            let fields = self.own_fields()?;
            Arc::make_mut(values).all_mut().for_each(|entry| entry.translate(&fields, language.tag()));
        }
        for (_, part) in shown.parts.iter_mut().filter(|_| has_names) {
            if let Part::Bill(bill) = part {
                names.translate_bill(Arc::make_mut(bill));
            }
        }
        Ok(Some(shown))
    }
}
