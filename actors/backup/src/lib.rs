//! Encrypted backups of the whole shop, the archive of its log, and the way back from both. Every
//! function blocks, and none knows an endpoint.
//!
//! A store holds objects of a few megabytes, each written whole or not at all:
//!
//! ```text
//! backups/{name}                        the manifest, written last: without it, there is no backup
//! rows/{name}/{part}                    the snapshot stream, in parts
//! rows/{name}/files                     the hashes of its pictures
//! rows/{name}/feed                      the segments of the feed that its rows name
//! rows/{name}/{files, feed}.{part}      the rest of a long list, from feature level 9
//! feed/{key id}/{first}-{hash}          old entries of the feed, which the nodes no longer have
//! files/{xx}/{keyed hash}               one picture, shared by all backups with that key
//! log/{lineage}/{first}-{last}-{time}   applied entries, each with the digest after it
//! promotions/{lineage}/{successor}      a standby has become the shop
//! replaced/{lineage}                    a restore has replaced its hosts
//! moves/{former store}                  objects are still to be copied from there
//! state/{head, schedule, drills}        who writes here and how far; when; the last drills
//! state/left                            the shop has moved to another store
//! ```
//!
//! Reading order: `store`, `seal` and `repository` (objects), `full` (a backup), `segment`, `head` and
//! `archiver` (the log), `origin` and `promotion` (a new lineage), `plan` and `replay` (a point in time),
//! `revocations`, `retention`, `inventory`, `drill`, `library`, `trial` and `moving` (another store).

mod archiver;
mod bucket;
mod bundle;
mod departure;
mod directory;
mod drill;
mod error;
mod feed_objects;
mod feed_store;
mod full;
mod head;
mod inventory;
mod library;
mod live;
mod moving;
mod origin;
mod plan;
mod promotion;
mod renumbered;
mod replacement;
mod replay;
mod repository;
mod retention;
mod revocations;
mod schedule;
mod seal;
mod segment;
mod store;
#[cfg(test)]
mod tests;
mod trial;

pub use agora_media::s3::{S3Addressing, S3Settings};

pub use self::{
    archiver::Archiver,
    bucket::BucketStore,
    departure::StoreDeparture,
    directory::DirectoryStore,
    drill::{DrillRecord, DrillReport, ScratchRows},
    error::{ArchiveError, Result},
    feed_store::CurrentFeed,
    head::ArchiveHead,
    inventory::{BackupLoss, StoreInventory},
    library::BackupLibrary,
    live::{LiveShop, Pace},
    moving::StoreMove,
    origin::{InheritedTail, LineageOrigin},
    plan::{LostWrites, RestorePoint, RestoreTarget},
    renumbered::RenumberedRows,
    replay::{BackupSource, FileCounts},
    repository::{BackupCause, ListedBackup, Repository},
    revocations::{RepeatedRevocations, Revocation, RevocationKind, Revocations},
    schedule::BackupSchedule,
    seal::new_backup_key,
    store::BackupStore,
    trial::TrialStep,
};
