//! `/product-feeds/{id}.xml`, which is outside `/api/` because `robots.txt` excludes that.
//!
//! Each part is made in a turn of its own when the client is ready for it. So a slow client holds neither
//! a thread nor a view of the rows. After an error the connection is closed, because a service would
//! delete the products that a shortened file lacks.

use std::{
    io::{self, Write},
    mem,
    net::IpAddr,
    sync::{Weak, atomic::Ordering},
};

use agora_api_base::{
    long_work::WorkTurn,
    response::problem::{ApiResult, Code, Problem},
    shared::settings::settings_in,
    state::ApiState,
    web,
};
use agora_domain::{document::DocumentId, id::PrefixedId};
use axum::{body::Body, response::Response};
use flate2::{Compression, write::GzEncoder};
use futures_util::stream::try_unfold;
use http::{
    HeaderValue, StatusCode,
    header::{CACHE_CONTROL, CONTENT_ENCODING, CONTENT_TYPE},
};

use super::{
    items::FeedSource,
    kind::ProductFeed,
    readers::{FeedClient, admit},
    values::element,
};
use crate::{
    rows::{ProductId, StoreRows},
    visit::Visit,
};

const START: &str = r#"<?xml version="1.0" encoding="UTF-8"?>
<rss version="2.0" xmlns:g="http://base.google.com/ns/1.0">
<channel>
"#;
const END: &str = "</channel>\n</rss>\n";

struct FeedDownload {
    source: FeedSource,
    reader: Weak<FeedClient>,
    /// The text before the first item, until it is sent.
    head: String,
    after: Option<ProductId>,
    encoder: Option<GzEncoder<Vec<u8>>>,
}

/// Some bytes, and the download unless they are its last.
type SentPart = (Vec<u8>, Option<FeedDownload>);

/// Returns `None` if there is no such feed, or the shop is closed.
pub async fn serve(api: &ApiState, visit: &Visit, name: &str, network: Option<IpAddr>) -> ApiResult<Option<Response>> {
    let view = StoreRows::recent_view(api).await?;
    let is_open = api.shop.rules()?.opening.is_open();
    let id = name.strip_suffix(".xml").and_then(|id| DocumentId::<ProductFeed>::parse_prefixed(id).ok());
    let feed = id.filter(|_| is_open).map_or(Ok(None), |id| view.content::<ProductFeed>(id.uid()))?;
    let Some(feed) = feed else { return Ok(None) };
    let reader = admit(api, network).ok_or_else(|| Problem::new(Code::Overloaded, "too many feeds are being sent"))?;

    let settings = settings_in(&view, &api.shop)?;
    let origin = settings.public_url.unwrap_or_else(|| visit.complete("", &[], None));
    let title = settings.name.unwrap_or_default();
    let mut head = START.to_owned();
    for (name, text) in [("title", &title), ("link", &origin), ("description", &title)] {
        element(&mut head, name, text);
    }

    let is_packed = web::accepts_gzip(&visit.headers);
    let encoder = is_packed.then(|| GzEncoder::new(Vec::new(), Compression::fast()));
    let source = FeedSource { api: api.clone(), feed, origin };
    let download = FeedDownload { source, reader, head, after: None, encoder };

    let mut response = web::respond(StatusCode::OK, Body::from_stream(try_unfold(Some(download), next_part)));
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/xml; charset=utf-8"));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    if is_packed {
        headers.insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    }
    Ok(Some(response))
}

async fn next_part(download: Option<FeedDownload>) -> io::Result<Option<SentPart>> {
    let Some(download) = download else { return Ok(None) };
    let reader = download.reader.upgrade().ok_or_else(|| io::Error::other("another client has taken the place"))?;
    reader.active_ms.store(download.source.api.shop.now_ms(), Ordering::Relaxed);

    let turn = WorkTurn::take(&download.source.api, reader.network).await?;
    let part = turn.run(move || download.advance()).await?;
    part.map(Some).inspect_err(|error| tracing::warn!(%error, "a product feed is incomplete; closing its connection"))
}

impl FeedDownload {
    fn advance(mut self) -> io::Result<SentPart> {
        let view = self.source.api.shop.read_local().map_err(io::Error::other)?;
        let part = self.source.part(view, self.after)?;
        let is_last = part.next.is_none();
        self.after = part.next;

        let mut text = mem::take(&mut self.head);
        text.extend([part.xml.as_str(), if is_last { END } else { "" }]);
        let mut bytes = text.into_bytes();
        if let Some(encoder) = &mut self.encoder {
            encoder.write_all(&bytes)?;
            if is_last {
                encoder.try_finish()?;
            }
            bytes = mem::take(encoder.get_mut());
        }
        Ok((bytes, (!is_last).then_some(self)))
    }
}
