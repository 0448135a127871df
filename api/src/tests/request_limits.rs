//! The limits in the schemas of requests equal the checks. All requests are made from the OpenAPI
//! document, so a new schema is tested without a change here.

mod missing_fields;

use std::{
    cell::Cell,
    collections::{BTreeMap, BTreeSet},
};

use agora_fake_providers::Brand;

use super::{provider_bench::ProviderBench, sign_in::with, *};

/// The codes of errors about a range or a length. `INVALID` can be about anything.
const LIMIT_CODES: [&str; 4] = ["OUT_OF_RANGE", "WRONG_LENGTH", "TOO_LONG", "TOO_MANY"];

/// For each type its keywords, the step that leaves the limit, and a size to try if there is none.
const KEYWORDS: [(&str, &str, i64, i64); 7] = [
    ("integer", "minimum", -1, -(1 << 62)),
    ("integer", "maximum", 1, 1 << 62),
    ("string", "minLength", -1, 0),
    ("string", "maxLength", 1, 20_000),
    ("array", "minItems", -1, 0),
    ("array", "maxItems", 1, 1_001),
    ("object", "maxProperties", 1, 1_001),
];

/// The resources that others name, so they are created first.
const NAMED: [&str; 6] = ["skus", "accounts", "categories", "locations", "shipping-templates", "promotions"];
/// The resources with a `PATCH` that are not created from the required fields of their schema.
const NOT_PLAIN: [&str; 10] = [
    "agents",
    "carrier-accounts",
    "customers",
    "notification-channels",
    "orders",
    "payment-providers",
    "refunds",
    "shipments",
    "sinks",
    "webhooks",
];

/// Code and message of each error about one field.
type Errors = Vec<(String, String)>;

/// Makes values from schemas.
#[derive(Default)]
struct Samples {
    /// An id that exists, by its prefix.
    ids: BTreeMap<String, String>,
    serial: Cell<u64>,
}

impl Samples {
    fn next(&self) -> u64 {
        self.serial.replace(self.serial.get() + 1)
    }

    /// Returns a value with the required fields only.
    fn value(&self, schema: &Value, name: &str) -> Value {
        if let Some(first) = schema["enum"].get(0).or(schema["examples"].get(0)) {
            return first.clone();
        }
        match type_of(schema) {
            "object" => {
                let names = schema["required"].as_array().into_iter().flatten().map(text);
                // A line without units is rejected as a whole.
                let has_units = name == "lines" && schema["properties"]["quantity"].is_object();
                let names = names.chain(has_units.then(|| "quantity".to_owned()));
                // A field with an alias is required under one of its names.
                let properties = schema["properties"].as_object().into_iter().flatten();
                let aliased =
                    properties.filter(|(_, field)| field["description"].to_string().contains("Required, unless `"));
                let names = names.chain(aliased.map(|(name, _)| name.clone()));
                // An order needs one of the two names of its buyer.
                let names = names.chain(schema["properties"].get("reservation_id").map(|_| "user_id".to_owned()));
                names.map(|name| (name.clone(), self.value(&schema["properties"][&name], &name))).collect()
            }
            "array" => self.sized(schema, name, schema["minItems"].as_i64().unwrap_or(0)),
            "integer" | "number" => schema["minimum"].as_i64().unwrap_or(1).max(1).into(),
            "boolean" => false.into(),
            _ => self.string(schema, name).into(),
        }
    }

    fn string(&self, schema: &Value, name: &str) -> String {
        let (pattern, serial) = (schema["pattern"].as_str().unwrap_or_default(), self.next());
        if let Some((start, _)) = pattern.split_once("[0-7]") {
            let prefix = start.trim_end_matches(")?").rsplit(['^', '(', '|']).next().unwrap();
            return self.ids.get(prefix).cloned().unwrap_or_else(|| format!("{prefix}{serial:026}"));
        }
        match name {
            "email" => format!("a{serial}@example.com"),
            "country" | "countries" => "CN".to_owned(),
            "currency" => "CNY".to_owned(),
            "time_zone" => "UTC".to_owned(),
            "public_url" => "https://shop.example".to_owned(),
            _ if schema["format"] == "date-time" => "2100-01-01T00:00:00Z".to_owned(),
            _ if pattern.contains("{64}") => format!("{serial:064}"),
            _ => format!("A{serial:09}"),
        }
    }

