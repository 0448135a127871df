//! The binary `agora`, started as a process.

mod alone;
mod archived_shop;
mod backup_stores;
mod cli;
mod config;
mod diagnosis;
mod failover;
mod growth;
mod joining;
mod machine;
mod new_shop;
mod process;
mod real_payment;
mod recovery_file;
mod rehearsal;
mod revocations;
mod shared_settings;
mod telemetry;
mod themes;
mod tls;
mod webhooks;
