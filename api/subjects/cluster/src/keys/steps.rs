//! Decides whether a step of a change of keys is safe. Every refusal names what to do first.

use std::sync::Arc;

use agora_actors::Consistency;
use agora_api_base::{
    access::identity::read,
    keyring::KeySet,
    kinds::{KeyStage, KeyringKey, KeyringState},
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};
use agora_domain::{
    Command,
    document::{DocumentBody, DocumentRequest},
    time::Timestamp,
};

use super::members::{KeySurvey, survey};

/// The next version of the keyring's document, and the state of the cluster on which it is decided.
pub struct KeyChange {
    pub next: KeyringState,
    pub members: KeySurvey,
    keys: Arc<KeySet>,
    now: Timestamp,
    index: u64,
}

fn blocked<T>(detail: String) -> ApiResult<T> {
    Err(Problem::new(Code::KeyChangeBlocked, detail))
}

impl KeyChange {
    /// With `reloads`, every member first reads the keys of its configuration.
    pub async fn begin(api: &ApiState, reloads: bool) -> ApiResult<Self> {
        let keyring = &api.config.keyring;
        keyring.follow(&read(api, Consistency::Linearizable, None).await?)?;
        let version = keyring.keys().version();
        let members = survey(api, version, reloads).await;
        let (keys, index) = (keyring.keys(), api.shop.read_local()?.index());
        if reloads && keys.version() != version {
            return blocked("somebody else has just changed the keyring: check it, and repeat the step".to_owned());
        }
        // Ids have log time, and tokens that of a node's clock.
        let now = Timestamp::clamped(api.shop.now_ms().max(api.shop.cluster().journal().log_time_ms()));
        Ok(Self { next: keys.state().clone(), members, keys, now, index })
    }

    /// Checks that every member responds, has a valid configuration, and uses the same key.
    pub fn check_members(&self) -> ApiResult<()> {
        let problems: Vec<_> = self.members.nodes.iter().filter_map(|node| node.problem.as_deref()).collect();
        if !problems.is_empty() {
            return blocked(problems.join("; "));
        }
        if self.members.nodes.iter().any(|node| node.key_in_use.as_ref() != Some(&self.keys.in_use().id)) {
            return blocked(
                "the nodes use different keys: give all the same keys.peer, and restart those that differ".to_owned(),
            );
        }
        Ok(())
    }

    /// Installs the new key of the configuration, and returns its id.
    pub fn install(&mut self) -> ApiResult<String> {
        let Some(id) = self.new_key().or(self.next.first_with(KeyStage::Installed)).map(str::to_owned) else {
            return blocked(
                "no node has a new key: set keys.next_peer on every node to one result of `agora keys generate`"
                    .to_owned(),
            );
        };
        self.check_everywhere(&id)?;
        // An installed key has encrypted and signed nothing, so the next one simply takes its place.
        self.next.keys.retain(|key| key.status != KeyStage::Installed || key.key_id == id);
        if self.next.keys.is_empty() {
            self.advance(&self.keys.in_use().id.clone(), KeyStage::InUse);
        }
        self.advance(&id, KeyStage::Installed);
        Ok(id)
    }

    pub fn use_key(&mut self, id: &str) -> ApiResult<()> {
        if self.status_of(id)? > KeyStage::InUse {
            return blocked(format!("key {id} was replaced and cannot be used again: install a new key"));
        }
        self.check_everywhere(id)?;
        self.advance(id, KeyStage::InUse);
        Ok(())
    }

    pub fn retire(&mut self, id: &str, revokes: bool) -> ApiResult<()> {
        let status = self.status_of(id)?;
        if status == KeyStage::InUse {
            return blocked(format!("key {id} is in use: install and use another key first"));
        }
        // Revoking is urgent, and nodes can still decrypt with a revoked key.
        self.check_unneeded(id, status == KeyStage::Replaced && !revokes)?;
        if status == KeyStage::Installed {
            self.next.keys.retain(|key| key.key_id != id);
        } else {
            self.advance(id, if revokes { KeyStage::Revoked } else { KeyStage::Retired });
        }
        Ok(())
    }

