//! The address to which buyers send goods back.

use agora_domain::{content::ShopLook, document::DocumentBody, invoices::InvoiceSettings, shop::GeneralSettings};
use agora_storage::Result;

use super::ReadView;
use crate::rules::ShopRules;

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
        let look: ShopLook = self.content(ShopLook::KIND.only_id())?.unwrap_or_default();
        let contact = look.contact.address.map(|text| text.in_language(rules.languages.own).to_owned());
        let Some(address) = invoices.seller_address.or(contact) else { return Ok(String::new()) };

        let general: GeneralSettings = self.content(GeneralSettings::KIND.only_id())?.unwrap_or_default();
        Ok(match invoices.seller_name.or(general.name) {
            Some(name) if !address.contains(&name) => format!("{name}\n{address}"),
            _ => address,
        })
    }
}
