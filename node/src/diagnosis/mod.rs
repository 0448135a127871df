//! The commands that examine a running cluster. They request each node by itself, so that they show
//! which one is at fault, and change nothing.

pub mod bundle;
mod connections;
pub mod doctor;
mod finding;
mod reachability;
pub mod smoke;
mod survey;
