#!/usr/bin/env bash
# Measures what the demo shop costs in ten minutes without a request. Needs Linux, unshare and iproute2.
#
#   cluster-tests/bench/idle.sh target/release/agora [number of nodes]
set -euo pipefail

# In a network of their own, all traffic is that between the nodes.
if [[ -z "${AGORA_OWN_NETWORK:-}" ]]; then
    AGORA_OWN_NETWORK=1 exec unshare --map-root-user --net "$0" "$@"
fi
ip link set lo up

dir=$(mktemp -d)
"$1" dev --nodes "${2:-3}" --data-dir "$dir/shop" --json >"$dir/ready" &
shop=$!
trap 'kill "$shop"; wait; rm -rf "$dir"' EXIT
until [[ -s "$dir/ready" ]]; do
    kill -0 "$shop"
    sleep 1
done
# The jobs that follow from the demo's data end in this time.
sleep 120

mapfile -t statistics < <(pgrep --parent "$shop" | sed 's|.*|/proc/&/stat|')
processor_ms() { awk -v hertz="$(getconf CLK_TCK)" '{ticks += $14 + $15} END {printf "%d", ticks * 1000 / hertz}' "${statistics[@]}"; }
traffic_kb() { awk '$1 == "lo:" {printf "%d", $2 / 1000}' /proc/net/dev; }

first_ms=$(processor_ms)
first_kb=$(traffic_kb)
sleep 600
echo "$(($(processor_ms) - first_ms)) ms of processor time, $(($(traffic_kb) - first_kb)) kB between the nodes"
