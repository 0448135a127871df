//! The address to which buyers send goods back.

use agora_domain::{
    Order, Uid,
    content::LookText,
    country::Country,
    document::{DocumentBody, kind_numbers::SHOP_LOOK},
    invoices::InvoiceSettings,
    shop::GeneralSettings,
};
use agora_storage::{Error, Result};
use serde_json::Value;

use super::ReadView;
use crate::rules::ShopRules;

impl ShopRules {
    /// Adds the shop's country to its own address, if an order goes abroad.
    pub fn own_address_for(&self, order: &Order, address: String) -> String {
        let home = &self.pricing.set().trade.country;
        let is_abroad = !address.is_empty() && order.address().is_some_and(|to| to.country != *home);
        match Country::of(home).filter(|country| is_abroad && !address.to_uppercase().contains(country.name.as_str())) {
            Some(country) => format!("{address}\n{}", country.name),
            None => address,
        }
    }
}

impl ReadView {
    /// Returns the address for returns, or else one that buyers already know: the seller's on invoices, or
    /// the shop's contact. Empty if the shop has none of them.
    ///
    /// # Errors
    /// Storage errors.
    pub fn return_address(&self, rules: &ShopRules) -> Result<String> {
        let chosen = self.aftersale_settings()?.return_address;
        if !chosen.trim().is_empty() {
            return Ok(chosen);
        }

        let invoices: InvoiceSettings = self.content(InvoiceSettings::KIND.only_id())?.unwrap_or_default();
        let contact = self.contact_address()?.map(|text| text.in_language(rules.languages.own).to_owned());
        let Some(address) = invoices.seller_address.or(contact) else { return Ok(String::new()) };

        let general: GeneralSettings = self.content(GeneralSettings::KIND.only_id())?.unwrap_or_default();
        Ok(match invoices.seller_name.or(general.name) {
            Some(name) if !address.contains(&name) => format!("{name}\n{address}"),
            _ => address,
        })
    }

    /// Returns the address in the shop's look, whose type the API declares.
    fn contact_address(&self) -> Result<Option<LookText>> {
        let Some(look) = self.document_of_kind(SHOP_LOOK, Uid(SHOP_LOOK.into()))? else { return Ok(None) };
        let corrupt = |error: serde_json::Error| Error::corrupt(error.to_string());
        let look: Value = serde_json::from_str(&look.body).map_err(corrupt)?;
        serde_json::from_value(look["contact"]["address"].clone()).map_err(corrupt)
    }
}
