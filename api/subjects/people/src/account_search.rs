//! Finds accounts by their name, id and kind, for the lists of accounts and of customers.

use std::sync::Arc;

use agora_api_base::{
    endpoint::Call,
    response::{page::CountView, problem::ApiResult},
};
use agora_domain::{Account, AccountId, AccountKind, Uid, people::Permission};
use agora_views::{
    ShopTables,
    customers::{CustomerEntry, CustomerSorting},
};

/// Selects accounts.
#[derive(Clone, Debug)]
pub struct AccountSelection {
    /// See [`ShopTables::customer_text`].
    pub text: Option<String>,
    pub kind: Option<AccountKind>,
    pub sorting: CustomerSorting,
    pub descending: bool,
}

/// A page of the accounts that were selected.
pub struct SelectedAccounts {
    pub accounts: Vec<(Account, CustomerEntry)>,
    /// The last account of the page, if more follow.
    pub next: Option<AccountId>,
    pub count: CountView,
    /// Log index of the tables.
    pub index: u64,
}

impl AccountSelection {
    /// Returns a page of the accounts after `after`. The tables contain everything up to `index`.
    ///
    /// # Errors
    /// 503 while the tables are not available.
    pub async fn page(
        self: &Arc<Self>,
        call: &Call,
        index: u64,
        after: Option<AccountId>,
        limit: usize,
    ) -> ApiResult<SelectedAccounts> {
        let selection = Arc::clone(self);
        let (has_numbers, sees_contacts) = (call.may(Permission::OrdersRead), call.caller.sees_contacts);
        let read = move |tables: &ShopTables| {
            let text = selection.text.as_deref().map(|text| tables.customer_text(text, has_numbers, sees_contacts));
            let matches = |id: AccountId, customer: &CustomerEntry| {
                selection.kind.is_none_or(|kind| kind == customer.kind)
                    && text.as_ref().is_none_or(|text| text.matches(id, customer))
            };
            let sorting = (selection.sorting, selection.descending);
            let page = tables.customers.page(&matches, sorting, after, limit);
            let ids = page.ids.iter().map(|id| AccountId(Uid(*id)));
            let entries: Vec<_> = ids.filter_map(|id| Some((id, tables.customers.get(id)?))).collect();
            (entries, page.more, page.count)
        };
        let ((entries, more, count), index) = call.tables(index, read).await?;
        let rows = call.api.shop.read_local()?;
        let next = entries.last().filter(|_| more).map(|(id, _)| *id);
        let mut accounts = Vec::with_capacity(entries.len());
        for (id, entry) in entries {
            accounts.extend(rows.account(id)?.map(|account| (account, entry)));
        }
        Ok(SelectedAccounts { accounts, next, count: CountView { value: count as u64, exact: true }, index })
    }
}
