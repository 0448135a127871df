//! Turns a request into a valid tree of fields without fragments, variables and directives, and counts its cost.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
};

use agora_api_base::{
    endpoint::Call,
    long_work::WorkTurn,
    response::problem::{ApiResult, FIELD_ERRORS_MAX},
};
use async_graphql::{
    Pos, Positioned, Request, ServerError, Value as Constant, Variables,
    parser::{
        parse_query,
        types::{Directive, ExecutableDocument, Field, OperationDefinition, OperationType, Selection, SelectionSet},
    },
};
use futures_util::StreamExt;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use tokio::runtime::Handle;

use crate::{
    errors::{error_of, invalid, too_many},
    limits::{
        self, ARGUMENT_BYTES_MAX, COPIED_BYTES_MAX, DEPTH_MAX, NODES_MAX, TEXT_BYTES_MAX, long_arguments,
        too_many_nodes,
    },
    links::{QUERY, SUBSCRIPTION},
    schema::{GraphSource, ShopGraph},
};

/// The assumed length of a list inside an object, such as the lines of an order.
const EMBEDDED_ITEMS: usize = 5;
/// Maximum estimate of the values in an introspection. The standard one has about 90,000.
const SCHEMA_VALUES_MAX: usize = 150_000;

#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "GraphqlRequest")]
pub struct GraphRequest {
    /// The GraphQL document.
    pub query: String,
    /// The operation to run, if the document has several.
    pub operation_name: Option<String>,
    /// The values of the operation's variables.
    pub variables: Option<Map<String, Value>>,
    /// Is ignored.
    #[serde(rename = "extensions")]
    pub _extensions: Option<Map<String, Value>>,
}

pub struct GraphPlan {
    /// [`QUERY`] or [`SUBSCRIPTION`].
    pub root: &'static str,
    pub fields: Vec<GraphSelection>,
    /// The results of `__schema` and `__type`, by their keys.
    pub introspected: Constant,
}

pub struct GraphSelection {
    /// The alias or the name.
    pub key: String,
    pub name: String,
    pub position: Pos,
    /// As in a query string. Those that are `null` are absent.
    pub arguments: BTreeMap<String, String>,
    pub children: Vec<Self>,
}

/// Returns the plan, or the GraphQL errors with which the request is refused.
///
/// # Errors
/// 503 if too much other work is waiting.
pub async fn prepare(
    graph: &'static ShopGraph,
    call: &Arc<Call>,
    request: GraphRequest,
) -> ApiResult<Result<Arc<GraphPlan>, Vec<Value>>> {
    let call = Arc::clone(call);
    let turn = WorkTurn::wait(&call.api, call.network).await?;
    turn.run(move || validated_plan(graph, &call, request).map(Arc::new)).await
}

fn validated_plan(graph: &ShopGraph, call: &Call, request: GraphRequest) -> Result<GraphPlan, Vec<Value>> {
    let located = |error: ServerError| {
        let mut shown = error_of(call, &invalid(error.message));
        if !error.locations.is_empty() {
            shown["locations"] = json!(error.locations);
        }
        shown
    };
    limits::check_text(&request.query).map_err(|problem| vec![error_of(call, &problem)])?;
    let document = parse_query(&request.query).map_err(|error| vec![located(error.into())])?;
    let (mut plan, variables) = plan(graph, &document, &request).map_err(|problem| vec![error_of(call, &problem)])?;
    let mut checked = Request::new(request.query).variables(variables).only_introspection();
    checked.operation_name = request.operation_name.filter(|name| !name.is_empty());
    checked.set_parsed_query(document);
    // A valid subscription has no response.
    let response = Handle::current().block_on(graph.schema.execute_stream(checked).next()).unwrap_or_default();
    if !response.errors.is_empty() {
        return Err(response.errors.into_iter().take(FIELD_ERRORS_MAX).map(located).collect());
    }
    plan.introspected = response.data;
    Ok(plan)
}

