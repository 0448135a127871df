//! `/themes` and `/config/theme`.
//!
//! Publishing writes a new version of the theme, and each change names the version that it has checked.
//! So a concurrent change of files cannot reach the live theme.

use std::{collections::BTreeMap, sync::Arc};

use agora_actors::{Consistency, Written};
use agora_api_base::{
    access::{auth::Access, shop_pass},
    documents::{self, only_document},
    endpoint::{Call, Endpoint, SentBody},
    hosts::require_console_host,
    kinds::ShopLook,
    long_work::WorkTurn,
    request::{
        as_sent::SentRequest,
        body::pointer_step,
        check::Check,
        headers::{Expected, Reading},
        inputs::{Label, Omittable},
    },
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        typed::Json,
    },
    shared::settings::settings_in,
};
use agora_domain::{
    Command, ErrorText, Uid,
    content::Page,
    document::{DocumentBody, DocumentId, DocumentRequest, ListKey},
    fields::OwnFields,
    id::PrefixedId,
    people::Permission,
    time::Timestamp,
};
use http::{Method, Request};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::{
    compiled::{CompiledTheme, DEFAULT_FILES, PageTheme},
    kind::{LiveTheme, Theme, ThemeSection},
    manifest::{ThemeManifest, check_settings},
    serving::preview_token,
    syntax::{ThemeFault, VARIABLES},
};
use crate::{
    preview::MakePage,
    rows::{CategoryLink, StoreRows},
    visit::Visit,
};

const ALL: &str = "/api/v2/themes";
const ONE: &str = "/api/v2/themes/{theme_id}";
/// Lifetime of a preview link, in seconds.
const PREVIEW_S: u64 = 24 * 60 * 60;
/// Number of products whose pages are made to try a theme.
const TRIED_PRODUCTS: usize = 3;

#[derive(Clone, Copy, PartialEq, Eq)]
enum ThemeStep {
    Create,
    Change,
    Duplicate,
    Publish,
    Unpublish,
}

