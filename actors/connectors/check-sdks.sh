#!/usr/bin/env bash
# Checks the connectors and the fake providers against code that others wrote: the Python libraries of WeChat Pay,
# Alipay, Stripe and PayPal, and localstripe, an imitation of Stripe. No real provider is contacted.
#
#   cargo build --workspace --bins && actors/connectors/check-sdks.sh
#
# AGORA_NODE names another `agora`, beside which `agora-fake-providers` must be. The script starts everything itself
# and installs what it needs into a temporary directory. Needs python3 (3.11 or later) and the package registry.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
AGORA_NODE=$(realpath "${AGORA_NODE:-$here/../../target/debug/agora}")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

for program in "$AGORA_NODE" "$(dirname "$AGORA_NODE")/agora-fake-providers"; do
    [[ -x "$program" ]] || { echo "$program is missing: build it, or set AGORA_NODE" >&2; exit 1; }
done
python3 -m venv "$work/venv"
export AGORA_NODE PATH="$work/venv/bin:$PATH" PYTHONDONTWRITEBYTECODE=1 RUFF_NO_CACHE=true
cd "$here/sdks"
pip install --quiet --disable-pip-version-check --no-compile --requirement requirements.txt
ruff format --check
ruff check
mypy --cache-dir "$work/mypy" .
python -m unittest --verbose
