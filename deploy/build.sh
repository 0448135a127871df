#!/usr/bin/env bash
# Builds the node for production: target/dist/agora.
#
# It is the same program as that of `cargo build --release -p agora-node`, optimised across all crates and along the ways that requests take:
# an order costs less (cluster-tests/bench/README.md). To know these ways, the compiler is shown them: a first build counts,
# `agora bench` puts it to work on three nodes of this machine for a minute, a second build uses the counts. That needs an
# llvm-profdata that reads what rustc writes: `rustup component add llvm-tools`.
#
#   deploy/build.sh            both builds
#   deploy/build.sh --plain    one build without the counts, and less gain
set -euo pipefail
cd "$(dirname "$0")/.."
host=$(rustc -vV | sed -n 's/^host: //p')
target=$PWD/target
program=$target/$host/dist/agora

fail() {
    echo "$*" >&2
    exit 1
}

build() { # flags for rustc
    local flags
    flags=$(IFS=$'\x1f' && echo "$*")
    # For a named target, flags are for the program alone and not for what runs while it is built.
    CARGO_ENCODED_RUSTFLAGS=$flags CARGO_INCREMENTAL=0 cargo build --profile dist --locked \
        --target "$host" --target-dir "$target" -p agora-node --bin agora
}

# Prints an llvm-profdata that can read the counts of this rustc; it is tried on a program that does nothing.
find_profdata() {
    local tried=$target/profdata candidate
    rm -rf "$tried"
    mkdir -p "$tried"
    echo 'fn main() {}' | rustc --crate-name nothing -Cprofile-generate="$tried" -o "$tried/nothing" -
    "$tried/nothing"
    for candidate in "${LLVM_PROFDATA:-}" "$(rustc --print sysroot)/lib/rustlib/$host/bin/llvm-profdata" \
        $(compgen -c llvm-profdata | sort -ru); do
        if [ -n "$candidate" ] && "$candidate" merge -o "$tried/merged" "$tried"/*.profraw 2>/dev/null; then
            echo "$candidate"
            break
        fi
    done
    rm -rf "$tried"
}

case "${1:-}" in
--plain)
    build
    ;;
"")
    profdata=$(find_profdata)
    [ -n "$profdata" ] || fail "no llvm-profdata reads what this rustc writes: rustup component add llvm-tools, or --plain"
    counts=$target/counts
    rm -rf "$counts"
    echo "1 of 3: a build that counts"
    # With fewer counters per place it complains that they run out, and knows less.
    build "-Cprofile-generate=$counts" -Cllvm-args=-vp-counters-per-site=8
    echo "2 of 3: orders, checkouts, pages and reads on three nodes, for a minute"
    while read -r scenario; do
        echo "  agora bench $scenario"
        # shellcheck disable=SC2086 # the scenario is several words
        "$program" bench $scenario --warmup 0 --json </dev/null >/dev/null || fail "agora bench $scenario failed"
    done <<'SCENARIOS'
orders --connections 256 --seconds 11
orders --connections 256 --seconds 7 --distribution uniform
orders --connections 16 --seconds 6 --batch 50
orders --connections 1 --seconds 4
pay --connections 64 --seconds 7
reads --connections 64 --seconds 5
mixed --seconds 6
marketplace --seconds 6
checkout --connections 128 --seconds 9 --protections
storefront --connections 64 --seconds 8 --protections
shop --connections 64 --seconds 7
SCENARIOS
    "$profdata" merge -o "$target/agora.profdata" "$counts"/*.profraw
    rm -rf "$counts"
    echo "3 of 3: the build that uses the counts"
    build "-Cprofile-use=$target/agora.profdata"
    ;;
*)
    fail "deploy/build.sh [--plain]"
    ;;
esac
install -D -m 0755 "$program" "$target/dist/agora"
echo "$target/dist/agora"
