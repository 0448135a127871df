//! A field that a POST or a PATCH omits deletes nothing. The requests are made from the OpenAPI document.

use super::*;

/// Objects that are one value, which a patch replaces as a whole.
const WHOLE_VALUES: [&str; 3] = ["place", "destination", "picture"];

fn schema_of(bench: &Bench, endpoint: &Endpoint) -> Option<Value> {
    Some(inlined(bench.document, &bench.document["components"]["schemas"][endpoint.request_name()?]))
}

fn accepts_null(field: &Value) -> bool {
    field["type"][1] == "null" || field["oneOf"][1]["type"] == "null"
}

/// Returns the plain fields of a schema and of its objects. A list counts as one field.
fn leaves<'a>(schema: &'a Value, path: &[String]) -> Vec<(Vec<String>, &'a Value)> {
    let is_whole = path.last().is_some_and(|name| WHOLE_VALUES.contains(&name.as_str()));
    let Some(properties) = schema["properties"].as_object().filter(|_| !is_whole) else {
        return vec![(path.to_vec(), schema)];
    };
    properties.iter().flat_map(|(name, field)| leaves(field, &[path, std::slice::from_ref(name)].concat())).collect()
}

/// Returns a value that is not empty.
fn filled(samples: &Samples, field: &Value, name: &str) -> Value {
    match type_of(field) {
        "array" => samples.sized(field, name, 1),
        "boolean" => true.into(),
        _ => samples.value(field, name),
    }
}

/// serde reads a missing `Option` as `null`, unless its field says otherwise.
#[tokio::test(flavor = "multi_thread")]
async fn a_required_field_that_is_missing_does_not_count_as_null() {
    let bench = ProviderBench::start(Brand::Alipay).await;
    let samples = resources(&bench).await;
    let mut tried = Vec::new();
    for endpoint in bench.endpoints.iter().filter(|endpoint| endpoint.method != Method::PUT) {
        let Some(schema) = schema_of(&bench, endpoint) else { continue };
        let required = schema["required"].as_array().into_iter().flatten().map(text);
        for name in required.filter(|name| accepts_null(&schema["properties"][name])) {
            let mut body = samples.value(&schema, "");
            body.as_object_mut().unwrap().remove(&name);

            let problem = bench.write(request(&bench, &samples, endpoint).json(&body)).await.json();
            assert_eq!(problem["errors"][0]["pointer"], format!("/{name}"), "{}: {problem}", endpoint.path);
            tried.push(endpoint.operation);
        }
    }
    assert!(tried.contains(&"recordFapiao"), "{tried:?}");
}

/// saleor/saleor#11811: a change of a variant's name erased its code. nozzlegear/ShopifySharp#379: a new
/// title unpublished the product.
#[tokio::test(flavor = "multi_thread")]
async fn a_patch_of_one_field_keeps_all_others() {
    let bench = ProviderBench::start(Brand::Alipay).await;
    let samples = resources(&bench).await;
    let mut accepted = 0;
    let mut faults = BTreeSet::new();
    for endpoint in bench.endpoints.iter().filter(|endpoint| endpoint.method == Method::PATCH) {
        let schema = schema_of(&bench, endpoint).unwrap();
        let all = leaves(&schema, &[]);
        let mut written = BTreeMap::<String, Value>::new();
        // A sink stays paused, and keeps its address, so that it connects to nothing.
        let is_kept =
            |name: &str| endpoint.path.contains("/sinks/") && ["status", "nats", "kafka", "s3"].contains(&name);
        // In the second round, each field is patched while all others have values.
        for (path, field) in all.iter().chain(&all).filter(|(path, _)| !is_kept(&path[0])) {
            let mut body = json!({});
            samples.place(&mut body, &schema, path, filled(&samples, field, &path[path.len() - 1]));
            let got = bench.write(request(&bench, &samples, endpoint).json(&body)).await;
            if got.status != 200 {
                continue;
            }
            accepted += 1;

            let after = bench.send(get(&request(&bench, &samples, endpoint).path)).await.expect(200);
            let patched = format!("/{}", path.join("/"));
            written.entry(patched.clone()).or_default();
            for (pointer, before) in &mut written {
                let now = after.pointer(pointer).cloned().unwrap_or_default();
                // A consent ends with the number for which it was given.
                let ends_consent = (patched.as_str(), pointer.as_str()) == ("/phone", "/accepts_sms_marketing");
                if body.pointer(pointer).is_none() && now != *before && !ends_consent {
                    faults.insert(format!("{} {patched} changes {pointer} from {before} to {now}", endpoint.path));
                }
                *before = now;
            }
        }
    }
    assert!(faults.is_empty(), "{faults:#?}");
    assert!(accepted >= 200, "only {accepted} patches were accepted");
}
