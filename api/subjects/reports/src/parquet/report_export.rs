//! The bucket to which the facts of the reports are uploaded. There is always exactly one such document.
//!
//! Uploads do not change this document. Their position is a [`agora_domain::feed_cursor::FeedCursor`].

use agora_api_base::response::text::Trace;
use agora_domain::{
    bucket::BucketTarget,
    check::{Check, CheckedRule},
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind},
    form,
    people::{AuditTopic, Permission},
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ReportExport {
    /// The bucket, or null for no export. Another bucket or prefix receives the whole history.
    pub s3: Option<BucketTarget>,
    /// Whether uploads wait. They continue where they stopped.
    #[schemars(default)]
    pub paused: bool,
    /// The secret of the access key. It is never returned. If it is omitted, the stored one stays,
    /// unless the endpoint changes.
    ///
    /// It is stored encrypted with the secret of the nodes.
    #[schemars(transform = form::example("the secret key"))]
    pub secret: Option<String>,
    /// The member of staff or the key that has last saved it, or `shop`. Uploads stop while that
    /// client lacks its permissions.
    #[schemars(skip_deserializing)]
    pub managed_by: Option<String>,
    /// The history in which it may upload, and the name of its folder below the prefix.
    #[schemars(skip_deserializing, with = "Option<Trace>")]
    pub lineage: Option<String>,
    /// Set when the uploads have failed for 15 minutes: the time of the first failure.
    #[schemars(skip_deserializing)]
    pub failing_since: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReportExportAction {
    Fail { since: Timestamp },
    Recover,
}

impl CheckedRule for ReportExport {
    fn check_rules(&self, check: &mut Check) {
        if let Some(s3) = &self.s3 {
            s3.check("/s3", check);
        }
    }
}

impl DocumentBody for ReportExport {
    const KIND: DocumentKind = DocumentKind {
        number: 94,
        name: "report_export",
        id_prefix: "rex_",
        event_prefix: "shop.report_export",
        event_verbs: &["changed", "failing", "recovered"],
        read_permission: Permission::WebhooksRead,
        audit_topic: AuditTopic::Access,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const SECRETS: &'static [&'static str] = &["secret"];
    const ENCRYPTED: &'static [&'static str] = &["/secret"];
    type Action = ReportExportAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }

    fn perform(self, action: ReportExportAction) -> Result<(Self, &'static str), CodedRefusal> {
        Ok(match action {
            ReportExportAction::Fail { since } => (Self { failing_since: Some(since), ..self }, "failing"),
            ReportExportAction::Recover => (Self { failing_since: None, ..self }, "recovered"),
        })
    }
}