    /// Returns the number `size`, or a value of this length.
    fn sized(&self, schema: &Value, name: &str, size: i64) -> Value {
        let padded = |start: &str, end: &str| {
            format!("{start}{}{end}", "a".repeat((size as usize).saturating_sub(start.len() + end.len())))
        };
        match (type_of(schema), name) {
            ("integer", _) => size.into(),
            ("object", _) => {
                (0..size).map(|key| (format!("K{key}"), self.value(&schema["additionalProperties"], ""))).collect()
            }
            // Lines of the same SKU would count as one.
            ("array", "items" | "lines") if size > 1 => {
                let unknown = Self::default();
                (0..size).map(|_| unknown.value(&schema["items"], name)).collect()
            }
            // Alipay has only some scenes.
            ("array", "scenes") => (0..size).map(|_| "NATIVE").collect(),
            ("array", _) => (0..size).map(|_| self.value(&schema["items"], name)).collect(),
            (_, "email") => padded("", "@example.com").into(),
            (_, "public_url") => padded("https://", ".example").into(),
            (_, "return_url") => padded("https://shop.example/", "").into(),
            (_, "slug") => padded("", "").into(),
            _ => "A".repeat(size as usize).into(),
        }
    }

    /// Sets the field at `path`, and creates what leads to it.
    fn place(&self, body: &mut Value, schema: &Value, path: &[String], value: Value) {
        let Some((step, rest)) = path.split_first() else {
            *body = value;
            return;
        };
        if body.is_null() {
            *body = self.value(schema, "");
        }
        match body {
            Value::Array(items) => {
                items.resize(1, Value::Null);
                self.place(&mut items[0], &schema["items"], rest, value);
            }
            _ => {
                let field = schema["properties"].get(step).unwrap_or(&schema["additionalProperties"]);
                self.place(&mut body[step], field, rest, value);
            }
        }
    }
}

fn type_of(schema: &Value) -> &str {
    schema["type"].as_str().or(schema["type"][0].as_str()).unwrap_or_default()
}

/// Returns a schema without references. Of several options, it has the first.
fn inlined(document: &Value, schema: &Value) -> Value {
    let target = schema["$ref"].as_str().and_then(|reference| document.pointer(&reference[1..]));
    let mut result = target.or(schema["oneOf"].get(0)).map_or_else(|| json!({}), |inner| inlined(document, inner));
    for (key, value) in schema.as_object().into_iter().flatten() {
        result[key] = match key.as_str() {
            "items" | "additionalProperties" if value.is_object() => inlined(document, value),
            "properties" => {
                let fields = value.as_object().into_iter().flatten();
                fields.map(|(name, field)| (name.clone(), inlined(document, field))).collect()
            }
            _ => value.clone(),
        };
    }
    result
}

/// Returns the path and the schema of all fields, without those of nested `requests`.
fn fields<'a>(schema: &'a Value, path: &[String], requests: &BTreeSet<&str>) -> Vec<(Vec<String>, &'a Value)> {
    let properties = schema["properties"].as_object().into_iter().flatten().map(|(name, field)| (name.as_str(), field));
    let key = match path.last().map(String::as_str) {
        Some("keys") => "app_id",
        Some("translations") => "de",
        _ => "USD",
    };
    let mut found = Vec::new();
    for (step, field) in properties.chain([("0", &schema["items"]), (key, &schema["additionalProperties"])]) {
        let name = field["$ref"].as_str().and_then(|reference| reference.rsplit('/').next());
        if field.is_object() && !name.is_some_and(|name| requests.contains(name)) {
            let path = [path, &[step.to_owned()]].concat();
            found.extend(fields(field, &path, requests));
            found.push((path, field));
        }
    }
    found
}

/// Returns the other fields without which one is not checked.
fn companions(samples: &Samples, pointer: &str, size: i64) -> Value {
    match pointer {
        "/variants/0/options" => json!({"options": Vec::from_iter((0..size.min(5)).map(|row| format!("o{row}")))}),
        "/app/service" => json!({"app": {"app_id": samples.ids["app_"]}}),
        "/variants/0/on_hand" => json!({"variants": [{"code": "NEW", "price": money(1)}]}),
        "/zones/0/delivery_days/min" => {
            json!({"zones": [{"regions": ["CN"], "first_fee_minor": 0, "delivery_days": {"max": 365}}]})
        }
        _ if pointer.starts_with("/responsible_person/") => {
            json!({"responsible_person": {"name": "A", "postal_address": "B", "electronic_address": "c@example.com"}})
        }
        _ => json!({}),
    }
}

/// One field of the request of one endpoint.
struct Trial<'a> {
    bench: &'a Bench,
    samples: &'a Samples,
    request: &'a Ask,
    schema: &'a Value,
    path: &'a [String],
    field: &'a Value,
}

