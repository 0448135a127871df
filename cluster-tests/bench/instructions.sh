#!/usr/bin/env bash
# Counts the instructions that three nodes execute per order, outside the kernel. Unlike processor time, the count hardly depends on
# the machine's other work, so it shows a difference of a few per cent between two builds. Needs valgrind.
#
#   cluster-tests/bench/instructions.sh target/release/agora [options of `agora bench orders`]
set -euo pipefail

agora=$1
shift
readonly orders=20000
dir=$(mktemp -d)
nodes=()
trap 'kill -9 "${nodes[@]}"; wait 2>/dev/null; rm -rf "$dir"' EXIT

"$agora" init --dir "$dir" --http-port 18181 --peer-port 17501 >/dev/null
# Under valgrind a node is about fifty times slower.
sed -i -E 's/^((heartbeat|election_min|election_max|timer_tick)_ms = [0-9]+)/\10/' "$dir"/n?.toml
for node in 1 2 3; do
    valgrind --tool=callgrind --fair-sched=yes --callgrind-out-file="$dir/count.$node" \
        "$agora" start --config "$dir/n$node.toml" >"$dir/log.$node" 2>&1 &
    nodes+=($!)
done
for port in 18181 18182 18183; do
    curl --silent --fail --retry 120 --retry-delay 1 --retry-all-errors "http://127.0.0.1:$port/readyz" >/dev/null
done

# Prints the instructions of one run of the benchmark, including those that create its SKUs and accounts.
count() {
    callgrind_control --zero "${nodes[@]}" >/dev/null 2>&1
    "$agora" bench orders --config "$dir/n1.toml" --skus 200 --accounts 200 --seconds 600 --json "$@" >&2
    rm -f "$dir"/count.?.*
    callgrind_control --dump "${nodes[@]}" >/dev/null 2>&1
    awk '/^totals:/ { sum += $2 } END { printf "%.0f\n", sum }' "$dir"/count.?.*
}

# The first run also counts what the nodes do once after their start.
count --orders 500 "$@" >/dev/null
few=$(count --orders 500 "$@")
many=$(count --orders $((500 + orders)) "$@")
echo "$(((many - few) / orders)) instructions per order"
