//! The CDN from which browsers load the pictures of the catalogue.
//!
//! It never serves scripts or styles: they would give it access to buyers' sessions.

use std::sync::{Arc, PoisonError, RwLock};

use agora_api_base::{config::ApiConfig, parts::Part, state::ApiState};

struct CdnOrigin(RwLock<Option<Arc<str>>>);

impl Part for CdnOrigin {
    fn new(_: &ApiConfig) -> Self {
        Self(RwLock::new(None))
    }
}

/// Sets the CDN, which must be a valid origin such as `https://cdn.shop.example`.
pub fn set_cdn(api: &ApiState, origin: Option<&str>) {
    *api.part::<CdnOrigin>().0.write().unwrap_or_else(PoisonError::into_inner) = origin.map(Arc::from);
}

pub(crate) fn origin(api: &ApiState) -> Option<Arc<str>> {
    api.part::<CdnOrigin>().0.read().unwrap_or_else(PoisonError::into_inner).clone()
}

/// Moves the pictures of a finished page to the CDN, so that remembered parts do not depend on it.
/// A quote in a user's text is escaped, so only attributes match.
pub(crate) fn move_pictures(page: &str, origin: &str) -> String {
    let (mut moved, media) = (String::with_capacity(page.len()), format!("{origin}/media/"));
    for part in page.split_inclusive('"') {
        if part.starts_with("/media/") && (moved.ends_with(" src=\"") || moved.ends_with(" srcset=\"")) {
            moved.push_str(&part.replace("/media/", &media));
        } else {
            moved.push_str(part);
        }
    }
    moved
}
