//! Parts of pages that a node keeps until what they were made from changes.

use std::{
    any::Any,
    collections::HashMap,
    sync::{Arc, Mutex, PoisonError},
};

use agora_api_base::{config::ApiConfig, parts::Part, response::problem::ApiResult, state::ApiState};
use agora_domain::{Uid, shop::ShopLanguage};

/// Maximum size of all parts, in bytes. A part that would exceed it removes all others.
const BYTES_MAX: usize = 32 * 1024 * 1024;
/// Estimated size of a part, or of an item in it, without its long texts, in bytes.
pub const ITEM_BYTES: usize = 1_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum MemoryKey {
    Tile(Uid),
    ProductLink(Uid),
    CategoryPath(Uid),
    ProductOrder(Uid),
    CategoriesBelow(Option<Uid>),
    /// With the number of products.
    Newest(Option<Uid>, usize),
    Written(Uid),
}

/// Identifies the state of all that a part is made from.
#[derive(Clone, Copy, Debug)]
pub struct PartVersion {
    pub stamps: [u64; 2],
    /// False if the page's rows may be older than this version, so that nothing made from them is kept.
    pub is_of_rows: bool,
}

type KeptPart = ([u64; 2], Arc<dyn Any + Send + Sync>, usize);

#[derive(Default)]
struct KeptParts {
    parts: HashMap<(MemoryKey, Option<ShopLanguage>), KeptPart>,
    bytes: usize,
}

struct PageMemory(Mutex<KeptParts>);

impl Part for PageMemory {
    fn new(_: &ApiConfig) -> Self {
        Self(Mutex::default())
    }
}

/// Returns the part that is kept for a version, or else the result of `make`, which also estimates its bytes.
pub fn remembered<T: Clone + Send + Sync + 'static>(
    api: &ApiState,
    key: (MemoryKey, Option<ShopLanguage>),
    version: Option<PartVersion>,
    make: impl FnOnce() -> ApiResult<(T, usize)>,
) -> ApiResult<T> {
    let lock = || api.part::<PageMemory>().0.lock().unwrap_or_else(PoisonError::into_inner);
    let is_current = |(stamps, ..): &&KeptPart| version.is_some_and(|version| version.stamps == *stamps);
    let kept = lock().parts.get(&key).filter(is_current).map(|(_, part, _)| Arc::clone(part));
    if let Some(part) = kept.as_deref().and_then(|part| part.downcast_ref::<T>()) {
        return Ok(part.clone());
    }
    let (part, bytes) = make()?;
    if let Some(version) = version.filter(|version| version.is_of_rows) {
        let (shared, bytes): (Arc<dyn Any + Send + Sync>, _) = (Arc::new(part.clone()), bytes + ITEM_BYTES);
        let mut all = lock();
        if all.bytes + bytes > BYTES_MAX {
            *all = KeptParts::default();
        }
        let replaced = all.parts.insert(key, (version.stamps, shared, bytes)).map_or(0, |(.., bytes)| bytes);
        all.bytes = all.bytes + bytes - replaced;
    }
    Ok(part)
}
