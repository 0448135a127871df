//! `/themes` and `/config/theme`.
//!
//! Publishing writes a new version of the theme, and each change names the version that it has checked.
//! So a concurrent change of files cannot reach the live theme.

use std::{collections::BTreeMap, sync::Arc};

use agora_actors::Consistency;
use agora_api_base::{
    access::{auth::Access, shop_pass},
    documents::{self, DocumentView, json_text, only_document, path_id, show_written},
    endpoint::{Call, Endpoint, written_document},
    hosts::require_console_host,
    long_work::WorkTurn,
    request::{
        as_sent::SentRequest,
        body::{parse, pointer_step},
        check::Check,
        headers::{self, Expected, Reading},
        inputs::{Label, Omittable},
    },
    response::{
        problem::{ApiResult, Code, FieldError, Problem, Success},
        reply::Reply,
    },
    shared::settings::settings_in,
};
use agora_domain::{
    Command, Uid,
    content::{Page, ShopLook},
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, ListKey},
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
    let writing = |method: Method, path: &'static str, operation: &'static str, step: ThemeStep| {
        Endpoint::write(method, path, operation, move |call| write(call, step, make))
    };
    let editing = |method, path, operation, step| {
        writing(method, path, operation, step).body::<ThemeChanges>().takes_up_to(Theme::BYTES_MAX)
    };
    let reads = [
        documents::list::<Theme>(ALL, "listThemes", |_| Ok(ListKey::ALL))
            .about("Lists the shop's themes, oldest first.")
            .reads(&["limit", "cursor"]),
        documents::read::<Theme>(ONE, "getTheme").about("Returns a theme with its settings."),
        Endpoint::get("/api/v2/themes/{theme_id}/files", Access::Shop, "getThemeFiles", files)
            .about("Returns the files of a theme, and the default ones that it can replace.")
            .returns::<ThemeFiles>(),
        only_document::read::<LiveTheme>("/api/v2/config/theme", "getLiveTheme")
            .about("Returns which theme is published."),
    ];
    let writes = [
        editing(Method::POST, ALL, "createTheme", ThemeStep::Create)
            .about("Creates a theme. Without files, it looks like the default one.")
            .creates::<DocumentView<Theme>>(),
        editing(Method::PATCH, ONE, "changeTheme", ThemeStep::Change)
            .about("Changes files and settings, all or none. The files of the published theme cannot be changed.")
            .versioned()
            .returns::<DocumentView<Theme>>(),
        editing(Method::POST, "/api/v2/themes/{theme_id}/copy", "copyTheme", ThemeStep::Duplicate)
            .about("Creates a copy of a theme, with the changes in the body.")
            .creates::<DocumentView<Theme>>(),
        writing(Method::POST, "/api/v2/themes/{theme_id}/publish", "publishTheme", ThemeStep::Publish)
            .about("Tries a theme on sample pages, then shows it to all buyers. Needs `console_url`.")
            .returns::<DocumentView<Theme>>(),
        writing(Method::POST, "/api/v2/themes/{theme_id}/unpublish", "unpublishTheme", ThemeStep::Unpublish)
            .about("Returns from the published theme to the default one.")
            .returns::<DocumentView<Theme>>(),
        Endpoint::act(Method::POST, "/api/v2/themes/{theme_id}/preview", "previewTheme", preview)
            .requires(Access::Shop)
            .about("Returns a link that shows the shop with a theme for a day. Needs `console_url`.")
            .may_fail_with(&[Code::InvalidTransition])
            .returns::<ThemePreview>(),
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

async fn files(call: Call) -> ApiResult<Reply> {
    let id = path_id::<Theme>(&call)?;
    let rows = call.view(Reading::One).await?;
    let document = documents::find(&rows, id)?;

    let body = ThemeFiles {
        files: document.read::<Theme>()?.files,
        default_files: DEFAULT_FILES.iter().copied().collect(),
        variables: VARIABLES,
        version: document.version,
    };
    Ok(Reply::json(Success::Ok, &body).read(rows.index(), rows.staleness()))
}

async fn preview(call: Call) -> ApiResult<Reply> {
    let id = path_id::<Theme>(&call)?;
    let rows = call.view(Reading::One).await?;
    documents::find(&rows, id)?;
    require_console_host(&call.api)?;

    let api = &call.api;
    let rules = api.shop.rules()?;
    let expires_s = api.shop.wall_s() + PREVIEW_S;
    let origin = settings_in(&rows, &api.shop)?.public_url.unwrap_or_default();
    let mut url = format!("{origin}/?theme_preview={}", preview_token(api, id.uid(), expires_s));
    if !rules.opening.is_open() {
        url = format!("{url}&preview_token={}", shop_pass::issue(api, &rules.opening, expires_s));
    }
    Ok(Reply::json(Success::Ok, &ThemePreview { url, expires_at: Timestamp::from_s(expires_s) }))
}

async fn write(mut call: Call, step: ThemeStep, make: MakePage) -> ApiResult<Reply> {
    let id = (step != ThemeStep::Create).then(|| path_id::<Theme>(&call)).transpose()?;
    let expected = if step == ThemeStep::Change { headers::if_match(&call.headers)? } else { Expected::Any };
    let mut content = format!("{} {} ", id.map_or(0, |id| id.uid().0), expected.fingerprint()).into_bytes();
    let mut changes = ThemeChanges::default();
    if !matches!(step, ThemeStep::Publish | ThemeStep::Unpublish) {
        let body = call.body().await?;
        changes = parse(&body)?;
        content.extend_from_slice(&body);
    }

    let rows = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
    let sent = SentRequest::of_content(&call, &rows, &content)?;
    let written = if let Some(written) = sent.answer()? {
        written
    } else {
        if step == ThemeStep::Publish {
            require_console_host(&call.api)?;
        }
        let api = call.api.clone();
        let turn = WorkTurn::wait(&api, None).await?;
        let decided = turn.run(move || decide(&StoreRows::new(&api, rows, None)?, step, id, &expected, changes, make));
        let command = decided.await??;
        call.write_under(sent.key, command).await?
    };

    let document = written_document(&written)?;
    if matches!(step, ThemeStep::Create | ThemeStep::Duplicate) {
        let location = format!("{ALL}/{}", DocumentId::<Theme>::from(document.id));
        return Ok(show_written::<Theme>(&written, document, Success::Created)?.at(location));
    }
    show_written::<Theme>(&written, document, Success::Ok)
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
    let live_id = LiveTheme::KIND.only_id();
    let is_live = id.is_some() && rows.view().content::<LiveTheme>(live_id)?.is_some_and(|live| live.theme_id == id);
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

    let kind = Theme::KIND.number;
    let Some(stored) = stored.filter(|_| step != ThemeStep::Duplicate) else {
        let operation = DocumentOperation::Create(json_text(&theme));
        return Ok(Command::Document(DocumentRequest { kind, id: None, if_version: None, operation }));
    };
    let put = |kind, id, version, content| DocumentRequest {
        kind,
        id: Some(id),
        if_version: Some(version),
        operation: DocumentOperation::Put(content),
    };
    // The leader refuses version 0, also if the theme reaches the expected one in between.
    let version = if expected.choose(stored.version) > stored.version { 0 } else { expected.choose(stored.version) };
    let change = put(kind, stored.id, version, json_text(&theme));

    let live = match step {
        ThemeStep::Change if !is_live => return Ok(Command::Document(change)),
        ThemeStep::Unpublish => LiveTheme::default(),
        _ => LiveTheme { theme_id: id, theme_version: Some(version + 1) },
    };
    let live_version = rows.view().document::<LiveTheme>(live_id.into())?.map_or(1, |document| document.version);
    Ok(Command::Documents(vec![change, put(LiveTheme::KIND.number, live_id, live_version, json_text(&live))]))
}

fn rejection(fault: &ThemeFault) -> Box<Problem> {
    Problem::invalid(FieldError::body(format!("/files{}", pointer_step(&fault.path)), "INVALID", fault.to_string()))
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
