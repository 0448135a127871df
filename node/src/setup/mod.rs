//! The commands that create a shop: its configuration, its certificates, or a cluster on this machine.

pub mod certificate;
pub mod dev;
pub mod fleet;
pub mod init;
pub mod new_shop;
