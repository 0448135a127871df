//! Small texts at the root of the shop's domain, by which services such as WeChat verify its owner.

use std::collections::BTreeSet;

use agora_api_base::kinds::FIXED_PAGES;
use agora_domain::{
    ErrorText,
    check::{Check, CheckedRule},
    document::{DocumentBody, DocumentKind, NoAction, TERMS_LEVEL},
    form,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Maximum size of one file, in bytes.
const TEXT_BYTES_MAX: usize = 2_000;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RootFiles {
    /// Each is served to everybody at `/{name}`, as plain text.
    #[schemars(length(max = RootFiles::FILES_MAX))]
    pub files: Vec<RootFile>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct RootFile {
    /// Letters, digits, `-` and `_`, followed by `.txt`, `.html` or `.xml`.
    #[schemars(transform = form::line("MP_verify_a1B2c3.txt"))]
    pub name: String,
    /// The content, of at most 2,000 bytes.
    #[schemars(transform = form::example("a1B2c3"))]
    pub text: String,
}

impl RootFiles {
    pub const FILES_MAX: usize = 20;

    /// Whether a file can have this name. No page of the shop has such a name.
    pub fn is_name(name: &str) -> bool {
        let Some((stem, "txt" | "html" | "xml")) = name.split_once('.') else { return false };
        let is_plain = stem.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_'));
        let is_taken = FIXED_PAGES.iter().any(|page| page.strip_prefix('/') == Some(name));
        !stem.is_empty() && is_plain && !is_taken
    }
}

impl CheckedRule for RootFiles {
    fn check_rules(&self, check: &mut Check) {
        let mut names = BTreeSet::new();
        for (row, file) in check.list("/files", &self.files, Self::FILES_MAX) {
            let at = format!("/files/{row}/name");
            check.short_line(&at, &file.name);
            check.require(Self::is_name(&file.name), &at, "must be a free file name that ends in .txt, .html or .xml");
            check.unique(&at, &file.name, &mut names);

            let fits = file.text.len() <= TEXT_BYTES_MAX;
            let message = ErrorText::new("must have at most {max} bytes").with("max", TEXT_BYTES_MAX);
            check.require(fits, format!("/files/{row}/text"), message);
        }
    }
}

impl DocumentBody for RootFiles {
    const KIND: DocumentKind = DocumentKind::settings(130, "root_files", "rtf_", "shop.root_files", TERMS_LEVEL);
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
