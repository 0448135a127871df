//! A place in an object store with the interface of Amazon S3, as a document names it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::pricing::RuleCheck;

/// Maximum length of each text.
const TEXT_BYTES_MAX: usize = 200;

/// The secret of the key is not part of it: the document stores that encrypted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct BucketTarget {
    pub endpoint: String,
    pub region: String,
    pub bucket: String,
    /// Beginning of the names of all objects. May be empty.
    pub prefix: String,
    pub addressing: BucketAddressing,
    pub key_id: String,
}

/// Where a request names the bucket.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum BucketAddressing {
    Auto,
    Path,
    Host,
}

impl BucketTarget {
    /// Reports the invalid fields below the pointer `at`. All of them become parts of a URL or a header.
    pub fn check(&self, at: &str, check: &mut RuleCheck) {
        check_word(check, &format!("{at}/endpoint"), &self.endpoint, "-._:/[]");
        check_word(check, &format!("{at}/region"), &self.region, "-_");
        check_word(check, &format!("{at}/bucket"), &self.bucket, "-._");
        check_word(check, &format!("{at}/key_id"), &self.key_id, "-._:+=@");
        if !self.prefix.is_empty() {
            check_word(check, &format!("{at}/prefix"), &self.prefix, "-._/=");
        }
    }
}

/// Reports a text that is empty, too long, or has other signs than letters, digits and `signs`.
pub fn check_word(check: &mut RuleCheck, at: &str, text: &str, signs: &str) {
    let is_allowed = |sign: char| sign.is_ascii_alphanumeric() || signs.contains(sign);
    let is_valid = (1..=TEXT_BYTES_MAX).contains(&text.len()) && text.chars().all(is_allowed);
    check.require(is_valid, at, format_args!("must have 1 to {TEXT_BYTES_MAX} letters, digits or signs of {signs}"));
}
