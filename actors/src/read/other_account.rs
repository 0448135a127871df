//! Connects the guest and the registered customer with one e-mail address.

use agora_domain::{
    AccountId,
    buyers::{Customer, Registration},
};
use agora_storage::Result;

use super::ReadView;

/// The other account with a buyer's e-mail address.
pub(crate) struct OtherAccount {
    pub(crate) id: AccountId,
    pub(crate) registration: Registration,
}

impl ReadView {
    pub(crate) fn other_account(&self, buyer: AccountId) -> Result<Option<OtherAccount>> {
        let customer = self.content::<Customer>(buyer.0)?;
        let Some((own, email)) = customer.and_then(|customer| customer.registration.zip(customer.email)) else {
            return Ok(None);
        };
        let registration = match own {
            Registration::Registered => Registration::Guest,
            Registration::Guest => Registration::Registered,
        };
        let found = self.document_by_code::<Customer>(&registration.code(&email))?;
        Ok(found.map(|document| OtherAccount { id: AccountId(document.id), registration }))
    }
}
