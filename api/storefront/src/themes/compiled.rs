//! A theme that is checked and ready to make pages.

use std::{
    collections::{BTreeMap, BTreeSet},
    error::Error as _,
    sync::{
        Arc, LazyLock, OnceLock,
        atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    },
};

use agora_domain::Uid;
use base64::{Engine, engine::general_purpose::STANDARD};
use minijinja::{Environment, Error, ErrorKind, Value};

use super::{
    kind::Theme,
    manifest::{MANIFEST, ThemeManifest, section_path, shown_settings},
    syntax::{ThemeFault, check_instructions, joined, mistake_of, one_of, scan},
    values::environment,
};

pub const ASSETS_BASE: &str = "/assets/themes/";
/// Maximum work for one page. One unit is an instruction, or 64 bytes of output.
const FUEL_MAX: u64 = 200_000;
const FILES_MAX: usize = 200;
const PATH_BYTES_MAX: usize = 100;

pub const DEFAULT_FILES: &[(&str, &str)] = &[
    ("browse.html", include_str!("../../theme/browse.html")),
    ("chips.html", include_str!("../../theme/chips.html")),
    ("crumbs.html", include_str!("../../theme/crumbs.html")),
    ("footer.html", include_str!("../../theme/footer.html")),
    ("header.html", include_str!("../../theme/header.html")),
    ("home.html", include_str!("../../theme/home.html")),
    ("layout.html", include_str!("../../theme/layout.html")),
    ("link.html", include_str!("../../theme/link.html")),
    ("list.html", include_str!("../../theme/list.html")),
    ("missing.html", include_str!("../../theme/missing.html")),
    ("page.html", include_str!("../../theme/page.html")),
    ("paging.html", include_str!("../../theme/paging.html")),
    ("product.html", include_str!("../../theme/product.html")),
    ("search.html", include_str!("../../theme/search.html")),
    ("sections/categories.html", include_str!("../../theme/sections/categories.html")),
    ("sections/heading.html", include_str!("../../theme/sections/heading.html")),
    ("sections/picture.html", include_str!("../../theme/sections/picture.html")),
    ("sections/products.html", include_str!("../../theme/sections/products.html")),
    ("sections/text.html", include_str!("../../theme/sections/text.html")),
    ("sections/words.html", include_str!("../../theme/sections/words.html")),
    ("shelf.html", include_str!("../../theme/shelf.html")),
    ("suggestions.html", include_str!("../../theme/suggestions.html")),
    ("tile.html", include_str!("../../theme/tile.html")),
];

/// The variables without which buyers could not order, or would miss legal information.
const REQUIRED: [(&str, &[&str]); 2] = [
    ("layout.html", &["head", "body_attributes", "main", "notices", "small_print"]),
    ("product.html", &["add_to_cart", "safety", "terms"]),
];

/// The extension and the media type of assets, and whether a theme has them in base64.
const ASSET_TYPES: [(&str, &str, bool); 7] = [
    (".css", "text/css; charset=utf-8", false),
    (".js", "text/javascript; charset=utf-8", false),
    (".svg", "image/svg+xml", false),
    (".woff2", "font/woff2", true),
    (".png", "image/png", true),
    (".jpg", "image/jpeg", true),
    (".webp", "image/webp", true),
];

static DEFAULT: LazyLock<Environment<'static>> = LazyLock::new(|| with_default_files(environment(false)));

