//! A new order in one struct, and the commands that carry it.
//!
//! Invariant: a purchase always gets the same command and fingerprint, because nodes of earlier
//! releases read the one and have stored the other. So it gets the oldest command that can express
//! it, and a part that is newer than [`Purchase`] adds its wrapper only if it is present.

use std::sync::Arc;

use agora_api_base::{
    documents::json_text,
    endpoint::Call,
    response::problem::ApiResult,
    shared::{billing::concealed, vat_checks::verify_for_order},
    state::ApiState,
};
use agora_domain::{
    Command, KeyRef, Uid,
    buyers::{BuyerRequest, NewGuest},
    invoices::BillingDetails,
    pricing::ManualTerms,
    purchase::{NamedAgent, Purchase, PurchaseRequest},
};

/// Everything that the leader receives about one new order.
pub struct WholePurchase {
    /// With the values of own fields in its `extras`.
    pub purchase: Purchase,
    /// Not yet encrypted.
    pub billing: Option<BillingDetails>,
    pub origin: PurchaseOrigin,
}

pub enum PurchaseOrigin {
    /// The request lists the items.
    Plain { reservation: Option<Uid>, seller: Option<Uid> },
    /// Staff have agreed the terms with the buyer.
    Manual { terms: Arc<ManualTerms>, seller: Option<Uid> },
    /// The order closes this version of a cart, and creates the account of `new_guest`.
    Cart { id: Uid, version: u64, new_guest: Option<NewGuest> },
}

impl WholePurchase {
    /// Call it before the write, because the leader reads the stored result to decide the tax.
    pub async fn verify_vat_id(&self, call: &Call) {
        if let Some(vat_id) = self.billing.as_ref().and_then(|billing| billing.vat_id.as_deref()) {
            verify_for_order(call, vat_id).await;
        }
    }

    pub fn into_command(self, api: &ApiState) -> Command {
        let Self { mut purchase, billing, origin } = self;
        let extras = purchase.extras.take();
        let command = origin.into_command(purchase).extended(&[extras]);

        match billing {
            Some(details) => Command::Billed { command: Box::new(command), details: Box::new(concealed(api, details)) },
            None => command,
        }
    }

    /// Returns the idempotency key of a checkout that has requested this. The command has no field
    /// for the guest's `email`, so the fingerprint has it in the note.
    pub fn into_checkout_key(mut self, call: &Call, email: Option<&str>) -> ApiResult<KeyRef> {
        self.purchase.note = json_text(&(&self.purchase.note, email));
        call.key(&self.into_command(&call.api))
    }
}

impl PurchaseOrigin {
    fn into_command(self, purchase: Purchase) -> Command {
        match self {
            Self::Plain { reservation: None, seller: None } => Command::place(purchase),
            Self::Plain { reservation: Some(reservation), seller: None } => {
                Command::Purchase(PurchaseRequest::PlaceReserved { reservation, purchase: Box::new(purchase) })
            }
            Self::Plain { reservation, seller: Some(seller) } => {
                let agent = NamedAgent::Seller(seller);
                Command::Purchase(PurchaseRequest::PlaceWithAgent { purchase: Box::new(purchase), agent, reservation })
            }
            Self::Manual { terms, seller } => {
                Command::Purchase(PurchaseRequest::PlaceManual { purchase: Box::new(purchase), terms, seller })
            }
            Self::Cart { id, version, new_guest: None } => {
                Command::Buyer(BuyerRequest::CheckOut { cart: id, version, purchase: Box::new(purchase) })
            }
            Self::Cart { id, version, new_guest: Some(guest) } => Command::Buyer(BuyerRequest::CheckOutAsNewGuest {
                cart: id,
                version,
                purchase: Box::new(purchase),
                guest: Box::new(guest),
            }),
        }
    }
}
