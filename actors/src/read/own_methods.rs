//! The payment methods that the shop has defined.

use agora_domain::{
    app::{App, AppCapability},
    document::ListKey,
    id::PrefixedId,
    order::PaymentMethod,
    payments::OwnPaymentMethod,
};
use agora_storage::Result;

use super::ReadView;

impl ReadView {
    /// Returns all, oldest first.
    ///
    /// # Errors
    /// Storage errors.
    pub fn own_methods(&self) -> Result<Vec<OwnPaymentMethod>> {
        let mut all = Vec::new();
        for id in self.document_ids::<OwnPaymentMethod>(ListKey::ALL, None, false) {
            all.extend(self.content::<OwnPaymentMethod>(id?.uid())?);
        }
        Ok(all)
    }

    /// Reads nothing for a built-in method.
    ///
    /// # Errors
    /// Storage errors.
    pub fn own_method(&self, method: PaymentMethod) -> Result<Option<OwnPaymentMethod>> {
        if !method.is_own() {
            return Ok(None);
        }
        self.document_by_code::<OwnPaymentMethod>(method.as_str())?.map_or(Ok(None), |found| self.content(found.id))
    }

    /// Whether an own method is defined, and its app, if it has one, takes new payments.
    ///
    /// # Errors
    /// Storage errors.
    pub fn is_own_method_usable(&self, method: PaymentMethod) -> Result<bool> {
        let Some(own) = self.own_method(method)? else { return Ok(false) };
        let Some(app) = own.app_id else { return Ok(true) };
        Ok(self.content::<App>(app.uid())?.is_some_and(|app| app.offers(AppCapability::Payments)))
    }
}
