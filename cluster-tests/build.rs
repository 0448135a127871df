//! Gives the tests of this package more threads than one per core, because many of them mostly
//! wait. `src/turn.rs` limits how many run at once. `--test-threads` takes precedence.

fn main() {
    // Cargo also sets the variable when it runs the tests.
    println!("cargo::rustc-env=RUST_TEST_THREADS=12");
    println!("cargo::rerun-if-changed=build.rs");
}
