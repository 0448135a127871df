//! The commands that operate a running shop, and their [`access`] to its nodes.

pub mod access;
pub mod actors;
pub mod admin;
pub mod alerts;
pub mod audit;
pub mod configure;
pub mod export;
pub mod keys;
pub mod maintenance;
pub mod owner;
mod reloading;
pub mod resume;
pub mod shared_settings;
mod time;
