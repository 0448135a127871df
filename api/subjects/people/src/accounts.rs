//! `/accounts`: customers, and the house (the shop's own account).

use std::{fmt, sync::Arc};

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, Valid, odd_answer},
    request::{
        check::Check,
        checked_body::{ValidFields, apply},
        cursor::Cursor,
        headers::{self, Reading},
        inputs::{Label, Unchecked},
        parameters,
        query::Query,
    },
    response::{
        page::PageView,
        problem::{ApiResult, Problem},
        schema::{about, one_of},
        text::Text,
        time::Time,
        typed::{Created, Json},
    },
    shared::account_kind::{ACCOUNT_KINDS, account_kind},
};
use agora_domain::{
    Account, AccountId, AccountKind, Answer, Command,
    command::NAME_CHARS_MAX,
    id::{PrefixedId, Uid},
    people::Permission,
};
use agora_views::customers::CustomerSorting;
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{
    account_search::AccountSelection,
    wallets::{WalletView, wallets},
};

const LIST: &str = "accounts";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, "/api/v2/accounts", "createAccount", create)
            .needs(Permission::CustomersWrite)
            .about("Creates an account of a customer or of the house, without money."),
        Endpoint::get("/api/v2/accounts", Access::Shop, "listAccounts", list)
            .needs(Permission::CustomersRead)
            .about("Lists accounts, oldest first.")
            .reads(&["q", "kind", "limit", "cursor"])
            .describes(parameter),
        Endpoint::get("/api/v2/accounts/{account_id}", Access::Shop, "getAccount", read)
            .needs(Permission::CustomersRead)
            .for_one_account()
            .about("Returns an account."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "q" => parameters::search("An id, or a part of a name."),
        "kind" => about(one_of(&ACCOUNT_KINDS), "Selects by kind."),
        _ => return None,
    })
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewAccount {
    name: Label<NAME_CHARS_MAX>,
    kind: GivenAccountKind,
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, extend("enum" = ACCOUNT_KINDS))]
struct GivenAccountKind(String);

impl Unchecked for GivenAccountKind {
    type Valid = AccountKind;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<AccountKind> {
        let kind = kind_named(&self.0);
        check.require(kind.is_some(), at, "must be customer or house");
        kind
    }
}

fn kind_named(name: &str) -> Option<AccountKind> {
    [AccountKind::Customer, AccountKind::House].into_iter().find(|kind| account_kind(*kind) == name)
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Account")]
pub struct AccountView<'a> {
    id: Text<AccountId>,
    name: &'a str,
    #[schemars(extend("enum" = ACCOUNT_KINDS))]
    kind: &'static str,
    /// One for each currency.
    wallets: Vec<WalletView>,
    version: u64,
    log_index: u64,
    created_at: Time,
}

impl<'a> AccountView<'a> {
    /// `log_index` is the index of the write's entry, or for a read, of the entry that last changed
    /// the account.
    pub fn new(account: &'a Account, log_index: u64) -> Self {
        Self {
            id: Text(account.id),
            name: &account.name,
            kind: account_kind(account.kind),
            wallets: wallets(account),
            version: account.version,
            log_index,
            created_at: Time(account.created_ms),
        }
    }
}

/// Returns the parameter `kind`.
///
/// # Errors
/// 400 for an unknown kind.
pub fn read_kind(query: &Query<'_>) -> ApiResult<Option<AccountKind>> {
    query.read_given("kind", "customer or house", kind_named)
}

async fn create(call: Call, Valid(given): Valid<NewAccount>) -> ApiResult<Created<AccountView<'static>>> {
    let written = call.write(Command::CreateAccount { name: given.name, kind: given.kind }).await?;
    let Answer::Account(account) = &written.answer else { return Err(odd_answer(&written)) };
    let reply = Created::new(&AccountView::new(account, written.index));
    let location = format!("/api/v2/accounts/{}", account.id);
    Ok(reply.version(account.version).at(location).written(&written))
}

async fn read(call: Call) -> ApiResult<Json<AccountView<'static>>> {
    let id = call.account_id()?;
    let view = call.view(Reading::One).await?;
    let account = view.account(id)?;
    let account = account.ok_or_else(|| Problem::not_found(AccountId::KIND, id.to_string()))?;
    let reply = if headers::has_already(&call.headers, account.version) {
        Json::not_modified(account.version)
    } else {
        Json::new(&AccountView::new(&account, account.index)).version(account.version)
    };
    Ok(reply.read(&view))
}

async fn list(call: Call) -> ApiResult<Json<PageView<AccountView<'static>>>> {
    let query = call.query()?;
    let limit = query.limit()?;
    let (text, kind) = (query.search_text()?, read_kind(&query)?);
    if text.is_some() || kind.is_some() {
        let selection = AccountSelection { text, kind, sorting: CustomerSorting::Created, descending: false };
        return search(&call, &query, Arc::new(selection), limit).await;
    }
    let cursor = call.cursor(&query, LIST)?;
    let view = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
    let after = cursor.map(|cursor| AccountId(Uid(cursor.after)));
    let page = view.accounts(after, limit)?;
    let last = page.items.last().filter(|_| page.more).map(|account| account.id.0.0);
    let body = PageView {
        data: page.items.iter().map(|account| AccountView::new(account, account.index)).collect(),
        has_more: page.more,
        next_cursor: last.map(|after| call.api.cursors.seal(LIST, Cursor { after, index: view.index() })),
        as_of_index: view.index(),
    };
    Ok(Json::new(&body).read(&view))
}

async fn search(
    call: &Call,
    query: &Query<'_>,
    selection: Arc<AccountSelection>,
    limit: usize,
) -> ApiResult<Json<PageView<AccountView<'static>>>> {
    let name = format!("{LIST} {selection:?}");
    let cursor = call.cursor(query, &name)?;
    let rows = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
    let after = cursor.map(|cursor| AccountId(Uid(cursor.after)));
    let found = selection.page(call, rows.index(), after, limit).await?;
    let seal = |after: AccountId| call.api.cursors.seal(&name, Cursor { after: after.0.0, index: found.index });
    let body = PageView {
        data: found.accounts.iter().map(|(account, _)| AccountView::new(account, account.index)).collect(),
        has_more: found.next.is_some(),
        next_cursor: found.next.map(seal),
        as_of_index: found.index,
    };
    Ok(Json::new(&body).read_at(found.index, rows.staleness()))
}