impl Trial<'_> {
    fn pointer(&self) -> String {
        format!("/{}", self.path.join("/"))
    }

    /// Returns one object for each value of the field that selects the others, such as `type`.
    fn kinds(&self) -> Vec<Value> {
        let of = |name: &'static str| {
            let values = self.schema["properties"][name]["enum"].as_array().into_iter().flatten();
            values.map(move |value| json!({name: value}))
        };
        [json!({})].into_iter().chain(["type", "mode", "provider"].into_iter().flat_map(of)).collect()
    }

    async fn errors(&self, kind: &Value, size: i64) -> Errors {
        let (mut body, pointer) = (self.samples.value(self.schema, ""), self.pointer());
        for others in [kind, &companions(self.samples, &pointer, size)] {
            body.as_object_mut().unwrap().extend(others.as_object().unwrap().clone());
        }
        let name = self.path.iter().rfind(|step| *step != "0").unwrap();
        self.samples.place(&mut body, self.schema, self.path, self.samples.sized(self.field, name, size));
        let problem = self.bench.write(self.request.clone().json(&body)).await.json();
        let errors = problem["errors"].as_array().into_iter().flatten().filter(|error| error["pointer"] == pointer);
        errors.map(|error| (text(&error["code"]), text(&error["message"]))).collect()
    }

    /// An error that both values get, such as one about the kind, is not about the limit.
    async fn fault_of_limit(&self, limit: i64, step: i64) -> Option<String> {
        let mut is_enforced = false;
        for kind in self.kinds() {
            let (at, beyond) = (self.errors(&kind, limit).await, self.errors(&kind, limit + step).await);
            if let Some(message) = about_limit(&at) {
                return Some(format!("{limit} is rejected: {message}"));
            }
            // A field that is fixed has no other value in a patch. Its limits are tried at the creation.
            is_enforced |= at.iter().any(|(_, message)| message.contains("cannot be changed"));
            is_enforced |= beyond.iter().any(|error| !at.contains(error));
            if is_enforced && at.is_empty() {
                break;
            }
        }
        (!is_enforced).then(|| format!("{} gets no error of its own", limit + step))
    }

    async fn fault_without_limit(&self, size: i64) -> Option<String> {
        about_limit(&self.errors(&json!({}), size).await).map(|message| format!("is missing: {message}"))
    }
}

fn about_limit(errors: &[(String, String)]) -> Option<&String> {
    // A schema cannot express the range of a duration.
    let is_limit =
        |(code, message): &&(String, String)| LIMIT_CODES.contains(&code.as_str()) && !message.contains("duration");
    errors.iter().find(is_limit).map(|(_, message)| message)
}

/// Creates the resources whose changes are only checked if they exist.
async fn resources(bench: &ProviderBench) -> Samples {
    let mut samples = Samples::default();
    samples.ids.insert("pva_".to_owned(), bench.account_id.clone());
    let has_patch = |path: &str| {
        let mut patches = bench.endpoints.iter().filter(|one| one.method == Method::PATCH && one.path.ends_with('}'));
        patches.any(|one| one.path.rsplit_once('/').is_some_and(|(collection, _)| collection == path))
    };
    let creations = bench.endpoints.iter().filter(|one| one.method == Method::POST && has_patch(one.path));
    let collections = creations.filter_map(|one| one.path.strip_prefix("/api/v2/"));
    let plain = collections.filter(|name| !name.contains('{') && !NAMED.contains(name) && !NOT_PLAIN.contains(name));

    for path in NAMED.into_iter().chain(plain).map(|name| format!("/api/v2/{name}")) {
        let schema = &bench.document["paths"][&path]["post"]["requestBody"]["content"]["application/json"]["schema"];
        let mut body = samples.value(&inlined(bench.document, schema), "");
        if path.ends_with("promotions") {
            body = json!({"code": "FIVE", "type": "FIXED", "off_minor": 5, "needs_coupon": true});
        }
        if path.ends_with("automations") {
            body["steps"] = json!([{"action": "TAG", "tag": "new"}]);
        }
        if path.ends_with("scripts") {
            body = json!({"name": "Chat", "source": "run()", "paused": true});
        }
        if path.ends_with("/apps") {
            // The bench refuses private addresses, so no call connects to it.
            body["url"] = "https://localhost".into();
        }
        if path.ends_with("identity-providers") {
            // The bench refuses private addresses, so no sign-in connects to it.
            body["issuer"] = "https://localhost".into();
        }
        let id = text(&bench.write(post(&path, body)).await.expect(201)["id"]);
        samples.ids.insert(id[..4].to_owned(), id);
    }
    // The bench has no address for Aliyun, so a test message goes nowhere.
    let settings = json!({"access_key_id": "a", "access_key_secret": "b", "sign_name": "c"});
    let channel = json!({"service": "ALIYUN", "name": "SMS", "status": "DISABLED", "settings": settings});
    let channel = bench.write(post("/api/v2/notification-channels", channel)).await.expect(201);
    samples.ids.insert("nch_".to_owned(), text(&channel["id"]));
    // The bench refuses private addresses, so the sink connects to nothing.
    let sink = json!({"name": "NATS", "status": "PAUSED", "nats": {"servers": ["localhost:4222"]}});
    let sink = bench.write(post("/api/v2/sinks", sink)).await.expect(201);
    samples.ids.insert("snk_".to_owned(), text(&sink["id"]));
    samples
}

