//! The declarations of all kinds of documents, and their contents as stored by every release.

use std::collections::BTreeSet;

use agora_api_people::privacy::redact_content;
use agora_domain::{
    document::{
        DOCUMENTS_LEVEL, DocumentBody, DocumentKind, DocumentOperation, DocumentRules, all_kinds, kinds::level_of,
    },
    stock::Location,
};
use serde_json::Value;

fn kinds() -> impl Iterator<Item = &'static DocumentRules> {
    crate::set_kinds();
    all_kinds()
}

/// Returns the name of the kind and the JSON of each stored content.
fn stored() -> impl Iterator<Item = (&'static str, &'static str)> {
    let lines = include_str!("stored_contents.txt").lines().filter(|line| !line.starts_with('#'));
    lines.map(|line| line.split_once(' ').expect("the name of a kind and its JSON"))
}

fn stored_of(kind: &str) -> impl Iterator<Item = &'static str> {
    stored().filter(move |(name, _)| *name == kind).map(|(_, text)| text)
}

/// Includes those that the schema skips: the error for an unknown field lists all others in backticks.
fn stored_fields(rules: &DocumentRules) -> Vec<String> {
    let error = rules.stored_form(r#"{"?":0}"#).expect_err("needs `deny_unknown_fields`").to_string();
    error.split('`').skip(3).step_by(2).map(str::to_owned).collect()
}

#[test]
fn stored_contents_are_read_and_written_unchanged() {
    for (name, text) in stored() {
        let rules = kinds().find(|rules| rules.kind.name == name);
        let rules = rules.unwrap_or_else(|| panic!("add {name} to KINDS of its crate"));
        let (written, _) = rules
            .stored_form(text)
            .unwrap_or_else(|error| panic!("{name} {text}: {error}; a new field needs `#[serde(default)]`"));
        assert_eq!(written, text, "{name}: a new field needs `skip_serializing_if` for its default");
    }

    for rules in kinds() {
        let name = rules.kind.name;
        let first = stored_of(name).next().unwrap_or_else(|| panic!("there is no stored content of a {name}"));
        let first: Value = serde_json::from_str(first).unwrap();
        let mut known: BTreeSet<&str> = first.as_object().unwrap().keys().map(String::as_str).collect();
        known.extend(rules.kind.additions.iter().map(|(name, _)| *name));

        for field in stored_fields(rules) {
            assert!(known.contains(field.as_str()), "{name}: {field} is new, so it needs a line in `additions`");
        }
    }
}

#[test]
fn stored_contents_have_the_personal_fields_and_are_readable_without_them() {
    for rules in kinds() {
        let DocumentKind { name, number, personal_data: Some(personal), .. } = rules.kind else { continue };
        let contents: Vec<Value> = stored_of(name).map(|text| serde_json::from_str(text).unwrap()).collect();
        let email = personal.email.unwrap_or_default();
        let lists = [personal.owners, email, personal.texts, personal.emptied, personal.nulls, personal.addresses];
        for path in lists.into_iter().flat_map(str::split_whitespace) {
            let pointer = format!("/{}", path.replace('*', "0").trim_end_matches("/last_error"));
            assert!(contents.iter().any(|content| content.pointer(&pointer).is_some()), "{name} {path}");
        }

        for text in stored_of(name) {
            let mut body = text.into();
            redact_content(number, &mut body, &mut Vec::new()).expect(name);
            rules.stored_form(&body).expect(name);
        }
    }
}

#[test]
fn kinds_have_numbers_names_and_prefixes_of_their_own() {
    let mut seen = BTreeSet::new();
    for kind in kinds().map(|rules| rules.kind) {
        for own in [kind.number.to_string(), kind.name.into(), kind.id_prefix.into(), kind.event_prefix.into()] {
            assert!(!own.is_empty() && seen.insert(own.clone()), "{own:?} of {kind:?} is there twice");
        }
        assert!(kind.number > 0, "number 0 is for documents of no kind");
        assert!(kind.id_prefix.ends_with('_') && kind.id_prefix.len() == 4, "{kind:?}");
        assert_eq!(kind.event_prefix.split('.').count(), 2, "{kind:?}");
        assert!(!kind.event_verbs.is_empty(), "{kind:?}");
        assert!(kind.level >= DOCUMENTS_LEVEL, "{kind:?}");
        assert!(kind.additions.iter().all(|(_, level)| *level > kind.level), "{kind:?}");
    }
    // Prefixes of the other ids.
    for taken in ["sku_", "ord_", "acc_", "clm_"] {
        assert!(!seen.contains(taken), "{taken} is not free");
    }
}

#[test]
fn encrypted_fields_are_declared_and_can_be_rewritten() {
    for rules in kinds() {
        let kind = rules.kind.name;
        let declared: Vec<_> = rules.encrypted.iter().filter_map(|pointer| pointer.split('/').nth(1)).collect();
        let fields = stored_fields(rules);
        for name in fields.iter().map(String::as_str).chain(rules.secrets.iter().copied()) {
            let is_encrypted = name.starts_with("encrypted_") || name.starts_with("sealed_");
            assert!(!is_encrypted || declared.contains(&name), "add /{name} to ENCRYPTED of {kind}");
        }
        assert!(declared.iter().all(|name| rules.secrets.contains(name)), "{kind} shows an encrypted field");
        assert!(declared.is_empty() || rules.kind.event_verbs.contains(&"changed"), "{kind} lacks a verb");
    }
}

#[test]
fn a_request_with_a_new_field_waits_for_the_end_of_the_upgrade() {
    let additions = &[("slug", 5), ("publish", 4), ("tags=new", 6), ("mode=NEW", 7), ("gifts/value", 8)];
    let kind = DocumentKind { additions, ..Location::KIND };
    let text = |text: &str| text.to_owned();
    for (operation, level) in [
        (DocumentOperation::Create(text(r#"{"name":"slug"}"#)), 3),
        (DocumentOperation::Create(text(r#"{"name":"tea","slug":"tea"}"#)), 5),
        (DocumentOperation::Patch(text(r#"{"slug":null}"#)), 5),
        (DocumentOperation::Perform(text(r#"{"publish":{"at":1}}"#)), 4),
        (DocumentOperation::Perform(text(r#""publish""#)), 4),
        (DocumentOperation::Patch(text(r#"{"tags":["old"]}"#)), 3),
        (DocumentOperation::Patch(text(r#"{"tags":["old","new"]}"#)), 6),
        (DocumentOperation::Patch(text(r#"{"mode":"OLD","gifts":[{"units":1}]}"#)), 3),
        (DocumentOperation::Patch(text(r#"{"mode":"NEW"}"#)), 7),
        (DocumentOperation::Patch(text(r#"{"gifts":[{},{"value":1}]}"#)), 8),
        (DocumentOperation::Perform(text(r#"{"gifts":{"units":1}}"#)), 3),
        (DocumentOperation::Perform(text(r#"{"gifts":{"value":1}}"#)), 8),
        (DocumentOperation::Put(text("{}")), 5),
        (DocumentOperation::Remove, 3),
    ] {
        assert_eq!(level_of(&kind, &operation), level, "{operation:?}");
    }
}
