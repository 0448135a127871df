//! The reports that are summed from facts, the forecast, and reads of the past.

mod cohorts;
mod derive;
mod forecast;
mod groups;
mod parquet;
mod past;
mod releases;
mod sales;
mod scopes;
mod store;
