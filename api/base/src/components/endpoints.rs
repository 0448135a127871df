//! Collects the schemas that endpoints name.

use schemars::SchemaGenerator;
use serde_json::{Map, Value};

use super::{SchemaSet, descriptions};
use crate::{endpoint::Endpoint, response::problem::ProblemView};

/// Returns the named schemas of all endpoints. If requests and responses share a name, it has
/// the schema of requests, which states the limits.
pub fn schemas(endpoints: &[Endpoint]) -> Value {
    let mut responses = SchemaSet::of_responses();
    let mut requests = SchemaSet::of_requests();
    responses.add(SchemaGenerator::subschema_for::<ProblemView<'_>>);
    for endpoint in endpoints {
        requests.add_body(endpoint.request.as_ref(), &endpoint.further_request_fields);
        responses.add_body(endpoint.response.as_ref(), &endpoint.further_response_fields);
        responses.add_body(endpoint.pending_response.as_ref(), &[]);
    }

    let mut named = responses.into_named();
    for (name, mut request) in requests.into_named() {
        if let Some(response) = named.get(&name) {
            for field in response["properties"].as_object().into_iter().flat_map(Map::keys) {
                assert!(
                    request["properties"].get(field).is_some(),
                    "the request {name} hides {field} of a response: rename one"
                );
            }
            descriptions::copy_missing(response, &mut request, &mut Vec::new());
        }
        named.insert(name, request);
    }

    let mut named = Value::Object(named);
    let names = |endpoint: &Endpoint| Some((endpoint.response_name()?.to_owned(), endpoint.request_name()?.to_owned()));
    descriptions::complete(&mut named, endpoints.iter().rev().filter_map(names).collect());
    named
}
