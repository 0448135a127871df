#!/usr/bin/env bash
# Compiles one of the workspace's crates with clippy, as RUSTC_WORKSPACE_WRAPPER, and fails at any warning. A separate
# `cargo clippy` finds the same, but analyses all crates and their dependencies a second time.
exec clippy-driver "$@" -D warnings