/// Returns a request without a body.
fn request(bench: &Bench, samples: &Samples, endpoint: &Endpoint) -> Ask {
    let operation = &bench.document["paths"][endpoint.path][endpoint.method.as_str().to_ascii_lowercase()];
    let mut path = endpoint.path.to_owned();
    for parameter in operation["parameters"].as_array().unwrap().iter().filter(|one| one["in"] == "path") {
        let value = samples.value(&parameter["schema"], "").to_string();
        path = path.replace(&format!("{{{}}}", text(&parameter["name"])), value.trim_matches('"'));
    }
    let request = ask(endpoint.method.clone(), &path);
    if endpoint.needs_version { request.header("if-match", "*") } else { request }
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_are_accepted_at_the_limits_of_their_schemas_and_rejected_beyond() {
    let bench = ProviderBench::start(Brand::Alipay).await;
    let samples = resources(&bench).await;
    let (_, password) = bench.staff("owner@example.com", "OWNER").await;
    let (staff, _) = bench.sign_in("owner@example.com", &password).await;
    let customer = json!({"email": "ada@example.com", "password": "a long password", "name": "Ada"});
    let customer = bench.send(post("/api/v2/auth/register", customer).without("authorization")).await.expect(201);

    let requests: BTreeSet<&str> = bench.endpoints.iter().filter_map(|endpoint| endpoint.request_name()).collect();
    let (mut waiting, mut tried, mut faults) = (requests.clone(), 0, Vec::new());
    // The shop has no account at a carrier. Those at payment providers have the same patch.
    for endpoint in bench.endpoints.iter().filter(|endpoint| !endpoint.path.contains("{carrier_account_id}")) {
        let Some(name) = endpoint.request_name().filter(|name| waiting.remove(name)) else { continue };
        let schema = inlined(bench.document, &bench.document["components"]["schemas"][name]);
        let mut request = request(&bench, &samples, endpoint);
        if endpoint.access == Access::Staff {
            request = with(request, &staff);
        } else if endpoint.access == Access::Customer {
            request = with(request, &text(&customer["access_token"]));
        }
        for (mut path, field) in fields(&schema, &[], &requests) {
            // Carriers have other keys than payment providers, and no options.
            if name == "NewCarrierAccount" && path == ["keys", "app_id"] {
                path[1] = "partner_id".to_owned();
            } else if name == "NewCarrierAccount" && path[0] == "options" {
                continue;
            }
            // An alias has the type of the field that replaces it, and cannot be sent beside it.
            if field["deprecated"] == true {
                continue;
            }
            let trial =
                Trial { bench: &bench, samples: &samples, request: &request, schema: &schema, path: &path, field };
            let has_own_form = ["enum", "pattern", "format"].iter().any(|key| field.get(key).is_some());
            let is_free = !has_own_form && (type_of(field) != "object" || field["additionalProperties"].is_object());
            for (_, keyword, step, far) in KEYWORDS.into_iter().filter(|(kind, ..)| *kind == type_of(field)) {
                let fault = match field[keyword].as_i64() {
                    Some(0) if keyword == "minItems" => None,
                    Some(limit) => {
                        tried += 1;
                        trial.fault_of_limit(limit, step).await
                    }
                    None if is_free => trial.fault_without_limit(far).await,
                    None => None,
                };
                faults.extend(fault.map(|fault| format!("{name} {} {keyword}: {fault}", trial.pointer())));
            }
        }
    }
    println!("{tried} limits were tried");
    assert!(faults.is_empty(), "schemas and checks differ:\n{}", faults.join("\n"));
    assert!(waiting.is_empty() && tried >= 750, "only {tried} limits were tried, and none of {waiting:?}");
}
