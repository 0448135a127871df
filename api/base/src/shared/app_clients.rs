//! The clients of apps. They may reach the same servers as webhooks.

use agora_actors::ReadView;
use agora_connectors::{AppClient, TargetClient, TargetRules, WebhookSecret};
use agora_domain::{
    Uid,
    app::App,
    document::{DocumentBody, DocumentId},
    time::Timestamp,
};

use crate::{
    config::ApiConfig,
    parts::Part,
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
    vault::KeyVault,
};

pub struct AppConnections {
    pub client: TargetClient,
    pub vault: KeyVault,
}

impl Part for AppConnections {
    fn new(config: &ApiConfig) -> Self {
        let rules = TargetRules { private_networks: config.webhooks_reach_private_networks, section: "webhooks" };
        Self { client: TargetClient::outbound(rules, &config.services.client), vault: KeyVault::new(&config.keyring) }
    }
}

impl AppConnections {
    /// # Errors
    /// 502 if no key of the nodes decrypts it.
    pub fn secret(&self, sealed: &str) -> ApiResult<String> {
        let mut secret = Some(sealed.to_owned());
        self.vault.reveal(&mut secret);
        secret.ok_or_else(|| Problem::new(Code::ProviderUnavailable, "cannot read the secret of the app: rotate it"))
    }
}

/// Returns an app, also a disabled one, and its client.
///
/// # Errors
/// 404 if it does not exist, 502 if its secret cannot be read.
pub fn app_client(api: &ApiState, view: &ReadView, id: Uid) -> ApiResult<(App, AppClient)> {
    let missing = || Problem::not_found(App::KIND.name, DocumentId::<App>::from(id).to_string());
    let app = view.content::<App>(id)?.ok_or_else(missing)?;
    let connections = api.part::<AppConnections>();

    let current = WebhookSecret::parse(&connections.secret(&app.sealed_secret)?);
    let previous = app.sealed_previous_secret.as_deref();
    let previous = previous.and_then(|sealed| WebhookSecret::parse(&connections.secret(sealed).ok()?));
    let mut secrets = Vec::from_iter(current.zip(Some(i64::MAX)));
    secrets.extend(previous.zip(app.previous_secret_expires_at.map(Timestamp::ms)));

    let client = AppClient { client: connections.client.clone(), url: app.url.clone(), secrets, is_test: false };
    Ok((app, client))
}
