//! The bucket to which the facts of the reports are uploaded.
//!
//! Uploads do not change this document. Their position is a [`agora_domain::feed_cursor::FeedCursor`].

use agora_domain::{
    bucket::BucketTarget,
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind},
    people::{AuditTopic, Permission},
    pricing::{CheckedRule, RuleCheck, RuleFault},
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// There is always exactly one such document. The fields after `secret` are set by the shop.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ReportExport {
    /// `None` while nothing is exported.
    pub s3: Option<BucketTarget>,
    pub paused: bool,
    /// The secret key, encrypted with the secret of the nodes.
    pub secret: Option<String>,
    /// The id of the member of staff or of the key that answers for the bucket, or `shop`.
    pub managed_by: Option<String>,
    /// The history in which it may upload, as 32 hex digits.
    pub lineage: Option<String>,
    pub failing_since: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReportExportAction {
    Fail { since: Timestamp },
    Recover,
}

impl CheckedRule for ReportExport {
    fn faults(&self) -> Vec<RuleFault> {
        let mut check = RuleCheck::default();
        if let Some(s3) = &self.s3 {
            s3.check("/s3", &mut check);
        }
        check.0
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
