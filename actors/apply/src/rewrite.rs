//! Applies a [`Rewrite`]. Keys, positions of events, versions and balances stay as they are.

use agora_domain::{
    Account, Claim, Document, Impossible, Order,
    rewrite::{Rewrite, RewrittenEntity},
    transaction::OutcomeRow,
};
use agora_storage::{Batch, Keyspace, Result, key, rows::Rows};

use crate::{
    indexes::{DocumentRows, IndexChanges},
    schema,
    tables::Tables,
};

/// Checks that each new row has the events, or answers the request, of the one that it replaces.
pub(crate) fn check(rows: &dyn Rows, rewrite: &Rewrite) -> Result<std::result::Result<(), Impossible>> {
    // A row that is written twice would count twice in the digest.
    if !rewrite.feed.is_sorted_by(|a, b| a.0 < b.0) || !rewrite.outcomes.is_sorted_by(|a, b| a.0 < b.0) {
        return Ok(Err(Impossible::because("the rows of a rewrite are not in order")));
    }
    let events = |row: &[u8]| {
        let facts = schema::decode_facts(row, 1).ok()?.into_iter().map(|(_, fact)| fact);
        let kept = facts.map(|fact| (fact.change.kind(), fact.version, fact.stock, fact.origin.map(|by| by.actor)));
        Some(kept.collect::<Vec<_>>())
    };
    for ((index, sub), new) in &rewrite.feed {
        let old = rows.get(Keyspace::Feed, &key::feed(*index, *sub))?.filter(|_| *sub > 0).and_then(|old| events(&old));
        if old.is_none() || old != events(new) || schema::fits(new).is_err() {
            return Ok(Err(Impossible::because(format!("a rewrite changes the events at {index}.{sub}"))));
        }
    }
    let request = |row: &[u8]| schema::decode::<OutcomeRow>(row).ok().map(|row| (row.fingerprint, row.index));
    for ((bucket, hash), new) in &rewrite.outcomes {
        let old = rows.get(Keyspace::Outcomes(*bucket), &key::outcome(*hash))?;
        if old.is_some_and(|old| request(&old) != request(new)) || schema::fits(new).is_err() {
            return Ok(Err(Impossible::because("a rewrite gives a key to another request")));
        }
    }
    Ok(Ok(()))
}

/// Replaces the entities, and leaves in the rewrite only those that were replaced.
pub(crate) fn replace_entities(
    rows: &dyn Rows,
    rewrite: &mut Rewrite,
    tables: &mut Tables,
    indexes: &mut IndexChanges,
) -> Result<()> {
    for entity in std::mem::take(&mut rewrite.entities) {
        let is_replaced = match entity.clone() {
            RewrittenEntity::Order(order, parts) => {
                tables.orders.rewrite(rows, order.id.0.0, Order { parts, ..order }, is_same_order)?.is_some()
            }
            RewrittenEntity::Account(account) => {
                let fits = |old: &Account, new: &Account| (old.version, &old.wallets) == (new.version, &new.wallets);
                tables.accounts.rewrite(rows, account.id.0.0, account, fits)?.is_some()
            }
            RewrittenEntity::Claim(id, claim) => {
                tables.claims.rewrite(rows, id.0.0, claim, |old: &Claim, new: &Claim| old.owner == new.owner)?.is_some()
            }
            RewrittenEntity::Document(document) => {
                let (id, now) = (document.id, DocumentRows::of(&document));
                let old = tables.documents.rewrite(rows, id.0, document, is_same_document)?;
                if let Some(old) = &old {
                    indexes.document_changed(id, Some(DocumentRows::of(old)), Some(now));
                }
                old.is_some()
            }
        };
        rewrite.entities.extend(is_replaced.then_some(entity));
    }
    Ok(())
}

fn is_same_order(old: &Order, new: &Order) -> bool {
    let kept = |order: &Order| {
        (
            order.account,
            order.version(),
            order.parts.len(),
            order.total,
            order.status(),
            order.expires_ms(),
            order.due(),
        )
    };
    kept(old) == kept(new) && old.lines == new.lines
}

fn is_same_document(old: &Document, new: &Document) -> bool {
    (old.kind, old.version, old.due) == (new.kind, new.version, new.due) && new.keys.is_sorted_by(|a, b| a < b)
}

/// Writes the rows of the feed and the outcomes. Buckets before `oldest_bucket` are being deleted.
pub(crate) fn write(rows: &dyn Rows, rewrite: &Rewrite, oldest_bucket: u32, batch: &mut Batch) -> Result<()> {
    let feed = rewrite.feed.iter().map(|((index, sub), new)| (Keyspace::Feed, key::feed(*index, *sub).to_vec(), new));
    let kept = rewrite.outcomes.iter().filter(|((bucket, _), _)| *bucket >= oldest_bucket);
    let outcomes = kept.map(|((bucket, hash), new)| (Keyspace::Outcomes(*bucket), key::outcome(*hash).to_vec(), new));
    for (keyspace, row_key, new) in feed.chain(outcomes) {
        if let Some(old) = rows.get(keyspace, &row_key)? {
            batch.replace(keyspace, row_key, &old, new);
        }
    }
    let attested_at = schema::encode(&batch.applied());
    for entry in rewrite.feed.chunk_by(|a, b| a.0.0 == b.0.0) {
        let row_key = schema::redacted(entry[0].0.0);
        match rows.get(Keyspace::Index, &row_key)? {
            Some(old) => batch.replace(Keyspace::Index, &*row_key, &old, &attested_at),
            None => batch.insert(Keyspace::Index, &*row_key, &attested_at),
        }
    }
    Ok(())
}
