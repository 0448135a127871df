//! Promise: the architecture is kept. Imports go one way, between crates and between the modules of
//! each. The domain and apply are pure. One module uses the codec, and one crate the consensus
//! engine. Every module states its purpose, no file has a second subject, and nothing is unfinished
//! or hidden.
//!
//! The tests read the workspace's own sources; they need no node.

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    fs,
    path::{Path, PathBuf},
    sync::LazyLock,
};

/// Maximum number of lines of a source file.
const LINES_MAX: usize = 900;

/// Crates by folder, with the crates of the workspace that each may use, as in the architecture
/// diagram.
const ONE_WAY: &[(&str, &str, &[&str])] = &[
    ("actors/domain", "agora-domain", &[]),
    ("storage", "agora-storage", &[]),
    ("actors/apply", "agora-apply", &["agora-domain", "agora-storage"]),
    ("raft", "agora-raft", &["agora-storage"]),
    ("actors", "agora-actors", &["agora-domain", "agora-apply", "agora-raft", "agora-storage"]),
    ("actors/connectors", "agora-connectors", &["agora-domain", "agora-fake-providers"]),
    ("actors/connectors/brokers", "agora-brokers", &["agora-domain", "agora-connectors"]),
    // Converts files of other shops, with pure functions.
    ("api/files", "agora-files", &["agora-domain", "agora-tables"]),
    ("api/language", "agora-language", &["agora-domain"]),
    ("api/texts", "agora-texts", &["agora-language"]),
    ("api/papers", "agora-papers", &["agora-domain", "agora-language", "agora-texts"]),
    ("api/tables", "agora-tables", &["agora-domain"]),
    ("actors/views", "agora-views", &["agora-domain", "agora-raft", "agora-storage", "agora-actors"]),
    ("actors/facts", "agora-facts", &["agora-domain", "agora-raft", "agora-storage", "agora-actors"]),
    ("actors/media", "agora-media", &["agora-domain", "agora-storage", "agora-connectors", "agora-fake-providers"]),
    (
        "actors/backup",
        "agora-backup",
        &["agora-domain", "agora-apply", "agora-raft", "agora-storage", "agora-actors", "agora-media"],
    ),
    ("api/embed", "agora-embed", &[]),
    ("node/client", "agora-client", &["agora-raft"]),
    (
        "node/load",
        "agora-load",
        &[
            "agora-client",
            "agora-domain",
            "agora-apply",
            "agora-raft",
            "agora-storage",
            "agora-actors",
            "agora-connectors",
        ],
    ),
    (
        "node",
        "agora-node",
        &[
            "agora-domain",
            "agora-apply",
            "agora-raft",
            "agora-storage",
            "agora-actors",
            "agora-backup",
            "agora-connectors",
            "agora-api",
            "agora-files",
            "agora-client",
            "agora-load",
            "agora-fake-providers",
        ],
    ),
    // Names features of dependencies. The tests of every crate may use it.
    ("cluster-tests/features", "agora-features", &[]),
    // Deliberate bugs. Only the copy for the hunt contains them.
    ("cluster-tests/planted", "agora-planted", &[]),
    // Shares no code with the connectors that are tested against it.
    ("cluster-tests/providers", "agora-fake-providers", &[]),
    // Creates the input for measurements of single steps.
    ("cluster-tests/bench", "agora-bench", &["agora-domain", "agora-apply", "agora-storage"]),
    // The checkers know nothing about the product, and the scenarios only HTTP. Their tests run
    // against the API.
    ("cluster-tests/history", "agora-history", &[]),
    ("cluster-tests/checkers", "agora-checkers", &["agora-history"]),
    (
        "cluster-tests/scenario",
        "agora-scenario",
        &["agora-history", "agora-checkers", "agora-actors", "agora-api", "agora-raft", "agora-storage"],
    ),
    (
        "cluster-tests/sim",
        "agora-sim",
        &[
            "agora-history",
            "agora-checkers",
            "agora-scenario",
            "agora-domain",
            "agora-raft",
            "agora-storage",
            "agora-actors",
            "agora-api",
        ],
    ),
    (
        "cluster-tests/process",
        "agora-process",
        &["agora-history", "agora-checkers", "agora-scenario", "agora-fake-providers"],
    ),
    (
        "cluster-tests",
        "agora-cluster-tests",
        &[
            "agora-features",
            "agora-planted",
            "agora-history",
            "agora-checkers",
            "agora-scenario",
            "agora-sim",
            "agora-process",
            "agora-bench",
            "agora-fake-providers",
            "agora-domain",
            "agora-raft",
            "agora-storage",
            "agora-actors",
            "agora-api",
            "agora-node",
        ],
    ),
];

