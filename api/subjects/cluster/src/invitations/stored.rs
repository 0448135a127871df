//! The record of an invitation. It is never removed, so that it cannot be made a second time.

use agora_domain::{
    document::{DocumentBody, DocumentKind, ListKey, NoAction, TERMS_LEVEL},
    people::{AuditTopic, Permission},
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub const KEYS: [&str; 6] =
    ["keys.shop", "keys.admin", "keys.peer", "keys.next_shop", "keys.next_admin", "keys.next_peer"];

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NodeInvitation {
    /// The time from which its token is refused.
    pub expires_at: Timestamp,
    /// The address that the host has given when it received the keys; null until then.
    pub used_by: Option<String>,
    /// A hash by which the shop recognizes that host.
    pub ticket: Option<String>,
}

impl DocumentBody for NodeInvitation {
    const KIND: DocumentKind = DocumentKind {
        number: 151,
        name: "node_invitation",
        id_prefix: "niv_",
        event_prefix: "shop.node_invitation",
        event_verbs: &["created", "changed"],
        read_permission: Permission::ClusterRead,
        audit_topic: AuditTopic::Settings,
        level: TERMS_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const SECRETS: &'static [&'static str] = &["ticket"];
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        Vec::new()
    }
}

impl NodeInvitation {
    /// Returns why the host with this ticket cannot use the invitation.
    pub(super) fn refusal(&self, ticket: &str, now_ms: i64) -> Option<String> {
        if self.ticket.as_ref().is_some_and(|first| first != ticket) {
            return Some(format!("the token was already used, by {}", self.used_by.as_deref().unwrap_or_default()));
        }
        (now_ms >= self.expires_at.ms()).then(|| format!("the token has expired, at {}", self.expires_at))
    }
}

/// Returns the id of an invitation. `value` reads a key of the configuration.
pub fn invitation_hash(secret: &str, lineage: &str, value: &dyn Fn(&str) -> String) -> u128 {
    let parts = [&KEYS.map(value).join("\n"), lineage, secret].join("\n");

    let mut hash = [0; 16];
    blake3::Hasher::new_derive_key("agora-api 2026 invitations")
        .update(parts.as_bytes())
        .finalize_xof()
        .fill(&mut hash);
    u128::from_be_bytes(hash)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// kubernetes/kubeadm#1161: "invalid or expired" left the operator guessing.
    #[test]
    fn only_the_first_host_may_repeat_and_only_in_time() {
        let used_by = Some("10.0.0.2:8082".to_owned());
        let taken = NodeInvitation { expires_at: Timestamp::clamped(1_000), used_by, ticket: Some("first".to_owned()) };

        assert_eq!(taken.refusal("first", 999), None);
        assert!(taken.refusal("first", 1_000).unwrap().contains("expired"));
        assert!(taken.refusal("second", 999).unwrap().contains("used, by 10.0.0.2"));
    }

    #[test]
    fn a_restore_and_each_change_of_keys_end_a_token() {
        let hash = |lineage, changed: &str| invitation_hash("secret", lineage, &|key| (key == changed).to_string());

        assert_ne!(hash("live", ""), hash("restored", ""));
        for key in KEYS {
            assert_ne!(hash("live", ""), hash("live", key), "{key}");
        }
    }
}
