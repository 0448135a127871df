//! Connects the accounts with one e-mail address, or with one mailbox.

use agora_domain::{
    AccountId,
    buyers::{Customer, Registration},
    id::PrefixedId,
};
use agora_storage::Result;

use super::ReadView;

/// Maximum number of accounts with a tag, such as `eve+1@…`, that share the limits of one mailbox.
const TAGGED_ACCOUNTS_MAX: usize = 20;

/// Another account with a buyer's e-mail address or mailbox.
pub(crate) struct OtherAccount {
    pub(crate) id: AccountId,
    /// Whether a stranger can order with it although the buyer has registered: as a guest, or with a tag.
    pub(crate) is_unproven: bool,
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
        self.account_with(registration, &email)
    }

    /// Returns the accounts whose orders count towards a buyer's limits; `None` if the buyer's mailbox has
    /// too many older accounts with a tag.
    pub(crate) fn sharing_accounts(&self, buyer: AccountId) -> Result<Option<Vec<OtherAccount>>> {
        let mut accounts: Vec<OtherAccount> = self.other_account(buyer)?.into_iter().collect();
        let customer = self.content::<Customer>(buyer.0)?;
        if let Some((_, email)) = customer.and_then(|customer| customer.registration.zip(customer.email))
            && self.is_set_up()?
        {
            let (mailbox, mut tagged) = (Customer::mailbox(&email), Vec::new());
            for id in
                self.document_ids::<Customer>(Customer::tagged_like(&email), None, false).take(TAGGED_ACCOUNTS_MAX)
            {
                tagged.push(AccountId(PrefixedId::uid(id?)));
            }
            if mailbox != email {
                if tagged.len() == TAGGED_ACCOUNTS_MAX && !tagged.contains(&buyer) {
                    return Ok(None);
                }
                for registration in [Registration::Registered, Registration::Guest] {
                    accounts.extend(self.account_with(registration, &mailbox)?);
                }
            }
            tagged.retain(|id| *id != buyer && accounts.iter().all(|other| other.id != *id));
            accounts.extend(tagged.into_iter().map(|id| OtherAccount { id, is_unproven: true }));
        }
        Ok(Some(accounts))
    }

    fn account_with(&self, registration: Registration, email: &str) -> Result<Option<OtherAccount>> {
        let found = self.document_by_code::<Customer>(&registration.code(email))?;
        let is_unproven = registration == Registration::Guest;
        Ok(found.map(|document| OtherAccount { id: AccountId(document.id), is_unproven }))
    }
}
