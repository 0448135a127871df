#!/usr/bin/env bash
# Checks types, lints and format of the mini program, builds it three times, and tests it against a node.
#
#   AGORA_NODE=target/debug/agora api/miniprogram/check.sh
#   api/miniprogram/check.sh lint      only types, lints and format, without a node
#
# It works on a copy of this folder. Needs Node 26 or later with npm, and Chromium with a Chinese font (Debian:
# chromium-headless-shell fonts-noto-cjk). The program agora-fake-providers must be next to the node.
set -euo pipefail

root=$(cd "$(dirname "$0")/../.." && pwd)
AGORA_NODE=$(realpath -m "${AGORA_NODE:-$root/target/debug/agora}")
export AGORA_NODE
[[ -x "$AGORA_NODE" || "${1:-}" == lint ]] || { echo "$AGORA_NODE is missing: build it, or set AGORA_NODE" >&2; exit 1; }

tools=$root/target/tools/miniprogram
mkdir -p "$tools"
work=$(mktemp -d -p "$tools")
trap 'rm -rf "$work"' EXIT
tar -C "$root" -c --exclude=node_modules --exclude=dist --exclude=shop.json \
    api/{miniprogram,browser,sdk,record,texts} actors/domain/data node/src/demo/pictures | tar -C "$work" -x
cd "$work/api/miniprogram"

# Installing takes longer than all lints, so the packages are kept until the lock file changes.
if cmp -s package-lock.json "$tools/package-lock.json"; then
    cp -al "$tools/node_modules" .
    touch node_modules/.package-lock.json
else
    npm ci --silent --prefer-offline --no-audit --no-fund --ignore-scripts
    rm -rf "$tools"/{package-lock.json,node_modules}
    cp -al node_modules "$tools"
    cp package-lock.json "$tools"
fi

# The compilers otherwise spend much of their time collecting garbage.
export NODE_OPTIONS=--max-semi-space-size=64
node tools/generate.mjs
printf '%s\n' vue-tsc 'tsc -p tools' 'eslint .' 'prettier --check --log-level warn .' |
    PATH="$PWD/node_modules/.bin:$PATH" xargs -L 1 -P 2 env
[[ "${1:-}" != lint ]] || exit 0

node tests/build-web.mjs
node --test --test-concurrency=2 tests/*.test.mjs
