//! Pictures of products: how they are checked, stored, copied between nodes and served.
//!
//! A picture has two parts. A document of the kind [`agora_domain::media::MediaFile`] describes it,
//! and the log replicates that. The bytes would be too large for the log, so they are in a
//! [`MediaStore`], under their hash: a directory of each node, or an object store that all share. Every
//! node with the hash can check the bytes, so it does not matter from where they come.
//!
//! Reading order: `picture` (checks and scales a picture), `worker` (does so in another process),
//! [`store`], [`s3`] and `library` (what this node has), `members` and `copies` (how it gets the rest),
//! [`intake`] and [`download`] (new pictures), `routes` (`/media`). [`crate::files`] has the endpoints
//! for merchants.

pub mod address_scope;
pub mod copies;
pub mod download;
pub mod intake;
pub mod library;
pub mod members;
pub mod photo_links;
pub mod picture;
mod routes;
pub mod s3;
#[cfg(test)]
pub mod samples;
mod state;
pub mod store;
pub mod worker;

pub use self::{
    download::DownloadRules,
    routes::{ROUTES, router},
    s3::{S3Addressing, S3Settings, S3Store},
    store::{MediaDirectory, MediaStore},
    worker::{PictureProgram, decode_picture},
};
