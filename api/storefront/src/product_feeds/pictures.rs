//! Chooses the size of a picture that a feed links to.

use agora_domain::media::{MediaFile, MediaType};

use super::kind::FeedService;
use crate::tiles::picture_path;

/// Minimum width and height at both services, in pixels.
const SIDE_MIN: u32 = 500;
/// Maximum width of the largest thumbnail, in pixels.
const THUMBNAIL_WIDTH: u32 = 1_200;
/// Maximum size of a picture at Meta, in bytes. Google takes all that the shop does.
const META_BYTES_MAX: u64 = 8_000_000;

pub struct FeedPicture {
    pub path: String,
    pub is_large: bool,
}

impl FeedPicture {
    /// Prefers the thumbnail, which is a small JPEG file. That of a wide picture can be too low.
    pub fn of(hash: &str, file: Option<&MediaFile>, service: FeedService) -> Self {
        let thumbnail = |is_large| Self { path: picture_path(hash, THUMBNAIL_WIDTH), is_large };
        let Some(file) = file.filter(|file| file.width.min(file.height) >= SIDE_MIN) else { return thumbnail(false) };

        let thumbnail_height = (u64::from(file.height) * u64::from(THUMBNAIL_WIDTH)).div_ceil(file.width.into());
        if thumbnail_height >= u64::from(SIDE_MIN) {
            return thumbnail(true);
        }

        let suits_meta = matches!(file.media_type, MediaType::Jpeg | MediaType::Png) && file.bytes <= META_BYTES_MAX;
        if service == FeedService::Google || suits_meta {
            Self { path: format!("/media/{hash}"), is_large: true }
        } else {
            thumbnail(false)
        }
    }
}