/// The crates that every crate of the API may use.
const BELOW_API: &[&str] = &[
    "agora-domain",
    "agora-raft",
    "agora-storage",
    "agora-actors",
    "agora-views",
    "agora-facts",
    "agora-tables",
    "agora-connectors",
    "agora-brokers",
    "agora-media",
    "agora-backup",
    "agora-language",
    "agora-texts",
    "agora-embed",
    "agora-api-base",
];

/// The subjects that use other subjects, the importers or the papers.
const BETWEEN_SUBJECTS: &[(&str, &[&str])] = &[
    ("agora-api-payments", &["agora-files", "agora-api-providers"]),
    (
        "agora-api-storefront",
        &["agora-api-content", "agora-api-objectives", "agora-api-pricing", "agora-api-providers"],
    ),
    ("agora-api-orders", &["agora-api-pricing", "agora-api-providers"]),
    ("agora-api-fulfilment", &["agora-papers", "agora-api-orders", "agora-api-pictures", "agora-api-providers"]),
    ("agora-api-imports", &["agora-files", "agora-api-catalogue", "agora-api-orders", "agora-api-pictures"]),
    ("agora-api-invoices", &["agora-papers", "agora-api-pictures"]),
    ("agora-api-people", &["agora-api-imports", "agora-api-pictures"]),
    ("agora-api-feed", &["agora-api-orders", "agora-api-stock"]),
    ("agora-api-cluster", &["agora-api-pictures", "agora-api-providers"]),
    ("agora-api-reviews", &["agora-api-pictures"]),
    ("agora-api-graphql", &["agora-api-feed"]),
    ("agora-api-agents", &["agora-api-orders"]),
    ("agora-api-automations", &["agora-api-pricing"]),
    ("agora-api-alerts", &["agora-api-notifications"]),
    ("agora-api-webhooks", &["agora-api-feed"]),
    ("agora-api-notifications", &["agora-api-feed", "agora-api-invoices", "agora-api-orders"]),
];

/// A folder, the name of its crate, and the crates that it may use.
type Crate = (&'static str, &'static str, Vec<&'static str>);

/// The crates of [`ONE_WAY`], and those of the API: all other members of the workspace in `api/`.
static CRATES: LazyLock<Vec<Crate>> = LazyLock::new(|| {
    let mut crates: Vec<Crate> =
        ONE_WAY.iter().map(|(folder, name, allowed)| (*folder, *name, allowed.to_vec())).collect();
    let mut of_root = [BELOW_API, &["agora-apply", "agora-fake-providers", "agora-files"]].concat();
    for folder in members() {
        if folder.starts_with("api/") && ONE_WAY.iter().all(|(listed, ..)| *listed != folder) {
            let name: &str = format!("agora-api-{}", folder.rsplit('/').next().expect("a name")).leak();
            let subjects = BETWEEN_SUBJECTS.iter().find(|(user, _)| *user == name).map_or(&[][..], |(_, used)| used);
            crates.push((folder.leak(), name, [BELOW_API, subjects].concat()));
            of_root.push(name);
        }
    }
    crates.push(("api", "agora-api", of_root));
    crates
});

/// Modules with unsafe code. Each begins with the reason, and the crate forbids it elsewhere.
const UNSAFE: &[(&str, &[&str])] = &[
    ("cluster-tests/sim", &["cluster-tests/sim/src/entropy.rs"]),
    ("cluster-tests/process", &["cluster-tests/process/src/kernel.rs"]),
    ("node", &["node/src/allocator.rs"]),
];

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the workspace").to_owned()
}

