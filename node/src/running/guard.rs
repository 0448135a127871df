//! The checks of the production profile that need no running shop.
//!
//! A weak setting in the file refuses a start, because only an operator's change can cause it. The state
//! of the host changes by itself, and on all nodes alike, so it refuses only a node without data: a
//! full disk must not turn a restart into an outage. For the same reason, a check that a later
//! release adds must only warn a node with data.

use std::{
    collections::BTreeSet,
    fs,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
};

use agora_api::{ConfigFinding, Expiry};
use rustix::process::{Resource, geteuid, getrlimit};

use crate::{
    config::{Config, ConfigError, operation::PRODUCTION, values::EffectiveValues},
    recovery::backup::why_not_writable,
    running::limits::OTHER_FILES,
    tls::NodeTls,
};

/// Minimum number of different triples of consecutive characters in a key, not counting `abc` and `123`.
const KEY_TRIPLES_MIN: usize = 22;
/// Parts of keys that were copied from examples, without separators.
const SAMPLES: [&str; 9] =
    ["changeme", "changethis", "replaceme", "example", "password", "secret", "default", "qwerty", "00010203040506"];
const FREE_PERCENT_MIN: u64 = 10;
/// The types of file systems in `statfs(2)` that lose data or locks.
const UNSAFE_FILE_SYSTEMS: [(u32, &str); 5] =
    [(0x0102_1994, "tmpfs"), (0x8584_58f6, "ramfs"), (0x6969, "NFS"), (0xff53_4d42, "CIFS"), (0xfe53_4d42, "SMB")];

/// A configuration file with the files that it names, valid or not.
pub struct InspectedFile {
    path: PathBuf,
    pub values: EffectiveValues,
    pub loaded: Result<(Config, NodeTls), Vec<String>>,
}

impl InspectedFile {
    pub fn read(path: &Path) -> Self {
        let (values, loaded) = match Config::load(path) {
            Ok(config) => (config.values.clone(), NodeTls::load(&config.tls).map(|tls| (config, tls))),
            Err(error) => (error.values.clone(), Err(error.problems())),
        };
        Self { path: path.to_owned(), values, loaded }
    }

    pub fn is_production(&self) -> bool {
        self.values.revealed("node.profile") == PRODUCTION
    }

    pub fn host(&self) -> Option<HostFacts> {
        let loaded = self.loaded.as_ref().ok();
        HostFacts::read(&self.path, &self.values, loaded.map(|(_, tls)| tls as &dyn Expiry))
    }

    /// Returns the configuration and the findings that a start only logs, or all reasons against a start.
    pub fn admit(self) -> Result<(Config, NodeTls, Vec<ConfigFinding>), ConfigError> {
        let host = self.is_production().then(|| self.host());
        let (refused, tolerated) = host.map(|host| judge(&self.values, host.as_ref())).unwrap_or_default();
        match self.loaded {
            Ok((config, tls)) if refused.is_empty() => Ok((config, tls, tolerated)),
            loaded => {
                let mut problems = loaded.err().unwrap_or_default();
                problems.extend(refused.iter().map(|finding| format!("in production, {}", finding.message)));
                Err(ConfigError::new(&self.path, problems))
            }
        }
    }
}

/// Returns the findings that refuse a start in production, and the others.
fn judge(values: &EffectiveValues, host: Option<&HostFacts>) -> (Vec<ConfigFinding>, Vec<ConfigFinding>) {
    let has_data = host.is_some_and(|host| host.has_data);
    // Root would leave files that the service cannot open afterwards.
    let (refused, tolerated): (Vec<_>, Vec<_>) =
        host.into_iter().flat_map(HostFacts::findings).partition(|finding| !has_data || finding.check == "root");

    // A node with another profile may have shared a weak value.
    let is_shared = |weak: &ConfigFinding| weak.key.as_ref().is_some_and(|key| values.source(key).is_cache());
    let (shared, own): (Vec<_>, Vec<_>) = weak_settings(values).into_iter().partition(is_shared);
    ([own, refused].concat(), [shared, tolerated].concat())
}

