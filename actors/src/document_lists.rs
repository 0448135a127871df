//! The documents in a list, read from its index rows.

use std::ops::Bound;

use agora_apply::schema;
use agora_domain::{
    Uid,
    document::{DocumentList, ListKey},
};
use agora_storage::{Error, Keyspace, Result, rows::RowView};

/// Returns the ids of the documents in a list, oldest first. `after` is the last document of the
/// previous page.
pub(crate) fn documents_in(
    view: &dyn RowView,
    list: DocumentList,
    after: Option<Uid>,
) -> impl Iterator<Item = Result<Uid>> + '_ {
    sorted_documents_in(view, list, after, false)
}

/// Returns the ids of the documents in a list, oldest or newest first. `after` is the last document
/// of the previous page.
pub(crate) fn sorted_documents_in(
    view: &dyn RowView,
    list: DocumentList,
    after: Option<Uid>,
    newest_first: bool,
) -> impl Iterator<Item = Result<Uid>> + '_ {
    let key = |id| schema::document_list(list.kind, list.key, id);
    let (first, last) = match after {
        Some(after) if newest_first => (key(Uid(0)), key(after)),
        after => (key(after.unwrap_or(Uid(0))), key(Uid(u128::MAX))),
    };
    let (mut from, mut to) = (Bound::Included(&*first), Bound::Included(&*last));
    if after.is_some() {
        let edge = if newest_first { &mut to } else { &mut from };
        *edge = Bound::Excluded(if newest_first { &*last } else { &*first });
    }
    view.scan(Keyspace::Index, from, to, newest_first).map(|row| document_id(&row?.0))
}

/// Returns the ids of the documents whose key is at least `from` and less than `to`.
pub(crate) fn documents_between(
    view: &dyn RowView,
    kind: u16,
    from: ListKey,
    to: ListKey,
) -> impl Iterator<Item = Result<Uid>> + '_ {
    let [from, to] = [from, to.max(from)].map(|key| schema::document_list(kind, key, Uid(0)));
    view.scan(Keyspace::Index, Bound::Included(&from), Bound::Excluded(&to), false).map(|row| document_id(&row?.0))
}

/// Returns the bytes that precede the value in the keys of a list's index rows.
pub fn list_prefix(kind: u16, list: u8) -> Vec<u8> {
    let key = schema::document_list(kind, ListKey { list, value: 0 }, Uid(0));
    key[..key.len() - 2 * size_of::<Uid>()].to_vec()
}

fn document_id(row_key: &[u8]) -> Result<Uid> {
    schema::tail_id(row_key).map(Uid).ok_or_else(|| Error::corrupt("an index row without a document"))
}
