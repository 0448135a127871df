//! Backups, and the commands that check or bring back a shop after a loss.

pub mod backup;
pub mod backup_texts;
pub mod file;
pub mod former_store;
pub mod from_file;
pub mod local_copy;
mod lost_log;
pub mod neighbours;
pub mod opened_backup;
pub mod recover;
pub mod restore;
pub mod revocations;
pub mod standby;
pub mod store_probe;
mod superseded;
mod survivor;
pub mod verify;
