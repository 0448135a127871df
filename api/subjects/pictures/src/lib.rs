//! Pictures of products: how they are checked, stored, copied between nodes and served.
//!
//! A picture has two parts. A document of the kind [`agora_domain::media::MediaFile`] describes it,
//! and the log replicates that. The bytes would be too large for the log, so they are in a
//! `MediaStore`, under their hash: a directory of each node, or an object store that all share. Every
//! node with the hash can check the bytes, so it does not matter from where they come.
//!
//! Reading order: `agora-media` (what this node has), `members` and `copies` (how it gets the rest),
//! [`intake`] (new pictures), `routes` (`/media`), `files` (the endpoints for merchants), `unused` and
//! `deletion` (how pictures are removed).

mod copies;
mod deletion;
mod encryption;
mod files;
pub mod intake;
mod jobs;
pub mod members;
pub mod order_photos;
pub mod photo_links;
mod progress;
mod routes;
mod state;
mod unused;

use agora_api_base::subject::{Chapter, Subject};

pub use self::{
    copies::{original, printable},
    encryption::encrypt_photos,
    progress::{check_removable, has_copied},
    routes::router,
};

pub const SUBJECT: Subject = Subject { chapter: CHAPTER, start: jobs::start, ..Subject::of(files::endpoints) };

const CHAPTER: Chapter = Chapter {
    title: "Catalogue",
    tags: &[("files", "Pictures", "Pictures of products, which name them by their `hash`.")],
};
