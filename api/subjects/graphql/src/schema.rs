//! Derives the GraphQL schema from the OpenAPI document, once per process and at its first use.

use std::{
    collections::BTreeMap,
    sync::{Arc, OnceLock},
};

use agora_api_base::{
    access::auth::Access,
    endpoint::Endpoint,
    long_work::made_once,
    response::problem::{ApiResult, Problem},
};
use async_graphql::dynamic::{
    Enum, Field, FieldFuture, FieldValue, InputValue, Object, Scalar, Schema, Subscription, SubscriptionField,
    SubscriptionFieldFuture, Type, TypeRef,
};
use futures_util::stream;
use serde_json::Value;

use crate::links::{AS_OF, GraphLink, LINKS, OMITTED_PARAMETERS, QUERY, RENAMED, SUBSCRIPTION, topics};

const LONG: &str = "Long";
const MOMENT: &str = "Moment";
const JSON: &str = "JSON";

/// Returns all endpoints and their OpenAPI document.
pub type RestApi = fn() -> (Vec<Endpoint>, Value);

pub struct ShopGraph {
    pub schema: Schema,
    pub sdl: String,
    /// The fields of each object type, by their GraphQL names.
    types: BTreeMap<String, BTreeMap<String, GraphField>>,
}

pub struct GraphField {
    /// The name of its type, or of the type of its items.
    pub target: String,
    pub source: GraphSource,
}

pub enum GraphSource {
    /// A field of the owner's JSON.
    Embedded {
        key: String,
        is_list: bool,
    },
    Read(GraphRead),
}

pub struct GraphRead {
    pub link: &'static GraphLink,
    pub endpoint: Arc<Endpoint>,
    pub finder: Option<Arc<Endpoint>>,
    /// The REST name of each argument.
    pub parameters: BTreeMap<String, String>,
    /// The default of `limit`, for a list.
    pub page_size: Option<u64>,
}

impl ShopGraph {
    pub async fn get(rest: RestApi) -> ApiResult<&'static Self> {
        static GRAPH: OnceLock<Result<ShopGraph, String>> = OnceLock::new();
        made_once(&GRAPH, move || derive(rest)).await?.as_ref().map_err(Problem::storage)
    }

    pub fn field(&self, owner: &str, name: &str) -> Option<&GraphField> {
        self.types.get(owner)?.get(name)
    }
}

fn derive(rest: RestApi) -> Result<ShopGraph, String> {
    let (endpoints, document) = rest();
    let mut deriver =
        GraphDeriver { endpoints: &endpoints, document: &document, types: BTreeMap::new(), built: BTreeMap::new() };
    deriver.object(QUERY, &Value::Null)?;
    let subscription = deriver.subscription()?;
    let long = Scalar::new(LONG).description("An integer of 64 bits, as a JSON number.");
    let moment = Scalar::new(MOMENT).description("A time or a day as a string, or a log index.");
    let builder = Schema::build(QUERY, None, Some(SUBSCRIPTION))
        .register(subscription)
        .register(long.validator(|value| matches!(value, async_graphql::Value::Number(number) if !number.is_f64())))
        .register(moment)
        .register(Scalar::new(JSON).description("Any JSON value, as REST returns it."));
    let builder = deriver.built.into_values().fold(builder, |builder, one| builder.register(one));
    let schema = builder.finish().map_err(|error| error.to_string())?;
    Ok(ShopGraph { sdl: schema.sdl(), schema, types: deriver.types })
}

struct GraphDeriver<'a> {
    endpoints: &'a [Endpoint],
    document: &'a Value,
    types: BTreeMap<String, BTreeMap<String, GraphField>>,
    built: BTreeMap<String, Type>,
}

