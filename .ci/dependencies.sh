#!/usr/bin/env bash
# Checks the dependencies in Cargo.lock against deny.toml, with cargo-deny.
#
#   .ci/dependencies.sh            licences, bans and sources, and that every crate is in .ci/audited.txt
#   .ci/dependencies.sh DATABASE   also advisories and yanked versions; if there are none, it rewrites .ci/audited.txt
#
# DATABASE is a git clone of RustSec's advisory-db. No package registry has it, so the first form cannot find an advisory that is newer
# than the list, and prints the list's date. Run the second form after a change of dependencies, and before a release.
#
# It installs cargo-deny into target/tools: from conda-forge if micromamba is there, otherwise from source, which takes minutes.
set -euo pipefail

fail() {
    echo "error: $*" >&2
    exit 1
}

(($# <= 1)) || fail "usage: $0 [DATABASE]"
database=
if (($# == 1)); then
    [[ -d "$1/crates" && -e "$1/.git" ]] || fail "$1 is not a git clone of RustSec's advisory-db"
    database=$(cd "$1" && pwd)
fi
cd "$(dirname "$0")/.."
audited=.ci/audited.txt
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

version=0.19.0
tools=$PWD/target/tools/cargo-deny-$version
PATH=$tools/bin:$PATH
if [[ "$(cargo-deny --version 2>/dev/null)" != "cargo-deny $version" ]]; then
    mkdir -p target/tools
    if ! { command -v micromamba >/dev/null && micromamba create -q -y -p "$tools" -c conda-forge "cargo-deny=$version"; }; then
        cargo install --locked --debug --root "$tools" "cargo-deny@$version" || fail "nothing was checked: cannot install cargo-deny"
    fi
    hash -r
fi

cargo-deny --locked check --allow duplicate licenses bans sources
# Cargo.lock also has optional crates that nothing enables, and cargo-deny does not check those.
cargo tree --locked --workspace --target all --edges normal,build,dev --prefix none --color never |
    awk 'NF && !/^agora-/ { print $1 "@" substr($2, 2) }' | LC_ALL=C sort -u >"$work/crates"
audited_on() { sed -n 's/^# database: \([0-9-]*\).*/\1/p' "$audited"; }

if [[ -n "$database" ]]; then
    state=$(git -C "$database" log -1 --format='%cs %H')
    [[ ! "${state% *}" < "$(audited_on)" ]] || fail "the database is of ${state% *}, older than that of $audited: update it"
    # cargo-deny expects its default database under this name.
    ln -s "$database" "$work/advisory-db-3157b0e258782691"
    awk -v path="$work" '{ print } $0 == "[advisories]" { print "db-path = \"" path "\"" }' deny.toml >"$work/deny.toml"
    cargo-deny --locked check --disable-fetch --config "$work/deny.toml" advisories
    {
        echo "# Crates that had no advisory in RustSec's database, but for those that deny.toml accepts. Written by dependencies.sh."
        echo "# database: $state"
        cat "$work/crates"
    } >"$audited"
fi

unknown=$(LC_ALL=C comm -23 "$work/crates" <(grep -v '^#' "$audited" | LC_ALL=C sort))
[[ -z "$unknown" ]] ||
    fail "never checked for advisories: ${unknown//$'\n'/ }; clone RustSec's advisory-db, run '.ci/dependencies.sh CLONE' and commit $audited"
echo "NOT CHECKED: advisories published after $(audited_on), the date of the database in $audited"
