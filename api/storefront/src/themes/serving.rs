//! Chooses the theme of a request, and serves its assets.
//!
//! **Invariant:** nothing of a shop's theme reaches a browser unless the console has a host of its own.
//! Themes are compiled at their first use, so none can keep a node from starting.

use std::{
    collections::BTreeMap,
    net::IpAddr,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    config::ApiConfig,
    long_work::WorkTurn,
    parts::Part,
    prometheus::MetricsPage,
    request::seal::{open, seal},
    response::problem::ApiResult,
    state::ApiState,
    web,
};
use agora_domain::{
    Uid,
    document::{DocumentBody, ListKey},
    id::PrefixedId,
};
use axum::{body::Body, response::Response};
use http::{
    HeaderMap, HeaderValue, StatusCode,
    header::{CACHE_CONTROL, CONTENT_TYPE, COOKIE},
};
use tokio::time::Instant;

use super::{
    compiled::{ASSETS_BASE, CompiledTheme, PageTheme},
    kind::{LiveTheme, THEMES_MAX, Theme},
    syntax::ThemeFault,
};
use crate::{
    gate::{redirect_with_cookie, uncached},
    language::entries,
    rows::{StoreRows, or_standby_rows},
    visit::Visit,
};

const COOKIE_START: &str = "agora_theme=";
const PURPOSE: &str = "preview of a theme";

type Compilation = Result<Arc<CompiledTheme>, ThemeFault>;

#[derive(Default)]
struct KnownThemes {
    /// With their versions.
    compiled: Mutex<BTreeMap<Uid, (u64, Compilation)>>,
    failures: AtomicU64,
}

impl Part for KnownThemes {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

fn known(api: &ApiState) -> MutexGuard<'_, BTreeMap<Uid, (u64, Compilation)>> {
    api.part::<KnownThemes>().compiled.lock().unwrap_or_else(PoisonError::into_inner)
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let help = "Pages that were made with the default theme, because the published one failed.";
    page.counter("agora_theme_failures_total", help, api.part::<KnownThemes>().failures.load(Relaxed));
}

fn has_console_host(api: &ApiState) -> bool {
    agora_api_base::hosts::console_url(api).is_some()
}

/// Reads no row if the theme is known in `version`, or in a later one.
fn load(api: &ApiState, rows: &ReadView, id: Uid, version: Option<u64>) -> ApiResult<Option<Compilation>> {
    let kept = |version: u64| known(api).get(&id).filter(|(kept, _)| *kept >= version).map(|(_, theme)| theme.clone());
    if let Some(theme) = version.and_then(kept) {
        return Ok(Some(theme));
    }
    let Some(document) = rows.document::<Theme>(id.into())? else {
        known(api).remove(&id);
        return Ok(None);
    };
    if let Some(theme) = kept(document.version) {
        return Ok(Some(theme));
    }

    let theme = CompiledTheme::new(id, &document.read::<Theme>()?).map(Arc::new);
    if let Err(fault) = &theme {
        report(fault, "");
    }
    let mut all = known(api);
    if all.len() > THEMES_MAX {
        all.clear();
    }
    all.insert(id, (document.version, theme.clone()));
    Ok(Some(theme))
}

/// Reads the list of themes, because the row of one is large.
fn is_stored(api: &ApiState, id: Uid) -> bool {
    let Ok(rows) = api.shop.read_local() else { return false };
    let mut stored = rows.document_ids::<Theme>(ListKey::ALL, None, false).take(THEMES_MAX);
    stored.any(|theme| theme.is_ok_and(|theme| theme.uid() == id))
}

fn report(fault: &ThemeFault, page: &str) {
    tracing::error!(event = "theme_failed", %fault, page, "a theme failed; showing the default theme");
}

/// `expires_s` is in seconds since the Unix epoch.
pub fn preview_token(api: &ApiState, id: Uid, expires_s: u64) -> String {
    seal(&api.tokens.secret(PURPOSE, 0), [id.0.to_be_bytes().as_slice(), expires_s.to_be_bytes().as_slice()].concat())
}

/// Returns the theme of a token, and the seconds for which it is still valid.
fn previewed(api: &ApiState, token: &str) -> Option<(Uid, u64)> {
    let bytes = api.config.keyring.verify(|key| open(&key.secret(PURPOSE, 0), token))?;
    let (id, expiry) = bytes.split_first_chunk::<16>()?;
    let remaining_s = u64::from_be_bytes(expiry.try_into().ok()?).checked_sub(api.shop.now_s())?;
    Some((Uid(u128::from_be_bytes(*id)), remaining_s))
}

