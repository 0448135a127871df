//! Clusters of real processes on loopback, with one module per promise. They are one program,
//! because each program compiles and links the harness again.

mod automations;
mod backup;
mod bad_input;
mod bench;
mod command_line;
mod consistency;
mod documents;
mod downtime;
mod encryption;
mod erasure;
mod group_commit;
mod idempotency;
mod invoices;
mod keys;
mod large_state;
mod leader_killed;
mod life_of_an_order;
mod membership;
mod no_oversell;
mod no_quorum;
mod order_numbers;
mod overload;
mod passivation;
mod payouts;
mod races;
mod released_data;
mod restart;
mod snapshot_memory;
mod soak;
mod standby;
mod upgrade;
mod webhooks;

/// The node under test. `AGORA_TEST_NODE` is the absolute path of another one, such as the release
/// build. `cargo test --release` would compile everything again, because tests must unwind.
const BINARY: &str = match option_env!("AGORA_TEST_NODE") {
    Some(path) => path,
    None => env!("CARGO_BIN_EXE_agora-test-node"),
};
