//! The limits of a query, and the checks that protect the parser and the validation. Both are recursive, and
//! the validation expands fragments.

use agora_api_base::response::problem::{ApiResult, Problem};
use async_graphql::{
    Value as Constant,
    parser::types::{Directive, ExecutableDocument, Selection, SelectionSet},
};

use crate::errors::{invalid, too_many};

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
/// Maximum nesting of brackets, and that of fields and fragments. The standard introspection has 17.
const NESTING_MAX: usize = 32;
/// Maximum number of selections, arguments and directives after fragments are expanded.
const PARTS_MAX: usize = 10_000;
const NAME_CHARS_MAX: usize = 100;

pub fn too_many_nodes() -> Box<Problem> {
    too_many("nodes", NODES_MAX, "lower the `limit` of its lists, or select fewer relations")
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
pub fn check_expansion(document: &ExecutableDocument) -> ApiResult<()> {
    let mut expansion = GraphExpansion { document, open: Vec::new(), parts: 0 };
    let operations = document.operations.iter().map(|(_, operation)| &operation.node.selection_set);
    let fragments = document.fragments.values().map(|fragment| &fragment.node.selection_set);
    operations.chain(fragments).try_for_each(|set| expansion.visit(&set.node, 0))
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

struct GraphExpansion<'a> {
    document: &'a ExecutableDocument,
    /// The fragments that are being expanded.
    open: Vec<&'a str>,
    parts: usize,
}

impl<'a> GraphExpansion<'a> {
    fn visit(&mut self, set: &'a SelectionSet, depth: usize) -> ApiResult<()> {
        for selection in &set.items {
            self.parts += 1 + selection.node.directives().len();
            if depth == NESTING_MAX {
                return Err(too_nested());
            }
            if self.parts > PARTS_MAX {
                let advice = "repeat fragments less often, since each use counts";
                return Err(too_many("fields, arguments and directives", PARTS_MAX, advice));
            }
            selection.node.directives().iter().try_for_each(|directive| check_condition(&directive.node))?;
            match &selection.node {
                Selection::Field(field)
                    if field.node.response_key().node.len().max(field.node.name.node.len()) > NAME_CHARS_MAX =>
                {
                    return Err(too_many("characters in a name", NAME_CHARS_MAX, "use a shorter alias"));
                }
                Selection::Field(field) => {
                    self.parts += field.node.arguments.len();
                    self.visit(&field.node.selection_set.node, depth + 1)?;
                }
                Selection::InlineFragment(inline) => self.visit(&inline.node.selection_set.node, depth + 1)?,
                Selection::FragmentSpread(spread) => {
                    let name = spread.node.fragment_name.node.as_str();
                    if self.open.contains(&name) {
                        return Err(invalid(format!("the fragment {name} contains itself: write out each level")));
                    }
                    let Some(fragment) = self.document.fragments.get(name) else { continue };
                    self.open.push(name);
                    self.visit(&fragment.node.selection_set.node, depth + 1)?;
                    self.open.pop();
                }
            }
        }
        Ok(())
    }
}