pub fn weak_settings(values: &EffectiveValues) -> Vec<ConfigFinding> {
    let encrypts_peers = ["tls.peer_certificate", "tls.ca_key"].iter().any(|key| !values.revealed(key).is_empty());
    let mut found = Vec::new();
    for value in values.0.iter().filter(|value| !value.revealed.is_empty()) {
        let (key, text) = (value.key.as_str(), value.revealed.as_str());
        let is_service = key.ends_with("_url") && key != "http.cdn_url";
        let (check, message) = match key {
            _ if (key.starts_with("keys.") || key == "backup.key") && is_guessable(text) => {
                ("keys", "is a sample or a pattern: make one with `agora keys generate`")
            }
            "keys.shop" | "keys.admin" if text.eq_ignore_ascii_case(values.revealed("keys.peer")) => {
                ("keys", "equals keys.peer: make another one with `agora keys generate`")
            }
            "peer.listen" if !agora_raft::is_loopback(text) && !encrypts_peers => {
                ("peer_tls", "is open to other hosts without TLS: set tls.peer_certificate, see `agora certificate`")
            }
            "tls.peer_plain" if text == "accept" => ("peer_tls", "accepts nodes without TLS: set it to refuse"),
            "http.cors_origins" if text.contains("http://") => ("cors", "has a site without https://: remove it"),
            "notifications.preview" if text == "true" => ("sandbox", "lets channels send nothing: set it to false"),
            "outbound.vies_url" if !text.contains("https://") => ("sandbox", "is an imitation: remove the key"),
            _ if is_service && is_sandbox(text) => ("sandbox", "is a sandbox or a test server: remove the key"),
            _ => continue,
        };
        found
            .push(ConfigFinding { key: Some(key.to_owned()), ..ConfigFinding::new(check, format!("{key} {message}")) });
    }
    found
}

fn is_guessable(key: &str) -> bool {
    let letters = key.replace(|letter: char| !letter.is_ascii_alphanumeric(), "").to_ascii_lowercase();
    let is_run = |triple: &[u8]| triple.windows(2).all(|pair| pair[0].wrapping_add(1) == pair[1]);
    let triples: BTreeSet<&[u8]> = key.as_bytes().windows(3).filter(|triple| !is_run(triple)).collect();
    triples.len() < KEY_TRIPLES_MIN || SAMPLES.iter().any(|sample| letters.contains(sample))
}

fn is_sandbox(url: &str) -> bool {
    ["http://", "sandbox", "-sbox.", "alipaydev.", ".test.95516.", "test-api.service.hmrc."]
        .iter()
        .any(|mark| url.to_ascii_lowercase().contains(mark))
}

/// The state of the host, as this process sees it.
#[derive(Default)]
pub struct HostFacts {
    has_data: bool,
    is_root: bool,
    why_not_writable: Option<String>,
    has_other_owner: bool,
    file_system: u32,
    free_percent: Option<u64>,
    /// The hard limit of open files, and the number that the connections need.
    open_files: (u64, u64),
    expired_certificates: Vec<&'static str>,
}

impl HostFacts {
    /// Returns `None` if the file at `path` names no data directory.
    pub fn read(path: &Path, values: &EffectiveValues, certificates: Option<&dyn Expiry>) -> Option<Self> {
        let dir = Some(values.revealed("node.data_dir")).filter(|dir| !dir.is_empty())?;
        let dir = std::path::absolute(path.parent()?.join(dir)).ok()?;
        let existing = dir.ancestors().find(|above| above.exists())?;
        let space = rustix::fs::statvfs(existing).ok();
        let connections: u64 = values.revealed("http.connections_max").parse().unwrap_or(0);
        let now_s = jiff::Timestamp::now().as_second();
        let expiries = certificates.into_iter().flat_map(|certificates| certificates.expiries());
        Some(Self {
            has_data: super::peer_mark::has_data(&dir).unwrap_or(false),
            is_root: geteuid().is_root(),
            why_not_writable: why_not_writable(&dir),
            has_other_owner: fs::metadata(&dir).is_ok_and(|dir| dir.uid() != geteuid().as_raw()),
            file_system: rustix::fs::statfs(existing).map_or(0, |system| system.f_type as u32),
            free_percent: space.and_then(|space| space.f_bavail.saturating_mul(100).checked_div(space.f_blocks)),
            open_files: (
                getrlimit(Resource::Nofile).maximum.unwrap_or(u64::MAX),
                connections.saturating_add(OTHER_FILES),
            ),
            expired_certificates: expiries.filter(|(_, until_s)| *until_s < now_s).map(|(name, _)| name).collect(),
        })
    }

