//! Reduces an OpenAPI document to what programs depend on: operations, events, fields, types and choices.

use std::collections::{BTreeMap, BTreeSet};

use agora_api_base::components::referred_name;
use serde_json::Value;

/// The marks of each place, such as `/lines/*/quantity`. A mark is a JSON type, `any`, `=` with a choice,
/// `@` with the name of a further part, or `!` for a required field. Places in requests begin with `<`,
/// and those in responses with `>`.
pub type Places = BTreeMap<String, BTreeSet<String>>;

/// The parts by their names. Only those of operations and events begin with [`ROOT`].
#[derive(Default)]
pub struct Outline(pub BTreeMap<String, Places>);

pub const ROOT: char = '#';

impl Outline {
    pub fn of(document: &Value) -> Self {
        let mut outline = Self::default();
        let components = &document["components"];
        for (name, schema) in fields(&components["schemas"]) {
            add_schema(outline.part(name), "", schema);
        }
        for (path, methods) in fields(&document["paths"]) {
            for (method, operation) in fields(methods) {
                add_operation(outline.part(&format!("{ROOT}{method} {path}")), operation);
            }
        }

        let common = outline.part(&format!("{ROOT}all"));
        for (_, parameter) in fields(&components["parameters"]) {
            add_parameter(common, parameter);
        }
        for (name, header) in fields(&components["headers"]) {
            add_schema(common, &format!(">header/{name}"), &header["schema"]);
        }
        mark(common, ">problem", "@Problem");

        outline
            .add_events(&document["webhooks"]["event"]["post"]["requestBody"]["content"]["application/json"]["schema"]);
        outline
    }

    fn part(&mut self, name: &str) -> &mut Places {
        self.0.entry(name.to_owned()).or_default()
    }

    fn add_events(&mut self, schema: &Value) {
        variants(schema).for_each(|variant| self.add_events(variant));

        let types = Vec::from_iter(items(&schema["properties"]["type"]["enum"]).filter_map(Value::as_str));
        let Some(first) = types.first() else { return };
        add_schema(self.part(first), "", &schema["properties"]["data"]);
        for name in &types {
            mark(self.part(&format!("{ROOT}event {name}")), ">data", &format!("@{first}"));
        }
    }

    /// Adds a line for each part: its name, and its places with their marks.
    pub fn read(&mut self, text: &str) {
        for line in text.lines() {
            let (name, places) = line.split_once('\t').unwrap();
            let places = places.split('\t').filter_map(|place| place.split_once(' '));
            let marked = places.map(|(place, marks)| (place.to_owned(), marks.split(' ').map(str::to_owned).collect()));
            self.0.insert(name.to_owned(), marked.collect());
        }
    }

    /// Returns the lines of the parts that differ from those of an earlier outline.
    pub fn text_after(&self, earlier: &Self) -> String {
        let mut text = String::new();
        for (name, places) in self.0.iter().filter(|(name, places)| earlier.0.get(*name) != Some(*places)) {
            text += name;
            for (place, marks) in places {
                text += &format!("\t{place} {}", Vec::from_iter(marks.iter().map(String::as_str)).join(" "));
            }
            text.push('\n');
        }
        text
    }

    /// Returns the places of a part together with those of the parts that it names.
    pub fn expanded(&self, name: &str) -> Places {
        let mut all = Places::new();
        self.expand(name, "", &mut Vec::new(), &mut all);
        all
    }

    fn expand<'a>(&'a self, name: &'a str, prefix: &str, open: &mut Vec<&'a str>, all: &mut Places) {
        if open.contains(&name) {
            return;
        }

        open.push(name);
        for (place, marks) in &self.0[name] {
            let place = format!("{prefix}{place}");
            for one in marks {
                match one.strip_prefix('@') {
                    Some(named) => self.expand(named, &place, open, all),
                    None => mark(all, &place, one),
                }
            }
        }
        open.pop();
    }
}

fn add_operation(places: &mut Places, operation: &Value) {
    mark(places, ">name", &format!("={}", operation["operationId"]));
    for parameter in items(&operation["parameters"]).filter(|parameter| parameter["$ref"].is_null()) {
        add_parameter(places, parameter);
    }
    for (media_type, content) in fields(&operation["requestBody"]["content"]) {
        add_schema(places, &format!("<{}", subtype(media_type)), &content["schema"]);
    }
    for (status, response) in fields(&operation["responses"]) {
        for (media_type, content) in fields(&response["content"]) {
            add_schema(places, &format!(">{status}.{}", subtype(media_type)), &content["schema"]);
        }
    }
}

fn subtype(media_type: &str) -> &str {
    media_type.rsplit('/').next().unwrap()
}

fn add_parameter(places: &mut Places, parameter: &Value) {
    let place = format!("<{}.{}", parameter["in"].as_str().unwrap(), parameter["name"].as_str().unwrap());
    add_schema(places, &place, &parameter["schema"]);
    if parameter["required"] == true {
        mark(places, &place, "!");
    }
}

fn add_schema(places: &mut Places, place: &str, schema: &Value) {
    let mut marks = Vec::from_iter(items(&schema["enum"]).map(|choice| format!("={choice}").replace(' ', "%20")));
    if marks.is_empty() {
        marks.extend(items(&schema["type"]).chain([&schema["type"]]).filter_map(Value::as_str).map(str::to_owned));
    }
    marks.extend(referred_name(schema).map(|name| format!("@{name}")));
    if marks.is_empty() && variants(schema).next().is_none() {
        marks.push("any".to_owned());
    }
    marks.iter().for_each(|one| mark(places, place, one));

    variants(schema).for_each(|variant| add_schema(places, place, variant));
    for (name, field) in fields(&schema["properties"]) {
        add_schema(places, &format!("{place}/{name}"), field);
    }
    for name in items(&schema["required"]).filter_map(Value::as_str) {
        mark(places, &format!("{place}/{name}"), "!");
    }
    for item in [&schema["items"], &schema["additionalProperties"]].into_iter().filter(|item| item.is_object()) {
        add_schema(places, &format!("{place}/*"), item);
    }
}

fn mark(places: &mut Places, place: &str, mark: &str) {
    places.entry(place.to_owned()).or_default().insert(mark.to_owned());
}

fn variants(schema: &Value) -> impl Iterator<Item = &Value> {
    ["allOf", "anyOf", "oneOf"].into_iter().flat_map(move |keyword| items(&schema[keyword]))
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn fields(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}
