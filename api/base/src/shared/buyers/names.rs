//! Shows names in the language of a buyer. Staff and programs get the originals.

use agora_actors::{Quote, ReadView};
use agora_domain::{Order, SkuId};

use super::language::buyer_language;
use crate::{endpoint::Call, response::problem::ApiResult};

impl Call {
    /// Takes the name of a shipping method, a promotion or a level, or the code of a tier.
    pub fn shown_name(&self, original: &str) -> ApiResult<String> {
        let rules = self.api.shop.rules()?;
        Ok(buyer_language(self)?.map_or(original, |language| rules.names_in(language).of(original)).to_owned())
    }

    pub fn shown_sku_name(&self, view: &ReadView, sku: SkuId, original: &str) -> ApiResult<String> {
        let mut name = original.to_owned();
        if let Some(language) = buyer_language(self)? {
            view.translate_name(sku, &mut name, language)?;
        }
        Ok(name)
    }

    /// Returns `None` if nothing differs.
    pub fn translated_order(&self, view: &ReadView, order: &Order) -> ApiResult<Option<Order>> {
        let Some(language) = buyer_language(self)? else { return Ok(None) };
        Ok(view.translated_order(order, language, self.api.shop.rules()?.names_in(language))?)
    }

    pub fn translate_orders(&self, view: &ReadView, orders: &mut [Order]) -> ApiResult<()> {
        for order in orders {
            if let Some(translated) = self.translated_order(view, order)? {
                *order = translated;
            }
        }
        Ok(())
    }

    pub fn translate_quote(&self, view: &ReadView, quote: &mut Quote) -> ApiResult<()> {
        let Some(language) = buyer_language(self)? else { return Ok(()) };
        let rules = self.api.shop.rules()?;
        for line in &mut quote.lines {
            view.translate_name(line.sku, &mut line.name, language)?;
        }
        for entry in quote.priced.fields.iter_mut().flatten() {
            entry.translate(&rules.fields, language.tag());
        }

        let names = rules.names_in(language);
        names.translate_bill(&mut quote.priced.bill);
        for name in quote.priced.rejected.iter_mut().filter_map(|rule| rule.name.as_mut()) {
            names.translate(name);
        }
        Ok(())
    }
}
