//! A second shop in this process, whose rows are a [branch](agora_storage::branch) of the live ones.
//!
//! It has its log in memory, no network, no directory and none of the API's jobs. So it sends no
//! message, webhook or call, and leaves nothing behind, not even after a crash.

use std::{future::pending, io, sync::Arc, time::Duration};

use agora_actors::{RaftConfig, Shop, ShopConfig, World};
use agora_api_base::{
    config::ApiConfig,
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};
use agora_raft::{Boot, BoxFuture, Exec, Member, Net, NetListener, NetStream, found_node, founding_members};
use agora_storage::{Keyspace, LogPosition, MemDisk, StoredMembership, branch::BranchRows, codec, meta};
use axum::Router;
use tracing::subscriber::{NoSubscriber, with_default};

const NAME: &str = "smoke";
const LIFETIME_MAX: Duration = Duration::from_secs(55);

/// Makes the API of a shop without starting its jobs.
pub type Assemble = fn(Shop, ApiConfig) -> (ApiState, Router);

/// Calls `work` with the API of a new branch. Blocks: all tasks of the branch run on this thread.
pub fn run(live: &ApiState, assemble: Assemble, work: impl AsyncFnOnce(ApiState, Router)) -> ApiResult<()> {
    let origin = live.shop.cluster().rows().view()?;
    let at: LogPosition = codec::decode(&origin.get(Keyspace::Meta, meta::APPLIED)?.unwrap_or_default())?;
    let only = Member { id: live.node, peer_addr: NAME.to_owned(), http_addr: NAME.to_owned() };
    let rows = Arc::new(BranchRows::new(origin, &StoredMembership { at: Some(at), bytes: founding_members(&[only]) }));
    let disk = MemDisk::with_rows(rows.clone());
    found_node(&disk, NAME, live.lineage().unwrap_or(1), live.node, live.new_trace(), at)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(Problem::storage)?;
    let lifetime = Box::pin(async {
        let shop = start(live, disk).await?;
        let [shop_key, admin_key] = ["shop", "admin"].map(str::to_owned);
        let (keyring, is_production) = (live.config.keyring.clone(), live.config.is_production);
        let config = ApiConfig { shop_key, admin_key, keyring, is_production, ..ApiConfig::default() };
        let (api, router) = assemble(shop.clone(), config);
        let working = async {
            while !shop.cluster().journal().knows_feature_level() {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
            work(api, router).await;
        };
        let finished = tokio::time::timeout(LIFETIME_MAX, working).await;
        shop.shutdown().await;
        finished.map_err(|_| Problem::new(Code::Overloaded, format!("not finished within {LIFETIME_MAX:?}")))
    });
    // In the log, its election and its requests would look like those of the live shop.
    let result = with_default(NoSubscriber::default(), move || runtime.block_on(lifetime));
    tracing::callsite::rebuild_interest_cache();
    rows.close();
    result
}

async fn start(live: &ApiState, disk: MemDisk) -> ApiResult<Shop> {
    let world = World { net: Arc::new(NoNetwork), exec: Exec::Inline, ..World::real(Arc::new(disk)) };
    let raft =
        RaftConfig { node_id: live.node, cluster: NAME.to_owned(), trusts_clocks: true, ..RaftConfig::default() };
    // Nothing becomes due in a branch.
    let (settings, timer_tick_ms) = (live.shop.default_settings(), u64::from(u32::MAX));
    let config = ShopConfig { settings, timer_tick_ms, ..ShopConfig::default() };
    Shop::start(world, raft, Boot::Existing, config).await.map_err(Problem::storage)
}

struct NoNetwork;

impl Net for NoNetwork {
    fn bind(&self, _: &str) -> BoxFuture<'static, io::Result<Box<dyn NetListener>>> {
        Box::pin(async { Ok(Box::new(Self) as Box<dyn NetListener>) })
    }

    fn connect(&self, _: &str) -> BoxFuture<'static, io::Result<Box<dyn NetStream>>> {
        Box::pin(async { Err(io::ErrorKind::NetworkUnreachable.into()) })
    }
}

impl NetListener for NoNetwork {
    fn accept(&mut self) -> BoxFuture<'_, io::Result<(Box<dyn NetStream>, String)>> {
        Box::pin(pending())
    }

    fn local_addr(&self) -> String {
        NAME.to_owned()
    }
}