fn manifest(folder: &str) -> toml::Table {
    let path = root().join(folder).join("Cargo.toml");
    let text = fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    text.parse().unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Returns the folders of the workspace's crates.
fn members() -> BTreeSet<String> {
    let mut members = BTreeSet::new();
    for member in manifest("")["workspace"]["members"].as_array().expect("members") {
        let member = member.as_str().expect("a path");
        let Some(parent) = member.strip_suffix("/*") else {
            members.insert(member.to_owned());
            continue;
        };
        for entry in fs::read_dir(root().join(parent)).expect("a folder of crates") {
            members.insert(format!("{parent}/{}", entry.expect("a directory entry").file_name().display()));
        }
    }
    members
}

/// Returns the names in a section of dependencies, as known to the registry.
fn dependencies(manifest: &toml::Table, section: &str) -> BTreeSet<String> {
    let table = manifest.get(section).and_then(toml::Value::as_table);
    table.into_iter().flatten().map(|(name, _)| name.clone()).collect()
}

/// Returns all Rust sources of a crate, without nested crates.
fn sources(folder: &str) -> Vec<(PathBuf, String)> {
    let base = root().join(folder);
    let mut found = Vec::new();
    for part in ["src", "tests", "benches", "examples"] {
        walk(&base.join(part), &mut found);
    }
    assert!(!found.is_empty(), "{folder} has no sources");
    found
}

fn walk(dir: &Path, found: &mut Vec<(PathBuf, String)>) {
    let Ok(entries) = fs::read_dir(dir) else { return };
    for entry in entries {
        let path = entry.expect("a directory entry").path();
        if path.is_dir() {
            walk(&path, found);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let text = fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
            found.push((path.strip_prefix(root()).expect("inside the workspace").to_owned(), text));
        }
    }
}

fn all_sources() -> Vec<(PathBuf, String)> {
    CRATES.iter().flat_map(|(folder, ..)| sources(folder)).collect()
}

/// Returns a source without comments and string literals.
fn code(text: &str) -> String {
    let mut code = String::with_capacity(text.len());
    for line in text.lines() {
        let bare = line.trim_start();
        if bare.starts_with("//") {
            code.push('\n');
            continue;
        }
        let mut in_text = false;
        let mut previous = ' ';
        for letter in line.chars() {
            match letter {
                '"' if previous != '\\' && previous != '\'' => in_text = !in_text,
                _ if in_text => {}
                '/' if previous == '/' => break,
                _ => code.push(letter),
            }
            previous = letter;
        }
        code.push('\n');
    }
    code
}

/// Returns whether the code contains a word as a whole.
fn names(code: &str, word: &str) -> bool {
    code.match_indices(word)
        .any(|(at, _)| !code[..at].ends_with(is_of_name) && !code[at + word.len()..].starts_with(is_of_name))
}

/// Returns whether a character may be part of a name.
fn is_of_name(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}

#[test]
fn imports_point_one_way() {
    let known: BTreeSet<String> = CRATES.iter().map(|(folder, ..)| (*folder).to_owned()).collect();
    assert_eq!(members(), known, "the architecture lists other crates than the workspace");
    for (folder, name, allowed) in CRATES.iter() {
        let manifest = manifest(folder);
        assert_eq!(manifest["package"]["name"].as_str(), Some(*name));
        for section in ["dependencies", "dev-dependencies", "build-dependencies"] {
            for used in dependencies(&manifest, section).iter().filter(|used| used.starts_with("agora-")) {
                let is_for_tests = section == "dev-dependencies" && used == "agora-features";
                assert!(is_for_tests || allowed.contains(&used.as_str()), "{name} must not use {used}");
            }
        }
        let has_texts = dependencies(&manifest, "dependencies").contains("agora-texts");
        assert!(!has_texts || *folder == "api", "editing a text would rebuild {name}");
        assert!(!manifest.contains_key("target"), "{name} hides dependencies behind a target");
    }
}

/// The path of a module in the crate, such as `journal::gate`; empty for the root.
type Module = Vec<String>;

/// The modules of a crate, except those for tests.
struct Modules {
    /// File and code of each module.
    sources: BTreeMap<Module, (PathBuf, String)>,
    /// The origin of names that a module exports with `pub use`, as a path relative to that module.
    exported: BTreeMap<(Module, String), Vec<String>>,
}

impl Modules {
    /// Reads all declared modules, beginning with `src/lib.rs`.
    fn read(src: &Path, files: &BTreeMap<PathBuf, String>) -> Modules {
        let mut modules = Modules { sources: BTreeMap::new(), exported: BTreeMap::new() };
        let mut declared = vec![Module::new()];
        while let Some(module) = declared.pop() {
            let base = if module.is_empty() { src.join("lib") } else { src.join(module.join("/")) };
            let file =
                [base.with_extension("rs"), base.join("mod.rs")].into_iter().find(|file| files.contains_key(file));
            let file = file.unwrap_or_else(|| panic!("no file of module {}", base.display()));
            let code = without_tests(&code(&files[&file]));
            for line in code.lines().filter_map(|line| line.trim().strip_suffix(';')) {
                let mut words = line.rsplit(' ');
                if let (Some(name), Some("mod")) = (words.next(), words.next()) {
                    declared.push(child(&module, name));
                }
            }
            modules.sources.insert(module, (file, code));
        }
        for (module, (_, code)) in &modules.sources {
            let lists = ["pub use ", "pub(crate) use ", "pub(super) use "].map(|begin| code.split(begin).skip(1));
            for path in lists.into_iter().flatten().flat_map(paths) {
                let is_own = ["crate", "self", "super"].contains(&path[0].as_str())
                    || modules.sources.contains_key(&child(module, &path[0]));
                if let Some(name) = path.last().filter(|_| is_own) {
                    modules.exported.insert((module.clone(), name.clone()), path);
                }
            }
        }
        modules
    }

    /// Returns the module that owns the item `path` in the module `from`.
    fn owner(&self, from: &Module, path: &[String]) -> Module {
        let mut module = from.clone();
        for name in path {
            match name.as_str() {
                "crate" => module.clear(),
                "self" => {}
                "super" => drop(module.pop()),
                name if self.sources.contains_key(&child(&module, name)) => module.push(name.to_owned()),
                name => {
                    let exported = self.exported.get(&(module.clone(), name.to_owned()));
                    return exported.map_or_else(|| module.clone(), |path| self.owner(&module, path));
                }
            }
        }
        module
    }

    /// Returns the modules that a module uses. The crate's root does not count, because it only
    /// combines them, and neither do modules inside this one.
    fn used_by(&self, module: &Module) -> BTreeSet<Module> {
        let code = &self.sources[module].1;
        let begins = ["crate::", "super::"].into_iter().flat_map(|word| code.match_indices(word));
        // `super::super::` counts once.
        let begins =
            begins.filter(|(at, _)| !code[..*at].ends_with(|before: char| before == ':' || is_of_name(before)));
        let owners = begins.flat_map(|(at, _)| paths(&code[at..])).map(|path| self.owner(module, &path));
        owners.filter(|owner| !module.is_empty() && !owner.is_empty() && !owner.starts_with(module)).collect()
    }

    /// Returns the shortest cycle through each module as a list of files.
    fn cycles(&self) -> BTreeSet<String> {
        let uses: BTreeMap<&Module, BTreeSet<Module>> =
            self.sources.keys().map(|module| (module, self.used_by(module))).collect();
        let cycles = uses.keys().filter_map(|module| cycle_through(module, &uses));
        let line = |mut cycle: Vec<&Module>| {
            // A cycle is the same from every starting point.
            let first = (0..cycle.len()).min_by_key(|at| cycle[*at]).unwrap_or(0);
            cycle.rotate_left(first);
            cycle.push(cycle[0]);
            let files = cycle.iter().map(|module| self.sources[*module].0.display().to_string());
            files.collect::<Vec<_>>().join(" -> ")
        };
        cycles.map(line).collect()
    }
}

fn child(module: &[String], name: &str) -> Module {
    module.iter().cloned().chain([name.to_owned()]).collect()
}

/// Returns the shortest path from a module back to itself, without the last step.
fn cycle_through<'a>(start: &'a Module, uses: &'a BTreeMap<&Module, BTreeSet<Module>>) -> Option<Vec<&'a Module>> {
    let mut user_of: BTreeMap<&Module, &Module> = BTreeMap::new();
    let mut next = VecDeque::from([start]);
    while let Some(module) = next.pop_front() {
        if uses[module].contains(start) {
            let mut cycle = vec![module];
            while cycle[cycle.len() - 1] != start {
                cycle.push(user_of[cycle[cycle.len() - 1]]);
            }
            cycle.reverse();
            return Some(cycle);
        }
        for used in &uses[module] {
            user_of.entry(used).or_insert_with(|| {
                next.push_back(used);
                module
            });
        }
    }
    None
}

/// Returns the paths at the beginning of `code`: `a::{B, c::D}` gives `a::B` and `a::c::D`.
fn paths(code: &str) -> Vec<Vec<String>> {
    let mut found = Vec::new();
    read_paths(code, &[], &mut found);
    found
}

/// Adds the paths at the beginning of `code` to `found`, each with `prefix`. Returns the remaining
/// code.
fn read_paths<'a>(code: &'a str, prefix: &[String], found: &mut Vec<Vec<String>>) -> &'a str {
    let code = code.trim_start();
    if let Some(mut rest) = code.strip_prefix('{') {
        loop {
            rest = rest.trim_start_matches(|letter: char| letter.is_whitespace() || letter == ',');
            if rest.is_empty() || rest.starts_with('}') {
                return rest.get(1..).unwrap_or_default();
            }
            rest = read_paths(rest, prefix, found);
            // A name may be followed by `as` and another one.
            rest = &rest[rest.find([',', '}']).unwrap_or(rest.len())..];
        }
    }
    let (name, rest) = code.split_at(code.find(|letter| !is_of_name(letter)).unwrap_or(code.len()));
    let path = child(prefix, name);
    match rest.strip_prefix("::") {
        Some(rest) => read_paths(rest, &path, found),
        None => {
            found.push(path);
            rest
        }
    }
}

