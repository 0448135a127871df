//! Finds the members on which a change would have no effect, because their files win.

use std::{sync::Arc, time::Duration};

use agora_api_base::state::ApiState;
use agora_domain::ErrorText;
use futures_util::future::join_all;
use tokio::time::Instant;

use super::{
    host::{SettingsHost, SharedChanges},
    stored::{open, seal},
};

const SERVICE: &str = "overrides";
const ASK_TIMEOUT: Duration = Duration::from_secs(2);
const ADVICE: &str = "run `agora config share` on its host, and remove those that remain";

pub struct MemberOverride {
    node: u64,
    keys: String,
}

impl MemberOverride {
    pub fn warning(&self) -> String {
        self.text(ADVICE).to_string()
    }

    fn text(&self, advice: &str) -> ErrorText {
        ErrorText::new("the file or environment of node {node} overrides {keys}: {advice}")
            .with("node", self.node)
            .with("keys", &self.keys)
            .with("advice", advice)
    }
}

/// Returns one error for all members. The first one gives the values, and the others follow its advice.
pub fn joined(overrides: &[MemberOverride]) -> Option<ErrorText> {
    let (first, others) = overrides.split_first()?;
    let advice = others.iter().fold(ADVICE.to_owned(), |all, other| format!("{all}; {}", other.warning()));
    Some(first.text(&advice))
}

pub fn serve(api: &ApiState, host: Arc<dyn SettingsHost>) {
    let keyring = api.config.keyring.clone();
    let answer = move |query: &[u8], _: i64| {
        let changes = open(&keyring, Some(str::from_utf8(query).ok()?))?;
        serde_json::to_vec(&host.overriding(&changes)).ok()
    };
    api.shop.serve_as_leader(SERVICE, Arc::new(answer));
}

/// Returns each such member that responds.
pub async fn of_members(api: &ApiState, changes: &SharedChanges) -> Vec<MemberOverride> {
    // Nodes may be connected without TLS.
    let query = &seal(&api.config.keyring, changes).unwrap_or_default();
    let ask = |node: u64| async move {
        let reply = api.shop.ask_member(node, SERVICE, query.as_bytes(), Instant::now() + ASK_TIMEOUT).await?;
        let keys = serde_json::from_slice::<Vec<String>>(&reply).ok()?.join(", ");
        (!keys.is_empty()).then_some(MemberOverride { node, keys })
    };

    let members: Vec<u64> = api.shop.cluster().status().members.iter().map(|member| member.id).collect();
    join_all(members.into_iter().map(ask)).await.into_iter().flatten().collect()
}
