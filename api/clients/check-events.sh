#!/usr/bin/env bash
# Tests events, mail and GraphQL with the programs of others: standardwebhooks, aiosmtpd, ws, websockets,
# eventsource, graphql, graphql-http and graphql-ws.
#
#   AGORA_NODE=target/debug/agora api/clients/check-events.sh
#
# It starts everything itself and installs what it needs into a temporary directory. Needs python3 (3.11 or
# later), Node 26 or later with npm, and the package registries. Exits with a non-zero code if anything fails.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
AGORA_NODE=$(realpath "${AGORA_NODE:-$here/../../target/debug/agora}")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

[[ -x "$AGORA_NODE" ]] || { echo "$AGORA_NODE is missing: build it, or set AGORA_NODE" >&2; exit 1; }
cp "$here"/tests/* "$work"
cd "$work"
python3 -m venv venv
export AGORA_NODE PATH="$work/venv/bin:$PATH"
pip install --quiet --disable-pip-version-check --no-compile --requirement requirements.txt
npm ci --silent --no-audit --no-fund --ignore-scripts
node --test --test-concurrency=1 ./*.test.mjs || { tail -n 5 node-*/node.log >&2; exit 1; }