fn plan(graph: &ShopGraph, document: &ExecutableDocument, request: &GraphRequest) -> ApiResult<(GraphPlan, Variables)> {
    limits::check_expansion(graph.schema.registry(), document)?;
    // The validation panics at the default value of a list of an unknown type.
    for variable in document.operations.iter().flat_map(|(_, operation)| &operation.node.variable_definitions) {
        let ty = variable.node.var_type.node.to_string();
        if !graph.schema.registry().types.contains_key(ty.trim_matches(['[', ']', '!'])) {
            return Err(invalid(format!("the type {ty:.80} is unknown: see /api/v2/graphql/schema")));
        }
    }
    let wanted = request.operation_name.as_deref().filter(|name| !name.is_empty());
    let mut named = document.operations.iter().filter(|(name, _)| wanted.is_none() || name.map(|n| &**n) == wanted);
    let (Some((_, operation)), None) = (named.next(), named.next()) else {
        return Err(invalid("operationName must name one of the operations in the query"));
    };
    let root = match operation.node.ty {
        OperationType::Query => QUERY,
        OperationType::Subscription => SUBSCRIPTION,
        OperationType::Mutation => return Err(invalid("GraphQL only reads: use the REST endpoints to write")),
    };
    let variables = variables(&operation.node, request.variables.as_ref())?;
    check_uses(&request.query, &variables)?;
    let mut collector = GraphCollector { document, variables: &variables, argument_bytes: 0 };
    let fields = collector.merged(&[&operation.node.selection_set.node])?;
    if root == SUBSCRIPTION && fields.len() != 1 {
        return Err(invalid("a subscription has exactly one root field: start one for each"));
    }
    if root == SUBSCRIPTION && fields[0].name.starts_with("__") {
        return Err(invalid("a subscription cannot introspect: send a query"));
    }
    if nodes(graph, root, &fields, None, 0)? > NODES_MAX {
        return Err(too_many_nodes());
    }
    if schema_values(graph, fields.iter().filter(|field| field.name.starts_with("__")), None) > SCHEMA_VALUES_MAX {
        return Err(too_many("values of the schema", SCHEMA_VALUES_MAX, "use the standard introspection query"));
    }
    Ok((GraphPlan { root, fields, introspected: Constant::Null }, variables))
}

/// Returns a value for each variable of the operation. The validation checks their types.
fn variables(operation: &OperationDefinition, given: Option<&Map<String, Value>>) -> ApiResult<Variables> {
    if json!(given).to_string().len() > TEXT_BYTES_MAX {
        return Err(too_many("bytes of variables", TEXT_BYTES_MAX, "send shorter values"));
    }
    let mut variables = Variables::default();
    for definition in &operation.variable_definitions {
        let (name, ty) = (&definition.node.name.node, &definition.node.var_type.node);
        let value = match given.and_then(|given| given.get(name.as_str())) {
            Some(value) => Constant::from_json(value.clone()).map_err(|error| invalid(error.to_string()))?,
            None => definition.node.default_value().cloned().unwrap_or_default(),
        };
        if !ty.nullable && value == Constant::Null {
            return Err(invalid(format!("the variable ${name} needs a value of the type {ty}")));
        }
        variables.insert(name.clone(), value);
    }
    Ok(variables)
}

/// The validation copies a variable for each use, also in directives and in fields that are skipped.
fn check_uses(query: &str, variables: &Variables) -> ApiResult<()> {
    let longest = variables.values().map(|value| value.to_string().len()).max().unwrap_or(0);
    if query.matches('$').count() * longest > COPIED_BYTES_MAX { Err(long_arguments()) } else { Ok(()) }
}

/// There are no interfaces or unions, so every fragment of a valid document applies.
struct GraphCollector<'a> {
    document: &'a ExecutableDocument,
    variables: &'a Variables,
    argument_bytes: usize,
}

