//! All accounts, with the number and the value of their orders.

use agora_domain::{
    Account, AccountId, AccountKind, Currency, Money, Uid, buyers::Customer, document::state::parse_body,
};

use crate::{
    contacts::{ContactEntry, ContactQuery},
    paged::{ALL_IDS, FieldPacker, MARKS, PackedEntry, PagedTable, TableShape},
    sorting::{PageCollector, SortedPage},
    text::folded,
};

/// About 80,000 accounts stay in memory.
const SHAPE: TableShape = TableShape { name: "customers", memory_bytes_max: 12 << 20, is_personal: true };
/// Further memory until the first savepoint, in bytes. Loading the orders changes accounts in no order.
const BUILD_BYTES_MAX: usize = 192 << 20;
/// Position in [`PackedEntry::marks`].
const HAS_LEVEL: usize = 0;

/// An account with the fields that lists show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CustomerEntry {
    pub kind: AccountKind,
    pub name: String,
    /// The level that staff have assigned.
    pub assigned_level: Option<String>,
    /// Number of orders that were not cancelled.
    pub orders: u64,
    /// Time of the last order, also if it was cancelled.
    pub last_order_ms: Option<i64>,
    /// Total of the paid orders that were not cancelled, by currency and without zeros.
    spent: Vec<Money>,
    /// The name and the telephone number.
    own: ContactEntry,
    /// [`folded`].
    email: Option<String>,
    addresses: Vec<ContactEntry>,
}

impl CustomerEntry {
    /// Returns an account without orders.
    pub fn new(kind: AccountKind, name: &str) -> Self {
        Self { kind, name: name.into(), own: ContactEntry::new(name, "", ""), ..Self::blank() }
    }

    /// Returns the total of the paid orders in one currency.
    pub fn spent(&self, currency: Currency) -> Money {
        self.spent.iter().copied().find(|sum| sum.currency == currency).unwrap_or(Money::new(0, currency))
    }

    /// Whether a text is a part of the name, or the whole e-mail address or telephone number.
    pub(crate) fn is_named_by(&self, query: &ContactQuery) -> bool {
        query.matches(&self.own) || self.email.as_deref() == Some(query.email.as_str())
    }

    pub(crate) fn spend(&mut self, amount: Money) {
        let sum = self.spent(amount.currency).minor.saturating_add(amount.minor);
        self.spent.retain(|known| known.currency != amount.currency);
        if sum != 0 {
            self.spent.push(Money::new(sum, amount.currency));
            self.spent.sort_unstable_by_key(|known| known.currency);
        }
    }
}

impl PackedEntry for CustomerEntry {
    fn blank() -> Self {
        let (name, assigned_level, orders, last_order_ms, spent, own, email, addresses) = Default::default();
        Self { kind: AccountKind::Customer, name, assigned_level, orders, last_order_ms, spent, own, email, addresses }
    }

    fn fields(&mut self, packer: &mut impl FieldPacker) {
        let Self { kind, name, assigned_level, orders, last_order_ms, spent, own, email, addresses } = self;
        packer.coded(kind);
        packer.text(name);
        packer.optional(assigned_level, FieldPacker::text);
        packer.unsigned(orders);
        packer.optional(last_order_ms, FieldPacker::signed);
        packer.list(spent, || Money::new(0, Currency::CNY), FieldPacker::coded);
        packer.text(&mut own.0);
        packer.optional(email, FieldPacker::text);
        packer.list(addresses, ContactEntry::default, |packer, address| packer.text(&mut address.0));
    }

    fn marks(&self) -> [bool; MARKS] {
        [self.assigned_level.is_some(), false]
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
#[derive(Debug, PartialEq, Eq)]
pub struct CustomerTable {
    pub(crate) customers: PagedTable<CustomerEntry>,
}

impl Default for CustomerTable {
    fn default() -> Self {
        Self { customers: PagedTable::new(SHAPE) }
    }
}

impl CustomerTable {
    pub(crate) fn load(&mut self, account: &Account) {
        self.customers.pages.0.write().extra_bytes = BUILD_BYTES_MAX;
        self.create(account.id, account.kind, &account.name);
    }

    pub(crate) fn create(&mut self, id: AccountId, kind: AccountKind, name: &str) {
        self.customers.insert(id.0.0, CustomerEntry::new(kind, name));
    }

    /// Adds the content of a [`Customer`] to its account.
    pub(crate) fn write(&mut self, id: Uid, body: &str) {
        let Ok(customer) = parse_body::<Customer>(id, body) else { return };
        if customer.discarded {
            self.customers.remove(id.0);
        }
        self.change(AccountId(id), |entry| {
            if let Some(name) = customer.name {
                entry.name = name;
            }
            entry.assigned_level = customer.level;
            entry.own = ContactEntry::new(&entry.name, &customer.phone, "");
            entry.email = customer.email.map(|email| folded(&email));
            entry.addresses = customer.addresses.iter().map(|saved| ContactEntry::from(&saved.address)).collect();
        });
    }

    pub(crate) fn change(&mut self, id: AccountId, change: impl FnOnce(&mut CustomerEntry)) {
        self.customers.change(id.0.0, change);
    }

    pub fn get(&self, id: AccountId) -> Option<CustomerEntry> {
        self.customers.get(id.0.0)
    }

    /// Returns the results of `select` that are not `None`, newest account first.
    pub fn select<R>(&self, mut select: impl FnMut(AccountId, &CustomerEntry) -> Option<R>) -> impl Iterator<Item = R> {
        self.customers.pass(ALL_IDS).backwards(true).select(move |id, entry| select(AccountId(Uid(id)), entry))
    }

    /// Returns the accounts to which staff have assigned a level, newest first.
    pub fn with_level(&self) -> impl Iterator<Item = (AccountId, CustomerEntry)> {
        let pass = self.customers.pass(ALL_IDS).backwards(true).marked(HAS_LEVEL);
        pass.select(|id, entry| Some((AccountId(Uid(id)), entry.clone())))
    }

    /// Returns a page of the accounts that match, after the account `after`.
    pub fn page(
        &self,
        matches: &dyn Fn(AccountId, &CustomerEntry) -> bool,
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
        let after = after.and_then(|id| self.get(id).map(|entry| key(id, &entry)));
        let mut page = PageCollector::new(descending, after, limit);
        self.select(|id, entry| matches(id, entry).then(|| key(id, entry))).for_each(|row| page.offer(&row));
        page.finish()
    }
}
