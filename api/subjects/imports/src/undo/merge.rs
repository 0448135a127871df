//! A three-way merge of JSON, which takes one change out of a content that may have later ones.

use std::collections::{BTreeMap, BTreeSet};

use agora_actors::{ReadView, read::EarlierState};
use agora_api_base::response::problem::{ApiResult, Problem};
use agora_domain::Uid;
use serde_json::{Map, Value};

/// The fields of a product that its flow computes.
const DERIVED: [&str; 3] = ["paused_variants", "matched_category_ids", "next_matches"];
/// The fields that identify an item of a list.
const IDENTIFYING: [&str; 4] = ["id", "sku_id", "min_quantity", "hash"];
/// The list whose items have their meaning from their position.
const POSITIONAL: &str = "options";

pub fn content_of(body: &str) -> ApiResult<Value> {
    let mut fields: Map<String, Value> = serde_json::from_str(body).map_err(Problem::storage)?;
    fields.retain(|name, _| !DERIVED.contains(&name.as_str()));
    Ok(fields.into())
}

/// Returns the content of a document before and after an event; null for none.
pub fn contents_around(view: &ReadView, id: Uid, place: (u64, u32)) -> ApiResult<[Value; 2]> {
    let [before, after] = view.states_around(id, place)?.map(|state| match state {
        EarlierState::Content(body) => content_of(&body),
        _ => Ok(Value::Null),
    });
    Ok([before?, after?])
}

/// Returns `present` without the change from `before` to `after`. Adds the fields that keep a later value to `kept`.
pub fn revert(before: &Value, after: &Value, present: &Value, kept: &mut BTreeSet<String>) -> Value {
    revert_field("", [Some(before), Some(after), Some(present)], kept).unwrap_or_default()
}

/// `None` stands for a field that is absent.
fn revert_field(name: &str, states: [Option<&Value>; 3], kept: &mut BTreeSet<String>) -> Option<Value> {
    let [before, after, present] = states;
    if before == after || present == before {
        return present.cloned();
    }
    if present == after {
        return before.cloned();
    }

    // An empty map of own fields is absent. Any other object that is absent was added or removed as a whole.
    let is_object = |state: &Option<&Value>| state.map_or(name == "fields", Value::is_object);
    if states.iter().all(is_object) {
        let names: BTreeSet<&String> =
            states.into_iter().flatten().filter_map(Value::as_object).flat_map(Map::keys).collect();
        let fields = names
            .into_iter()
            .filter_map(|name| Some((name.clone(), revert_field(name, states.map(|state| state?.get(name)), kept)?)));
        return Some(Value::Object(fields.collect()));
    }
    if name != POSITIONAL
        && let [Some(before), Some(after), Some(present)] = states.map(items_by_key)
    {
        return Some(revert_items(name, [&before, &after, &present], kept));
    }

    kept.insert(name.to_owned());
    present.cloned()
}

/// The items of a list with their positions.
type KeyedItems<'a> = BTreeMap<String, (usize, &'a Value)>;

/// Returns `None` unless the value is a list whose items can be told apart.
fn items_by_key(list: Option<&Value>) -> Option<KeyedItems<'_>> {
    let mut keyed = KeyedItems::new();
    let Some(list) = list else { return Some(keyed) };
    for (position, item) in list.as_array()?.iter().enumerate() {
        let key: String = match item {
            Value::Object(fields) => {
                IDENTIFYING.iter().filter_map(|name| fields.get(*name)).map(Value::to_string).collect()
            }
            plain => plain.to_string(),
        };
        if key.is_empty() || keyed.insert(key, (position, item)).is_some() {
            return None;
        }
    }
    Some(keyed)
}

fn revert_items(name: &str, lists: [&KeyedItems<'_>; 3], kept: &mut BTreeSet<String>) -> Value {
    let [before, _, present] = lists;
    let returning = before.iter().filter(|(key, _)| !present.contains_key(*key));

    let mut items = Vec::new();
    for (key, (position, _)) in returning.chain(present) {
        let states = lists.map(|list| list.get(key).map(|(_, item)| *item));
        items.extend(revert_field(name, states, kept).map(|item| (*position, item)));
    }
    items.sort_by_key(|(position, _)| *position);
    items.into_iter().map(|(_, item)| item).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn later_values_and_items_stay() {
        let variant = |id: u8, weight: u8, code: u8| json!({"sku_id": id, "weight_g": weight, "barcode": code});
        // Each has the value before, after, at present and as expected.
        for (name, states, is_kept) in [
            ("title", json!(["a", "b", "b", "a"]), false),
            ("title", json!(["a", "b", "c", "c"]), true),
            ("title", json!(["a", "a", "c", "c"]), false),
            ("tags", json!([["a", "b"], ["b", "c"], ["b", "c", "d"], ["a", "b", "d"]]), false),
            ("options", json!([["a"], ["b"], ["c"], ["c"]]), true),
            ("lines", json!([[{"n": 1}], [{"n": 2}], [{"n": 3}], [{"n": 3}]]), true),
            (
                "variants",
                json!([[variant(1, 1, 1)], [variant(1, 2, 1)], [variant(1, 2, 2)], [variant(1, 1, 2)]]),
                false,
            ),
            ("variants", json!([[], [variant(1, 1, 1)], [variant(1, 1, 2)], [variant(1, 1, 2)]]), true),
            ("variants", json!([[variant(1, 1, 1)], [variant(1, 2, 1)], [], []]), true),
        ] {
            let [before, after, present, expected] = [0, 1, 2, 3].map(|at: usize| json!({name: states[at]}));
            let mut kept = BTreeSet::new();
            assert_eq!(revert(&before, &after, &present, &mut kept), expected, "{states}");
            assert_eq!(kept.contains(name), is_kept, "{states}");
        }
    }
}
