//! Documents that form a tree, such as categories.
//!
//! A document that gets a new parent holds the parent and all documents above it with `Use`, so that
//! none of them can move before the transaction is in the journal. Two concurrent moves therefore
//! never make a cycle: one of them receives *not now*, and later sees the result of the other.

use agora_domain::{
    Document, Uid,
    document::{CodedRefusal, DocumentRules, TREE_LEVELS_MAX},
};
use agora_storage::rows::RowView;

use crate::{
    checkout::{Checkout, FlowResult, Halt},
    document_lists::documents_in,
    flows::document_grants::{failed, journal_applied, links, use_document},
    grant::Grant,
};

/// Maximum number of documents below one that is moved. They are counted to find the number of
/// levels.
const MOVED_MAX: usize = 10_000;

/// Holds `parent` and all documents above it, if the document `id` can be below them.
pub(super) async fn hold_ancestors(
    checkout: &Checkout<'_>,
    rules: &DocumentRules,
    id: Uid,
    is_new: bool,
    parent: Uid,
) -> FlowResult<Vec<Grant<Document>>> {
    let refuse = |refusal: CodedRefusal| Err(Halt::Refuse(refusal.into(), checkout.rows.applied()));
    let kind = rules.kind;
    let too_many_levels =
        || CodedRefusal::limit(format!("the number of levels of the {} tree", kind.name), TREE_LEVELS_MAX);
    let mut above = Vec::new();
    let mut next = Some(parent);
    while let Some(ancestor) = next {
        if ancestor == id {
            return refuse(CodedRefusal::parent_cycle(kind.name, &rules.id_text(id), &rules.id_text(parent)));
        }
        if above.len() + 1 >= TREE_LEVELS_MAX {
            return refuse(too_many_levels());
        }
        let grant = use_document(checkout, kind.number, ancestor).await?;
        let links = grant.terms.as_ref().map(|document| links(rules, document)).transpose()?.unwrap_or_default();
        next = links.references.iter().find(|reference| reference.kind == kind.number).map(|parent| parent.id);
        above.push(grant);
    }
    if is_new {
        return Ok(above);
    }
    // Whatever was put below the moved document has used it, and is therefore in the journal.
    journal_applied(checkout).await?;
    let view = checkout.rows.view()?;
    let levels_max = TREE_LEVELS_MAX - above.len();
    match levels(view.as_ref(), rules, id, levels_max).map_err(|error| failed(error.to_string()))? {
        None => {
            refuse(CodedRefusal::limit(format!("the number of documents below the moved {}", kind.name), MOVED_MAX))
        }
        Some(levels) if levels > levels_max => refuse(too_many_levels()),
        Some(_) => Ok(above),
    }
}

/// Returns the number of levels that a document and everything below it have; if there are more than
/// `levels_max`, a greater number. `None` if there are more than [`MOVED_MAX`] documents.
fn levels(
    view: &dyn RowView,
    rules: &DocumentRules,
    top: Uid,
    levels_max: usize,
) -> agora_storage::Result<Option<usize>> {
    let (mut level, mut levels, mut count) = (vec![top], 0, 0);
    while !level.is_empty() && levels <= levels_max {
        levels += 1;
        let mut below = Vec::new();
        let lists = level.iter().flat_map(|id| rules.referrers(*id)).filter(|list| list.kind == rules.kind.number);
        for list in lists {
            for id in documents_in(view, list) {
                below.push(id?);
                count += 1;
                if count > MOVED_MAX {
                    return Ok(None);
                }
            }
        }
        level = below;
    }
    Ok(Some(levels))
}