/// Returns the code without items for tests. An item ends at the indentation at which it began, as
/// formatted by rustfmt.
fn without_tests(code: &str) -> String {
    let depth = |line: &str| line.len() - line.trim_start().len();
    let mut kept = String::with_capacity(code.len());
    let mut lines = code.lines();
    while let Some(line) = lines.next() {
        if line.trim() == "#[cfg(test)]" {
            lines.find(|later| depth(later) == depth(line) && later.trim_end().ends_with([';', ',', '}']));
        } else {
            kept.push_str(line);
            kept.push('\n');
        }
    }
    kept
}

#[test]
fn modules_of_a_product_crate_do_not_import_each_other_in_a_cycle() {
    let mut cycles = BTreeSet::new();
    for (folder, ..) in CRATES.iter().filter(|(folder, ..)| !folder.starts_with("cluster-tests")) {
        let files = sources(folder).into_iter().collect();
        cycles.extend(Modules::read(&Path::new(folder).join("src"), &files).cycles());
    }
    let cycles: Vec<String> = cycles.into_iter().collect();
    assert!(cycles.is_empty(), "{} cycles of imports:\n{}", cycles.len(), cycles.join("\n"));
}

#[test]
fn a_cycle_of_imports_is_found_whatever_its_form() {
    let cycles = |a: &str, b: &str| {
        let lib = "pub mod a;\nmod b;\npub use a::Named;\n#[cfg(test)]\nmod only_in_tests;\n";
        let files = [("s/lib.rs", lib), ("s/a.rs", a), ("s/b/mod.rs", b), ("s/b/inner.rs", "use super::Outer;\n")];
        let files = files.map(|(path, text)| (PathBuf::from(path), text.to_owned()));
        Modules::read(Path::new("s"), &BTreeMap::from(files)).cycles().into_iter().collect::<Vec<_>>()
    };
    let a = "use crate::{\n    b::{self, Outer},\n};\n";
    for b in
        ["use crate::a::Other;", "fn f() {\n    super::a::g();\n}", "use crate::Named;", "use super::{Named as N};"]
    {
        assert_eq!(cycles(a, b), ["s/a.rs -> s/b/mod.rs -> s/a.rs"], "{b}");
    }
    let inner = "mod inner;\nuse self::inner::Deep;\n";
    for b in [inner, "// crate::a\n", "#[cfg(test)]\nmod tests {\n    use crate::a;\n}\n", "use crate::Unknown;"] {
        assert_eq!(cycles(a, b), [""; 0], "{b}");
    }
}

