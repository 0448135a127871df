//! Settings of a shop, chosen by the node that starts it.

use agora_domain::{
    Currency,
    shop::{GeneralSettings, Rounding},
    time::TimeSpan,
};

/// Settings of a shop.
#[derive(Clone, Debug)]
pub struct ShopConfig {
    /// Time after which an unpaid order expires, in milliseconds, unless the general settings have
    /// another one. Default 15 minutes.
    pub order_ttl_ms: u64,
    /// The other general settings that apply as long as no others are set.
    pub settings: GeneralSettings,
    /// Maximum number of entities in the leader's memory. Entities with pending grants or requests
    /// may exceed it. Default 100,000.
    pub live_entities_max: usize,
    /// Number of hosts per kind of entity; claims always have one. Default 2.
    pub hosts: usize,
    /// Maximum number of writes that are being decided or waiting for their outcome. Further writes
    /// are rejected. The limit is lower while writes take long, see [`crate::admission`]. Default
    /// 4,096.
    pub admission_max: u64,
    /// Interval between the leader's scans for expired orders, in milliseconds. Default 200.
    pub timer_tick_ms: u64,
}

impl Default for ShopConfig {
    fn default() -> Self {
        Self {
            order_ttl_ms: 15 * 60 * 1000,
            settings: GeneralSettings {
                set_up_at: None,
                set_up_level: None,
                defaults_level: None,
                name: Some("Agora".to_owned()),
                currency: Some(Currency::CNY),
                time_zone: Some("Asia/Shanghai".to_owned()),
                rounding: Some(Rounding::HalfEven),
                normal_order_overtime: None,
                language: None,
                further_languages: None,
                public_url: None,
                drop_alerts: None,
                files_in_own_language: None,
            },
            live_entities_max: 100_000,
            hosts: 2,
            admission_max: 4_096,
            timer_tick_ms: 200,
        }
    }
}

impl ShopConfig {
    /// Returns the general settings that apply as long as no others are set.
    pub(crate) fn default_settings(&self) -> GeneralSettings {
        let normal_order_overtime = Some(TimeSpan { ms: self.order_ttl_ms });
        GeneralSettings { normal_order_overtime, ..self.settings.clone() }
    }
}
