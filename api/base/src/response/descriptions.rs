//! Adds the descriptions of fields to schemas. Each subject has them in its `descriptions.txt`, so
//! that one sentence serves a resource, its request and its patch.
//!
//! ```text
//! # A comment.
//! Location, NewLocation: A description of these schemas, which may be omitted.
//!   code: A description of this field, in those of the schemas that have it.
//!   place.city, place.phone: Fields of a nested object, or of the items of a list.
//!   zip: Deprecated: use `postal_code`.
//! ```
//!
//! The description that a field has from its type, such as the range of a duration, follows the text.

use std::collections::BTreeSet;

use serde_json::Value;

/// The beginning of a text that marks its field as deprecated.
const DEPRECATED: &str = "Deprecated: ";

/// Returns the schemas with the descriptions of a table.
///
/// # Panics
/// The table has a malformed line, or names a schema or a field that does not exist.
pub fn described(mut schemas: Value, table: &str) -> Value {
    let mut names: Vec<&str> = Vec::new();
    for line in lines(table) {
        let Some(line) = line.strip_prefix("  ") else {
            let (list, text) = line.split_once(": ").map_or((line, None), |(list, text)| (list, Some(text)));
            names = list.split(", ").collect();
            for name in &names {
                let schema = schemas.get_mut(name).unwrap_or_else(|| panic!("there is no schema {name} to describe"));
                if let Some(text) = text {
                    add(schema, text);
                }
            }
            continue;
        };
        let (mut unused, text) = entry(line);
        let paths = unused.clone();
        for name in &names {
            visit_fields(&mut schemas[name], "", &mut |path, field| {
                if paths.contains(path) {
                    add(field, text);
                    unused.remove(path);
                }
            });
        }
        assert!(unused.is_empty(), "none of {names:?} has the described fields {unused:?}");
    }
    schemas
}

/// Describes the remaining fields whose names mean the same in all subjects.
///
/// # Panics
/// `common_fields.txt` has a malformed line, or a name that no such field has.
pub fn with_common_fields(mut schemas: Value) -> Value {
    let entries: Vec<_> = lines(include_str!("common_fields.txt")).map(entry).collect();
    let mut unused: BTreeSet<&str> = entries.iter().flat_map(|(names, _)| names).copied().collect();
    for schema in schemas.as_object_mut().into_iter().flat_map(|schemas| schemas.values_mut()) {
        visit_fields(schema, "", &mut |path, field| {
            let name = path.rsplit('.').next().unwrap_or(path);
            let common = entries.iter().find(|(names, _)| names.contains(name));
            if let (Some((_, text)), None) = (common, field.get("description")) {
                add(field, text);
                unused.remove(name);
            }
        });
    }
    schemas
}

/// Calls `visit` with the path and the schema of each field, without following references.
pub fn visit_fields(schema: &mut Value, path: &str, visit: &mut dyn FnMut(&str, &mut Value)) {
    if schema.get("$ref").is_some() {
        return;
    }
    for (name, field) in schema.get_mut("properties").and_then(Value::as_object_mut).into_iter().flatten() {
        let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
        visit(&path, field);
        visit_fields(field, &path, visit);
    }
    for option in schema.get_mut("oneOf").and_then(Value::as_array_mut).into_iter().flatten() {
        visit_fields(option, path, visit);
    }
    if let Some(items) = schema.get_mut("items") {
        visit_fields(items, path, visit);
    }
}

/// Puts a text before the description that a schema has. That of a nullable one is in its first option.
pub(crate) fn add(schema: &mut Value, text: &str) {
    let of_option =
        schema.pointer_mut("/oneOf/0").and_then(Value::as_object_mut).and_then(|it| it.remove("description"));
    let description = match schema.get("description").or(of_option.as_ref()).and_then(Value::as_str) {
        Some(earlier) => format!("{text} {earlier}"),
        None => text.to_owned(),
    };
    schema["description"] = description.into();
    if text.starts_with(DEPRECATED) {
        schema["deprecated"] = true.into();
    }
}

fn lines(table: &str) -> impl Iterator<Item = &str> {
    table.lines().filter(|line| !line.is_empty() && !line.starts_with('#'))
}

fn entry(line: &str) -> (BTreeSet<&str>, &str) {
    let (names, text) = line.split_once(": ").unwrap_or_else(|| panic!("expected `field: text`, found {line}"));
    (names.split(", ").collect(), text)
}
