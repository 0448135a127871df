//! The binary `agora`, started as a process.

mod cli;
mod machine;
mod process;
mod tls;
mod webhooks;
