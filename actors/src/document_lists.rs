//! The documents in a list, read from its index rows.

use std::ops::Bound;

use agora_apply::schema;
use agora_domain::{
    Uid,
    document::{DocumentList, ListKey},
    time_returns::{IdRun, TimeReturns},
};
use agora_storage::{Error, Keyspace, Result, rows::RowView};

/// Returns the ids of all documents in a list, for a caller to which their order does not matter.
pub(crate) fn documents_in(view: &dyn RowView, list: DocumentList) -> impl Iterator<Item = Result<Uid>> + '_ {
    let [first, last] = [Uid(0), Uid(u128::MAX)].map(|id| schema::document_list(list.kind, list.key, id));
    view.scan(Keyspace::Index, Bound::Included(&first), Bound::Included(&last), false).map(|row| document_id(&row?.0))
}

/// Returns the ids of the documents in a list, in the order in which they were made or the reverse. `after` is the last
/// document of the previous page. Postdated ones have their place at the return, or they would look like the newest.
pub(crate) fn documents_by_age<'a>(
    view: &'a dyn RowView,
    list: DocumentList,
    after: Option<Uid>,
    newest_first: bool,
    returns: &'a TimeReturns,
) -> impl Iterator<Item = Result<Uid>> + 'a {
    let mut runs = returns.runs();
    if newest_first {
        runs.reverse();
    }

    let is_passed = move |run: &IdRun| after.is_some_and(|after| !returns.is_in(run, after));
    runs.into_iter().skip_while(is_passed).flat_map(move |run| {
        let key = |id| schema::document_list(list.kind, list.key, id);
        let mut ends = [*run.ids.start(), *run.ids.end()].map(|id| Bound::Included(key(id)));
        if let Some(after) = after.filter(|after| returns.is_in(&run, *after)) {
            ends[usize::from(newest_first)] = Bound::Excluded(key(after));
        }

        let [from, to] = ends.each_ref().map(|end| end.as_ref().map(|key| &**key));
        let ids = view.scan(Keyspace::Index, from, to, newest_first).map(|row| document_id(&row?.0));
        ids.filter(move |id| id.as_ref().ok().is_none_or(|id| returns.is_in(&run, *id)))
    })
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