/// Returns whether the file is apply's cache of rows, the only map without an order. It must never
/// be iterated.
fn looks_up_only(path: &Path, code: &str) -> bool {
    if path != Path::new("actors/apply/src/table.rs") {
        return false;
    }
    let walks =
        [".iter()", ".iter_mut()", ".keys()", ".values()", ".values_mut()", ".drain()", ".into_iter()", ".retain("];
    for walk in walks {
        assert!(!code.contains(&format!("slots{walk}")), "{} iterates over a map without an order", path.display());
    }
    assert!(
        !code.contains("in &self.slots") && !code.contains("in &mut self.slots"),
        "{} iterates over a map without an order",
        path.display()
    );
    true
}

#[test]
fn domain_and_apply_are_pure() {
    let forbidden = [
        "std::time",
        "std::net",
        "std::fs",
        "std::env",
        "std::process",
        "std::thread",
        "SystemTime",
        "Instant",
        "tokio",
        "rand",
        "getrandom",
        "async",
        "await",
        "HashMap",
        "HashSet",
        "RandomState",
        "thread_local",
        "f32",
        "f64",
    ];
    for folder in ["actors/domain", "actors/apply"] {
        // Tests may use time and randomness, so only the code before them is checked.
        let of_node = |path: &Path| path.starts_with(Path::new(folder).join("src"));
        for (path, text) in sources(folder).into_iter().filter(|(path, _)| of_node(path)) {
            let text = text.split("#[cfg(test)]").next().unwrap_or_default();
            // A deserializer must name all of serde's types. This list computes nothing.
            let code = code(text).replace("f32 f64 char", "");
            let looks_up_only = looks_up_only(&path, &code);
            for word in forbidden.iter().filter(|word| !(looks_up_only && **word == "HashMap")) {
                // An import list may name the module on a line of its own: `use
                // std::{collections::…, time::…}`.
                let nested = word.strip_prefix("std::").is_some_and(|part| {
                    code.split("use std::{").skip(1).any(|list| names(list.split(';').next().unwrap_or_default(), part))
                });
                assert!(!names(&code, word) && !nested, "{} names {word}", path.display());
            }
        }
        let used = dependencies(&manifest(folder), "dependencies");
        for impure in
            ["tokio", "ractor", "rand", "getrandom", "hyper", "axum", "openraft", "fjall", "redb", "uuid", "jiff"]
        {
            assert!(!used.contains(impure), "{folder} uses {impure}");
        }
    }
}

