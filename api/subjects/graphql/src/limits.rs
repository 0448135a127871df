//! The limits of a query, and the checks that protect the parser and the validation. Both are recursive, and
//! the validation expands fragments and reports every error, however many there are.

use std::collections::HashMap;

use agora_api_base::response::problem::{ApiResult, FIELD_ERRORS_MAX, Problem};
use async_graphql::{
    Positioned, Value as Constant,
    parser::types::{Directive, ExecutableDocument, Field, OperationType, Selection, SelectionSet},
    registry::{MetaTypeName, Registry},
};

use crate::{
    errors::{invalid, too_many},
    links::{QUERY, SUBSCRIPTION},
};

/// Maximum size of a document, and that of its variables.
pub const TEXT_BYTES_MAX: usize = 32 * 1_024;
/// Maximum number of nested objects.
pub const DEPTH_MAX: usize = 8;
/// Maximum number of fields that read, and items of pages.
pub const NODES_MAX: usize = 5_000;
/// Maximum size of a response, and that of the REST responses from which it is made.
pub const DATA_BYTES_MAX: usize = 16 * 1_024 * 1_024;
/// Maximum size of a response to a buyer, whom anybody can become, and of one on a socket, whose buffer
/// keeps the size of its largest message.
pub const SMALL_RESPONSE_BYTES_MAX: usize = 2 * 1_024 * 1_024;
/// Maximum size of all arguments, after variables are inserted.
pub const ARGUMENT_BYTES_MAX: usize = 8 * TEXT_BYTES_MAX;
/// Maximum estimate of what the validation copies. It is higher, because it includes what will not run.
pub const COPIED_BYTES_MAX: usize = 4 * ARGUMENT_BYTES_MAX;
/// Maximum nesting of brackets, and that of fields and fragments. The standard introspection has 17.
const NESTING_MAX: usize = 32;
/// Maximum number of selections, arguments, directives and uses of variables after fragments are expanded.
const PARTS_MAX: usize = 10_000;
const NAME_CHARS_MAX: usize = 100;

pub fn too_many_nodes() -> Box<Problem> {
    too_many("nodes", NODES_MAX, "lower the `limit` of its lists, or select fewer relations")
}

pub fn long_arguments() -> Box<Problem> {
    too_many("bytes of arguments", ARGUMENT_BYTES_MAX, "repeat long values less often")
}

fn too_nested() -> Box<Problem> {
    too_many("levels of brackets and fragments", NESTING_MAX, "nest less")
}

/// Skips strings and comments exactly as the parser does, because they may contain any bracket.
pub fn check_text(text: &str) -> ApiResult<()> {
    if text.len() > TEXT_BYTES_MAX {
        return Err(too_many("bytes", TEXT_BYTES_MAX, "use fragments, or send several queries"));
    }
    let (mut rest, mut depth) = (text.as_bytes(), 0_usize);
    while let [first, after @ ..] = rest {
        rest = match (first, after) {
            (b'#', _) => &after[after.iter().take_while(|byte| !matches!(byte, b'\n' | b'\r')).count()..],
            (b'"', [b'"', b'"', block @ ..]) => after_string(block, b"\"\"\"", &[b"\\\"\"\""])?,
            (b'"', _) => after_string(after, b"\"", &[b"\\\"", b"\\\\"])?,
            (b'{' | b'[' | b'(', _) if depth == NESTING_MAX => return Err(too_nested()),
            (b'{' | b'[' | b'(', _) => {
                depth += 1;
                after
            }
            (b'}' | b']' | b')', _) => {
                depth = depth.saturating_sub(1);
                after
            }
            _ => after,
        };
    }
    Ok(())
}

fn after_string<'a>(mut rest: &'a [u8], end: &[u8], escapes: &[&[u8]]) -> ApiResult<&'a [u8]> {
    while let [_, after @ ..] = rest {
        if let Some(after) = rest.strip_prefix(end) {
            return Ok(after);
        }
        rest = escapes.iter().find_map(|escape| rest.strip_prefix(*escape)).unwrap_or(after);
    }
    Err(invalid("a string in the query has no end: add its closing quotes"))
}

/// Also checks what will not run, because all of it is validated.
pub fn check_expansion(registry: &Registry, document: &ExecutableDocument) -> ApiResult<()> {
    let mut expansion = GraphExpansion { registry, document, open: Vec::new(), parts: 0, value_bytes: 0, faults: 0 };
    for (name, operation) in document.operations.iter() {
        check_name(name.map_or("", |name| name.as_str()))?;
        let root = if operation.node.ty == OperationType::Subscription { SUBSCRIPTION } else { QUERY };
        expansion.visit(&operation.node.selection_set.node, root, &mut GraphKeys::new(), 0)?;
    }

    document.fragments.values().try_for_each(|fragment| {
        let owner = &fragment.node.type_condition.node.on.node;
        expansion.visit(&fragment.node.selection_set.node, owner, &mut GraphKeys::new(), 0)
    })
}

/// Errors repeat the names that they concern.
fn check_name(name: &str) -> ApiResult<()> {
    if name.len() > NAME_CHARS_MAX {
        return Err(too_many("characters in a name", NAME_CHARS_MAX, "use a shorter alias"));
    }
    Ok(())
}

