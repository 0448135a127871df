#!/usr/bin/env bash
# Generates a Python and a TypeScript client from the OpenAPI document of a node, checks the types of two
# small programs that use them, and runs the programs against the node: an order, a shortage and a batch.
# Then DuckDB recomputes the reports of its demo shop from the Parquet files.
#
#   AGORA_NODE=target/debug/agora api/clients/check.sh
#
# It starts a node of its own and installs what it needs into a temporary directory. Needs python3 (3.11 or
# later), Node 26 or later with npm, and the package registries. Exits with a non-zero code if anything fails.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
agora=$(realpath "${AGORA_NODE:-$here/../../target/debug/agora}")
work=$(mktemp -d)
node=

finish() {
    local code=$?
    if [[ -n "$node" ]]; then
        kill "$node" 2>/dev/null || true
        wait "$node" 2>/dev/null || true
    fi
    if ((code != 0)); then
        echo "a client does not work; the log of the node:" >&2
        cat "$work"/node.log "$work"/node/n1.log >&2 2>/dev/null || true
    fi
    rm -rf "$work"
    exit "$code"
}
trap finish EXIT

[[ -x "$agora" ]] || { echo "$agora is missing: build it, or set AGORA_NODE" >&2; exit 1; }
for tool in python3 npm curl; do
    command -v "$tool" >/dev/null || { echo "$tool is missing" >&2; exit 1; }
done

# Two free ports in a row: for clients and for other nodes.
port=$(python3 - <<'PORT'
import socket

for port in range(20_000, 32_000, 2):
    try:
        with socket.create_server(("127.0.0.1", port)), socket.create_server(("127.0.0.1", port + 1)):
            print(port)
            break
    except OSError:
        continue
PORT
)
"$agora" dev --json --nodes 1 --http-port "$port" --data-dir "$work/node" >"$work/node.json" 2>"$work/node.log" &
node=$!

echo "installing the generators"
cp "$here"/package.json "$here"/package-lock.json "$here"/tsconfig.json "$here"/shop.ts "$here"/shop.py "$here"/reports_in_duckdb.py "$work"
cd "$work"
python3 -m venv venv
export PATH="$work/venv/bin:$work/node_modules/.bin:$PATH"
pip install --quiet --disable-pip-version-check --no-compile --requirement "$here/requirements.txt"
npm ci --silent --no-audit --no-fund --ignore-scripts

# The node prints one line when it is ready.
for _ in $(seq 600); do
    [[ -s node.json ]] && break
    kill -0 "$node"
    sleep 0.1
done
url="http://127.0.0.1:$port"
shop_key=$(python3 -c 'import json, sys; print(json.load(sys.stdin)["shop_key"])' <node.json)
curl --silent --show-error --fail --header "Authorization: Bearer $shop_key" "$url/api/v2/openapi.json" >openapi.json

echo "Python: openapi-python-client"
openapi-python-client generate --path openapi.json --output-path agora_client --meta none --config "$here/python.yaml" --fail-on-warning
mypy --strict --follow-imports=silent shop.py reports_in_duckdb.py
python3 shop.py "$url" "$shop_key"

echo "TypeScript: openapi-typescript and openapi-fetch"
openapi-typescript openapi.json --output agora.ts
tsc
node shop.js "$url" "$shop_key"

cp "$here/../examples/payment-app/app.mts" .
tsc --noEmit --strict --skipLibCheck --module nodenext --types node app.mts

echo "both clients placed an order, met a shortage and placed a batch"

python3 reports_in_duckdb.py "$url" "$shop_key"
