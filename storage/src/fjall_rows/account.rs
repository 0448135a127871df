//! Completeness check of an opened store: all keyspaces exist and have the same applied index, and
//! no batch is missing between the sorted files and the journals.

use std::collections::BTreeMap;

use fjall::{AbstractTree, Database, KeyspaceCreateOptions, Readable};

use super::{BUCKETS_VERSION, Handle, bucket_name, engine, read_marker};
use crate::{
    codec,
    error::{Error, Result},
    journal_cut,
    keyspaces::{Keyspace, Keyspaces},
    row_format::{self, BUCKETS, MARKER},
};

/// Result of the completeness check.
pub(super) enum Accounted {
    All { handles: Keyspaces<Handle>, version: u64 },
    Lost(String),
}

/// Opens all keyspaces, deletes leftover ones, and checks that the store is complete.
pub(super) fn account_for(database: &Database, journals: &journal_cut::Journals) -> Result<Accounted> {
    let lost = |reason: String| Ok(Accounted::Lost(reason));
    let mut names: Vec<String> = database.list_keyspace_names().iter().map(|name| name.to_string()).collect();
    let mut take = |name: &str| -> Result<Option<fjall::Keyspace>> {
        let Some(position) = names.iter().position(|other| other == name) else {
            return Ok(None);
        };
        names.swap_remove(position);
        database.keyspace(name, KeyspaceCreateOptions::default).map(Some).map_err(engine)
    };
    let mut fixed = Vec::with_capacity(4);
    for name in ["meta", "entity", "index", "feed"] {
        match take(name)? {
            Some(keyspace) => fixed.push(Handle::new(keyspace, 0)),
            None => return lost(format!("keyspace {name} is missing")),
        }
    }
    let snapshot = database.snapshot();
    let listed = match snapshot.get(&fixed[0].keyspace, BUCKETS) {
        Ok(Some(list)) => codec::unframe::<Vec<(u32, u64)>>(BUCKETS_VERSION, &list),
        Ok(None) => Err(Error::corrupt("the list of outcomes buckets is missing")),
        Err(error) => Err(engine(error)),
    };
    let listed = match listed {
        Ok(listed) => listed,
        Err(error @ Error::Corrupt(_)) => return lost(error.to_string()),
        Err(error) => return Err(error),
    };
    let mut outcomes = BTreeMap::new();
    for (bucket, created) in listed {
        let name = bucket_name(bucket, created, false);
        match take(&name)?.or(take(&bucket_name(bucket, created, true))?) {
            Some(keyspace) => outcomes.insert(bucket, Handle::new(keyspace, created)),
            None => return lost(format!("keyspace {name} is missing")),
        };
    }
    let [meta, entity, index, feed] =
        <[Handle; 4]>::try_from(fixed).unwrap_or_else(|_| unreachable!("four names give four handles"));
    let handles = Keyspaces { meta, entity, index, feed, outcomes };
    let mut version = None;
    for (keyspace, handle) in handles.iter() {
        let marker = match read_marker(&snapshot, handle) {
            Ok(marker) => marker,
            Err(error @ Error::Corrupt(_)) => return lost(format!("{keyspace:?}: {error}")),
            Err(error) => return Err(error),
        };
        let expected = *version.get_or_insert(marker);
        if marker != expected {
            return lost(format!(
                "keyspace {keyspace:?} stands at index {}, Meta at {}",
                marker.saturating_sub(1),
                expected.saturating_sub(1)
            ));
        }
        if let Some(reason) = missing_below_journals(keyspace, handle, journals)? {
            return lost(reason);
        }
    }
    for leftover in names {
        tracing::info!(keyspace = %leftover, "leftover keyspace deleted");
        let keyspace = database.keyspace(&leftover, KeyspaceCreateOptions::default).map_err(engine)?;
        database.delete_keyspace(keyspace).map_err(engine)?;
    }
    Ok(Accounted::All { handles, version: version.unwrap_or(0) })
}

/// Checks that the sorted files of a keyspace contain everything before the first journal, and that
/// fjall's persisted sequence number agrees with them. Without this check, a removed journal would
/// leave a gap although all markers agree. Returns a description of the gap, if any.
fn missing_below_journals(
    keyspace: Keyspace,
    handle: &Handle,
    journals: &journal_cut::Journals,
) -> Result<Option<String>> {
    let Some((sequence, first)) = journals.first else {
        return Ok(None);
    };
    if first.version == 0 || handle.created >= first.version {
        return Ok(None);
    }
    let tree = &handle.keyspace.tree;
    let hole = |below: u64| {
        Ok(Some(format!(
            "keyspace {keyspace:?} has files up to index {}, and not what follows up to index {}, where the journals begin",
            below.saturating_sub(1),
            first.previous.saturating_sub(1)
        )))
    };
    let Some(persisted) = tree.get_highest_persisted_seqno() else {
        // A bucket comes last in an ingest, so all its rows may still be in the journals.
        let is_ingested_bucket = first.previous == 0 && keyspace.bucket().is_some();
        return if is_ingested_bucket { Ok(None) } else { hole(0) };
    };
    // Newest marker in the sorted files. Markers from the journals have higher sequence numbers.
    let below = tree
        .get(MARKER, persisted + 1)
        .map_err(|error| engine(error.into()))?
        .and_then(|stored| row_format::parse_marker(&stored))
        .map_or(0, |marker| marker.version);
    // fjall skips journal batches up to the persisted sequence number.
    let skipped = sequence <= persisted;
    let fits = match below {
        // Filled by an ingest that the journals no longer contain. The ingest was checked when it
        // finished.
        0 => !skipped,
        below => skipped == (below >= first.version) && below >= first.previous,
    };
    if fits { Ok(None) } else { hole(below) }
}

#[cfg(test)]
mod tests {
    use crate::{DiskKeys, Keyspace, RowOptions, Rows, fjall_rows::FjallRows};

    #[test]
    fn a_large_ingest_whose_bucket_has_no_file_yet_is_complete() {
        let root = tempfile::tempdir().unwrap();
        let dir = root.path().join("rows");
        let rows = FjallRows::create(&dir, &RowOptions::default()).unwrap();
        rows.ingest((0..66).map(|key| (Keyspace::Feed, vec![key], vec![7; 1_000_000])).collect()).unwrap();
        Keyspace::FIXED.into_iter().for_each(|keyspace| rows.flush(keyspace));
        rows.ingest(vec![(Keyspace::Outcomes(1), vec![1], vec![2])]).unwrap();
        rows.ingest_finish(9).unwrap();
        drop(rows);
        assert!(!dir.join("0.jnl").exists());

        let rows = FjallRows::open(&dir, &RowOptions::default(), &DiskKeys::default(), 9).unwrap().unwrap();
        assert_eq!(rows.get(Keyspace::Outcomes(1), &[1]).unwrap(), Some(vec![2]));
    }
}
