//! Whether an outlet may send, which addresses it may reach, and its secret.

use agora_actors::ReadView;
use agora_connectors::{ProviderKeys, TargetClient, TargetRules};
use agora_domain::{ErrorText, people::Permission};
use serde_json::Value;

use crate::{
    config::ApiConfig,
    kinds::WebhookFault,
    parts::Part,
    request::check::Check,
    response::{problem::ApiResult, text::Trace},
    state::ApiState,
    vault::KeyVault,
};

const SECRET: &str = "secret";

pub struct OutletAccess {
    pub client: TargetClient,
    vault: KeyVault,
}

impl Part for OutletAccess {
    fn new(config: &ApiConfig) -> Self {
        let rules = TargetRules { private_networks: config.webhooks_reach_private_networks, section: "webhooks" };
        Self { client: TargetClient::outbound(rules, &config.services.client), vault: KeyVault::new(&config.keyring) }
    }
}

impl OutletAccess {
    pub fn seal(&self, secret: &str) -> String {
        self.vault.encrypt(&ProviderKeys([(SECRET.to_owned(), secret.to_owned())].into()))
    }

    pub fn unseal(&self, sealed: &str) -> Option<String> {
        self.vault.decrypt(sealed)?.0.remove(SECRET)
    }
}

/// Checks and encrypts the field `secret` of a body. Call it first, so that neither the document nor the
/// request's fingerprint depends on clear text.
pub fn seal_given_secret(api: &ApiState, given: &mut Value, bytes_max: usize) -> ApiResult<()> {
    let Some(Value::String(secret)) = given.get_mut("secret") else { return Ok(()) };

    let mut check = Check::default();
    if secret.trim().is_empty() {
        check.wrong("/secret", "INVALID", "must not be blank");
    } else if secret.len() > bytes_max {
        check.wrong("/secret", "INVALID", ErrorText::new("must have at most {max} characters").with("max", bytes_max));
    }
    *secret = check.done(Some(api.part::<OutletAccess>().seal(secret)))?;
    Ok(())
}

/// Returns why nothing may be sent: the document names another lineage, or its manager has lost access.
pub fn obstacle(
    api: &ApiState,
    view: &ReadView,
    lineage: &str,
    manager: &str,
    needed: &[Permission],
) -> ApiResult<Option<WebhookFault>> {
    if api.lineage().is_none_or(|own| Trace(own).to_string() != lineage) {
        return Ok(Some(WebhookFault::Restored));
    }
    let has_access = view.has_manager(manager, needed, api.shop.now_ms())?;
    Ok((!has_access).then_some(WebhookFault::AccessLost))
}
