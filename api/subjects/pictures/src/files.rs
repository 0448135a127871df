//! `/files`: the pictures that merchants upload. [`crate`] stores and serves them.

use std::time::Duration;

use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint},
    request::{
        body::{parse, plain},
        headers,
        inputs::Omittable,
    },
    response::{
        page::PageView,
        problem::{ApiResult, Code, FieldError, Problem},
        schema::{about, text},
        typed::{Created, Json},
    },
    slots::WorkSlots,
};
use agora_domain::{
    Command, ErrorText,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, ListKey},
    media::{FILE_NAME_CHARS_MAX, MediaFile},
    people::Permission,
};
use agora_media::{download::URL_CHARS_MAX, picture::media_type};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    intake::{receive, store, store_from_url},
    unused,
};

const PATH: &str = "/api/v2/files";
const ONE: &str = "/api/v2/files/{file_id}";
/// Uploads whose picture may be in memory at the same time.
const UPLOADS: WorkSlots = WorkSlots::new(16);

pub fn endpoints() -> Vec<Endpoint> {
    let own = vec![
        Endpoint::write(Method::POST, PATH, "uploadFile", upload)
            .needs(Permission::CatalogWrite)
            .about(
                "Stores a picture: JPEG, PNG, WebP or GIF. The body is the picture, or JSON with an address from which \
                 the shop downloads it. The same picture is always the same file.",
            )
            .reads(&["name"])
            .describes(parameter)
            .takes_file_or::<PictureAddress>(),
        Endpoint::get(PATH, Access::Shop, "listFiles", list)
            .needs(Permission::CatalogRead)
            .about("Lists uploaded pictures, oldest first.")
            .reads(&["limit", "cursor"]),
        documents::read::<MediaFile>(ONE, "getFile")
            .needs(Permission::CatalogRead)
            .about("Describes an uploaded picture. `/media/{hash}` returns the picture itself."),
    ];
    [own, unused::endpoints()].concat()
}

fn parameter(name: &str) -> Option<Value> {
    (name == "name")
        .then(|| about(text(FILE_NAME_CHARS_MAX), "The name of the file, unless the picture is known already."))
}

/// `GET /files`, without the photos of buyers.
async fn list(call: Call) -> ApiResult<Json<PageView<DocumentView<MediaFile>>>> {
    documents::page_of::<MediaFile, _>(&call, ListKey::ALL, |_, document| {
        let file: MediaFile = document.read()?;
        Ok(file.order_id.is_none().then(|| DocumentView::with(file, document, document.index)))
    })
    .await
}

/// A picture to download.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct PictureAddress {
    /// The shop downloads the picture from here. By default, only public servers are allowed.
    #[schemars(length(max = URL_CHARS_MAX))]
    url: String,
    #[serde(default)]
    #[schemars(length(max = FILE_NAME_CHARS_MAX))]
    name: Omittable<String>,
}

/// `POST /files`. Before it responds, the picture is on two nodes, or in the object store.
async fn upload(mut call: Call) -> ApiResult<Created<DocumentView<MediaFile>>> {
    let name = call.query()?.get("name").unwrap_or_default().to_owned();
    let name = file_name(&name, |code, message| FieldError::parameter("name", code, message))?;
    let _permit = UPLOADS.try_take(&call.api).ok_or_else(|| {
        let detail = "too many pictures are being uploaded: repeat the request";
        Problem::new(Code::Overloaded, detail).after(Duration::from_secs(2))
    })?;
    let body = receive(&mut call).await?;
    // Some clients declare every body as JSON, also that of a picture.
    let stored = if headers::is_json(&call.headers, call.method()) && media_type(&body).is_err() {
        let PictureAddress { url, name: given } = parse(&plain(body)?)?;
        let name = match given.0 {
            Some(name) => file_name(&name, |code, message| FieldError::body("/name", code, message))?,
            None => name,
        };
        // A repeated request has the same address, but the server may send another picture by then.
        let operation = DocumentOperation::Create(json!({"url": url, "name": name}).to_string());
        let request = DocumentRequest::of_kind(MediaFile::KIND.number, None, operation);
        let key = call.key(&Command::Document(request))?;
        store_from_url(&call.api, &url, name, key, call.trace, call.requester()).await?
    } else {
        store(&call.api, body, name, None, call.trace, call.requester(), |command| call.key(command)).await?
    };
    let view = DocumentView::<MediaFile>::new(&stored.document, stored.document.index)?;
    let location = format!("{PATH}/{}", DocumentId::<MediaFile>::from(stored.document.id));
    let reply = Created::new(&view).version(stored.document.version).at(location);
    Ok(reply.written_at(stored.index, stored.is_replayed))
}

/// Returns the name of a file without leading and trailing spaces. `wrong` says where it was given.
fn file_name(name: &str, wrong: impl FnOnce(&'static str, ErrorText) -> FieldError) -> ApiResult<String> {
    let name = name.trim();
    let chars = name.chars().count();
    if chars > FILE_NAME_CHARS_MAX {
        let message = ErrorText::new("name must have at most {max} characters, has {count}")
            .with("max", FILE_NAME_CHARS_MAX)
            .with("count", chars);
        return Err(Problem::invalid(wrong("TOO_LONG", message)));
    }
    if name.chars().any(char::is_control) {
        return Err(Problem::invalid(wrong("INVALID", ErrorText::new("name must have no control characters"))));
    }
    Ok(name.to_owned())
}
