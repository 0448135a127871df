//! The shop's WeChat apps, and the proof with which a visitor without an account pays inside WeChat.

use std::{collections::BTreeMap, sync::Arc};

use agora_actors::ReadView;
use agora_connectors::{MessageNetwork, ProviderKeys, WechatAppClient};
use agora_domain::{
    buyers::{SignInSettings, WechatApp, WechatAppKind},
    document::DocumentBody,
};
use parking_lot::Mutex;

use crate::{
    config::ApiConfig,
    parts::Part,
    request::seal::{open, seal},
    response::problem::ApiResult,
    state::ApiState,
    vault::KeyVault,
};

/// Lifetime of the proof of an openid, in seconds.
pub const OPENID_PROOF_S: i64 = 2 * 60 * 60;
const SECRET_FIELD: &str = "app_secret";
const PROOF_PURPOSE: &str = "openid proofs";

#[derive(Clone)]
pub struct ShopWechatApp {
    pub app_id: String,
    pub kind: WechatAppKind,
    /// Has the secret, and keeps the access token.
    pub client: Arc<WechatAppClient>,
}

struct WechatAppClients {
    vault: KeyVault,
    network: MessageNetwork,
    /// By app id and encrypted secret.
    clients: Mutex<BTreeMap<(String, String), Arc<WechatAppClient>>>,
}

impl Part for WechatAppClients {
    fn new(config: &ApiConfig) -> Self {
        let (wechat_url, client) = (config.services.wechat_messages.clone(), config.services.client.clone());
        Self {
            vault: KeyVault::new(&config.keyring),
            network: MessageNetwork { wechat_url, client, ..MessageNetwork::default() },
            clients: Mutex::default(),
        }
    }
}

impl WechatAppClients {
    fn get(&self, app_id: &str, encrypted: &str) -> Option<Arc<WechatAppClient>> {
        let (key, mut clients) = ((app_id.to_owned(), encrypted.to_owned()), self.clients.lock());
        if let Some(client) = clients.get(&key) {
            return Some(Arc::clone(client));
        }
        let secret = self.vault.decrypt(encrypted)?.0.remove(SECRET_FIELD)?;
        let client = Arc::new(WechatAppClient::new(app_id.to_owned(), secret, &self.network));
        if clients.len() >= 2 * SignInSettings::APPS_MAX {
            clients.clear();
        }
        clients.insert(key, Arc::clone(&client));
        Some(client)
    }
}

/// # Errors
/// Storage errors.
pub fn sign_in_settings(view: &ReadView) -> ApiResult<SignInSettings> {
    Ok(view.content(SignInSettings::KIND.only_id())?.unwrap_or_default())
}

/// Returns the apps in the order of the settings, without those whose secret cannot be decrypted.
///
/// # Errors
/// Storage errors.
pub fn wechat_apps(api: &ApiState, view: &ReadView) -> ApiResult<Vec<ShopWechatApp>> {
    let SignInSettings { wechat_apps, encrypted_keys, .. } = sign_in_settings(view)?;
    let connected = |WechatApp { app_id, kind }: WechatApp| {
        let client = api.part::<WechatAppClients>().get(&app_id, encrypted_keys.get(&app_id)?)?;
        Some(ShopWechatApp { app_id, kind, client })
    };
    Ok(wechat_apps.into_iter().filter_map(connected).collect())
}

/// Returns an app's secret as [`SignInSettings::encrypted_keys`] has it.
pub fn encrypt_app_secret(api: &ApiState, secret: String) -> String {
    api.part::<WechatAppClients>().vault.encrypt(&ProviderKeys([(SECRET_FIELD.to_owned(), secret)].into()))
}

/// Returns a text which shows that WeChat or Alipay has identified its holder as this user.
pub fn openid_proof(api: &ApiState, app_id: &str, openid: &str) -> String {
    let expires_s = api.shop.now_ms() / 1_000 + OPENID_PROOF_S;
    seal(&api.tokens.secret(PROOF_PURPOSE, 0), format!("{expires_s} {app_id} {openid}").into_bytes())
}

/// Returns the app id and the openid of a proof, or `None` for an expired one and any other text.
pub fn proven_openid(api: &ApiState, proof: &str) -> Option<(String, String)> {
    api.config.keyring.verify(|key| {
        let text = String::from_utf8(open(&key.secret(PROOF_PURPOSE, 0), proof)?).ok()?;
        let (expires_s, rest) = text.split_once(' ')?;
        let (app_id, openid) = rest.split_once(' ')?;
        let expires_ms = expires_s.parse::<i64>().ok()?.saturating_mul(1_000);
        let is_valid = api.shop.now_ms() < expires_ms && key.covers(expires_ms - OPENID_PROOF_S * 1_000);
        is_valid.then(|| (app_id.to_owned(), openid.to_owned()))
    })
}
