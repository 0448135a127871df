//! The postings behind the ledger's sums, which the events of the feed do not contain.
//!
//! The postings of a log entry share rows. Those of an order need no index, because its steps have
//! their log indexes.

use agora_domain::{
    AccountId, At, Change, DocumentEvent, OrderId, Transaction, Uid,
    agents::{BalanceAdjustment, Commission, Withdrawal},
    document::DocumentBody,
    ledger::{LedgerAccount, Leg},
    payments::{Payment, Reconciliation, Refund},
    people::Actor,
};
use agora_storage::{Batch, Keyspace, Result, codec};
use serde::{Deserialize, Serialize};

use crate::schema::{self, ROW_VERSION, ROW_VERSION_EXTENDED};

/// Maximum number of postings in one row.
const ROW_POSTINGS_MAX: usize = 16;
/// The kinds of documents that a posting names.
const VOUCHERS: [u16; 6] = [
    Payment::KIND.number,
    Refund::KIND.number,
    Reconciliation::KIND.number,
    Commission::KIND.number,
    Withdrawal::KIND.number,
    BalanceAdjustment::KIND.number,
];

/// The legs of one transaction. Stored in rows, so it must never change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Posting {
    /// Log time in milliseconds since the Unix epoch.
    pub time_ms: i64,
    pub order: Option<OrderId>,
    /// Kind and id of the vouchers, such as payments and refunds, that the transaction changed.
    pub documents: Vec<(u16, Uid)>,
    pub legs: Vec<Leg>,
    /// `None` before feature level 8. The actors of a row follow its postings.
    #[serde(skip)]
    pub actor: Option<Actor>,
}

impl Posting {
    /// Returns `None` if the transaction moves no money.
    pub(crate) fn of(transaction: &Transaction, actor: Option<Actor>, at: At) -> Option<Self> {
        let legs: Vec<Leg> = transaction.legs.iter().filter(|leg| leg.amount.minor != 0).copied().collect();
        if legs.is_empty() {
            return None;
        }
        let mut posting = Self { time_ms: at.time_ms, order: None, documents: Vec::new(), legs, actor };
        for change in &transaction.changes {
            match change {
                Change::Order(id, _) => posting.order = Some(*id),
                Change::Document(id, event) => match **event {
                    DocumentEvent::Written { kind, .. } if VOUCHERS.contains(&kind) => {
                        posting.documents.push((kind, *id))
                    }
                    _ => {}
                },
                _ => {}
            }
        }
        Some(posting)
    }
}

/// Returns the account in which reports include an account: all wallets are one, because there may
/// be millions of them, and so are all gift cards and the same accounts of all agents.
pub fn summary_account(mut account: LedgerAccount) -> LedgerAccount {
    if let Some(agent) = account.agent_mut() {
        *agent = Uid(0);
    }
    if let LedgerAccount::Wallet(holder) | LedgerAccount::GiftCard(holder) = &mut account {
        *holder = AccountId::NOBODY;
    }
    account
}

fn encode_postings(postings: &[Posting]) -> Vec<u8> {
    if postings.iter().all(|posting| posting.actor.is_none()) {
        return schema::encode(&postings);
    }
    let actors: Vec<_> = postings.iter().map(|posting| posting.actor).collect();
    codec::frame(ROW_VERSION_EXTENDED, &(postings, actors))
}

/// Decodes a row of [`schema::POSTINGS`].
///
/// # Errors
/// Errors of [`schema::decode`].
pub fn decode_postings(bytes: &[u8]) -> Result<Vec<Posting>> {
    let (version, payload) = codec::payload(ROW_VERSION..=ROW_VERSION_EXTENDED, bytes)?;
    if version == ROW_VERSION {
        return codec::decode(payload);
    }
    let (postings, actors): (Vec<Posting>, Vec<Option<Actor>>) = codec::decode(payload)?;
    Ok(postings.into_iter().zip(actors).map(|(posting, actor)| Posting { actor, ..posting }).collect())
}

/// Writes the postings of the entry `index`.
pub(crate) fn write(postings: &[Posting], index: u64, batch: &mut Batch) {
    for (first, row) in (0..).step_by(ROW_POSTINGS_MAX).zip(postings.chunks(ROW_POSTINGS_MAX)) {
        batch.insert(Keyspace::Index, &*schema::postings(index, first), encode_postings(row));
    }
    let without_order = postings.iter().filter(|posting| posting.order.is_none());
    let mut documents: Vec<Uid> = without_order.flat_map(|posting| &posting.documents).map(|(_, id)| *id).collect();
    documents.sort_unstable();
    documents.dedup();
    for document in documents {
        batch.insert(Keyspace::Index, &*schema::posted_document(document, index), []);
    }
}
