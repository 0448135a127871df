//! A place in an object store with the interface of Amazon S3, as a document names it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{check::Check, error_text::ErrorText, form};

/// Maximum length of each text.
const TEXT_BYTES_MAX: usize = 200;

/// The secret of the key is not part of it: the document stores that encrypted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline, description = "")]
pub struct BucketTarget {
    /// The address of the service, without the bucket, such as `https://s3.eu-west-1.amazonaws.com`.
    #[schemars(example = &"http://localhost:9000")]
    pub endpoint: String,
    /// The region for which requests are signed.
    #[schemars(example = &"eu-west-1", transform = form::preset("us-east-1"))]
    pub region: String,
    /// The name of a bucket that exists.
    #[schemars(example = &"warehouse")]
    pub bucket: String,
    /// The beginning of the names of all objects.
    #[schemars(default, example = &"agora/")]
    pub prefix: String,
    /// Where requests name the bucket. `AUTO` is the path, except for Aliyun OSS and Tencent COS.
    #[schemars(transform = form::preset("AUTO"))]
    pub addressing: BucketAddressing,
    /// The id of an access key that may write objects.
    #[schemars(example = &"shop")]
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
    pub fn check(&self, at: &str, check: &mut Check) {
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
pub fn check_word(check: &mut Check, at: &str, text: &str, signs: &str) {
    let is_allowed = |sign: char| sign.is_ascii_alphanumeric() || signs.contains(sign);
    let is_valid = (1..=TEXT_BYTES_MAX).contains(&text.len()) && text.chars().all(is_allowed);
    check.require(
        is_valid,
        at,
        ErrorText::new("must have 1 to {max} letters, digits or signs of {signs}")
            .with("max", TEXT_BYTES_MAX)
            .with("signs", signs),
    );
}
