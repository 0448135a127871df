//! The orders that a customer has placed as a guest. They belong to the guests' accounts, of which the
//! customer may use nothing else.

use std::collections::BTreeSet;

use agora_actors::{OrderFilter, ReadView};
use agora_domain::{
    AccountId, OrderId, Uid,
    buyers::{Customer, CustomerStatus, FORMER_GUESTS_MAX, FormerGuest, Registration},
    document::{DocumentRequest, GUARDS_LEVEL, TERMS_LEVEL},
    time::Timestamp,
};

use crate::response::problem::ApiResult;

/// Unused places have [`AccountId::NOBODY`]. It is small, because each request copies it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct GuestAccounts {
    /// That of the verified address, with all its orders.
    pub present: AccountId,
    former: [AccountId; FORMER_GUESTS_MAX],
    last_order_ms: [i64; FORMER_GUESTS_MAX],
}

impl GuestAccounts {
    pub const NONE: Self = Self {
        present: AccountId::NOBODY,
        former: [AccountId::NOBODY; FORMER_GUESTS_MAX],
        last_order_ms: [0; FORMER_GUESTS_MAX],
    };

    pub(super) fn of(view: &ReadView, customer: &Customer) -> ApiResult<Self> {
        let present = present_guest(view, customer)?.unwrap_or(AccountId::NOBODY);
        let mut all = Self { present, ..Self::NONE };
        let former = customer.former_guests.iter().filter(|guest| guest.account_id != present);
        for (at, guest) in former.take(FORMER_GUESTS_MAX).enumerate() {
            (all.former[at], all.last_order_ms[at]) = (guest.account_id, guest.last_order_at.ms());
        }
        Ok(all)
    }

    /// Returns each account with the id before which its orders are the customer's.
    pub fn with_ends(self) -> impl Iterator<Item = (AccountId, u128)> {
        let former = self.former.into_iter().zip(self.last_order_ms.map(|ms| Uid::new(ms + 1, 0, 0).0));
        [(self.present, u128::MAX)].into_iter().chain(former).filter(|(account, _)| *account != AccountId::NOBODY)
    }

    pub fn accounts(self) -> impl Iterator<Item = AccountId> {
        self.with_ends().map(|(account, _)| account)
    }

    /// Whether an order of this account is the customer's.
    pub fn has(self, order: OrderId, account: AccountId) -> bool {
        self.with_ends().any(|(guest, end)| guest == account && order.0.0 < end)
    }
}

fn present_guest(view: &ReadView, customer: &Customer) -> ApiResult<Option<AccountId>> {
    let Some(email) = customer.email.as_ref().filter(|_| customer.email_verified) else { return Ok(None) };
    Ok(view.document_by_code::<Customer>(&Registration::Guest.code(email))?.map(|guest| AccountId(guest.id)))
}

/// The effect of a change of a customer's address on the orders that were placed as a guest.
pub struct GuestMove {
    /// The guest of the address that the customer leaves.
    pub kept: Option<FormerGuest>,
    /// [`Customer::revoked_index`]; `None` if the tokens of the orders stay valid.
    pub revoked_index: Option<u64>,
    /// [`Customer::staff_email_index`].
    pub staff_email_index: Option<u64>,
    /// They belong into the transaction of the change.
    pub requests: Vec<DocumentRequest>,
}

impl GuestMove {
    /// `may_be_staff` is true unless the customer, an owner or a program has certainly chosen `new_email`.
    pub fn of(view: &ReadView, customer: &Customer, new_email: &str, may_be_staff: bool) -> ApiResult<Self> {
        let staff_email_index = (may_be_staff && view.state().feature_level >= GUARDS_LEVEL).then(|| view.index());
        let revokes_tokens = customer.email.is_some() && view.state().feature_level >= TERMS_LEVEL;
        let revoked_index = revokes_tokens.then(|| view.index());
        let mut kept = kept_guest(view, customer)?;
        let accounts: BTreeSet<_> = kept.iter().chain(&customer.former_guests).map(|guest| guest.account_id).collect();

        // A session reaches only a few former guests. The next one becomes the guest of the new address.
        let is_confirmed = customer.new_email.as_deref() == Some(new_email);
        let is_vacant = view.document_by_code::<Customer>(&Registration::Guest.code(new_email))?.is_none();
        let newest = kept.as_ref().map(|guest| guest.account_id);
        let older = customer.former_guests.iter().map(|guest| guest.account_id).filter(|id| Some(*id) != newest);
        let settling = newest.into_iter().chain(older).nth(FORMER_GUESTS_MAX).filter(|_| is_confirmed && is_vacant);

        let mut requests = Vec::new();
        for account in accounts {
            let Some(document) = view.document::<Customer>(account.0.into())? else { continue };
            let guest: Customer = document.read()?;
            // A disabled guest stays, so that its address remains blocked.
            let is_active = guest.status == CustomerStatus::Active;
            if let Some(left) = kept.as_mut().filter(|left| left.account_id == account && is_active) {
                // Its only later orders are replacements and those of staff.
                left.last_order_at = Timestamp::clamped(i64::MAX);
            } else if !guest.is_adopted() {
                continue;
            }

            let mut adopted = guest.adopted(new_email, revoked_index);
            adopted.staff_email_index = staff_email_index.or(adopted.staff_email_index);
            let moved = if settling == Some(account) { adopted.settled() } else { adopted };
            requests.push(DocumentRequest::put(document.id, &moved).if_version(document.version));
        }
        Ok(Self { kept, revoked_index, staff_email_index, requests })
    }
}

fn kept_guest(view: &ReadView, customer: &Customer) -> ApiResult<Option<FormerGuest>> {
    let Some(account_id) = present_guest(view, customer)? else { return Ok(None) };
    let (newest, _) = view.orders(OrderFilter { account: Some(account_id), status: None }, None, true, 1)?;
    let last_order_at = newest.items.first().map(|order| Timestamp::clamped(order.id.0.time_ms()));
    Ok(last_order_at.map(|last_order_at| FormerGuest { account_id, last_order_at }))
}
