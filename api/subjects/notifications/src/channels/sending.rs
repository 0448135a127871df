//! Sends messages through the stored channels.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use agora_actors::ReadView;
use agora_api_base::{
    config::ApiConfig,
    kinds::{ChannelAction, ChannelStatus, NotificationChannel},
    parts::Part,
    paused::PausedWork,
    response::problem::{ApiResult, Code, Details, Problem},
    shared::alipay_app::alipay_app,
    state::ApiState,
    vault::KeyVault,
};
use agora_connectors::{MessageClient, MessageNetwork, OutgoingMessage, ProviderKeys, SendFailure, SendReason};
use agora_domain::{
    Uid,
    document::{DocumentRequest, ListKey},
    messages::{ChannelService, MessageFault},
};
use parking_lot::Mutex;
use serde_json::json;
use tokio::time::{Instant, timeout, timeout_at};

/// Maximum time for which [`send`] waits for a free connection.
pub const TURN_TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum time for [`send`] from then on.
pub const SEND_TIMEOUT: Duration = Duration::from_secs(20);
/// Time after the start of a test until which the report of its delivery is awaited.
const REPORT_WAIT: Duration = Duration::from_secs(7);

pub(super) struct ChannelClients {
    pub(super) vault: KeyVault,
    pub(super) is_preview_allowed: bool,
    pub(super) network: MessageNetwork,
    /// Clients keep connections, tokens and the times of their last messages. They are found by
    /// [`ChannelClients::key`], so that a change of the scenes keeps all that.
    clients: Mutex<BTreeMap<String, Arc<MessageClient>>>,
}

impl Part for ChannelClients {
    fn new(config: &ApiConfig) -> Self {
        Self {
            vault: KeyVault::new(&config.keyring),
            is_preview_allowed: config.notifications.preview,
            network: MessageNetwork {
                aliyun_url: config.services.aliyun_sms.clone(),
                wechat_url: config.services.wechat_messages.clone(),
                alipay_app: None,
                client: config.services.client.clone(),
                private_networks: config.notifications.private_networks,
            },
            clients: Mutex::default(),
        }
    }
}

impl ChannelClients {
    fn key(channel: &NotificationChannel) -> String {
        format!("{} {:?} {}", channel.service.as_str(), channel.settings, channel.encrypted_keys)
    }

    fn get(&self, api: &ApiState, channel: &NotificationChannel) -> Result<Arc<MessageClient>, SendFailure> {
        if channel.service == ChannelService::Preview && !self.is_preview_allowed {
            return Err(SendFailure::Outage("this channel only previews messages: connect a real service".into()));
        }
        if channel.service == ChannelService::Alipay {
            // Its keys change without the channel, so its client is not kept.
            let alipay_app = api.shop.read_local().ok().and_then(|view| alipay_app(api, &view).ok()?);
            return connect(channel, ProviderKeys::default(), &MessageNetwork { alipay_app, ..self.network.clone() });
        }

        let (key, mut clients) = (Self::key(channel), self.clients.lock());
        if let Some(client) = clients.get(&key) {
            return Ok(Arc::clone(client));
        }
        let unreadable = || {
            let text = "cannot read the channel's secrets: enter them again, or restore the previous keys.peer";
            SendFailure::Outage(text.into()).because(MessageFault::SecretUnreadable)
        };
        let secrets = self.vault.decrypt(&channel.encrypted_keys).ok_or_else(unreadable)?;
        let client = connect(channel, secrets, &self.network)?;
        if clients.len() >= 2 * NotificationChannel::CHANNELS_MAX {
            clients.pop_first();
        }
        clients.insert(key, Arc::clone(&client));
        Ok(client)
    }
}

fn connect(
    channel: &NotificationChannel,
    mut keys: ProviderKeys,
    network: &MessageNetwork,
) -> Result<Arc<MessageClient>, SendFailure> {
    keys.0.extend(channel.settings.clone());
    MessageClient::new(channel.service, &keys, network).map(Arc::new).map_err(|faults| {
        let faults: Vec<_> = faults.iter().map(|fault| format!("{}: {}", fault.field, fault.message)).collect();
        SendFailure::Outage(faults.join("; ").into())
    })
}

