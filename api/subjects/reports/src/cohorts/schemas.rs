//! Adds the figures of each of the [`REPORTS`] to the schemas of their shared types.

use std::borrow::Cow;

use agora_api_base::{components::require, documents::remove_fields};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};

use super::{
    definitions::REPORTS,
    figures::with_figures,
    views::{StepGroupView, StepPeriodView, StepReportView},
};
use crate::reading::declare_field;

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
