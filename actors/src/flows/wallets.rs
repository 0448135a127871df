//! Flows for accounts and the money in their wallets.

use agora_domain::{
    Account, AccountCommand, AccountEvent, AccountId, AccountKind, Change, Money, Uid,
    ledger::{self, LedgerAccount},
    transaction::Outcome,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Grants, granted},
    grant::{Grant, numbers_of},
    refusals,
};

/// Creates an account. Needs no grant, because no other request can know the new id.
pub(super) fn create_account(checkout: &Checkout<'_>, name: &str, kind: AccountKind) -> Decided {
    let id = AccountId(checkout.ids.next(checkout.now_ms, checkout.reign));
    let created = AccountEvent::Created { id, kind, name: name.to_owned() };
    Decided {
        decided_at: 0,
        changes: vec![Change::Account(id, created)],
        legs: Vec::new(),
        outcome: Outcome::Account(id),
        grants: Grants::default(),
    }
}

/// Adds an amount to a wallet, or subtracts it if it is negative.
pub(super) async fn adjust_wallet(
    checkout: &Checkout<'_>,
    account: AccountId,
    amount: Money,
    reason: &str,
) -> FlowResult<Decided> {
    let command = AccountCommand::Adjust { amount, reason: reason.to_owned() };
    let asked = checkout.hosts.accounts.ask(checkout.asker(), account.0.0, command, Vec::new(), true);
    let grant = granted(account.0.0, asked, |refusal| refusals::account(account, refusal)).await?;
    Ok(Decided {
        decided_at: 0,
        changes: account_changes(&grant).collect(),
        legs: ledger::transfer(LedgerAccount::WalletFunding, LedgerAccount::Wallet(account), amount).into(),
        outcome: Outcome::Account(account),
        grants: Grants { accounts: vec![grant], ..Grants::default() },
    })
}

/// Requests a grant from an account for a request that already holds grants. `own` contains the
/// numbers of those from the same account.
pub(super) async fn ask_account(
    checkout: &Checkout<'_>,
    account: AccountId,
    command: AccountCommand,
    own: Vec<u64>,
) -> FlowResult<Grant<Account>> {
    let asked = checkout.hosts.accounts.ask(checkout.asker(), account.0.0, command, own, false);
    granted(account.0.0, asked, |refusal| refusals::account(account, refusal)).await
}

/// Adds a command for an account to a transaction that holds grants.
pub(super) async fn change_account(
    checkout: &Checkout<'_>,
    account: AccountId,
    command: AccountCommand,
    decided: &mut Decided,
) -> FlowResult<()> {
    let grant = ask_account(checkout, account, command, numbers_of(&decided.grants.accounts, account.0.0)).await?;
    decided.changes.extend(account_changes(&grant));
    decided.grants.accounts.push(grant);
    Ok(())
}

/// Returns the granted events of an account as changes.
pub(super) fn account_changes(grant: &Grant<Account>) -> impl Iterator<Item = Change> + '_ {
    let id = AccountId(Uid(grant.id));
    grant.events.iter().map(move |event| Change::Account(id, event.clone()))
}