    /// Returns the write, or `None` if the step was made before.
    pub fn command(mut self) -> Option<Command> {
        self.keys.wrap_into(&mut self.next);
        // The initial content has version 1.
        let request =
            DocumentRequest::put(KeyringState::KIND.only_id(), &self.next).if_version(self.keys.version().max(1));
        (self.next != *self.keys.state()).then_some(Command::Document(request))
    }

    /// Returns what an operator must do next, or `None` if no change is in progress.
    pub fn next_step(&self) -> Option<String> {
        let step = |check: ApiResult<()>, command: String| match self.check_members().and(check) {
            Ok(()) => format!("run `agora keys {command}`"),
            Err(problem) => format!("{}; then run `agora keys {command}`", problem.detail),
        };
        if let Some(id) = self.next.first_with(KeyStage::Installed) {
            return Some(step(self.check_everywhere(id), format!("use {id}")));
        }
        if let Some(id) = self.keys.missing() {
            return Some(format!(
                "key {id} is missing: set it as keys.next_peer and run `agora keys reload`; if it is lost, run `agora keys install`"
            ));
        }
        if let Some(id) = self.next.first_with(KeyStage::Replaced) {
            return Some(step(self.check_unneeded(id, true), format!("retire {id}")));
        }
        if let Some(id) = self.new_key() {
            return Some(step(self.check_everywhere(id), "install".to_owned()));
        }
        let mut bearers =
            self.members.nodes.iter().flat_map(|node| [("shop", &node.shop_keys), ("admin", &node.admin_keys)]);
        let (name, _) = bearers.find(|(_, ids)| ids.len() > 1)?;
        let advice = format!("give all clients the new {name} key, make it keys.{name}, and empty keys.next_{name}");
        Some(step(blocked(advice), "reload".to_owned()))
    }

    fn new_key(&self) -> Option<&str> {
        self.members
            .nodes
            .iter()
            .flat_map(|node| &node.peer_keys)
            .map(String::as_str)
            .find(|id| self.status_of(id).is_err())
    }

    fn status_of(&self, id: &str) -> ApiResult<KeyStage> {
        match self.next.status_of(id) {
            Some(status) => Ok(status),
            None if self.next.keys.is_empty() && id == self.keys.in_use().id => Ok(KeyStage::InUse),
            // The text may be a key that was given in place of its id, so it is not repeated.
            None => blocked(
                "no key with this id is installed: see `agora keys list`, or run `agora keys install`".to_owned(),
            ),
        }
    }

    /// Returns the members whose configuration has a key, or lacks it.
    fn nodes_where(&self, id: &str, has_it: bool) -> Option<String> {
        let nodes = self.members.nodes.iter().filter(|node| node.peer_keys.iter().any(|key| key == id) == has_it);
        nodes.map(|node| format!("node {}", node.node)).reduce(|all, one| format!("{all}, {one}"))
    }

    fn check_everywhere(&self, id: &str) -> ApiResult<()> {
        let Some(nodes) = self.nodes_where(id, false) else { return Ok(()) };
        blocked(format!("key {id} is not in the configuration of {nodes}: set the same keys.next_peer on every node"))
    }

    /// A node that starts admits the keys of its configuration before it can read the document.
    fn check_unneeded(&self, id: &str, awaits_secrets: bool) -> ApiResult<()> {
        if let Some(nodes) = self.nodes_where(id, true) {
            let used = &self.keys.in_use().id;
            return blocked(format!(
                "key {id} is still in the configuration of {nodes}: set keys.peer to key {used}, and empty keys.next_peer"
            ));
        }
        if awaits_secrets && self.members.secrets.as_ref().is_none_or(|secrets| secrets.pending > 0) {
            return blocked("stored secrets are still being encrypted again: wait, or see the leader's log".to_owned());
        }
        Ok(())
    }

    fn advance(&mut self, id: &str, status: KeyStage) {
        self.next.advance(KeyringKey { key_id: id.to_owned(), status, since: self.now, since_index: self.index });
    }
}
