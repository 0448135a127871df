//! One result of `agora doctor`.

use serde::Serialize;

pub const ERROR: &str = "error";
pub const WARNING: &str = "warning";

/// Errors sort first.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Finding {
    pub level: &'static str,
    pub check: String,
    pub problem: String,
    pub advice: String,
}

pub fn finding(level: &'static str, check: &str, problem: &str, advice: &str) -> Finding {
    Finding { level, check: check.to_owned(), problem: problem.to_owned(), advice: advice.to_owned() }
}
