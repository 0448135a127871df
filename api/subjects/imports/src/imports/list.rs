//! `GET /imports`: all imports, newest first.

use agora_api_base::{
    documents::DocumentView,
    endpoint::Call,
    kinds::Import,
    request::{cursor::Cursor, headers::Reading},
    response::{page::PageView, problem::ApiResult, typed::Json},
};
use agora_domain::{document::ListKey, id::PrefixedId};

use super::start::PATH;

pub async fn list(call: Call) -> ApiResult<Json<PageView<DocumentView<Import>>>> {
    let query = call.query()?;
    let limit = query.limit()?;
    let cursor = call.cursor(&query, PATH)?;
    let view = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
    let after = cursor.map(|cursor| agora_domain::Uid(cursor.after).into());
    let mut ids = view.document_ids::<Import>(ListKey::ALL, after, true);
    let (mut data, mut last) = (Vec::new(), None);
    for id in ids.by_ref().take(limit) {
        let id = id?;
        let document = view.document(id)?;
        data.extend(document.map(|document| DocumentView::<Import>::new(&document, document.index)).transpose()?);
        last = Some(id.uid().0);
    }
    let has_more = ids.next().is_some();
    let last = last.filter(|_| has_more);
    let body = PageView {
        data,
        has_more,
        next_cursor: last.map(|after| call.api.cursors.seal(PATH, Cursor { after, index: view.index() })),
        as_of_index: view.index(),
    };
    Ok(Json::new(&body).read(&view))
}