#[test]
fn no_product_crate_contains_a_planted_bug() {
    for (folder, name, _) in CRATES.iter().filter(|(folder, ..)| !folder.starts_with("cluster-tests")) {
        for section in ["dependencies", "dev-dependencies", "build-dependencies", "features"] {
            let section = manifest(folder).get(section).map(ToString::to_string).unwrap_or_default();
            assert!(!section.contains("planted"), "{name} depends on planted bugs");
        }
        for (path, text) in sources(folder) {
            assert!(!text.to_lowercase().contains("planted"), "{} mentions planted bugs", path.display());
        }
    }
}

#[test]
fn the_codec_and_the_engines_are_used_in_one_place_each() {
    let homes: BTreeMap<&str, (&[&str], &str)> = BTreeMap::from([
        ("bincode", (&["storage/src/codec.rs"][..], "storage")),
        ("openraft", (&["raft/"][..], "raft")),
        ("fjall", (&["storage/"][..], "storage")),
        ("redb", (&["storage/"][..], "storage")),
        ("ractor", (&["actors/src/", "cluster-tests/examples/"][..], "actors")),
        ("axum", (&["api/", "cluster-tests/sim/src/", "cluster-tests/scenario/tests/"][..], "api")),
    ]);
    for (word, (paths, folder)) in &homes {
        let mut users = 0;
        for (path, text) in all_sources() {
            if names(&code(&text), word) {
                let at_home = paths.iter().any(|home| path.to_string_lossy().starts_with(home));
                assert!(at_home, "{} names {word}, whose home is {paths:?}", path.display());
                users += 1;
            }
        }
        assert!(users > 0, "no file names {word}; this test reads the wrong files");
        let is_home = |other: &str| other == *folder || *folder == "api" && other.starts_with("api/");
        for (other, ..) in CRATES.iter().filter(|(other, name, _)| !is_home(other) && *name != "agora-features") {
            assert!(!dependencies(&manifest(other), "dependencies").contains(*word), "{other} depends on {word}");
        }
    }
}