/// The library evaluates `@skip` and `@include` without validating them, and their value is copied for
/// each use of a fragment.
fn check_condition(directive: &Directive) -> ApiResult<()> {
    let name = directive.name.node.as_str();
    if !matches!(name, "skip" | "include") {
        return Ok(());
    }

    let condition = directive.get_argument("if").filter(|_| directive.arguments.len() == 1);
    let any_variable = |_| Ok::<_, ()>(Constant::Boolean(true));
    match condition.map(|value| value.node.clone().into_const_with(any_variable)) {
        Some(Ok(Constant::Boolean(_))) => Ok(()),
        _ => Err(invalid(format!("@{name} takes one argument, `if`: give it true, false or a variable"))),
    }
}

/// The first field for each key of an object, or `None` after one that differs from it.
type GraphKeys<'a> = HashMap<&'a str, Option<&'a Field>>;

fn is_same_field(one: &Field, other: &Field) -> bool {
    one.name.node == other.name.node
        && one.arguments.len() == other.arguments.len()
        && one.arguments.iter().all(|(name, value)| other.get_argument(&name.node) == Some(value))
}

struct GraphExpansion<'a> {
    registry: &'a Registry,
    document: &'a ExecutableDocument,
    /// The fragments that are being expanded.
    open: Vec<&'a str>,
    parts: usize,
    value_bytes: usize,
    faults: usize,
}

impl<'a> GraphExpansion<'a> {
    /// `owner` is the name of the type whose fields are selected.
    fn visit(&mut self, set: &'a SelectionSet, owner: &str, keys: &mut GraphKeys<'a>, depth: usize) -> ApiResult<()> {
        for selection in &set.items {
            if depth == NESTING_MAX {
                return Err(too_nested());
            }
            self.count_parts(1)?;
            self.visit_directives(selection.node.directives())?;

            match &selection.node {
                Selection::Field(field) => {
                    let target = self.visit_field(&field.node, owner, keys)?;
                    self.visit(&field.node.selection_set.node, target, &mut GraphKeys::new(), depth + 1)?;
                }
                Selection::InlineFragment(inline) => {
                    let owner = inline.node.type_condition.as_ref().map_or(owner, |on| on.node.on.node.as_str());
                    self.visit(&inline.node.selection_set.node, owner, keys, depth + 1)?;
                }
                Selection::FragmentSpread(spread) => {
                    let name = spread.node.fragment_name.node.as_str();
                    if self.open.contains(&name) {
                        return Err(invalid(format!("the fragment {name} contains itself: write out each level")));
                    }
                    let Some(fragment) = self.document.fragments.get(name) else { continue };
                    self.visit_directives(&fragment.node.directives)?;

                    self.open.push(name);
                    let owner = &fragment.node.type_condition.node.on.node;
                    self.visit(&fragment.node.selection_set.node, owner, keys, depth + 1)?;
                    self.open.pop();
                }
            }
        }
        Ok(())
    }

    /// Returns the name of the field's type, which is empty for an unknown field.
    fn visit_field(&mut self, field: &'a Field, owner: &str, keys: &mut GraphKeys<'a>) -> ApiResult<&'a str> {
        let key = field.response_key().node.as_str();
        let name = field.name.node.as_str();
        check_name(key)?;
        check_name(name)?;

        let known = self.registry.types.get(owner).and_then(|owner| owner.field_by_name(name));
        if known.is_none() && name != "__typename" {
            self.count_fault(|| format!("many fields are unknown, such as {owner:.80}.{name}"))?;
        }

        for (place, (argument, value)) in field.arguments.iter().enumerate() {
            check_name(&argument.node)?;
            self.count_argument(&value.node.to_string())?;

            let is_known = known.is_some_and(|known| known.args.contains_key(argument.node.as_str()));
            if !is_known || field.arguments[..place].iter().any(|(earlier, _)| earlier.node == argument.node) {
                self.count_fault(|| format!("many arguments are unknown or repeated, such as {argument} of {name}"))?;
            }
        }

        let first = keys.entry(key).or_insert(Some(field));
        *first = first.filter(|first| is_same_field(first, field));
        if first.is_none() {
            self.count_fault(|| format!("many fields need an alias of their own, such as {key}"))?;
        }
        Ok(known.map_or("", |known| MetaTypeName::concrete_typename(&known.ty)))
    }

    fn visit_directives(&mut self, directives: &[Positioned<Directive>]) -> ApiResult<()> {
        for directive in directives {
            self.count_parts(1)?;
            check_condition(&directive.node)?;
            directive.node.arguments.iter().try_for_each(|(_, value)| self.count_argument(&value.node.to_string()))?;
        }
        Ok(())
    }

    fn count_argument(&mut self, value: &str) -> ApiResult<()> {
        self.value_bytes += value.len();
        if self.value_bytes > COPIED_BYTES_MAX {
            return Err(long_arguments());
        }

        // An argument that is one variable is one part.
        self.count_parts(value.matches('$').count().max(1))
    }

    fn count_parts(&mut self, parts: usize) -> ApiResult<()> {
        self.parts += parts;
        if self.parts > PARTS_MAX {
            let advice = "repeat fragments less often, since each use counts";
            return Err(too_many("fields, arguments and directives", PARTS_MAX, advice));
        }
        Ok(())
    }

    /// Leaves a few faults to the validation, which locates them and suggests similar names. It
    /// compares each one with much of the document or the schema.
    fn count_fault(&mut self, describe: impl FnOnce() -> String) -> ApiResult<()> {
        self.faults += 1;
        if self.faults > FIELD_ERRORS_MAX {
            return Err(invalid(format!("{}: see /api/v2/graphql/schema", describe())));
        }
        Ok(())
    }
}
