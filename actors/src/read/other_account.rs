//! Connects the accounts with one e-mail address, or with one mailbox.

use std::collections::BTreeSet;

use agora_domain::{
    AccountId,
    buyers::{Customer, Registration},
    id::PrefixedId,
};
use agora_storage::Result;

use super::ReadView;

/// Maximum number of accounts with a tag, such as `eve+1@…`, whose uses of a limit are added up.
const TAGGED_USERS_MAX: usize = 20;
/// Maximum number of a mailbox's newest accounts with a tag that are checked for a use. Anybody can
/// create more, so their number must not count against the buyer.
const TAGGED_ACCOUNTS_MAX: usize = 200;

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
        self.counterpart(own, &email)
    }

    /// Returns the registered customer for a guest's e-mail address, and the guest for a customer's.
    pub(crate) fn counterpart(&self, own: Registration, email: &str) -> Result<Option<OtherAccount>> {
        let registration = match own {
            Registration::Registered => Registration::Guest,
            Registration::Guest => Registration::Registered,
        };
        self.account_with(registration, email)
    }

    /// Returns the guest or the registered customer with the same e-mail address, and the guests of a
    /// customer's former addresses.
    ///
    /// # Errors
    /// Storage errors.
    pub fn related_accounts(&self, account: AccountId) -> Result<BTreeSet<AccountId>> {
        let former = self.content::<Customer>(account.0)?.map(|customer| customer.former_guests).unwrap_or_default();
        let present = self.other_account(account)?.map(|other| other.id);
        Ok(former.iter().map(|guest| guest.account_id).chain(present).collect())
    }

    /// Returns the accounts whose orders count towards a buyer's limit. Those with a tag are left out
    /// unless they have used it.
    pub(crate) fn sharing_accounts(
        &self,
        buyer: AccountId,
        own: Registration,
        email: &str,
        has_used: impl Fn(AccountId) -> Result<bool>,
    ) -> Result<Vec<OtherAccount>> {
        let mut accounts: Vec<OtherAccount> = self.counterpart(own, email)?.into_iter().collect();
        if self.is_set_up()? {
            let mailbox = Customer::mailbox(email);
            if mailbox != email {
                for registration in [Registration::Registered, Registration::Guest] {
                    accounts.extend(self.account_with(registration, &mailbox)?);
                }
            }
            let accounts_max = accounts.len() + TAGGED_USERS_MAX;
            for id in self.document_ids::<Customer>(Customer::tagged_like(email), None, true).take(TAGGED_ACCOUNTS_MAX)
            {
                let id = AccountId(PrefixedId::uid(id?));
                if id != buyer && accounts.iter().all(|other| other.id != id) && has_used(id)? {
                    accounts.push(OtherAccount { id, is_unproven: true });
                }
                if accounts.len() == accounts_max {
                    break;
                }
            }
        }
        Ok(accounts)
    }

    fn account_with(&self, registration: Registration, email: &str) -> Result<Option<OtherAccount>> {
        let found = self.document_by_code::<Customer>(&registration.code(email))?;
        let is_unproven = registration == Registration::Guest;
        Ok(found.map(|document| OtherAccount { id: AccountId(document.id), is_unproven }))
    }
}
