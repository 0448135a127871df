//! The additions that share a parcel with their first order.

use agora_domain::{
    Order, Uid, fulfilment::Shipment, id::PrefixedId, order::PaymentMethod, sku::LocationId, stock::SkuPolicies,
};
use agora_storage::Result;

use super::ReadView;

impl ReadView {
    /// Returns the additions that can leave with an order, each with its location.
    ///
    /// # Errors
    /// Storage errors.
    pub fn additions_to_pack(&self, first: &Order, policies: &SkuPolicies) -> Result<Vec<(LocationId, Order)>> {
        let mut packed = Vec::new();
        for id in first.additions() {
            let Some(addition) = self.order(id)? else { continue };
            packed.extend(addition.packed_at(first, policies).map(|location| (location, addition)));
        }
        Ok(packed)
    }

    /// Returns the cash that carriers are to collect for the additions of an order.
    pub(crate) fn added_cash_minor(&self, first: &Order) -> Result<i64> {
        let mut minor = 0;
        for id in first.additions() {
            let addition = self.order(id)?.filter(|one| one.payment_method() == Some(PaymentMethod::CashOnDelivery));
            minor += addition.and_then(|one| one.amount_due()).map_or(0, |due| due.minor);
        }
        Ok(minor)
    }

    /// Returns the shipments that are packed with another one.
    ///
    /// # Errors
    /// Storage errors.
    pub fn shipments_inside(&self, outer: Uid) -> Result<Vec<Uid>> {
        self.document_ids::<Shipment>(Shipment::inside(outer), None, false).map(|id| id.map(PrefixedId::uid)).collect()
    }
}
