//! Promise: the OpenAPI document keeps all that the documents of earlier releases have described.
//!
//! `record/releases` has the [`Outline`] of each release, without the parts that are as in the one before.

mod outline;

use std::{
    collections::BTreeSet,
    env, fs,
    path::{Path, PathBuf},
};

use serde_json::{Value, json};

use self::outline::{Outline, Places, ROOT};
use crate::resources::document;

/// The minor version of the first release that has recorded its document.
const FIRST_RELEASE: u32 = 8;

/// The descriptions of release 0.8 that were wrong: a part of the operation, and a part of the difference.
const CORRECTED: [(&str, &str); 5] = [
    // No response had these. A request may still have options that set nothing.
    ("/carrier-accounts", "/options"),
    ("/checkout", ">201.json/as_of_"),
    // An account without a name always had null.
    ("/cluster/actors", "/state/name can be null"),
    // The advice has the schema of the request that follows it, and contains no null.
    ("/reports/restock", "/delivery/"),
    ("/reports/restock", "/transfer/"),
];

fn record_of(minor: u32) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("record/releases/0.{minor}.txt"))
}

/// Returns the JSON type of a choice, and any other mark unchanged.
fn type_of(mark: &str) -> &str {
    match mark.strip_prefix('=') {
        None => mark,
        Some("true" | "false") => "boolean",
        Some("null") => "null",
        Some(choice) if choice.starts_with('"') => "string",
        Some(_) => "integer",
    }
}

fn allows(marks: &BTreeSet<String>, mark: &str) -> bool {
    let wider = if type_of(mark) == "integer" { "number" } else { "any" };
    [mark, type_of(mark), wider, "any"].into_iter().any(|one| marks.contains(one))
}

fn has_parent_in(places: &Places, place: &str) -> bool {
    place.rsplit_once('/').is_none_or(|(parent, _)| places.contains_key(parent))
}

/// Returns what a program that relies on `promised` would miss.
fn losses(promised: &Places, present: &Places) -> Vec<String> {
    let mut found = Vec::new();
    for (place, marks) in promised {
        let Some(kept) = present.get(place) else {
            found.extend(has_parent_in(present, place).then(|| format!("{place} is missing")));
            continue;
        };

        let is_request = place.starts_with('<');
        let is_lost = |mark: &&String| match mark.as_str() {
            "!" => !is_request && !kept.contains("!"),
            other => (is_request || other.starts_with('=')) && !allows(kept, other),
        };
        found.extend(marks.iter().filter(is_lost).map(|mark| format!("{place} has lost {mark}")));
    }
    found
}

/// Returns what such a program would not send, or could not read. Further fields and choices are no surprise.
fn surprises(promised: &Places, present: &Places) -> Vec<String> {
    let mut found = Vec::new();
    for (place, marks) in present {
        let earlier = promised.get(place);
        if place.starts_with('<') {
            let was_required = earlier.is_some_and(|earlier| earlier.contains("!"));
            if marks.contains("!") && !was_required && has_parent_in(promised, place) {
                found.push(format!("{place} is required now"));
            }
        } else if let Some(earlier) = earlier {
            let types: BTreeSet<String> = earlier.iter().map(|mark| type_of(mark).to_owned()).collect();
            let unknown = marks.iter().filter(|mark| *mark != "!" && !allows(&types, mark));
            found.extend(unknown.map(|mark| format!("{place} can be {mark} now")));
        }
    }
    found
}

/// Returns each break with the name of its operation or event.
fn breaks(promised: &Outline, present: &Outline) -> Vec<(String, String)> {
    let mut found = Vec::new();
    for name in promised.0.keys().filter(|name| name.starts_with(ROOT)) {
        if !present.0.contains_key(name) {
            found.push((name.clone(), "is missing".to_owned()));
            continue;
        }

        let before = promised.expanded(name);
        let after = present.expanded(name);
        let differences = [losses(&before, &after), surprises(&before, &after)].concat();
        found.extend(differences.into_iter().map(|difference| (name.clone(), difference)));
    }
    found
}

