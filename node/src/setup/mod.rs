//! The commands that create a shop: its configuration, its certificates, or a cluster on this machine.

pub mod certificate;
pub mod dev;
mod dns_check;
pub mod fleet;
mod going_live;
pub mod home;
pub mod host_change;
pub mod init;
pub mod new_shop;
pub mod service;
pub mod systemd;
mod takeover;
