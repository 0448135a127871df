//! The ledger: every change to a balance has a posting, postings balance, and their sums are stored
//! as ledger rows.

use std::collections::{BTreeMap, btree_map::Entry};

use agora_domain::{
    AccountId, At, Change, Currency, Impossible, Kind, PAYMENTS_LEVEL, Transaction,
    ledger::{self, LedgerAccount, LedgerRow, Leg},
    people::Actor,
};
use agora_storage::{Batch, Keyspace, Result, rows::Rows};

use crate::{
    ledger_history::{self, Posting, summary_account},
    schema,
};

/// Checks that the transaction's legs balance, and that they match the changes that its events make
/// to wallets.
pub(crate) fn check(transaction: &Transaction) -> std::result::Result<(), Impossible> {
    ledger::balanced(&transaction.legs).and_then(|()| money_is_posted(transaction))
}

/// Checks that events and legs change every wallet by the same amount in every currency. This finds
/// money without a posting, a posting without money, and postings whose amounts differ from the
/// events.
fn money_is_posted(transaction: &Transaction) -> std::result::Result<(), Impossible> {
    let mut open: BTreeMap<(AccountId, Currency), i128> = BTreeMap::new();
    for change in &transaction.changes {
        let Change::Account(id, event) = change else { continue };
        let Some(amount) = event.balance_change() else { continue };
        *open.entry((*id, amount.currency)).or_default() += i128::from(amount.minor);
    }
    for leg in &transaction.legs {
        // A wallet is a debt of the shop: money added to it is a credit, which is a negative leg.
        if let LedgerAccount::Wallet(id) | LedgerAccount::GiftCard(id) = leg.account {
            *open.entry((id, leg.amount.currency)).or_default() += i128::from(leg.amount.minor);
        }
    }
    match open.into_iter().find(|(_, minor)| *minor != 0) {
        None => Ok(()),
        Some(((id, currency), minor)) => {
            Err(Impossible::because(format!("{id} moves {minor} minor units of {currency} more than is posted")))
        }
    }
}

/// The postings of the entry that is being applied.
#[derive(Default)]
pub(crate) struct Postings {
    /// The changed sums: the stored bytes before the entry, and the new row.
    sums: BTreeMap<SumRow, (Option<Vec<u8>>, LedgerRow)>,
    history: Vec<Posting>,
}

/// A row with the sums of an account, by [`LedgerAccount::row_id`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum SumRow {
    Total(u128),
    OfPeriod(u128),
}

impl SumRow {
    fn key(self, index: u64) -> (Keyspace, Vec<u8>) {
        match self {
            Self::Total(id) => (Keyspace::Entity, schema::entity(Kind::Ledger, id).to_vec()),
            Self::OfPeriod(id) => (Keyspace::Index, schema::period_sum(index, id).to_vec()),
        }
    }
}

impl Postings {
    /// Adds the legs of a transaction that took effect.
    ///
    /// # Errors
    /// Storage errors.
    pub(crate) fn post(
        &mut self,
        rows: &dyn Rows,
        transaction: &Transaction,
        actor: Option<Actor>,
        at: At,
        feature_level: u32,
    ) -> Result<()> {
        for leg in &transaction.legs {
            self.add(rows, SumRow::Total, leg, at.index)?;
        }
        if feature_level >= PAYMENTS_LEVEL
            && let Some(posting) = Posting::of(transaction, actor, at)
        {
            for leg in &posting.legs {
                self.add(rows, SumRow::OfPeriod, &Leg { account: summary_account(leg.account), ..*leg }, at.index)?;
            }
            self.history.push(posting);
        }
        Ok(())
    }

    fn add(&mut self, rows: &dyn Rows, sum: fn(u128) -> SumRow, leg: &Leg, index: u64) -> Result<()> {
        let (_, row) = match self.sums.entry(sum(leg.account.row_id(leg.amount.currency))) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(empty) => {
                let (keyspace, key) = empty.key().key(index);
                let old = rows.get(keyspace, &key)?;
                let row = old.as_deref().map(schema::decode).transpose()?;
                empty.insert((old, row.unwrap_or_else(|| LedgerRow::empty(leg.account, leg.amount.currency))))
            }
        };
        row.post(leg, index);
        Ok(())
    }

    pub(crate) fn clear(&mut self) {
        self.sums.clear();
        self.history.clear();
    }

    pub(crate) fn write(&self, index: u64, batch: &mut Batch) {
        for (sum, (old, row)) in &self.sums {
            let (keyspace, key) = sum.key(index);
            match old {
                None => batch.insert(keyspace, key, schema::encode(row)),
                Some(old) => batch.replace(keyspace, key, old, schema::encode(row)),
            }
        }
        ledger_history::write(&self.history, index, batch);
    }
}
