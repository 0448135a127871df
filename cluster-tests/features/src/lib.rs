//! Gives `cargo run`, `cargo test --workspace` and `cargo test -p` one set of features, so that they
//! share their compiled crates.
//!
//! Cargo enables only the features that the selected packages ask for, and compiles a dependency
//! and all crates above it again for each combination. The manifest of this crate names the
//! product's dependencies with every feature that anything in the workspace enables. It is a
//! default member, and a dev-dependency of each crate that has tests.
//!
//! The node does not depend on it. So `-p agora-node`, `cargo install` and `deploy/build.sh` build the
//! node without the features of tests, such as the clock of tokio that a test can stop.