    pub fn findings(&self) -> Vec<ConfigFinding> {
        let mut found = Vec::new();
        let mut add = |check: &str, message: &str| found.push(ConfigFinding::new(check, message));
        if self.is_root {
            add("root", "agora must not run as root: use the user of the service, as in `sudo -u agora agora …`");
        } else if self.has_other_owner {
            add("data_dir", "node.data_dir belongs to another user: chown it to the user of the service");
        }
        if let Some(reason) = &self.why_not_writable {
            add("data_dir", &format!("node.data_dir cannot be written ({reason}): correct it or its permissions"));
        }
        if let Some((_, name)) = UNSAFE_FILE_SYSTEMS.iter().find(|(number, _)| *number == self.file_system) {
            add("file_system", &format!("node.data_dir is on {name}, which can lose orders: use a local disk"));
        }
        if let Some(free) = self.free_percent.filter(|free| *free < FREE_PERCENT_MIN) {
            add("disk_free", &format!("node.data_dir has {free} % free, {FREE_PERCENT_MIN} % are needed: add space"));
        }
        let (allowed, needed) = self.open_files;
        if allowed < needed {
            let advice = "raise LimitNOFILE or `ulimit -n`, or lower http.connections_max";
            add("open_files", &format!("{allowed} open files are allowed, {needed} are needed: {advice}"));
        }
        for name in &self.expired_certificates {
            add("certificate", &format!("the {name} certificate has expired: renew it"));
        }
        found
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::setup::init::{Plan, Secrets, random_hex};

    fn values(changed: &[(&'static str, &'static str, toml::Value)]) -> EffectiveValues {
        let plan = Plan { changed: changed.to_vec(), ..Plan::new(1) };
        let text = plan.drafts(&Secrets::fresh().unwrap()).unwrap()[0].render();
        Config::parse("n1.toml".as_ref(), &text, &|_| None).unwrap().values
    }

    fn checks(findings: &[ConfigFinding]) -> String {
        Vec::from_iter(findings.iter().map(|finding| finding.check.as_str())).join(" ")
    }

    #[test]
    fn each_weak_setting_refuses_even_a_node_with_data() {
        let host = HostFacts { has_data: true, ..HostFacts::default() };
        let refused = |values: EffectiveValues| checks(&judge(&values, Some(&host)).0);
        assert_eq!(refused(values(&[])), "");
        for (section, name, value, expected) in [
            ("keys", "shop", "changeme-changeme-changeme-123456789", "keys"),
            ("keys", "admin", "your-super-Secret-jwt-key-for-production-use", "keys"),
            ("keys", "next_shop", "abcdefghijklmnopqrstuvwxyz0123456789", "keys"),
            ("keys", "shop", "x7Kp2mQ9vLx7Kp2mQ9vLx7Kp2mQ9vLx7Kp2mQ9vL", "keys"),
            ("keys", "shop", "9c41e07bd3a85f26c1790eb4d85a3f62", ""),
            ("peer", "listen", "0.0.0.0:7401", "peer_tls"),
            ("tls", "peer_plain", "ACCEPT", "peer_tls"),
            ("http", "cors_origins", "https://a.example http://localhost:3000", "cors"),
            ("payments", "alipay_url", "https://openapi-sandbox.example", "sandbox"),
            ("payments", "unionpay_url", "https://gateway.test.95516.com", "sandbox"),
            ("payments", "stripe_url", "http://127.0.0.1:8420", "sandbox"),
            ("outbound", "vies_url", "mock", "sandbox"),
            ("outbound", "hmrc_url", "https://test-api.service.hmrc.gov.uk", "sandbox"),
            ("payments", "wechat_url", "https://api2.example", ""),
        ] {
            assert_eq!(refused(values(&[(section, name, value.into())])), expected, "{value}");
        }
        let previews = values(&[("notifications", "preview", true.into())]);
        assert_eq!(weak_settings(&previews)[0].key.as_deref(), Some("notifications.preview"));
        assert_eq!(refused(previews), "sandbox");
        let key = toml::Value::from(random_hex(32).unwrap());
        assert_eq!(refused(values(&[("keys", "peer", key.clone()), ("keys", "admin", key)])), "keys");
    }

    #[test]
    fn a_bad_host_refuses_a_new_node_and_lets_one_with_data_restart() {
        let mut host = HostFacts {
            why_not_writable: Some("read-only".to_owned()),
            has_other_owner: true,
            file_system: 0x6969,
            free_percent: Some(9),
            open_files: (1_024, 13_024),
            expired_certificates: vec!["peer"],
            ..HostFacts::default()
        };
        let verdict = |host: &HostFacts| <[_; 2]>::from(judge(&values(&[]), Some(host))).map(|found| checks(&found));
        let all = "data_dir data_dir file_system disk_free open_files certificate";
        assert_eq!(verdict(&host), [all, ""]);
        host.has_data = true;
        assert_eq!(verdict(&host), ["", all]);
        host.is_root = true;
        assert_eq!(verdict(&host)[0], "root");
    }
}
