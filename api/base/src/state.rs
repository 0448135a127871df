//! State shared by all handlers.

use std::{
    ops::Deref,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicU64, Ordering},
    },
    time::{SystemTime, UNIX_EPOCH},
};

use agora_actors::{ReadView, Shop};
use agora_domain::{AUDIT_LEVEL, document::TERMS_LEVEL, shop::ShopLanguage};
use agora_language::Languages;
use agora_raft::{Role, Status};
use agora_views::{Follower, ShopTables};
use http::Method;
use tokio::sync::watch;

use crate::{
    access::{auth::Keys, limits::RequestLimits, permissions::AccessRules, tokens::TokenKeys},
    config::ApiConfig,
    http_metrics::HttpMetrics,
    languages::LanguageCache,
    parts::{Part, Parts},
    paused::{FindPaused, PausedWork},
    prometheus::{MetricsPage, SeriesFilter},
    request::{body::BodyBudget, cursor::CursorKey},
    response::problem::ApiResult,
};

/// State shared by all handlers. Cheap to clone.
#[derive(Clone)]
pub struct ApiState(Arc<ApiParts>);

/// The method and route template of an endpoint, and who may use it.
pub type RouteAccess = (Method, &'static str, AccessRules);

pub struct ApiParts {
    pub shop: Shop,
    /// Data for lists, reports and search.
    pub tables: Follower<ShopTables>,
    pub config: ApiConfig,
    pub keys: Keys,
    pub tokens: TokenKeys,
    pub cursors: CursorKey,
    pub bodies: BodyBudget,
    /// Apart from those of staff and programs, because anybody can fill this budget.
    pub(crate) buyers_bodies: BodyBudget,
    pub metrics: HttpMetrics,
    pub limits: RequestLimits,
    pub node: u64,
    find_paused: Vec<FindPaused>,
    routes: Vec<RouteAccess>,
    write_metrics: fn(&ApiState, MetricsPage) -> String,
    parts: Parts,
    languages: LanguageCache,
    lineage: OnceLock<u128>,
    /// True when the node is stopping: long polls then return early.
    pub stop: watch::Sender<bool>,
    trace_key: [u8; 32],
    trace_count: AtomicU64,
}

impl Deref for ApiState {
    type Target = ApiParts;

    fn deref(&self) -> &ApiParts {
        &self.0
    }
}

impl ApiState {
    /// Creates the state of an API with these endpoints.
    ///
    /// # Panics
    /// When a key is empty or both keys are the same: a node must not start without access control.
    pub fn with_endpoints(
        shop: Shop,
        config: ApiConfig,
        find_paused: Vec<FindPaused>,
        routes: Vec<RouteAccess>,
        write_metrics: fn(&ApiState, MetricsPage) -> String,
    ) -> Self {
        assert!(!config.shop_key.is_empty(), "the shop key is empty");
        assert!(!config.admin_key.is_empty(), "the administrator's key is empty");
        assert!(config.shop_key != config.admin_key, "the shop key and the administrator's key are the same");
        let node = shop.node_id();
        // Trace ids only have to be unique; no decision depends on them.
        let born = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |age| age.as_nanos());
        let seed = [node.to_le_bytes().as_slice(), &born.to_le_bytes(), config.admin_key.as_bytes()].concat();
        let both = |key: &String, next: &Option<String>| [key].into_iter().chain(next).cloned().collect::<Vec<_>>();
        let (shop_keys, journal) = (both(&config.shop_key, &config.next_shop_key), shop.cluster().journal().clone());
        let clock = shop.clone();
        Self(Arc::new(ApiParts {
            keys: Keys::new(&shop_keys, &both(&config.admin_key, &config.next_admin_key)),
            tokens: TokenKeys::new(&config.keyring),
            cursors: CursorKey::new(
                &config.keyring,
                &shop_keys,
                move || journal.feature_level() >= AUDIT_LEVEL,
                move || clock.now_s(),
            ),
            bodies: BodyBudget::default(),
            buyers_bodies: BodyBudget::default(),
            metrics: HttpMetrics::new(config.polls_max),
            limits: RequestLimits::new(config.limits.clone()),
            node,
            find_paused,
            routes,
            write_metrics,
            parts: Parts::default(),
            languages: LanguageCache::default(),
            lineage: OnceLock::new(),
            stop: watch::Sender::new(false),
            trace_key: blake3::derive_key("agora-api 2026 trace ids", &seed),
            trace_count: AtomicU64::new(0),
            tables: Follower::new(shop.clone(), config.views.clone()),
            shop,
            config,
        }))
    }

    /// Returns who may use an endpoint, for responses that offer the caller's next steps.
    pub fn access_rules(&self, method: &Method, path: &str) -> AccessRules {
        let route = self.routes.iter().find(|route| route.0 == method && route.1 == path);
        route.map(|(.., rules)| *rules).unwrap_or_default()
    }

    /// Returns the built-in languages, and those that are uploaded in this node's rows.
    pub fn languages(&self) -> Arc<Languages> {
        self.languages.get(&self.shop)
    }

    /// Returns the languages that a write may name, because all nodes can read their tags.
    pub fn storable_languages(&self) -> Vec<ShopLanguage> {
        if self.shop.cluster().journal().feature_level() < TERMS_LEVEL {
            return ShopLanguage::RELEASED.to_vec();
        }
        self.languages().ids().collect()
    }

    /// Returns the paused work of all subjects. A copy that is only read has none that could continue.
    ///
    /// # Errors
    /// Storage errors.
    pub fn paused_work(&self, view: &ReadView) -> ApiResult<Vec<PausedWork>> {
        let mut all = Vec::new();
        let Some(lineage) = self.lineage().filter(|_| !self.config.backups.is_copy) else { return Ok(all) };

        for find in &self.find_paused {
            all.extend(find(view, lineage)?);
        }
        Ok(all)
    }

    /// Returns the state of a subject.
    pub fn part<T: Part>(&self) -> &T {
        self.parts.get(&self.config)
    }

    /// Returns all metrics of this node, for [`crate::prometheus::samples`]. It reads files and rows, so
    /// it may block, but needs no other node.
    pub fn metrics_page(&self) -> String {
        (self.write_metrics)(self, MetricsPage::default())
    }

    /// Returns a part of [`Self::metrics_page`], at a fraction of its cost.
    pub fn selected_metrics(&self, filter: SeriesFilter) -> String {
        (self.write_metrics)(self, MetricsPage::only(filter))
    }

    pub fn new_trace(&self) -> u128 {
        let count = self.trace_count.fetch_add(1, Ordering::Relaxed);
        let hash = blake3::keyed_hash(&self.trace_key, &count.to_le_bytes());
        let mut bytes = [0u8; 16];
        bytes.copy_from_slice(&hash.as_bytes()[..16]);
        u128::from_be_bytes(bytes)
    }

    /// The status of the cluster, as far as this node knows.
    pub fn status(&self) -> Status {
        consistent(self.shop.cluster().status())
    }

    /// Whether this node is a standby that has lost the first region.
    pub fn is_lone_standby(&self) -> bool {
        let status = Arc::clone(&self.shop.cluster().status_watch().borrow());
        status.members.iter().any(|member| member.id == status.node && member.role == Role::Learner)
            && status.voters_reached() < status.quorum()
    }

    /// Identity of the cluster's history. `None` on a joining node that does not know it yet.
    pub fn lineage(&self) -> Option<u128> {
        if let Some(known) = self.lineage.get() {
            return Some(*known);
        }
        let lineage = self.shop.cluster().status().lineage;
        // The lineage never changes while a node runs.
        (lineage != 0).then(|| *self.lineage.get_or_init(|| lineage))
    }

    /// The leader, as far as this node knows. Read for every response, so it must be cheap.
    pub fn leader(&self) -> Option<u64> {
        self.shop.cluster().leader()
    }
}

/// Corrects a status whose fields were read one after the other while entries were applied. Applied
/// entries are committed, and committed entries are in the log, so the smaller indexes are raised
/// until no field contradicts another.
fn consistent(mut status: Status) -> Status {
    status.commit = status.commit.max(status.applied);
    status.last_log = status.last_log.max(status.commit);
    for member in &mut status.members {
        member.commit = member.commit.max(member.applied);
        member.last_log = member.last_log.max(member.commit);
    }
    status
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_applied_is_committed_and_in_the_log_in_every_answer() {
        let status = consistent(Status { last_log: 13, commit: 13, applied: 14, ..Status::default() });
        assert_eq!((status.last_log, status.commit, status.applied), (14, 14, 14));
        let status = consistent(Status { last_log: 13, commit: 11, applied: 9, ..Status::default() });
        assert_eq!((status.last_log, status.commit, status.applied), (13, 11, 9));
    }
}
