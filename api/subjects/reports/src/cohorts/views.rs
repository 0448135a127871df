//! The responses of the reports in [`REPORTS`]. They share their types, and each definition adds its figures.

use std::{borrow::Cow, collections::BTreeMap};

use agora_api_base::{components::require, documents::remove_fields, response::time::Time};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Serialize;
use serde_json::Value;

use super::{
    definitions::REPORTS,
    figures::{StepCell, StepFigure, with_figures},
    waiting::WaitingOrdersView,
};
use crate::reading::{ReportHead, declare_field};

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

/// The schema of a [`StepReportView`] of `REPORTS[AT]`.
pub struct StepReportSchema<const AT: usize>;

impl<const AT: usize> JsonSchema for StepReportSchema<AT> {
    fn schema_name() -> Cow<'static, str> {
        REPORTS[AT].schemas[0].into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let mut schema = StepReportView::<StepPeriodSchema<AT>>::json_schema(generator);
        if !REPORTS[AT].sources.has_durations {
            remove_fields(&mut schema, &["waiting"]);
        }
        schema
    }
}

/// The schema of a [`StepPeriodView`] of `REPORTS[AT]`.
struct StepPeriodSchema<const AT: usize>;

impl<const AT: usize> JsonSchema for StepPeriodSchema<AT> {
    fn schema_name() -> Cow<'static, str> {
        REPORTS[AT].schemas[1].into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let report = &REPORTS[AT];
        let mut schema = with_figures(StepPeriodView::json_schema(generator), report.figures, generator);
        if let Some((field, _, shared)) = report.groups {
            let group = with_figures(StepGroupView::json_schema(generator), &report.figures[..shared], generator);
            let groups = json_schema!({"type": "array", "items": group});
            declare_field(&mut schema, field, groups, "The figures of each one that has any.");
            require(&mut schema, field);
        }
        schema
    }
}
