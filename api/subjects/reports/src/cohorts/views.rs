//! The responses of the reports on cohorts. They share their types, and each definition adds its figures.

use std::collections::BTreeMap;

use agora_api_base::response::time::Time;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::{
    figures::{StepCell, StepFigure},
    waiting::WaitingOrdersView,
};
use crate::reading::ReportHead;

#[derive(Serialize, JsonSchema)]
pub struct StepReportView<P = StepPeriodView> {
    #[serde(flatten)]
    pub head: ReportHead,
    /// The figures of the whole range.
    pub totals: P,
    /// Empty without `interval`.
    pub periods: Vec<P>,
    /// Only with `compare`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub compared: Option<ComparedStepsView<P>>,
    /// The present state, whatever the range is. Missing with `as_of` or a scope.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waiting: Option<WaitingOrdersView>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
pub struct ComparedStepsView<P> {
    /// The figures of the whole earlier range.
    pub totals: P,
    /// The counterpart of each period; null if it has none.
    pub periods: Vec<Option<P>>,
}

/// Amounts have one item for each currency. A figure is missing if the caller's scope cannot divide it.
#[derive(Serialize, JsonSchema)]
pub struct StepPeriodView {
    /// The first instant of the period, with the shop's offset.
    #[schemars(with = "Time")]
    pub from: String,
    /// The first instant after it.
    #[schemars(with = "Time")]
    pub to: String,
    /// False while the period lasts, and while its cohort can change.
    #[serde(rename = "final")]
    pub is_final: bool,
    #[serde(flatten)]
    pub figures: StepFiguresView,
    /// At most one list, under the name that the definition gives it.
    #[serde(flatten)]
    #[schemars(skip)]
    pub groups: BTreeMap<&'static str, Vec<StepGroupView>>,
}

#[derive(Serialize, JsonSchema)]
pub struct StepGroupView {
    pub id: String,
    pub name: String,
    /// The code of a batch, if the client may read promotions.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub code: Option<String>,
    #[serde(flatten)]
    pub figures: StepFiguresView,
}

#[derive(Default, Serialize, JsonSchema)]
pub struct StepFiguresView {
    #[serde(flatten)]
    #[schemars(skip)]
    values: BTreeMap<&'static str, Value>,
    /// For each figure that has orders, its `cell` for `GET /reports/drill`.
    drill: BTreeMap<&'static str, Value>,
}

impl StepFiguresView {
    pub fn new(cell: &StepCell<'_>, figures: &[StepFigure]) -> Self {
        let mut view = Self::default();
        for StepFigure { column, measure, .. } in figures {
            view.values.extend(cell.value(*measure).map(|value| (column.name, value.to_json())));
            view.drill.extend(cell.drill(*measure).map(|token| (column.name, Value::String(token))));
        }
        view
    }
}
