#!/usr/bin/env bash
# Counts the instructions that three nodes execute per checkout, outside the kernel. Needs valgrind and python3.
#
#   cluster-tests/bench/checkout-instructions.sh target/release/agora [options of `agora bench checkout`]
set -euo pipefail

agora=$(realpath "$1")
shift
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT

# A checkout needs nodes that the benchmark starts itself.
cat >"$dir/node" <<NODE
#!/bin/sh
[ "\$1" = start ] || exec "$agora" "\$@"
exec valgrind --tool=cachegrind --cache-sim=no --fair-sched=yes --cachegrind-out-file="$dir/count.%p" "$agora" "\$@"
NODE
chmod +x "$dir/node"
# Under valgrind a node is many times slower.
slow=(--set raft.heartbeat_ms=1000 --set raft.election_min_ms=3000 --set raft.election_max_ms=5000 --set shop.timer_tick_ms=2000)

# Prints the checkouts and the instructions of one run, including the start and the stop of its nodes.
count() {
    rm -f "$dir"/count.*
    "$agora" bench checkout --program "$dir/node" "${slow[@]}" --skus 200 --connections 32 --warmup 0 --json "$@" |
        python3 -c 'import json; run = json.loads(input()); assert not run["errors"]; print(round(run["per_second"] * run["seconds"]), end=" ")'
    awk '/^summary:/ { sum += $2; nodes++ } END { printf "%.0f\n", sum; exit nodes != 3 }' "$dir"/count.*
}

count --seconds 10 "$@" >"$dir/runs"
count --seconds 70 "$@" >>"$dir/runs"
awk 'NR == 2 { printf "%.0f instructions per checkout\n", ($2 - sum) / ($1 - checkouts) } { checkouts = $1; sum = $2 }' "$dir/runs"