impl GraphDeriver<'_> {
    /// Returns the type of a JSON Schema, and defines it under `name` if it needs a definition.
    fn type_of(&mut self, schema: &Value, name: &str, is_required: bool) -> Result<TypeRef, String> {
        let document = self.document;
        let components = &document["components"]["schemas"];
        if let Some(name) = schema["$ref"].as_str().and_then(|reference| reference.rsplit('/').next()) {
            return self.type_of(&components[name], name, is_required);
        }
        if let Some([first, second]) = schema["oneOf"].as_array().map(Vec::as_slice)
            && second["type"] == "null"
        {
            return self.type_of(first, name, false);
        }
        let is_named = components[name] == *schema;
        let named = match schema["type"].as_str().or(schema["type"][0].as_str()) {
            Some("array") => TypeRef::List(Box::new(self.type_of(&schema["items"], name, true)?)),
            Some("object") if schema["properties"].as_object().is_some_and(|fields| !fields.is_empty()) => {
                let is_taken = !is_named && components.get(name).is_some();
                self.object(&if is_taken { format!("{name}Part") } else { name.to_owned() }, schema)?
            }
            Some("string") if is_named && schema["enum"].is_array() && choices(schema).all(is_name) => {
                self.built.insert(name.to_owned(), Enum::new(name).items(choices(schema)).into());
                TypeRef::named(name)
            }
            Some("string") => TypeRef::named(TypeRef::STRING),
            Some("integer") => TypeRef::named(LONG),
            Some("number") => TypeRef::named(TypeRef::FLOAT),
            Some("boolean") => TypeRef::named(TypeRef::BOOLEAN),
            _ => return Ok(TypeRef::named(JSON)),
        };
        Ok(if is_required && schema["type"].is_string() { TypeRef::NonNull(Box::new(named)) } else { named })
    }

    fn object(&mut self, name: &str, schema: &Value) -> Result<TypeRef, String> {
        if self.types.contains_key(name) {
            return Ok(TypeRef::named(name));
        }
        // Relations lead back to it.
        self.types.insert(name.to_owned(), BTreeMap::new());
        let mut fields = BTreeMap::new();
        for (key, property) in schema["properties"].as_object().into_iter().flatten() {
            let renamed = RENAMED.iter().find(|(owner, rest, _)| *owner == name && rest == key);
            let field_name = renamed.map_or_else(|| camel_case(key), |(.., new)| (*new).to_owned());
            if LINKS.iter().any(|link| link.owner == name && link.name == field_name) {
                continue;
            }
            let is_required = schema["required"].as_array().is_some_and(|names| names.iter().any(|one| one == key));
            let ty = self.type_of(property, &camel_case(&format!("{name}_{key}")), is_required)?;
            let source = GraphSource::Embedded { key: key.clone(), is_list: ty.to_string().starts_with('[') };
            let own = GraphField { target: ty.type_name().to_owned(), source };
            let mut field = declared(&field_name, ty);
            if let Some(text) = description(property, property) {
                field = field.description(text);
            }
            if property["deprecated"] == true {
                field = field.deprecation(None);
            }
            fields.insert(field_name, (field, own));
        }
        for link in LINKS.iter().filter(|link| link.owner == name) {
            fields.insert(link.name.to_owned(), self.read(link)?);
        }
        let mut object = Object::new(name);
        if let Some(text) = schema["description"].as_str() {
            object = object.description(text);
        }
        for (field_name, (field, own)) in fields {
            object = object.field(field);
            self.types.entry(name.to_owned()).or_default().insert(field_name, own);
        }
        self.built.insert(name.to_owned(), object.into());
        Ok(TypeRef::named(name))
    }

    fn endpoint(&self, operation: &str) -> Result<Arc<Endpoint>, String> {
        let found = self.endpoints.iter().find(|one| one.operation == operation && one.method == http::Method::GET);
        found.cloned().map(Arc::new).ok_or_else(|| format!("there is no read {operation}"))
    }

    fn read(&mut self, link: &'static GraphLink) -> Result<(Field, GraphField), String> {
        let (endpoint, document) = (self.endpoint(link.operation)?, self.document);
        let operation = &document["paths"][endpoint.path]["get"];
        let ty = self.type_of(&operation["responses"]["200"]["content"]["application/json"]["schema"], "", false)?;
        let target = ty.type_name().to_owned();
        let permission = endpoint.rules.permission.filter(|_| endpoint.access != Access::Visitor);
        let permission = permission.map(|permission| format!(" Needs `{}`.", permission.as_str()));
        let about = format!("{}{}", endpoint.summary, permission.unwrap_or_default());
        let mut field = declared(link.name, ty).description(about);
        let (mut parameters, mut page_size) = (BTreeMap::new(), None);
        for parameter in operation["parameters"].as_array().into_iter().flatten() {
            let (Some(name), schema) = (parameter["name"].as_str(), &parameter["schema"]) else { continue };
            let is_given = name == link.parameter || link.finder.is_some() && parameter["in"] == "path";
            if is_given || OMITTED_PARAMETERS.contains(&name) {
                continue;
            }
            let argument_name = camel_case(name);
            let is_switch = choices(schema).any(|choice| choice == "true");
            let mut argument = match (name, schema["default"].as_u64()) {
                ("limit", Some(size)) => {
                    page_size = Some(size);
                    InputValue::new(name, TypeRef::named(TypeRef::INT)).default_value(size)
                }
                (AS_OF, _) => InputValue::new(&argument_name, TypeRef::named(MOMENT)),
                _ if is_switch => InputValue::new(&argument_name, TypeRef::named(TypeRef::BOOLEAN)),
                _ => InputValue::new(&argument_name, self.type_of(schema, "", parameter["required"] == true)?),
            };
            if let Some(text) = description(parameter, if is_switch { &Value::Null } else { schema }) {
                argument = argument.description(text);
            }
            field = field.argument(argument);
            parameters.insert(argument_name, name.to_owned());
        }
        let finder = link.finder.map(|operation| self.endpoint(operation)).transpose()?;
        let source = GraphSource::Read(GraphRead { link, endpoint, finder, parameters, page_size });
        Ok((field, GraphField { target, source }))
    }

    fn subscription(&mut self) -> Result<Subscription, String> {
        let mut subscription = Subscription::new(SUBSCRIPTION);
        for topic in topics() {
            let (target, schema) = topic.update;
            let ty = TypeRef::NonNull(Box::new(self.object(target, &schema)?));
            let mut field = SubscriptionField::new(topic.name, ty, |_| {
                SubscriptionFieldFuture::new(async { Ok(stream::empty::<async_graphql::Result<FieldValue<'_>>>()) })
            });
            for (name, ty, about) in [
                (topic.filter.0, TypeRef::STRING, topic.filter.1),
                ("resumeAfter", LONG, "The `resumeAfter` of the last update that the client has received."),
                ("lineage", TypeRef::STRING, "The `lineage` of the previous subscription."),
            ] {
                field = field.argument(InputValue::new(name, TypeRef::named(ty)).description(about));
            }
            subscription = subscription.field(field.description(topic.about));
            let source = GraphSource::Embedded { key: topic.name.to_owned(), is_list: false };
            let own = GraphField { target: target.to_owned(), source };
            self.types.entry(SUBSCRIPTION.to_owned()).or_default().insert(topic.name.to_owned(), own);
        }
        Ok(subscription)
    }
}

/// A field for validation and introspection. Its resolver is never called.
fn declared(name: &str, ty: TypeRef) -> Field {
    Field::new(name, ty, |_| FieldFuture::from_value(None))
}

fn choices(schema: &Value) -> impl Iterator<Item = &str> {
    schema["enum"].as_array().into_iter().flatten().filter_map(Value::as_str)
}

/// Returns the description of a field or parameter, with the values that its schema allows.
fn description(item: &Value, schema: &Value) -> Option<String> {
    let text = item["description"].as_str().or(item["oneOf"][0]["description"].as_str());
    let values: Vec<String> = choices(schema).map(|choice| format!("`{choice}`")).collect();
    let values = (!values.is_empty()).then(|| format!("One of {}.", values.join(", ")));
    let parts: Vec<&str> = text.into_iter().chain(values.as_deref()).collect();
    (!parts.is_empty()).then(|| parts.join(" "))
}

fn is_name(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_alphabetic())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
}

fn camel_case(name: &str) -> String {
    let mut words = name.split('_');
    let mut joined = words.next().unwrap_or_default().to_owned();
    for word in words {
        let mut letters = word.chars();
        joined.extend(letters.next().map(|first| first.to_ascii_uppercase()));
        joined.extend(letters);
    }
    joined
}
