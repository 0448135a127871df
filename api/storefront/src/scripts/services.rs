//! The services for which a merchant enters only an id. `buying/trackers.js` has their calls.

use std::collections::BTreeSet;

use agora_api_base::cors::secure_origin_of;
use agora_domain::shop::{ScriptPurpose, ScriptService, ShopScript};

const GOOGLE_ADVERTISING_HOSTS: &str =
    "https://*.g.doubleclick.net https://*.google.com https://pagead2.googlesyndication.com";

pub struct ServiceFacts {
    pub name: Option<&'static str>,
    pub purpose: ScriptPurpose,
    /// Separated by spaces.
    pub hosts: &'static str,
    pub example_id: &'static str,
    pub is_id: fn(&str) -> bool,
}

pub fn facts_of(service: ScriptService) -> ServiceFacts {
    match service {
        ScriptService::Own => {
            ServiceFacts { name: None, purpose: ScriptPurpose::Marketing, hosts: "", example_id: "", is_id: |_| true }
        }
        ScriptService::GoogleAnalytics => ServiceFacts {
            name: Some("Google Analytics"),
            purpose: ScriptPurpose::Analytics,
            hosts: "https://*.googletagmanager.com https://*.google-analytics.com https://*.analytics.google.com \
                    https://analytics.google.com https://www.google.com/g/collect",
            example_id: "G-AB12CD34EF",
            is_id: |id| id.len() > 5 && id.starts_with("G-"),
        },
        ScriptService::MetaPixel => ServiceFacts {
            name: Some("Meta Pixel"),
            purpose: ScriptPurpose::Marketing,
            hosts: "https://connect.facebook.net https://www.facebook.com",
            example_id: "123456789012345",
            is_id: |id| id.len() > 5 && id.bytes().all(|byte| byte.is_ascii_digit()),
        },
        ScriptService::Plausible => ServiceFacts {
            name: Some("Plausible"),
            purpose: ScriptPurpose::Analytics,
            hosts: "https://plausible.io",
            example_id: "shop.example",
            is_id: |id| id.contains('.'),
        },
        ScriptService::BaiduTongji => ServiceFacts {
            name: Some("百度统计"),
            purpose: ScriptPurpose::Analytics,
            hosts: "https://hm.baidu.com https://hmcdn.baidu.com",
            example_id: "0123456789abcdef0123456789abcdef",
            is_id: |id| id.len() == 32 && id.bytes().all(|byte| byte.is_ascii_hexdigit()),
        },
    }
}

/// Returns the sources to which Google reports with the consent to advertising. No script needs to come from them.
pub fn advertising_hosts<'a>(mut scripts: impl Iterator<Item = &'a ShopScript>) -> &'static str {
    let advertises = |script: &ShopScript| {
        script.service == ScriptService::GoogleAnalytics && script.purpose == Some(ScriptPurpose::Marketing)
    };
    if scripts.any(advertises) { GOOGLE_ADVERTISING_HOSTS } else { "" }
}

/// Returns the sources for a content policy.
pub fn hosts_of<'a>(scripts: impl Iterator<Item = &'a ShopScript>) -> String {
    let mut hosts = BTreeSet::<&str>::new();
    for script in scripts {
        hosts.extend(facts_of(script.service).hosts.split_whitespace());
        hosts.extend(script.url.as_deref().and_then(secure_origin_of));
        hosts.extend(script.hosts.iter().map(String::as_str));
    }
    Vec::from_iter(hosts).join(" ")
}
