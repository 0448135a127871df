//! Gives the tests of this package more threads than one per core, because they wait for elections
//! and timeouts nearly all the time. `--test-threads` takes precedence.

fn main() {
    // Cargo also sets the variable when it runs the tests.
    println!("cargo::rustc-env=RUST_TEST_THREADS=8");
    println!("cargo::rerun-if-changed=build.rs");
}