fn with_default_files(mut templates: Environment<'static>) -> Environment<'static> {
    for (path, source) in DEFAULT_FILES {
        templates.add_template_owned(*path, joined(source)).expect("a test checks the default theme");
    }
    templates
}

pub struct CompiledTheme {
    templates: Environment<'static>,
    /// The theme's own templates as their author wrote them.
    sources: BTreeMap<String, String>,
    pub manifest: ThemeManifest,
    /// Media type and content, by the path below `assets/`.
    pub assets: BTreeMap<String, (&'static str, Vec<u8>)>,
    /// The address of `assets/`. It changes with them.
    pub assets_path: String,
    pub settings: Value,
    /// Position, template and settings of each section.
    pub sections: Vec<(usize, String, Value)>,
    /// Whether this node has logged a failure.
    pub is_reported: AtomicBool,
}

fn is_plain_path(path: &str) -> bool {
    let has_plain_letters = path.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_./".contains(&byte));
    let has_plain_parts = path.split('/').all(|part| !part.is_empty() && !part.starts_with('.'));
    has_plain_letters && has_plain_parts && path.len() <= PATH_BYTES_MAX
}

impl CompiledTheme {
    pub fn new(id: Uid, theme: &Theme) -> Result<Self, ThemeFault> {
        let manifest = ThemeManifest::read(&theme.files)?;
        let sections = theme.sections.iter().filter_map(|section| {
            let settings = shown_settings(&manifest.sections.get(&section.template)?.settings, &section.settings);
            Some((usize::from(section.position), section_path(&section.template), settings))
        });
        let mut compiled = Self {
            templates: with_default_files(environment(true)),
            sources: BTreeMap::new(),
            assets: BTreeMap::new(),
            assets_path: String::new(),
            settings: shown_settings(&manifest.settings, &theme.settings),
            sections: sections.collect(),
            is_reported: AtomicBool::new(false),
            manifest,
        };
        compiled.templates.set_fuel(Some(FUEL_MAX));

        if let Some(path) = theme.files.keys().nth(FILES_MAX) {
            return Err(ThemeFault::of_file(path, format!("a theme has at most {FILES_MAX} files")));
        }
        for (path, content) in theme.files.iter().filter(|(path, _)| *path != MANIFEST) {
            compiled.add(path, content)?;
        }

        let mut hasher = blake3::Hasher::new();
        for (path, (_, bytes)) in &compiled.assets {
            hasher.update(path.as_bytes()).update(blake3::hash(bytes).as_bytes());
        }
        compiled.assets_path = format!("{ASSETS_BASE}{id}/{}/", &hasher.finalize().to_hex()[..16]);
        Ok(compiled)
    }

    fn add(&mut self, path: &str, content: &str) -> Result<(), ThemeFault> {
        let asset = path.strip_prefix("assets/").zip(ASSET_TYPES.into_iter().find(|(end, ..)| path.ends_with(*end)));
        if !is_plain_path(path) || (asset.is_none() && !path.ends_with(".html")) {
            let ends = ASSET_TYPES.map(|(end, ..)| end).join(", ");
            let problem = format!("use letters, digits, - and _ in a name, and then .html, or below assets/ {ends}");
            return Err(ThemeFault::of_file(path, problem));
        }

        if let Some((name, (_, media_type, is_encoded))) = asset {
            let bytes = if is_encoded { STANDARD.decode(content) } else { Ok(content.as_bytes().to_vec()) };
            let bytes = bytes.map_err(|_| ThemeFault::of_file(path, "send a font or a picture in base64"))?;
            self.assets.insert(name.to_owned(), (media_type, bytes));
            return Ok(());
        }

        let located = |mistake| ThemeFault::at(path, content, mistake);
        let failed = |error: Error| located(mistake_of(&error));
        let source = joined(content);
        scan(&source).map_err(located)?;
        self.templates.add_template_owned(path.to_owned(), source).map_err(failed)?;
        check_instructions(&self.templates.get_template(path).map_err(failed)?).map_err(located)?;
        self.sources.insert(path.to_owned(), content.to_owned());
        Ok(())
    }

    fn all_sources(&self) -> BTreeMap<&str, &str> {
        let mut all: BTreeMap<&str, &str> = DEFAULT_FILES.iter().copied().collect();
        all.extend(self.sources.iter().map(|(path, source)| (path.as_str(), source.as_str())));
        all
    }

    /// Finds unknown and missing names. Only saving does this, so that an upgrade cannot reject a live theme.
    pub fn check_names(&self, fields: &[&str]) -> Result<(), ThemeFault> {
        let sources = self.all_sources();
        let located = |path: &str, mistake| ThemeFault::at(path, sources[path], mistake);
        let texts = Vec::from_iter(sources.iter().map(|(path, source)| (*path, joined(source))));
        let mut used = BTreeMap::new();
        for (path, text) in &texts {
            used.insert(*path, scan(text).map_err(|mistake| located(path, mistake))?);
        }

        let paths = Vec::from_iter(sources.keys().copied());
        let locals = BTreeSet::from_iter(used.values().flat_map(|names| names.locals.iter().copied()));
        let settings = Vec::from_iter(self.manifest.all_settings().map(|setting| setting.key.as_str()));
        for (path, names) in used.iter().filter(|(path, _)| self.sources.contains_key(**path)) {
            let included = names.includes.iter().try_for_each(|(at, name)| one_of(&paths, "template", *at, name));
            included
                .and_then(|()| names.check(&locals, &settings, fields))
                .map_err(|mistake| located(path, mistake))?;
        }

        for (page, required) in REQUIRED {
            let mut missing = required.to_vec();
            let mut waiting = vec![page];
            let mut seen = BTreeSet::new();
            while let Some(names) = waiting.pop().and_then(|path| used.get(path)) {
                missing.retain(|wanted| names.variables.iter().all(|(_, name)| name != wanted));
                waiting.extend(names.includes.iter().map(|(_, path)| *path).filter(|path| seen.insert(*path)));
            }
            if let Some(name) = missing.first() {
                return Err(ThemeFault::of_file(
                    page,
                    format!("buyers need `{{{{ {name} }}}}`: print it on this page"),
                ));
            }
        }
        Ok(())
    }

    /// `spent` is the fuel that all templates of the page have used.
    pub fn render(&self, path: &str, variables: Value, spent: &AtomicU64) -> Result<String, ThemeFault> {
        let made = self.templates.get_template(path).and_then(|template| {
            let made = template.render_captured(variables)?;
            let (used, _) = made.state().fuel_levels().unwrap_or_default();
            let is_exhausted = spent.fetch_add(used, Relaxed) + used > FUEL_MAX;
            if is_exhausted { Err(ErrorKind::OutOfFuel.into()) } else { Ok(made.into_output()) }
        });

        made.map_err(|error| {
            let mut cause = &error;
            while let Some(inner) = cause.source().and_then(|inner| inner.downcast_ref::<Error>()) {
                cause = inner;
            }
            let path = cause.name().unwrap_or(path);
            ThemeFault::at(path, self.all_sources().get(path).copied().unwrap_or_default(), mistake_of(cause))
        })
    }
}

/// The theme of one page. After its first fault, it is the default theme.
#[derive(Default)]
pub struct PageTheme {
    own: Option<Arc<CompiledTheme>>,
    pub is_preview: bool,
    pub fault: OnceLock<ThemeFault>,
    spent: AtomicU64,
}

impl PageTheme {
    pub fn new(theme: Result<Arc<CompiledTheme>, ThemeFault>, is_preview: bool) -> Self {
        match theme {
            Ok(own) => Self { own: Some(own), is_preview, ..Self::default() },
            Err(fault) => Self { fault: OnceLock::from(fault), is_preview, ..Self::default() },
        }
    }

    pub fn own(&self) -> Option<&Arc<CompiledTheme>> {
        self.own.as_ref().filter(|_| self.fault.get().is_none())
    }

    /// Returns the address of a file below `assets/`, if the theme has it.
    pub fn asset(&self, name: &str) -> Option<String> {
        self.own().filter(|own| own.assets.contains_key(name)).map(|own| format!("{}{name}", own.assets_path))
    }

    pub fn render(&self, path: &str, variables: Value) -> String {
        match self.own().map(|own| own.render(path, variables.clone(), &self.spent)) {
            Some(Ok(html)) => return html,
            Some(Err(fault)) => drop(self.fault.set(fault)),
            None => {}
        }

        // The default theme lacks the sections of another.
        let Ok(template) = DEFAULT.get_template(path) else { return String::new() };
        template.render(variables).unwrap_or_else(|error| {
            tracing::error!(%error, "a template of the default theme failed");
            String::new()
        })
    }
}