impl<'a> GraphCollector<'a> {
    fn merged(&mut self, sets: &[&'a SelectionSet]) -> ApiResult<Vec<GraphSelection>> {
        let mut fields = Vec::new();
        for set in sets {
            self.flatten(set, &mut fields);
        }
        let mut merged: Vec<(GraphSelection, Vec<&SelectionSet>)> = Vec::new();
        let mut places = HashMap::new();
        for Positioned { node: field, pos } in fields {
            let (key, name) = (field.response_key().node.as_str(), field.name.node.as_str());
            let arguments = self.arguments(field)?;
            let place = *places.entry(key).or_insert(merged.len());
            if let Some((first, sets)) = merged.get_mut(place) {
                if first.name != name || first.arguments != arguments {
                    return Err(invalid(format!("{key} stands for different fields or arguments: give one an alias")));
                }
                sets.push(&field.selection_set.node);
                continue;
            }
            let (key, name) = (key.to_owned(), name.to_owned());
            let selection = GraphSelection { key, name, position: *pos, arguments, children: Vec::new() };
            merged.push((selection, vec![&field.selection_set.node]));
        }
        merged.into_iter().map(|(field, sets)| Ok(GraphSelection { children: self.merged(&sets)?, ..field })).collect()
    }

    fn flatten(&self, set: &'a SelectionSet, fields: &mut Vec<&'a Positioned<Field>>) {
        let is_included = |directives: &[Positioned<Directive>]| directives.iter().all(|one| self.includes(&one.node));
        for selection in set.items.iter().filter(|selection| is_included(selection.node.directives())) {
            match &selection.node {
                Selection::Field(field) => fields.push(field),
                Selection::InlineFragment(inline) => self.flatten(&inline.node.selection_set.node, fields),
                Selection::FragmentSpread(spread) => {
                    if let Some(fragment) = self.document.fragments.get(&spread.node.fragment_name.node) {
                        self.flatten(&fragment.node.selection_set.node, fields);
                    }
                }
            }
        }
    }

    fn includes(&self, directive: &Directive) -> bool {
        let wanted = match directive.name.node.as_str() {
            "skip" => false,
            "include" => true,
            _ => return true,
        };
        let condition = directive.get_argument("if").map(|value| value.node.clone());
        let is_true =
            |name| self.variables.get(&name).map(|value| (*value == Constant::Boolean(true)).into()).ok_or(());
        let is_met = condition.is_some_and(|value| value.into_const_with(is_true) == Ok(Constant::Boolean(true)));
        is_met == wanted
    }

    fn arguments(&mut self, field: &Field) -> ApiResult<BTreeMap<String, String>> {
        let mut arguments = BTreeMap::new();
        for (name, value) in &field.arguments {
            let value = value.node.clone().into_const_with(|variable| {
                let found = self.variables.get(&variable);
                let found =
                    found.ok_or_else(|| invalid(format!("define the variable ${variable} in the operation")))?;
                self.argument_bytes += found.to_string().len();
                if self.argument_bytes > ARGUMENT_BYTES_MAX { Err(long_arguments()) } else { Ok(found.clone()) }
            })?;
            let text = match value {
                Constant::Null => continue,
                Constant::String(text) => text,
                other => other.to_string(),
            };
            self.argument_bytes += name.node.len() + text.len();
            if self.argument_bytes > ARGUMENT_BYTES_MAX {
                return Err(long_arguments());
            }
            arguments.insert(name.node.to_string(), text);
        }
        Ok(arguments)
    }
}

/// Returns the nodes of one object. `page_size` is present if the object is a page.
fn nodes(
    graph: &ShopGraph,
    owner: &str,
    fields: &[GraphSelection],
    page_size: Option<usize>,
    depth: usize,
) -> ApiResult<usize> {
    let mut sum = 0_usize;
    for selection in fields.iter().filter(|selection| !selection.children.is_empty()) {
        let Some(field) = graph.field(owner, &selection.name) else { continue };
        if depth == DEPTH_MAX {
            let advice = format!("read {} with a second query", selection.name);
            return Err(too_many("levels of objects", DEPTH_MAX, &advice));
        }
        let below = |page_size| nodes(graph, &field.target, &selection.children, page_size, depth + 1);
        sum = sum.saturating_add(match (&field.source, page_size) {
            (GraphSource::Read(read), _) => {
                let limit = selection.arguments.get("limit").and_then(|limit| limit.parse().ok());
                below(read.page_size.map(|default| limit.unwrap_or(default as usize)))?.saturating_add(1)
            }
            (GraphSource::Embedded { is_list: false, .. }, _) => below(None)?,
            (GraphSource::Embedded { .. }, Some(size)) => below(None)?.saturating_add(1).saturating_mul(size),
            (GraphSource::Embedded { .. }, None) => below(None)?.saturating_mul(EMBEDDED_ITEMS),
        });
    }
    Ok(sum)
}

/// Estimates the size of an introspection from the usual lengths of its lists. Those of a type that the
/// query has `chosen` are known, and can be far longer.
fn schema_values<'a>(
    graph: &ShopGraph,
    fields: impl Iterator<Item = &'a GraphSelection>,
    chosen: Option<&str>,
) -> usize {
    let known = chosen.and_then(|name| graph.schema.registry().types.get(name)?.fields());
    let values = fields.map(|field| {
        let items = match (field.name.as_str(), known) {
            ("fields", Some(known)) => known.len(),
            ("args", Some(known)) => known.values().map(|field| field.args.len()).sum::<usize>().div_ceil(known.len()),
            ("types", _) => 100,
            ("fields" | "enumValues" | "directives", _) => 10,
            _ => 1,
        };
        let chosen_below = match field.name.as_str() {
            "__type" => field.arguments.get("name").map(String::as_str),
            "queryType" => Some(QUERY),
            "fields" => chosen,
            _ => None,
        };
        schema_values(graph, field.children.iter(), chosen_below).saturating_add(1).saturating_mul(items)
    });
    values.fold(0, usize::saturating_add)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uses_of_a_long_variable_count_in_a_skipped_field() {
        let variables = Variables::from_json(json!({"a": vec![0; 5_000]}));
        let query = |uses: usize| format!("{{ orders(limit: [{}]) @skip(if: true) }}", "$a ".repeat(uses));
        assert!(check_uses(&query(10), &variables).is_ok());
        assert!(check_uses(&query(5_000), &variables).is_err());
    }
}
