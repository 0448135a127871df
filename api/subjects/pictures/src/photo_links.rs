//! Links to buyers' photos. Their token is sealed for one photo and one reader, so knowing a hash is
//! not enough to load a photo, or to get a link by naming it in a case of another buyer.

use agora_actors::ReadView;
use agora_api_base::{
    keyring::{Keyring, RingKey},
    request::seal::{number, open, seal},
    response::problem::ApiResult,
    state::ApiState,
};
use agora_domain::{AccountId, Uid, media::MediaFile, reviews::Review};

/// Makes and checks the links.
#[derive(Clone)]
pub struct PhotoLinks(Keyring);

impl PhotoLinks {
    pub fn of(api: &ApiState) -> Self {
        Self(api.config.keyring.clone())
    }

    fn key(of: &RingKey, hash: &str) -> [u8; 32] {
        *blake3::keyed_hash(&of.secret("photo links", 0), hash.as_bytes()).as_bytes()
    }

    /// Returns the path and query of a photo. With a `buyer`, it works only for that buyer's photos.
    pub fn link(&self, hash: &str, buyer: Option<AccountId>) -> String {
        let reader = buyer.map(|buyer| buyer.0.0.to_be_bytes().to_vec()).unwrap_or_default();
        format!("/media/{hash}?token={}", seal(&Self::key(self.0.keys().in_use(), hash), reader))
    }

    /// Whether a request with this query may load a file.
    ///
    /// # Errors
    /// 500 for storage errors.
    pub fn admits(&self, rows: &ReadView, file: &MediaFile, query: &str) -> ApiResult<bool> {
        let Some(order) = file.order_id else { return Ok(true) };
        let is_published = rows.latest::<Review>(Review::showing(&file.hash))?.is_some();
        if is_published || !rows.aftersale_settings()?.private_photos {
            return Ok(true);
        }
        let token = query.split('&').find_map(|pair| pair.strip_prefix("token="));
        let check = |key: &RingKey| open(&Self::key(key, &file.hash), token?).filter(|_| key.covers_id(order.0));
        let Some(reader) = self.0.verify(check) else { return Ok(false) };
        if reader.is_empty() {
            return Ok(true);
        }
        let buyer = AccountId(Uid(number::<16>(&reader, 0)));
        Ok(rows.order(order)?.is_some_and(|order| order.account == buyer))
    }
}
