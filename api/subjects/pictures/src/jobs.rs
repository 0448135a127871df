//! Work of every node: it copies and scales the pictures that it lacks, and removes deleted ones.

use std::{collections::VecDeque, time::Duration};

use agora_actors::{Consistency, JobResult};
use agora_api_base::{access::identity::read, response::problem::Code, state::ApiState};
use agora_domain::{Uid, document::ListKey, media::MediaFile};
use agora_media::library::logged_name;
use blake3::Hash;

use crate::{
    copies::keep,
    deletion::{complete_deletions, remove_copies},
    members::NamedPicture,
    progress,
    state::library,
};

/// Interval at which a node searches for new pictures.
const INTERVAL: Duration = Duration::from_secs(5);
/// Number of searches after which a node checks all pictures again.
const SEARCHES_PER_ROUND: u32 = 360;
/// Number of files that are read at a time.
const PAGE: usize = 100;
/// Maximum number of pictures that are tried again before the next round.
const RETRIES_MAX: usize = 10_000;

/// If all nodes share a store, only the leader has work.
pub fn start(api: &ApiState) {
    let state = api.clone();
    api.shop.start_steady_job("deleted pictures", move |_| complete_deletions(state.clone()));
    if !library(api).is_shared() {
        progress::serve(api);
        let state = api.clone();
        api.shop.start_node_job("pictures", move || keep_all(state.clone()));
    }
}

async fn keep_all(api: ApiState) -> JobResult {
    loop {
        let (mut last, mut deleted_ms, mut retries) = (None, 0, VecDeque::new());
        for _ in 0..SEARCHES_PER_ROUND {
            retry(&api, &mut retries).await;
            last = keep_after(&api, last, &mut retries).await;
            if let Some(file) = last.filter(|_| retries.is_empty()) {
                progress::advance(&api, file);
            }
            // After an error, the next search tries again.
            deleted_ms = remove_copies(&api, deleted_ms).await.unwrap_or(deleted_ms);
            api.shop.cluster().pause(INTERVAL).await;
        }
    }
}

/// Copies pictures whose members did not respond, until that happens again.
async fn retry(api: &ApiState, retries: &mut VecDeque<NamedPicture>) {
    while !api.shop.cluster().is_disk_full()
        && let Some(picture) = retries.pop_front()
    {
        if keep(api, &picture).await.is_err_and(|problem| problem.code == Code::Overloaded) {
            retries.push_back(picture);
            return;
        }
    }
}

/// Copies and scales the pictures of all files after `last`. Returns the last file. A picture for
/// which this fails is tried again in the next round at the latest.
async fn keep_after(api: &ApiState, mut last: Option<Uid>, retries: &mut VecDeque<NamedPicture>) -> Option<Uid> {
    loop {
        // The view is dropped before any picture is copied.
        let page = match read(api, Consistency::Local, None).await {
            Ok(view) => view.documents::<MediaFile>(ListKey::ALL, last, PAGE),
            Err(_) => return last,
        };
        let Ok(page) = page else { return last };
        for document in &page.items {
            if api.shop.cluster().is_disk_full() {
                return last;
            }
            last = Some(document.id);
            let hash = document.read::<MediaFile>().ok().and_then(|file| Hash::from_hex(&file.hash).ok());
            let Some(hash) = hash else { continue };
            let picture = NamedPicture { hash, index: document.index };
            if let Err(problem) = keep(api, &picture).await {
                if problem.code == Code::Overloaded && retries.len() < RETRIES_MAX {
                    retries.push_back(picture);
                }
                tracing::warn!(event = "picture_missing", picture = %logged_name(&hash), reason = %problem.detail, "a picture is missing on this node");
            }
        }
        if !page.more {
            return last;
        }
    }
}
