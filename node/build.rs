//! Tells the program whether it is optimised, which the compiler's own settings do not show. It also lets
//! `cargo test` run several tests on each core, because many of them wait for their nodes.

use std::{env, num::NonZero, thread::available_parallelism};

const TESTS_PER_CORE: usize = 2;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-env=AGORA_OPT_LEVEL={}", env::var("OPT_LEVEL").unwrap_or_default());
    println!("cargo::rustc-env=RUST_TEST_THREADS={}", TESTS_PER_CORE * available_parallelism().map_or(1, NonZero::get));
}
