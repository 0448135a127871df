//! How far each node has copied the pictures, so that the only one that has them is not removed.

use std::{sync::Arc, time::Duration};

use agora_api_base::{
    config::ApiConfig,
    parts::Part,
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};
use agora_domain::{AUDIT_LEVEL, Uid, document::ListKey, media::MediaFile, time::MINUTE_MS};
use tokio::{sync::watch, time::Instant};

use crate::state::library;

const SERVICE: &str = "copied pictures";
const QUERY_TIMEOUT: Duration = Duration::from_secs(2);

/// The id of the file up to which this node has copied all pictures that any member has.
struct CopiedPictures(watch::Sender<u128>);

impl Part for CopiedPictures {
    fn new(_: &ApiConfig) -> Self {
        Self(watch::Sender::new(0))
    }
}

pub fn serve(api: &ApiState) {
    let copied = api.part::<CopiedPictures>().0.subscribe();
    api.shop.serve_as_leader(SERVICE, Arc::new(move |_: &[u8], _: i64| Some(copied.borrow().to_be_bytes().to_vec())));
}

fn is_newer(api: &ApiState, file: u128, other: u128) -> ApiResult<bool> {
    let view = api.shop.read_local()?;
    let returns = view.time_returns()?;
    Ok(returns.rank(Uid(file)) > returns.rank(Uid(other)))
}

pub fn advance(api: &ApiState, file: Uid) {
    api.part::<CopiedPictures>().0.send_modify(|copied| {
        if is_newer(api, file.0, *copied).unwrap_or(false) {
            *copied = file.0;
        }
    });
}

async fn copied_by(api: &ApiState, member: u64) -> Option<u128> {
    let reply = api.shop.ask_member(member, SERVICE, &[], Instant::now() + QUERY_TIMEOUT).await?;
    <[u8; 16]>::try_from(reply).ok().map(u128::from_be_bytes)
}

/// Whether a member has all pictures, except those of the last minute that were added after it had joined.
pub async fn has_copied(api: &ApiState, member: u64, joined_ms: i64) -> bool {
    if library(api).is_shared() {
        return true;
    }

    let Some(copied) = copied_by(api, member).await else { return false };
    covers(api, copied, joined_ms.max(api.shop.now_ms() - MINUTE_MS)).unwrap_or(false)
}

/// Whether the files up to the id `copied` are all that were created until a time.
fn covers(api: &ApiState, copied: u128, until_ms: i64) -> ApiResult<bool> {
    let view = api.shop.read_local()?;
    let returns = view.time_returns()?;
    let missing = view.documents::<MediaFile>(ListKey::ALL, Some(Uid(copied)), 1)?.items;
    Ok(missing.iter().all(|file| file.created_ms.min(returns.id_ms(file.id)) > until_ms))
}

/// Checks that another voter has the pictures of a running member.
///
/// # Errors
/// 503 while all of them are still copying.
pub async fn check_removable(api: &ApiState, member: u64) -> ApiResult<()> {
    let status = api.status();
    let is_running = status.members.iter().any(|one| one.id == member && one.is_reached());
    if !is_running || api.shop.cluster().journal().feature_level() < AUDIT_LEVEL {
        return Ok(());
    }
    let others: Vec<u64> =
        status.voters().filter(|one| one.id != member && one.is_reached()).map(|one| one.id).collect();
    let Some(own) = copied_by(api, member).await else { return Ok(()) };
    let mut is_any_behind = false;
    for other in others {
        let Some(copied) = copied_by(api, other).await else { continue };
        // A recent picture got its second copy with the upload.
        if !is_newer(api, own, copied)? || covers(api, copied, api.shop.now_ms() - MINUTE_MS)? {
            return Ok(());
        }
        is_any_behind = true;
    }
    if !is_any_behind {
        return Ok(());
    }
    let detail =
        format!("no other voter has copied all pictures of node {member} yet: keep it running, and repeat this later");
    Err(Problem::new(Code::Syncing, detail).after(Duration::from_secs(5)))
}
