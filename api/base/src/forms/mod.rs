//! Reads a body by the derived schema of a struct, so that one struct declares the stored content,
//! the requests and the response.
//!
//! The schema gives types, ranges and defaults; see [`agora_domain::form`]. The domain checks the other
//! rules; see [`CheckedRule`]. Reading order: `schema`, `reader`, `write`, then [`routes`] and
//! [`replace`] (the endpoints).

mod reader;
pub mod replace;
pub mod routes;
mod schema;
mod write;

use std::sync::OnceLock;

use agora_domain::{check::CheckedRule, json_error::JsonError, json_reader::from_json};
use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use serde_json::Value;

pub use self::{
    reader::RuleReader,
    schema::{FormBody, NewBody, PatchBody},
    write::RuleWrite,
};
use crate::{components::DeriveSchema, response::problem::ApiResult};

/// How clients write a `T`. It belongs in a `static`, because it keeps the schema.
pub struct Form<T> {
    schema: OnceLock<Value>,
    derive: DeriveSchema,
    parse: fn(&str) -> Result<T, JsonError>,
    checked: Checked<T>,
    pub check_change: CheckChange<T>,
}

/// Reports the invalid values of a document whose fields have the right types, and returns the
/// document as it is stored. Fails with 500 when rows cannot be read.
type Checked<T> = fn(T, &mut RuleReader<'_>) -> ApiResult<T>;

/// Reports the mistakes of a patch that only a comparison shows. Receives the document after it, the
/// document before it, and the patch.
type CheckChange<T> = fn(&T, &T, &Value, &mut RuleReader<'_>);

impl<T: DeserializeOwned + JsonSchema> Form<T> {
    pub const fn new(checked: Checked<T>) -> Self {
        Self {
            schema: OnceLock::new(),
            derive: T::json_schema,
            parse: |text| from_json(text),
            checked,
            check_change: |_, _, _, _| {},
        }
    }

    /// Returns a form without checks other than those of the schema.
    pub const fn plain() -> Self {
        Self::new(|content, _| Ok(content))
    }
}

impl<T> Form<T> {
    pub const fn checking_changes(mut self, check_change: CheckChange<T>) -> Self {
        self.check_change = check_change;
        self
    }

    pub fn has_field(&self, name: &str) -> bool {
        self.schema()["properties"].get(name).is_some()
    }

    fn schema(&self) -> &Value {
        schema::for_reader(&self.schema, self.derive, &|text| (self.parse)(text).err())
    }
}

/// Checks a document with the rules of the domain alone.
///
/// # Errors
/// None; the faults are reported to `reader`.
pub fn without_faults<T: CheckedRule>(rule: T, reader: &mut RuleReader<'_>) -> ApiResult<T> {
    reader.report(rule.faults());
    Ok(rule)
}
