//! The page format that all lists share.

use agora_views::orders::RowCount;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{request::query::Query, response::problem::ApiResult};

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "{T}Page")]
pub struct PageView<T> {
    pub data: Vec<T>,
    pub has_more: bool,
    pub next_cursor: Option<String>,
    pub as_of_index: u64,
}

/// A page with the number of items on all pages, if the client has asked for it.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "{T}Page", description = "")]
pub struct CountedPageView<T> {
    #[serde(flatten)]
    pub page: PageView<T>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub count: Option<CountView>,
}

/// A number of items.
#[derive(Clone, Copy, Debug, Serialize, JsonSchema)]
#[schemars(inline, description = "")]
pub struct CountView {
    /// The number of items.
    pub value: u64,
    pub exact: bool,
}

/// Whether the request asks for the number of items, with `count=estimated`.
///
/// # Errors
/// 400 for another value.
pub fn is_counted(query: &Query<'_>) -> ApiResult<bool> {
    let counted = query.read_given("count", "estimated", |text| (text == "estimated").then_some(true))?;
    Ok(counted.unwrap_or(false))
}

impl From<RowCount> for CountView {
    fn from(count: RowCount) -> Self {
        Self { value: count.value, exact: count.is_exact }
    }
}
