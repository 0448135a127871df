//! Lets `cargo test` run several tests of this crate on each core, because many of them wait for timers.
//! `--test-threads` still overrides it.

use std::{num::NonZero, thread::available_parallelism};

const TESTS_PER_CORE: usize = 4;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-env=RUST_TEST_THREADS={}", TESTS_PER_CORE * available_parallelism().map_or(1, NonZero::get));
}
