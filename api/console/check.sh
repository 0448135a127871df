#!/usr/bin/env bash
# Checks types, lints, translations and colours of the console, then tests it in a browser against three nodes.
#
#   AGORA_NODE=target/debug/agora api/console/check.sh
#
# It starts a cluster of its own and works on a copy of this folder. Needs Node 26 or later with npm, Chromium
# with a Chinese font (Debian: chromium-headless-shell fonts-noto-cjk), and the npm registry. Exits with a
# non-zero code if anything fails. The program agora-fake-providers must be next to the node: `cargo build
# --workspace` makes both.
#
# With a number in AGORA_TURN, it runs a quarter of the test files: four numbers in a row run all. Every turn
# has the walk through a whole sale and return, and AGORA_TURN=sale has only that. AGORA_TURN=engines walks through
# them in Firefox and WebKit, and needs geckodriver (Debian has the rest: firefox-esr webkit2gtk-driver xvfb xauth).
set -euo pipefail

[[ "${AGORA_TURN:-0}" =~ ^([0-9]+|sale|engines)$ ]] ||
    { echo "AGORA_TURN must be a number, 'sale' or 'engines', not $AGORA_TURN" >&2; exit 1; }

here=$(cd "$(dirname "$0")" && pwd)
agora=$(realpath "${AGORA_NODE:-$here/../../target/debug/agora}")
fakes=$(dirname "$agora")/agora-fake-providers
work=$(mktemp -d)
cluster=
providers=

finish() {
    local code=$?
    if [[ -n "$cluster" ]]; then
        kill "$cluster" 2>/dev/null || true
        wait "$cluster" 2>/dev/null || true
    fi
    [[ -z "$providers" ]] || kill "$providers" 2>/dev/null || true
    if ((code != 0)); then
        echo "the console has failed its tests; the end of the nodes' logs:" >&2
        tail -n 5 "$work"/cluster.log "$work"/cluster/*.log >&2 2>/dev/null || true
    fi
    rm -rf "$work"
    exit "$code"
}
trap finish EXIT

[[ -x "$agora" ]] || { echo "$agora is missing: build it, or set AGORA_NODE" >&2; exit 1; }
[[ -x "$fakes" ]] || { echo "$fakes is missing: build it" >&2; exit 1; }
command -v npm >/dev/null || { echo "npm is missing" >&2; exit 1; }

# Six free ports in a row: three for clients, three for connections between nodes.
port=$(node - <<'PORT'
const net = require('node:net');
const free = port => new Promise(done => {
  const server = net.createServer().once('error', () => done(false));
  server.listen(port, '127.0.0.1', () => server.close(() => done(true)));
});
(async () => {
  for (let port = 20_000; port < 32_000; port += 6) {
    const all = [];
    for (let at = 0; at < 6; at += 1) all.push(await free(port + at));
    if (all.every(Boolean)) return console.log(port);
  }
})();
PORT
)
start_cluster() {
    rm -f "$work/cluster.json"
    "$agora" dev --json --http-port "$port" --data-dir "$work/cluster" >"$work/cluster.json" 2>"$work/cluster.log" &
    cluster=$!
}

# Waits for the line that process $2 prints into file $1 when it is ready.
await_line() {
    for _ in $(seq 1200); do
        [[ -s "$1" ]] && return
        kill -0 "$2"
        sleep 0.1
    done
    return 1
}

start_cluster
"$fakes" >"$work/providers.json" &
providers=$!

echo "installing the tools"
mkdir "$work/api"
cp -r "$here" "$here/../browser" "$here/../src" "$here/../base" "$here/../subjects" "$here/../files" "$here/../storefront" "$here/../reference" "$here/../record" \
    "$here/../texts" "$here/../language" "$here/../papers" "$here/../docs" "$here/../sdk" "$here/../examples" "$work/api/"
ln -s "$here/../../actors" "$here/../../node" "$work/"
ln -s "$here/../miniprogram" "$work/api/"
cd "$work/api/console"
npm ci --silent --no-audit --no-fund --ignore-scripts
npm run --silent check

# The nodes restart with the addresses of the fake providers, so that no test can reach a real one.
await_line "$work/providers.json" "$providers"
await_line "$work/cluster.json" "$cluster"
kill "$cluster"
wait "$cluster"
AGORA_PROVIDERS=$(<"$work/providers.json")
node tests/use-providers.mjs "$work"/cluster/n?.toml <"$work/providers.json"
start_cluster
await_line "$work/cluster.json" "$cluster"
read -r AGORA_EMAIL AGORA_PASSWORD < <(node -p 'const { owner } = JSON.parse(require("fs").readFileSync(0)); `${owner.email} ${owner.password}`' <"$work/cluster.json")
AGORA_NODES=$(node -p 'JSON.stringify(JSON.parse(require("fs").readFileSync(0)).nodes)' <"$work/cluster.json")
AGORA_KEY=$(node -p 'JSON.parse(require("fs").readFileSync(0)).shop_key' <"$work/cluster.json")
export AGORA="http://127.0.0.1:$port" AGORA_NODE="$agora" AGORA_EMAIL AGORA_PASSWORD AGORA_KEY AGORA_NODES AGORA_PROVIDERS

run_tests() { node --test --test-concurrency=1 "$@"; }

# Node also succeeds if no test has the name.
sale_and_return() {
    local name='an order arrives in two parcels, one item is returned, one exchanged, and the stock adds up'
    run_tests --test-reporter=tap --test-name-pattern="$name" tests/fulfilment.test.mjs | tee "$work/sale.log"
    grep -qE "^ *ok [0-9]+ - $name\$" "$work/sale.log" || { echo "error: no test is named '$name'" >&2; exit 1; }
}

if [[ -z "${AGORA_TURN:-}" ]]; then
    npm test
elif [[ "$AGORA_TURN" == sale ]]; then
    sale_and_return
elif [[ "$AGORA_TURN" == engines ]]; then
    run_tests tests/engines.mjs
else
    # The quarters take about equally long. Tests share the shop, so the sale keeps its place in their order.
    case $((10#$AGORA_TURN % 4)) in
    0) run_tests tests/[a-c]*.test.mjs; sale_and_return ;;
    1) run_tests tests/[d-o]*.test.mjs ;;
    2) sale_and_return; run_tests tests/p*.test.mjs ;;
    3) sale_and_return; run_tests tests/[q-z]*.test.mjs ;;
    esac
    ((10#$AGORA_TURN % 4 == 0)) || npm run test:last
fi
