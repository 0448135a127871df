//! The messages of `agora cluster invite` and `agora join`. None has `Debug`, because of their secrets.

use std::collections::BTreeMap;

use agora_domain::time::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::cluster::MemberView;

/// Maximum lifetime of a token, in seconds.
pub const VALID_S_MAX: u32 = 86_400;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewNodeInvitation {
    /// 32 hex digits, which the command derives from the token and all keys of the configuration.
    pub hash: String,
    /// The lifetime of the token, in seconds.
    #[schemars(range(min = 1, max = VALID_S_MAX))]
    pub valid_s: u32,
}

#[derive(Serialize, JsonSchema)]
pub struct RecordedNodeInvitation {
    /// The time from which the token is refused.
    pub expires_at: Timestamp,
}

/// Each step includes the earlier ones.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum JoinStep {
    Check,
    Take,
    Enrol,
}

#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct JoinRequest {
    /// `CHECK` changes nothing. `TAKE` binds the token to the nonce, and returns the keys. `ENROL` also adds the member.
    pub step: JoinStep,
    /// The secret in the token.
    pub secret: String,
    /// A random text that the host has stored, the same in each attempt.
    #[schemars(example = &"5d41402abc4b2a76b9719d911017c592")]
    pub nonce: String,
    /// The version of the host's program.
    #[schemars(example = &"0.9.0")]
    pub release: String,
    /// `host:port` for connections between nodes. `CHECK` ignores it.
    pub peer: String,
    /// `host:port` of the API. `CHECK` ignores it.
    pub http: String,
    /// Whether the node never votes.
    pub is_reader: bool,
}

#[derive(Serialize, Deserialize, JsonSchema)]
pub struct JoinAnswer {
    /// The name of the cluster.
    pub cluster: String,
    /// `cluster.lineage` in the files of the nodes.
    pub lineage: String,
    /// The node that responds.
    pub inviter: MemberView,
    /// The other voters that it reaches.
    pub voters: Vec<MemberView>,
    /// The keys and settings; null for `CHECK`.
    pub secrets: Option<NodeSecrets>,
    /// The id of the new member; null before `ENROL`.
    pub node_id: Option<u64>,
}

#[derive(Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct NodeSecrets {
    /// The values for the new node's configuration, by keys such as `keys.peer`.
    pub values: BTreeMap<String, String>,
    /// The private key of the nodes' CA, in PEM.
    pub ca_key: String,
    /// The keys of stored secrets, including those that a restore has brought.
    pub keyring: String,
}
