//! The receivers and silences as this node's rows have them. A node keeps the last ones that it could read.

use std::{collections::BTreeMap, sync::Arc};

use agora_actors::ReadView;
use agora_api_base::{
    kinds::{AlertLevel, AlertRouting, NotificationChannel, Scene},
    paused::PausedWork,
    response::problem::ApiResult,
    shared::settings::settings_in,
    state::ApiState,
    vault::KeyVault,
};
use agora_api_notifications::channels;
use agora_domain::{
    document::{DocumentBody, DocumentId, DocumentRequest},
    messages::Medium,
    shop::ShopLanguage,
};
use agora_language::{Language, Languages};
use serde_json::json;

use crate::silence::AlertSilence;

#[derive(Default)]
pub struct AlertPolicy {
    pub receivers: BTreeMap<String, AlertReceiver>,
    pub silences: Vec<AlertSilence>,
    pub disabled_rules: Vec<String>,
    pub shop_name: String,
    /// Empty if the shop has none.
    pub public_url: String,
    /// `None` until the rows have been read.
    pub language: Option<Arc<Language>>,
}

pub struct AlertReceiver {
    pub name: String,
    /// For each route its least urgent level, and its delay in minutes.
    pub routes: Vec<(AlertLevel, u32)>,
    pub target: AlertTarget,
}

pub enum AlertTarget {
    /// With the address, which is empty for a group chat.
    Channel(Box<NotificationChannel>, String),
    /// Instead of the key, it can have the reason why nothing is sent.
    PagerDuty { url: String, key: Result<String, &'static str> },
}

pub fn silences(view: &ReadView) -> ApiResult<Vec<AlertSilence>> {
    let mut all = Vec::new();
    // Release 0.8 could exceed the limit by a few.
    for document in view.page_of_kind(&AlertSilence::KIND, None, 2 * AlertSilence::COUNT_MAX)?.items {
        all.push(document.read::<AlertSilence>()?);
    }
    Ok(all)
}

pub fn lineage_text(api: &ApiState) -> String {
    NotificationChannel::lineage_text(api.lineage().unwrap_or(0))
}

/// All other receivers are paused with their channels.
pub fn paused(view: &ReadView, lineage: u128) -> ApiResult<Vec<PausedWork>> {
    let id = AlertRouting::KIND.only_id();
    let routing: AlertRouting = view.content(id)?.unwrap_or_default();
    let lineage = NotificationChannel::lineage_text(lineage);
    let names =
        Vec::from_iter(routing.pagerduty.map(|_| "PagerDuty".to_owned()).into_iter().chain(routing.heartbeat_host));
    if names.is_empty() || routing.lineage == lineage {
        return Ok(Vec::new());
    }

    let patch = DocumentRequest::patch::<AlertRouting>(id, &json!({"lineage": lineage}));
    Ok(vec![PausedWork::resumed_by::<AlertRouting>(id, names.join(", "), patch)])
}

impl AlertPolicy {
    pub fn language(&self) -> &Language {
        self.language.as_ref().unwrap_or(Languages::built_in().get(ShopLanguage::ENGLISH))
    }

    pub fn read(api: &ApiState) -> ApiResult<Self> {
        let view = api.shop.read_local()?;
        let routing: AlertRouting = view.content(AlertRouting::KIND.only_id())?.unwrap_or_default();
        let settings = settings_in(&view, &api.shop)?;
        let mut policy = Self {
            receivers: BTreeMap::new(),
            silences: silences(&view)?,
            disabled_rules: routing.disabled_rules,
            shop_name: settings.name.unwrap_or_else(|| "Agora".to_owned()),
            public_url: settings.public_url.unwrap_or_default(),
            language: Some(Arc::clone(api.languages().get(api.shop.rules()?.languages.own))),
        };
        for (id, channel) in channels::active(api, &view)? {
            let id = DocumentId::<NotificationChannel>::from(id).to_string();
            let (level, own) = match channel.medium {
                Medium::Email => (AlertLevel::P4, channel.staff_recipients.clone()),
                Medium::Sms => (AlertLevel::P2, channel.staff_recipients.clone()),
                Medium::Dingtalk | Medium::Wecom | Medium::Slack => (AlertLevel::P3, vec![String::new()]),
                Medium::Wechat | Medium::Alipay | Medium::Inbox => continue,
            };
            let mut by_address = BTreeMap::<&String, Vec<(AlertLevel, u32)>>::new();
            for route in routing.routes.iter().filter(|route| route.channel_id == id) {
                for address in if route.recipient.is_some() { route.recipient.as_slice() } else { own.as_slice() } {
                    by_address.entry(address).or_default().push((route.level, route.after_minutes));
                }
            }
            for address in own.iter().filter(|_| channel.carries(Scene::OpsAlert)) {
                by_address.entry(address).or_insert_with(|| vec![(level, 0)]);
            }
            for (address, routes) in by_address {
                let name =
                    if address.is_empty() { channel.name.clone() } else { format!("{} ({address})", channel.name) };
                let target = AlertTarget::Channel(Box::new(channel.clone()), address.clone());
                // The id is logged, so it does not contain the address.
                let id = format!("{id}-{:08x}", crc32fast::hash(address.as_bytes()));
                policy.receivers.insert(id, AlertReceiver { name, routes, target });
            }
        }
        if let Some(route) = routing.pagerduty {
            let mut key = routing.encrypted_routing_key;
            KeyVault::new(&api.config.keyring).reveal(&mut key);
            let key = if routing.lineage == lineage_text(api) {
                key.ok_or("cannot read the routing key: enter it again")
            } else {
                Err("paused after a restore or a promotion: run `agora resume`")
            };
            let (name, routes) = ("PagerDuty".to_owned(), vec![(route.level, route.after_minutes)]);
            let target = AlertTarget::PagerDuty { url: route.url, key };
            policy.receivers.insert("pagerduty".to_owned(), AlertReceiver { name, routes, target });
        }
        Ok(policy)
    }
}