pub fn endpoints(make: MakePage) -> Vec<Endpoint> {
    type SentChanges = SentBody<ThemeChanges>;
    let create = move |call: Call, sent: SentChanges| async move {
        let written = write(call, ThemeStep::Create, None, Expected::Any, Some(sent), make).await?;
        documents::created::<Theme>(&written, ALL)
    };
    let change = move |call: Call, id: DocumentId<Theme>, expected: Expected, sent: SentChanges| async move {
        documents::shown::<Theme, 200>(&write(call, ThemeStep::Change, Some(id), expected, Some(sent), make).await?)
    };
    let copy = move |call: Call, id: DocumentId<Theme>, sent: SentChanges| async move {
        let written = write(call, ThemeStep::Duplicate, Some(id), Expected::Any, Some(sent), make).await?;
        documents::created::<Theme>(&written, ALL)
    };
    let switching = |path: &'static str, operation: &'static str, step: ThemeStep| {
        Endpoint::write(Method::POST, path, operation, move |call: Call, id: DocumentId<Theme>| async move {
            documents::shown::<Theme, 200>(&write(call, step, Some(id), Expected::Any, None, make).await?)
        })
    };

    let reads = [
        documents::list::<Theme>(ALL, "listThemes", |_| Ok(ListKey::ALL))
            .about("Lists the shop's themes, oldest first."),
        documents::read::<Theme>(ONE, "getTheme").about("Returns a theme with its settings."),
        Endpoint::get("/api/v2/themes/{theme_id}/files", Access::Shop, "getThemeFiles", files)
            .about("Returns the files of a theme, and the default ones that it can replace."),
        only_document::read::<LiveTheme>("/api/v2/config/theme", "getLiveTheme")
            .about("Returns which theme is published."),
    ];
    let writes = [
        Endpoint::write(Method::POST, ALL, "createTheme", create)
            .takes_up_to(Theme::BYTES_MAX)
            .about("Creates a theme. Without files, it looks like the default one."),
        Endpoint::write(Method::PATCH, ONE, "changeTheme", change)
            .takes_up_to(Theme::BYTES_MAX)
            .about("Changes files and settings, all or none. The files of the published theme cannot be changed."),
        Endpoint::write(Method::POST, "/api/v2/themes/{theme_id}/copy", "copyTheme", copy)
            .takes_up_to(Theme::BYTES_MAX)
            .about("Creates a copy of a theme, with the changes in the body."),
        switching("/api/v2/themes/{theme_id}/publish", "publishTheme", ThemeStep::Publish)
            .about("Tries a theme on sample pages, then shows it to all buyers. Needs `console_url`."),
        switching("/api/v2/themes/{theme_id}/unpublish", "unpublishTheme", ThemeStep::Unpublish)
            .about("Returns from the published theme to the default one."),
        Endpoint::act(Method::POST, "/api/v2/themes/{theme_id}/preview", "previewTheme", preview)
            .requires(Access::Shop)
            .about("Returns a link that shows the shop with a theme for a day. Needs `console_url`.")
            .may_fail_with(&[Code::InvalidTransition]),
        documents::delete::<Theme>(ONE, "deleteTheme").about("Deletes a theme that is not published."),
    ];

    let mut all = Vec::from(reads.map(|endpoint| endpoint.needs(Permission::SettingsRead)));
    all.extend(writes.map(|endpoint| endpoint.needs(Permission::ThemesWrite)));
    all
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
struct ThemeChanges {
    name: Omittable<Label<100>>,
    /// Contents by path; fonts and pictures in base64. Null removes a file, and omitted files stay.
    files: Omittable<BTreeMap<String, Option<String>>>,
    /// Replaces all values of the settings that `theme.json` declares.
    settings: Omittable<Map<String, Value>>,
    /// Replaces the theme's own parts of the home page.
    #[schemars(length(max = ShopLook::SECTIONS_MAX))]
    sections: Omittable<Vec<ThemeSection>>,
}

#[derive(Serialize, JsonSchema)]
struct ThemeFiles {
    /// The theme's own contents by path; fonts and pictures in base64.
    files: BTreeMap<String, String>,
    /// The templates of the default theme.
    default_files: BTreeMap<&'static str, &'static str>,
    /// Describes what templates can print, one name on each line.
    variables: &'static str,
    version: u64,
}

#[derive(Serialize, JsonSchema)]
struct ThemePreview {
    /// The link. It is a path on the shop's host if the shop has no `public_url`.
    url: String,
    expires_at: Timestamp,
}

async fn files(call: Call, id: DocumentId<Theme>) -> ApiResult<Json<ThemeFiles>> {
    let rows = call.view(Reading::One).await?;
    let document = documents::find(&rows, id)?;

    let body = ThemeFiles {
        files: document.read::<Theme>()?.files,
        default_files: DEFAULT_FILES.iter().copied().collect(),
        variables: VARIABLES,
        version: document.version,
    };
    Ok(Json::new(&body).read(&rows))
}

async fn preview(call: Call, id: DocumentId<Theme>) -> ApiResult<Json<ThemePreview>> {
    let rows = call.view(Reading::One).await?;
    documents::find(&rows, id)?;
    require_console_host(&call.api)?;

    let api = &call.api;
    let rules = api.shop.rules()?;
    let expires_s = api.shop.now_s() + PREVIEW_S;
    let origin = settings_in(&rows, &api.shop)?.public_url.unwrap_or_default();
    let mut url = format!("{origin}/?theme_preview={}", preview_token(api, id.uid(), expires_s));
    if !rules.opening.is_open() {
        url = format!("{url}&preview_token={}", shop_pass::issue(api, &rules.opening, expires_s));
    }
    Ok(Json::new(&ThemePreview { url, expires_at: Timestamp::from_s(expires_s) }))
}

async fn write(
    call: Call,
    step: ThemeStep,
    id: Option<DocumentId<Theme>>,
    expected: Expected,
    body: Option<SentBody<ThemeChanges>>,
    make: MakePage,
) -> ApiResult<Written> {
    let mut content = format!("{} {} ", id.map_or(0, |id| id.uid().0), expected.fingerprint()).into_bytes();
    let mut changes = ThemeChanges::default();
    if let Some(body) = body {
        changes = body.parse()?;
        content.extend_from_slice(body.bytes());
    }

    let rows = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
    let sent = SentRequest::of_content(&call, &rows, &content)?;
    if let Some(written) = sent.answer()? {
        return Ok(written);
    }

    if step == ThemeStep::Publish {
        require_console_host(&call.api)?;
    }
    let api = call.api.clone();
    let turn = WorkTurn::wait(&api, None).await?;
    let decided = turn.run(move || decide(&StoreRows::new(&api, rows, None)?, step, id, &expected, changes, make));
    let command = decided.await??;
    call.write_under(sent.key, command).await
}

fn decide(
    rows: &StoreRows,
    step: ThemeStep,
    id: Option<DocumentId<Theme>>,
    expected: &Expected,
    changes: ThemeChanges,
    make: MakePage,
) -> ApiResult<Command> {
    let stored = id.map(|id| documents::find(rows.view(), id)).transpose()?;
    let mut theme = match &stored {
        Some(document) => document.read::<Theme>()?,
        None => Theme { name: "Theme".to_owned(), ..Theme::default() },
    };
    let live_before = rows.view().stored_or(LiveTheme::KIND.only_id(), LiveTheme::default)?;
    let is_live = id.is_some() && live_before.theme_id == id;
    match step {
        ThemeStep::Change if is_live && !changes.files.is_missing() => {
            let detail = "the files of the published theme cannot be changed: change a copy, and publish that";
            return Err(Problem::new(Code::InvalidTransition, detail));
        }
        ThemeStep::Unpublish if !is_live => {
            return Err(Problem::new(Code::InvalidTransition, "this theme is not published"));
        }
        ThemeStep::Unpublish => {}
        _ => try_pages(rows, &Arc::new(apply(&mut theme, changes, &rows.offers.rules.fields)?), make)?,
    }

    let Some(stored) = stored.filter(|_| step != ThemeStep::Duplicate) else {
        return Ok(DocumentRequest::create(&theme).into());
    };
    // The leader refuses version 0, also if the theme reaches the expected one in between.
    let version = if expected.choose(stored.version) > stored.version { 0 } else { expected.choose(stored.version) };
    let change = DocumentRequest::put(stored.id, &theme).if_version(version);

    let live = match step {
        ThemeStep::Change if !is_live => return Ok(Command::Document(change)),
        ThemeStep::Unpublish => LiveTheme::default(),
        _ => LiveTheme { theme_id: id, theme_version: Some(version + 1) },
    };
    Ok(Command::Documents(vec![change, live_before.replace_with(&live)]))
}

fn rejection(fault: &ThemeFault) -> Box<Problem> {
    let at = format!("/files{}", pointer_step(&fault.path));
    Problem::invalid(FieldError::body(at, "INVALID", ErrorText::verbatim(fault)))
}

/// Only given values are checked, so that a change of `theme.json` loses none of the merchant's.
fn apply(theme: &mut Theme, changes: ThemeChanges, fields: &OwnFields) -> ApiResult<CompiledTheme> {
    let mut check = Check::default();
    if let Some(name) = changes.name.0 {
        theme.name = check.value("/name", name);
    }
    let has_files = !changes.files.is_missing();
    for (path, content) in changes.files.0.unwrap_or_default() {
        // A template that equals the default is not stored, so that it follows upgrades.
        let is_default = |content: &str| DEFAULT_FILES.iter().any(|(known, text)| *known == path && *text == content);
        match content.filter(|content| !is_default(&content.replace("\r\n", "\n"))) {
            Some(content) => theme.files.insert(path, content),
            None => theme.files.remove(&path),
        };
    }

    let manifest = ThemeManifest::read(&theme.files).map_err(|fault| rejection(&fault))?;
    if let Some(settings) = changes.settings.0 {
        check_settings(&mut check, "/settings", &manifest.settings, &settings);
        theme.settings = settings;
    }
    if let Some(sections) = changes.sections.0 {
        for (row, section) in check.list("/sections", &sections, ShopLook::SECTIONS_MAX) {
            let at = format!("/sections/{row}");
            match manifest.sections.get(&section.template) {
                Some(known) => {
                    check_settings(&mut check, &format!("{at}/settings"), &known.settings, &section.settings)
                }
                None => check.wrong(format!("{at}/template"), "INVALID", "is not declared in theme.json"),
            }
        }
        theme.sections = sections;
    }
    check.done(Some(()))?;

    let compiled = CompiledTheme::new(Uid(0), theme).map_err(|fault| rejection(&fault))?;
    if has_files {
        let public = fields.0.values().filter(|field| field.is_public()).map(|field| field.key.as_str());
        compiled.check_names(&Vec::from_iter(public)).map_err(|fault| rejection(&fault))?;
    }
    Ok(compiled)
}

/// Makes a page of each kind that the shop has.
fn try_pages(rows: &StoreRows, theme: &Arc<CompiledTheme>, make: MakePage) -> ApiResult<()> {
    let mut paths = Vec::from(["/", "/search", "/cart", "/no-such-page"].map(str::to_owned));
    paths.extend(rows.newest(None, None, TRIED_PRODUCTS)?.0.into_iter().map(|tile| tile.path));
    paths.extend(rows.categories_below(None)?.first().map(CategoryLink::path));
    paths.extend(rows.view().legal_pages()?.first().map(Page::path));

    for request in paths.iter().filter_map(|path| Request::get(path.as_str()).body(()).ok()) {
        let mut visit = Visit::new(request.into_parts().0, rows.offers.rules.languages.clone(), rows.api.languages());
        visit.theme = PageTheme::new(Ok(Arc::clone(theme)), false);
        // A page can also fail without a theme, as the search does while its index is built.
        drop(make(&rows.api, &visit, rows));
        if let Some(fault) = visit.theme.fault.get() {
            return Err(rejection(fault));
        }
    }
    Ok(())
}