#[test]
fn no_type_of_the_consensus_engine_leaves_its_crate() {
    let lib = sources("raft").into_iter().find(|(path, _)| path.ends_with("src/lib.rs")).expect("raft/src/lib.rs").1;
    // A module that uses the engine is private, so its types can be exported only by name.
    for (path, text) in sources("raft") {
        let Ok(inside) = path.strip_prefix("raft/src") else { continue };
        if !names(&code(&text), "openraft") || inside == Path::new("lib.rs") {
            continue;
        }
        let module = inside.components().next().expect("a module").as_os_str().to_string_lossy().into_owned();
        let module = module.trim_end_matches(".rs");
        assert!(!lib.contains(&format!("pub mod {module};")), "{} names openraft and is public", path.display());
    }
    let exported: String =
        code(&lib).split("pub use ").skip(1).map(|list| list.split(';').next().unwrap_or("")).collect();
    for word in ["openraft", "TypeConfig", "LogId", "StoredMembership", "Entry", "Vote", "TermId"] {
        assert!(!names(&exported, word), "raft exports {word}");
    }
}

#[test]
fn every_module_states_its_purpose() {
    for (path, text) in all_sources() {
        let first = text.lines().next().unwrap_or_default();
        assert!(first.starts_with("//! ") && first.len() > 20, "{} does not open with its purpose", path.display());
        assert!(!text.contains("placeholder\n"), "{} is a placeholder", path.display());
    }
}

#[test]
fn no_file_is_too_long() {
    for (path, text) in all_sources() {
        let lines = text.lines().count();
        assert!(lines <= LINES_MAX, "{} has {lines} lines, more than {LINES_MAX}", path.display());
    }
}

#[test]
fn nothing_is_unfinished_or_hidden() {
    // Assembled here, so that this file does not match itself.
    let words = [
        ["to", "do!"],
        ["unimple", "mented!"],
        ["#[ig", "nore"],
        ["db", "g!("],
        ["debug_", "assert!("],
        ["debug_", "assert_"],
    ]
    .map(|part| part.concat());
    for (path, text) in all_sources() {
        for word in &words {
            assert!(!code(&text).contains(word.as_str()), "{} holds {word}", path.display());
        }
        let may = UNSAFE.iter().any(|(_, files)| files.iter().any(|file| path == Path::new(file)));
        assert!(may || !code(&text).contains("unsafe "), "{} holds unsafe code", path.display());
    }
}

#[test]
fn no_test_is_switched_off() {
    for (folder, name, _) in CRATES.iter() {
        let manifest = manifest(folder);
        if manifest.get("lib").and_then(|lib| lib.get("test")?.as_bool()) == Some(false) {
            let src = Path::new(folder).join("src");
            for (path, text) in sources(folder).iter().filter(|(path, _)| path.starts_with(&src)) {
                assert!(
                    !code(text).contains("#[cfg(test)]"),
                    "{name} has `test = false`, but {} has tests",
                    path.display()
                );
            }
        }
    }
}

#[test]
fn every_crate_obeys_the_workspace_lints() {
    // The crate of features has no code.
    for (folder, name, _) in CRATES.iter().filter(|(_, name, _)| *name != "agora-features") {
        let manifest = manifest(folder);
        let lints = manifest.get("lints").expect("lints");
        if UNSAFE.iter().any(|(unsafe_one, _)| unsafe_one == folder) && lints.get("workspace").is_none() {
            assert_eq!(lints["rust"]["unsafe_code"].as_str(), Some("deny"), "{name} must deny what one module needs");
            continue;
        }
        assert_eq!(lints.get("workspace").and_then(toml::Value::as_bool), Some(true), "{name} has lints of its own");
    }
    let lints = manifest("")["workspace"]["lints"].clone();
    assert_eq!(lints["rust"]["unsafe_code"].as_str(), Some("forbid"));
}

#[test]
fn critical_dependencies_are_pinned() {
    let workspace = manifest("")["workspace"]["dependencies"].clone();
    for name in ["openraft", "openraft-rt-tokio", "fjall", "ractor", "bincode"] {
        let version = workspace[name]["version"].as_str().unwrap_or_default();
        assert!(version.starts_with('='), "{name} floats: {version:?}");
    }
    assert!(root().join("Cargo.lock").exists(), "the lock file is part of the repository");
}
