//! The reason of a failed request. HTTP libraries wrap it in errors that only say where it passed.

use std::{error::Error, iter::successors};

pub fn root_cause(error: &dyn Error) -> String {
    successors(error.source(), |&cause| cause.source()).last().map_or_else(|| error.to_string(), ToString::to_string)
}
