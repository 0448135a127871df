#!/usr/bin/env bash
# Compiles one of the workspace's crates with clippy, as RUSTC_WORKSPACE_WRAPPER, and fails at any warning. A separate
# `cargo clippy` finds the same, but analyses all crates and their dependencies a second time.

# These are large, and tests spend little time in them.
case ${CARGO_PKG_NAME-} in
agora-api-cluster | agora-api-people | agora-api-reports | agora-api-storefront | agora-cluster-tests | agora-load | agora-node | agora-process)
    exec clippy-driver "$@" -D warnings -C opt-level=0
    ;;
*) exec clippy-driver "$@" -D warnings ;;
esac
