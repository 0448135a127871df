//! All accounts, with the number and the value of their orders.

use std::collections::BTreeMap;

use agora_domain::{
    Account, AccountId, AccountKind, Currency, Money, Uid, buyers::Customer, document::state::parse_body,
};

use crate::{
    contacts::{ContactEntry, ContactQuery},
    sorting::{SortedPage, sorted_page},
    text::folded,
};

/// Maximum number of accounts in the table. Later ones are left out, which limits the table to about
/// 300 MB.
const CUSTOMERS_MAX: usize = 1_000_000;

/// An account with the fields that lists show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CustomerEntry {
    pub kind: AccountKind,
    pub name: Box<str>,
    /// The level that staff have assigned.
    pub assigned_level: Option<Box<str>>,
    /// Number of orders that were not cancelled.
    pub orders: u64,
    /// Time of the last order, also if it was cancelled.
    pub last_order_ms: Option<i64>,
    /// Total of the paid orders that were not cancelled, by currency and without zeros.
    spent_minor: BTreeMap<Currency, i64>,
    /// The name and the telephone number.
    own: ContactEntry,
    /// [`folded`].
    email: Option<Box<str>>,
    addresses: Box<[ContactEntry]>,
}

impl CustomerEntry {
    /// Returns an account without orders.
    pub fn new(kind: AccountKind, name: &str) -> Self {
        Self {
            kind,
            name: name.into(),
            assigned_level: None,
            orders: 0,
            last_order_ms: None,
            spent_minor: BTreeMap::new(),
            own: ContactEntry::new(name, "", ""),
            email: None,
            addresses: Box::default(),
        }
    }

    /// Returns the total of the paid orders in one currency.
    pub fn spent(&self, currency: Currency) -> Money {
        Money::new(self.spent_minor.get(&currency).copied().unwrap_or(0), currency)
    }

    /// Whether a text is a part of the name, or the whole e-mail address or telephone number.
    pub(crate) fn is_named_by(&self, query: &ContactQuery) -> bool {
        query.matches(&self.own) || self.email.as_deref() == Some(query.email.as_str())
    }

    pub(crate) fn spend(&mut self, amount: Money) {
        let sum = self.spent(amount.currency).minor.saturating_add(amount.minor);
        if sum == 0 {
            self.spent_minor.remove(&amount.currency);
        } else {
            self.spent_minor.insert(amount.currency, sum);
        }
    }
}

/// What a search text for customers stands for.
#[derive(Debug)]
pub struct CustomerText {
    pub(crate) contact: ContactQuery,
    /// The accounts that are found by their id or by an order, in ascending order.
    pub(crate) accounts: Vec<AccountId>,
}

impl CustomerText {
    pub fn matches(&self, id: AccountId, customer: &CustomerEntry) -> bool {
        customer.is_named_by(&self.contact)
            || customer.addresses.iter().any(|address| self.contact.matches(address))
            || self.accounts.binary_search(&id).is_ok()
    }
}

/// The field by which customers are sorted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CustomerSorting {
    Created,
    LastOrder,
    /// By the amount in this currency.
    Spent(Currency),
}

/// All accounts by id, and so by age.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct CustomerTable {
    customers: BTreeMap<AccountId, CustomerEntry>,
}

impl CustomerTable {
    pub(crate) fn load(&mut self, account: &Account) {
        self.create(account.id, account.kind, &account.name);
    }

    pub(crate) fn create(&mut self, id: AccountId, kind: AccountKind, name: &str) {
        if self.customers.len() < CUSTOMERS_MAX {
            self.customers.insert(id, CustomerEntry::new(kind, name));
        }
    }

    /// Adds the content of a [`Customer`] to its account.
    pub(crate) fn write(&mut self, id: Uid, body: &str) {
        let (Some(entry), Ok(customer)) = (self.get_mut(AccountId(id)), parse_body::<Customer>(id, body)) else {
            return;
        };
        if let Some(name) = customer.name {
            entry.name = name.into();
        }
        entry.assigned_level = customer.level.map(String::into_boxed_str);
        entry.own = ContactEntry::new(&entry.name, &customer.phone, "");
        entry.email = customer.email.map(|email| folded(&email).into());
        entry.addresses = customer.addresses.iter().map(|saved| ContactEntry::from(&saved.address)).collect();
    }

    pub(crate) fn get_mut(&mut self, id: AccountId) -> Option<&mut CustomerEntry> {
        self.customers.get_mut(&id)
    }

    pub fn get(&self, id: AccountId) -> Option<&CustomerEntry> {
        self.customers.get(&id)
    }

    /// Returns all accounts, newest first.
    pub fn newest_first(&self) -> impl Iterator<Item = (AccountId, &CustomerEntry)> {
        self.customers.iter().rev().map(|(id, entry)| (*id, entry))
    }

    /// Returns a page of the accounts that match, after the account `after`.
    pub fn page(
        &self,
        matches: impl Fn(AccountId, &CustomerEntry) -> bool,
        (sorting, descending): (CustomerSorting, bool),
        after: Option<AccountId>,
        limit: usize,
    ) -> SortedPage {
        let key = |id: AccountId, entry: &CustomerEntry| {
            let key = match sorting {
                CustomerSorting::Created => 0,
                CustomerSorting::LastOrder => entry.last_order_ms.unwrap_or(i64::MIN),
                CustomerSorting::Spent(currency) => entry.spent(currency).minor,
            };
            (key, id.0.0)
        };
        let after = after.and_then(|id| self.get(id).map(|entry| key(id, entry)));
        let rows = self.customers.iter().filter(|(id, entry)| matches(**id, entry));
        sorted_page(rows.map(|(id, entry)| key(*id, entry)), descending, after, limit)
    }
}
