//! Keeps a document from naming a picture that is being deleted.
//!
//! The document holds the file with `Use`, and a deletion begins with a change of the file. So each
//! use is either in the rows before that change, where the deletion finds it, or it is refused.

use std::collections::HashSet;

use agora_domain::{
    Document, Uid,
    catalogue::ImportPart,
    document::{CodedRefusal, DocumentBody, DocumentKind, RefusalCode, kind_numbers},
    media::{MediaFile, PictureHash, pictures_in},
    people::Permission,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::document_grants::{failed, use_document},
};

/// Holds the files of the pictures that are in the content `after`, but not in `before`.
pub(super) async fn hold_new_pictures(
    checkout: &Checkout<'_>,
    kind: &DocumentKind,
    before: &str,
    after: &str,
    decided: &mut Decided,
) -> FlowResult<()> {
    // Other kinds only copy pictures that are in use, and orders must not read more rows.
    let is_of_merchant = [Permission::CatalogRead, Permission::SettingsRead].contains(&kind.read_permission);
    // These show no picture. An import must be able to report that one is missing.
    let only_mentions = [MediaFile::KIND.number, kind_numbers::IMPORT, ImportPart::KIND.number].contains(&kind.number);
    if !is_of_merchant || only_mentions {
        return Ok(());
    }
    for id in new_files(checkout, before, after)? {
        let grant = use_document(checkout, MediaFile::KIND.number, id).await?;
        let file = grant.terms.as_deref().map(Document::read::<MediaFile>);
        let file = file.transpose().map_err(|error| failed(error.to_string()))?;
        if let Some(MediaFile { hash, .. }) = file.filter(MediaFile::is_removed) {
            let detail = format!("picture {hash} was deleted: upload it again");
            let refusal = CodedRefusal::new(RefusalCode::NotFound, detail, &json!({"kind": "picture", "id": hash}));
            return Err(Halt::Refuse(refusal.into(), checkout.rows.applied()));
        }
        decided.grants.documents.push(grant);
    }
    Ok(())
}

fn new_files(checkout: &Checkout<'_>, before: &str, after: &str) -> FlowResult<Vec<Uid>> {
    let mut seen: HashSet<PictureHash> = pictures_in(before).collect();
    let mut files = Vec::new();
    for hash in pictures_in(after).filter(|hash| seen.insert(*hash)) {
        let file = checkout.view()?.document_by_code::<MediaFile>(&hash.to_string())?;
        files.extend(file.map(|file| file.id));
    }
    Ok(files)
}
