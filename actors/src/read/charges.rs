//! What an order charges for. Only the documents of its refunds tell which of them are lost disputes.

use agora_domain::{
    Order, Uid,
    invoices::InvoiceLine,
    payments::{Refund, RefundCause},
};
use agora_storage::Result;

use super::ReadView;

impl ReadView {
    /// Returns the ids of the refunds that lost disputes have given an order, also of undone ones.
    ///
    /// # Errors
    /// Storage errors.
    pub fn chargebacks(&self, order: &Order) -> Result<Vec<Uid>> {
        let mut ids = Vec::new();
        for refund in order.parts.iter().filter_map(|(_, part)| part.as_refund()) {
            if self.content::<Refund>(refund.id)?.is_some_and(|stored| stored.cause == RefundCause::Chargeback) {
                ids.push(refund.id);
            }
        }
        Ok(ids)
    }

    /// # Errors
    /// Storage errors.
    pub fn charges(&self, order: &Order) -> Result<Vec<InvoiceLine>> {
        Ok(order.charges(&self.chargebacks(order)?))
    }
}