/// `AGORA_RELEASED` is the path of a release's document, whose record is then written first.
#[test]
fn the_document_keeps_the_promises_of_every_release() {
    let released = env::var_os("AGORA_RELEASED").map(|path| fs::read_to_string(path).unwrap());
    let released: Value = released.map(|text| text.parse().unwrap()).unwrap_or_default();
    let released_version = released["info"]["version"].as_str().unwrap_or_default();
    let present = Outline::of(&document());

    let mut promised = Outline::default();
    for minor in FIRST_RELEASE..env!("CARGO_PKG_VERSION_MINOR").parse().unwrap() {
        if released_version.starts_with(&format!("0.{minor}.")) {
            fs::write(record_of(minor), Outline::of(&released).text_after(&promised)).unwrap();
        }
        let record = fs::read_to_string(record_of(minor));
        promised.read(&record.unwrap_or_else(|_| panic!("record release 0.{minor} as actors/docs/recipes.md says")));

        let is_corrected = |(name, difference): &(String, String)| {
            minor == FIRST_RELEASE
                && CORRECTED.iter().any(|(path, part)| name.contains(path) && difference.contains(part))
        };
        let broken = Vec::from_iter(breaks(&promised, &present).into_iter().filter(|one| !is_corrected(one)));
        assert!(broken.is_empty(), "these changes break programs of release 0.{minor}: {broken:#?}");
    }
}

#[test]
fn a_lost_field_a_lost_choice_a_new_duty_and_a_new_type_are_breaks() {
    let outline = |properties: Value, required: &[&str]| {
        let content = json!({"content": {"application/json": {"schema": {"$ref": "#/components/schemas/Tea"}}}});
        let operation = json!({"operationId": "brew", "requestBody": content, "responses": {"200": content}});
        let tea = json!({"type": "object", "properties": properties, "required": required});
        let schemas = json!({"Tea": tea, "Problem": {}});
        Outline::of(&json!({"paths": {"/tea": {"put": operation}}, "components": {"schemas": schemas}}))
    };
    let integer = json!({"type": "integer"});
    let mut promised = Outline::default();
    let earlier = outline(json!({"a": integer, "b": {"enum": ["X", "Y"]}, "c": integer}), &["c"]);
    promised.read(&earlier.text_after(&Outline::default()));

    let wider = outline(json!({"a": integer, "b": {"type": "string"}, "c": integer, "d": integer}), &["c"]);
    assert!(breaks(&promised, &wider).is_empty());

    let other = outline(json!({"b": {"enum": ["X"]}, "c": {"type": ["integer", "null"]}, "d": integer}), &["d"]);
    let expected = [
        "<json/a is missing",
        "<json/b has lost =\"Y\"",
        ">200.json/a is missing",
        ">200.json/b has lost =\"Y\"",
        ">200.json/c has lost !",
        "<json/d is required now",
        ">200.json/c can be null now",
    ];
    assert_eq!(Vec::from_iter(breaks(&promised, &other).into_iter().map(|(_, difference)| difference)), expected);
}

/// Returns the texts of the Rust files in a folder and below it.
fn sources(folder: &Path) -> Vec<(PathBuf, String)> {
    let mut found = Vec::new();
    for path in fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            found.extend(sources(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            found.push((path.clone(), fs::read_to_string(path).unwrap()));
        }
    }
    found
}

#[test]
fn every_alias_of_a_field_is_described_as_deprecated() {
    let api = Path::new(env!("CARGO_MANIFEST_DIR"));
    for (path, text) in ["base", "subjects"].into_iter().flat_map(|folder| sources(&api.join(folder))) {
        for (name, _) in text.split("alias = \"").skip(1).filter_map(|rest| rest.split_once('"')) {
            let transform = format!("transform = alias(\"{name}\"");
            assert!(text.contains(&transform), "{} lacks #[schemars({transform}, …))]", path.display());
        }
    }

    let line = &document()["components"]["schemas"]["ReturnedLine"];
    assert_eq!(line["properties"]["qty"]["deprecated"], true);
    assert_eq!(line["required"], json!(["line_id"]));
}
