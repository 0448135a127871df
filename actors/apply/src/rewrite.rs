//! Applies a [`Rewrite`]. Keys, positions of events, versions and balances stay as they are.

use std::ops::Bound;

use agora_domain::{
    Account, Claim, Document, Impossible, Order,
    document::TERMS_LEVEL,
    rewrite::{FeedTrim, Rewrite, RewrittenEntity},
    transaction::OutcomeRow,
};
use agora_storage::{
    Batch, Keyspace, Result,
    batch::row_hash,
    key,
    rows::{Row, Rows},
};

use crate::{
    archive::{
        ATTESTED_AT, ArchiveState,
        lists::{self, LIST_INDEXES},
    },
    indexes::{DocumentRows, IndexChanges},
    schema,
    tables::Tables,
};

/// Checks that each new row has the events, or answers the request, of the one that it replaces.
pub(crate) fn check(
    rows: &dyn Rows,
    rewrite: &Rewrite,
    feature_level: u32,
) -> Result<std::result::Result<(), Impossible>> {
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
    check_archive(rows, rewrite, feature_level)
}

/// Checks that a trim removes exactly the rows that were archived, and leaves no gap.
fn check_archive(
    rows: &dyn Rows,
    rewrite: &Rewrite,
    feature_level: u32,
) -> Result<std::result::Result<(), Impossible>> {
    let archived = ArchiveState::read(&*rows.view()?)?.last;
    let is_allowed = |(row_key, new): &(Vec<u8>, Option<Vec<u8>>)| match row_key.first() {
        Some(&schema::ARCHIVE) => *row_key != ATTESTED_AT && new.iter().all(|new| schema::fits(new).is_ok()),
        Some(first) if LIST_INDEXES.contains(first) && feature_level >= TERMS_LEVEL => {
            new.is_none() && lists::parse_key(row_key).is_ok_and(|(_, index)| index <= archived)
        }
        first => first == Some(&schema::REDACTED) && new.is_none() && rewrite.trim.is_some(),
    };
    if !rewrite.archive.is_sorted_by(|a, b| a.0 < b.0) || !rewrite.archive.iter().all(is_allowed) {
        return Ok(Err(Impossible::because("a rewrite has invalid rows for the archive")));
    }
    let Some(trim) = rewrite.trim else { return Ok(Ok(())) };
    let hashes = trimmed_rows(rows, trim)?.into_iter().map(|row| row_hash(Keyspace::Feed, &row.0, &row.1));
    let is_exact = hashes.fold(0, u128::wrapping_add) == trim.digest && rewrite.feed.is_empty();
    if !is_exact || archived != trim.after {
        return Ok(Err(Impossible::because(format!("the entries up to {} are not those archived", trim.through))));
    }
    Ok(Ok(()))
}

fn trimmed_rows(rows: &dyn Rows, trim: FeedTrim) -> Result<Vec<Row>> {
    let (from, to) = (key::feed(trim.after, u32::MAX), key::feed(trim.through, u32::MAX));
    rows.view()?.scan(Keyspace::Feed, Bound::Excluded(&from), Bound::Included(&to), false).collect()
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
        set_index_row(rows, &schema::redacted(entry[0].0.0), Some(&attested_at), batch)?;
    }
    for (row_key, new) in &rewrite.archive {
        set_index_row(rows, row_key, new.as_deref(), batch)?;
    }
    if !rewrite.archive.is_empty() {
        set_index_row(rows, &ATTESTED_AT, Some(&attested_at), batch)?;
    }
    if let Some(trim) = rewrite.trim {
        for (row_key, old) in trimmed_rows(rows, trim)? {
            batch.remove(Keyspace::Feed, row_key, &old);
        }
    }
    Ok(())
}

fn set_index_row(rows: &dyn Rows, row_key: &[u8], new: Option<&[u8]>, batch: &mut Batch) -> Result<()> {
    match (rows.get(Keyspace::Index, row_key)?, new) {
        (Some(old), Some(new)) => batch.replace(Keyspace::Index, row_key, &old, new),
        (None, Some(new)) => batch.insert(Keyspace::Index, row_key, new),
        (Some(old), None) => batch.remove(Keyspace::Index, row_key, &old),
        (None, None) => {}
    }
    Ok(())
}
