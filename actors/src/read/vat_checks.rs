//! The stored answers of VIES. An id is named in its encrypted form, so no key is needed here.

use agora_domain::{
    OrderId,
    buyers::VatCheck,
    document::DocumentBody,
    invoices::{InvoiceSettings, OrderBilling},
};
use agora_storage::Result;

use super::ReadView;

impl ReadView {
    /// Whether no VAT id of a buyer can remove a tax, because such an invoice needs the ids of both parties:
    /// Directive 2006/112/EC, article 226.
    ///
    /// # Errors
    /// Storage errors.
    pub fn seller_lacks_vat_id(&self) -> Result<bool> {
        let settings = self.content::<InvoiceSettings>(InvoiceSettings::KIND.only_id())?;
        Ok(settings.is_some_and(|settings| settings.enabled && settings.vat_id.is_none()))
    }

    pub(crate) fn latest_vat_check(&self, concealed_id: &str) -> Result<Option<VatCheck>> {
        if self.seller_lacks_vat_id()? {
            return Ok(None);
        }

        let document = self.document_by_code::<VatCheck>(&VatCheck::code_of(concealed_id))?;
        document.map_or(Ok(None), |document| self.content(document.id))
    }

    /// Returns [`VatCheck::country`] if the id counts as valid.
    ///
    /// # Errors
    /// Storage errors.
    pub fn verified_vat_country(&self, concealed_id: &str, now_ms: i64) -> Result<Option<String>> {
        Ok(self.latest_vat_check(concealed_id)?.filter(|check| check.is_valid_at(now_ms)).map(|check| check.country))
    }

    /// Returns the check of an order, unless its billing data has another id by now.
    ///
    /// # Errors
    /// Storage errors.
    pub fn order_vat_check(&self, order: OrderId) -> Result<Option<VatCheck>> {
        let Some(check) = self.content::<VatCheck>(VatCheck::id_of(order))? else { return Ok(None) };
        let present_id = self.content::<OrderBilling>(order.0)?.and_then(|billing| billing.details.vat_id);
        Ok((check.vat_id == present_id).then_some(check))
    }
}
