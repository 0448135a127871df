//! The flow for pages: gives each role to one page only, and writes the [`PageLink`]s with the page.

use agora_domain::{
    Change, DocumentEvent, Uid,
    content::{LegalRole, Page, PageLink},
    document::{CodedRefusal, DocumentId, DocumentRequest, RefusalCode, state::parse_body},
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        document_grants::failed,
        documents::{self, release_name, take_name, write_also},
    },
};

const ROLES: &str = "page_role";

pub(super) async fn request(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    let mut decided = documents::request(checkout, request).await?;
    let Some(Change::Document(id, event)) = decided.changes.last() else { return Ok(decided) };
    let id = *id;
    // The other grants are those of its pictures.
    let own = decided.grants.documents.iter().find(|grant| grant.id == id.0);
    let stored = own.and_then(|grant| grant.terms.as_ref());
    let page_version = stored.map_or(0, |stored| stored.version) + 1;
    let before = stored.map(|stored| without_bodies(id, &stored.body)).transpose()?;
    let after = match event.as_ref() {
        DocumentEvent::Written { body, .. } => Some(without_bodies(id, body)?),
        DocumentEvent::Removed { .. } => None,
    };

    let (old_role, new_role) = (role_of(before.as_ref()), role_of(after.as_ref()));
    if let Some(role) = old_role.filter(|_| old_role != new_role) {
        release_name(checkout, ROLES, role.as_str(), id, &mut decided).await?;
    }
    if let Some(role) = new_role.filter(|_| old_role != new_role) {
        take_name(checkout, ROLES, role.as_str(), id, |owner| role_taken(role, owner).into(), &mut decided).await?;
    }

    for (link, page) in changed_links(id, before, after) {
        let put = DocumentRequest::put(link, &PageLink { page_id: id.into(), page_version, page });
        write_also(checkout, link, &put, &mut decided).await?;
    }
    Ok(decided)
}

fn without_bodies(id: Uid, body: &str) -> FlowResult<Page> {
    parse_body(id, body).map(Page::without_bodies).map_err(|error| failed(error.to_string()))
}

fn role_of(page: Option<&Page>) -> Option<LegalRole> {
    page?.role
}

/// Returns the id of each link that changes, with its page.
fn changed_links(id: Uid, before: Option<Page>, after: Option<Page>) -> Vec<(Uid, Option<Page>)> {
    let (before, after) = (before.filter(Page::is_published), after.filter(Page::is_published));
    let (old_role, new_role) = (role_of(before.as_ref()), role_of(after.as_ref()));
    let mut links = Vec::new();
    if before.is_some() || after.is_some() {
        links.push((PageLink::id_of_page(id), after.clone()));
    }
    // A page may also get another slug while it is a draft.
    let left = before.filter(|before| after.as_ref().is_none_or(|after| after.slug != before.slug));
    links.extend(left.map(|before| (PageLink::id_of_former_slug(&before.slug), None)));
    links.extend(old_role.filter(|_| old_role != new_role).map(|role| (PageLink::id_of_role(role), None)));
    links.extend(new_role.map(|role| (PageLink::id_of_role(role), after)));
    links
}

fn role_taken(role: LegalRole, owner: Uid) -> CodedRefusal {
    let (role, owner) = (role.as_str(), DocumentId::<Page>::from(owner).to_string());
    let detail = format!("{owner} already has the role {role}: edit that page, or remove its role first");
    CodedRefusal::new(RefusalCode::DuplicateExternalId, detail, &json!({"role": role, "existing_id": owner}))
}