/// Moves the token of a preview link to a cookie. Any other value ends the preview.
pub fn switch_preview(api: &ApiState, visit: &Visit) -> Option<Response> {
    let token = visit.theme_preview()?;
    let (token, age_s) = previewed(api, &token).map_or(("", 0), |(_, age_s)| (token.as_str(), age_s));
    let pass = visit.preview_token();
    let next = visit.link("/", pass.as_deref().map(|pass| ("preview_token", pass)).as_slice());
    Some(redirect_with_cookie(visit, &next, &format!("{COOKIE_START}{token}"), age_s))
}

fn chosen(api: &ApiState, visit: &Visit, rows: &ReadView) -> ApiResult<PageTheme> {
    let token = entries(&visit.headers, COOKIE, b';').find_map(|cookie| cookie.strip_prefix(COOKIE_START));
    if let Some((id, _)) = token.and_then(|token| previewed(api, token))
        && let Some(theme) = load(api, rows, id, None)?
    {
        return Ok(PageTheme::new(theme, true));
    }

    let live: LiveTheme = rows.content(LiveTheme::KIND.only_id())?.unwrap_or_default();
    let Some(id) = live.theme_id else { return Ok(PageTheme::default()) };
    Ok(load(api, rows, id.uid(), live.theme_version)?.map(|theme| PageTheme::new(theme, false)).unwrap_or_default())
}

/// Makes a page with the visitor's theme. If that fails, the whole page is made again with the default.
pub fn with_theme(
    visit: &mut Visit,
    rows: &StoreRows,
    make: &dyn Fn(&Visit) -> ApiResult<Response>,
) -> ApiResult<Response> {
    if has_console_host(&rows.api) {
        visit.theme = chosen(&rows.api, visit, rows.view())?;
    }
    let visit = &*visit;
    let own = visit.theme.own();
    let response = make(visit)?;
    let Some(fault) = visit.theme.fault.get() else {
        return Ok(if visit.theme.is_preview { uncached(response) } else { response });
    };

    if !visit.theme.is_preview {
        rows.api.part::<KnownThemes>().failures.fetch_add(1, Relaxed);
        if own.is_some_and(|own| !own.is_reported.swap(true, Relaxed)) {
            report(fault, visit.path());
        }
    }
    make(visit).map(uncached)
}

/// Serves the assets of all themes, because a page may be older than the last publication. Only a page
/// discloses their address.
pub async fn asset(api: ApiState, path: String, headers: HeaderMap, network: Option<IpAddr>) -> Response {
    let found = async move {
        let id = path.trim_start_matches(ASSETS_BASE).split('/').next().and_then(|id| id.parse::<Uid>().ok());
        let Some(id) = id.filter(|_| has_console_host(&api)) else { return ApiResult::Ok(None) };
        let kept = known(&api).get(&id).and_then(|(_, theme)| theme.clone().ok());
        let kept = kept.filter(|theme| path.starts_with(&theme.assets_path) && is_stored(&api, id));

        // The page may be from a node that is ahead of this one.
        let deadline = Instant::now() + Duration::from_millis(api.config.read_timeout_ms);
        let mut rows = None;
        if kept.is_none() {
            let read = async { Ok(api.shop.read(Consistency::Linearizable, None, deadline).await?) };
            rows = Some(or_standby_rows(&api, read).await?);
        }

        let turn = WorkTurn::wait(&api, network).await?;
        turn.run(move || -> ApiResult<Option<Response>> {
            let theme = match rows {
                Some(rows) => load(&api, &rows, id, None)?.and_then(Result::ok),
                None => kept,
            };
            Ok(theme.and_then(|theme| asset_of(&theme, &path, &headers)))
        })
        .await?
    };

    match found.await {
        Ok(Some(response)) => response,
        Ok(None) => uncached(web::respond(StatusCode::NOT_FOUND, "the shop has no such file\n".into())),
        Err(problem) => uncached(web::respond(problem.code.status(), Body::empty())),
    }
}

fn asset_of(theme: &CompiledTheme, path: &str, request: &HeaderMap) -> Option<Response> {
    let (media_type, bytes) = theme.assets.get(path.strip_prefix(&theme.assets_path)?)?.clone();
    let mut response = match String::from_utf8(bytes) {
        Ok(text) => web::serve_text(request, StatusCode::OK, media_type, text),
        Err(binary) => web::respond(StatusCode::OK, binary.into_bytes().into()),
    };

    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("public, max-age=31536000, immutable"));
    Some(response)
}