/// Returns the channels that may send now, oldest first.
///
/// # Errors
/// Storage errors.
pub fn active(api: &ApiState, view: &ReadView) -> ApiResult<Vec<(Uid, NotificationChannel)>> {
    let mut channels = enabled(view)?;
    channels.retain(|(_, channel)| !is_paused(api, channel));
    Ok(channels)
}

pub(crate) fn paused(view: &ReadView, lineage: u128) -> ApiResult<Vec<PausedWork>> {
    let action = ChannelAction::Resume { lineage: NotificationChannel::lineage_text(lineage) };
    let resume = |id| DocumentRequest::perform::<NotificationChannel>(id, &action);

    let paused = enabled(view)?.into_iter().filter(|(_, channel)| !channel.may_send(lineage));
    Ok(paused
        .map(|(id, channel)| PausedWork::resumed_by::<NotificationChannel>(id, channel.name, resume(id)))
        .collect())
}

/// Returns the channels that are active or that a restore has paused, oldest first.
pub(crate) fn enabled(view: &ReadView) -> ApiResult<Vec<(Uid, NotificationChannel)>> {
    let mut channels = Vec::new();
    // Simultaneous requests can exceed the limit by a few.
    for id in
        view.document_ids::<NotificationChannel>(ListKey::ALL, None, false).take(2 * NotificationChannel::CHANNELS_MAX)
    {
        let Some(document) = view.document(id?)? else { continue };
        let channel: NotificationChannel = document.read()?;
        if channel.status == ChannelStatus::Active {
            channels.push((document.id, channel));
        }
    }
    Ok(channels)
}

/// Sends a message once, and returns the service's receipt. The channel may
/// be disabled, so that it can be tested before it is used.
///
/// # Errors
/// The reason, for the merchant. A channel of another lineage has an outage.
pub async fn send(
    api: &ApiState,
    channel: &NotificationChannel,
    message: &OutgoingMessage,
) -> Result<String, SendFailure> {
    if is_paused(api, channel) {
        return Err(SendFailure::Outage("the shop was restored from a backup: resume this channel first".into())
            .because(MessageFault::Restored));
    }
    let client = api.part::<ChannelClients>().get(api, channel)?;
    let busy = |_| {
        SendFailure::Outage("the service did not respond to earlier messages".into()).because(MessageFault::Unreachable)
    };
    let _turn = timeout(TURN_TIMEOUT, client.turn()).await.map_err(busy)?;

    let late = |_| {
        SendFailure::Outage(format!("the service did not respond within {} s", SEND_TIMEOUT.as_secs()).into())
            .because(MessageFault::Unreachable)
    };
    timeout(SEND_TIMEOUT, client.send(message, api.shop.wall_ms())).await.map_err(late)?
}

/// Sends a test message. Returns the receipt, and whether the service confirms the delivery.
///
/// # Errors
/// Those of [`send`], and the refusal of a carrier after the service has accepted the message.
pub async fn send_test(
    api: &ApiState,
    channel: &NotificationChannel,
    message: &OutgoingMessage,
) -> Result<(String, bool), SendFailure> {
    let deadline = Instant::now() + REPORT_WAIT;
    let receipt = send(api, channel, message).await?;

    let client = api.part::<ChannelClients>().get(api, channel)?;
    let report = timeout_at(deadline, client.await_delivery(message, &receipt, api.shop.wall_ms())).await;
    Ok((receipt, report.unwrap_or(Ok(false))?))
}

/// Returns the answer to a test that has failed.
pub(crate) fn test_problem(code: Code, reason: &SendReason) -> Box<Problem> {
    let problem = Problem::new(code, reason.text.clone());
    match reason.fault {
        Some(fault) => problem.with(Details::Coded(json!({"reason": fault}))),
        None => problem,
    }
}

pub(super) fn is_paused(api: &ApiState, channel: &NotificationChannel) -> bool {
    api.lineage().is_none_or(|lineage| channel.lineage != NotificationChannel::lineage_text(lineage))
}
