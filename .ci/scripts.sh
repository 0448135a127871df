#!/usr/bin/env bash
# Checks all scripts that git does not ignore: shell with shellcheck, Python with ruff and, except for tests, with mypy. A script is
# recognised by its extension or its first line. It also checks the workflows of GitHub, with actionlint.
#
#   .ci/scripts.sh
#
# It installs ruff and mypy into target/tools, and shellcheck where it is root on Debian. Needs git and python3 (3.11 or later),
# and actionlint or micromamba, which installs it.
set -euo pipefail

cd "$(dirname "$0")/.."
# Scripts that are older than these checks and do not pass them. Add none.
exempt=(
    api/clients/check_s3.py
    api/console/check.sh
    cluster-tests/bench/micro.py
    cluster-tests/bench/peers/run.py
    cluster-tests/fixtures/record.py
)
# These import libraries that only their own check installs. It runs mypy on them: check-sdks.sh, and check.sh of the clients.
typed_elsewhere=(
    actors/connectors/sdks/serve_localstripe.py
    actors/connectors/sdks/servers.py
    api/clients/reports_in_duckdb.py
    api/clients/shop.py
)

fail() {
    echo "error: $*" >&2
    exit 1
}

for file in "${exempt[@]}" "${typed_elsewhere[@]}"; do
    [[ -f "$file" ]] || fail "$file does not exist: remove it from $0"
done

if ! command -v shellcheck >/dev/null && [[ "$(id -u)" == 0 ]] && command -v apt-get >/dev/null; then
    apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq shellcheck >/dev/null
fi
command -v shellcheck >/dev/null || fail "no script was checked: install shellcheck"
tools=$PWD/target/tools/python
if ! cmp -s .ci/requirements.txt "$tools/requirements.txt"; then
    python3 -m venv --clear "$tools" || fail "no script was checked: install python3 with venv (Debian: python3-venv)"
    "$tools/bin/pip" install --quiet --disable-pip-version-check --no-compile --requirement .ci/requirements.txt
    cp .ci/requirements.txt "$tools"
fi
actionlint=$(command -v actionlint || echo "$PWD/target/tools/actionlint/bin/actionlint")
if [[ ! -x "$actionlint" ]]; then
    micromamba create -q -y -p "$PWD/target/tools/actionlint" -c conda-forge actionlint=1.7.12 ||
        echo "error: the workflows cannot be checked: install actionlint or micromamba" >&2
fi

shell=()
python=()
shell_line='^#!.*[/ ](ba|da|k)?sh( |$)'
# The clone may belong to another user, because the attacks run as root.
git -c safe.directory="$PWD" ls-files -z --cached --others --exclude-standard >"$tools/files" || fail "no script was checked"
while IFS= read -r -d '' file; do
    [[ -f "$file" && " ${exempt[*]} " != *" $file "* ]] || continue
    first=
    IFS= read -r -n 100 first <"$file" || true
    if [[ "$file" == *.py || "$first" == '#!'*python* ]]; then
        python+=("$file")
    elif [[ "$file" == *.sh || "$file" == *.bash || "$first" =~ $shell_line ]]; then
        shell+=("$file")
    fi
done <"$tools/files"

failed=()
shellcheck "${shell[@]}" || failed+=(shellcheck)
"$actionlint" .github/workflows/*.yml || failed+=(actionlint)
export RUFF_NO_CACHE=true
"$tools/bin/ruff" check "${python[@]}" || failed+=("ruff check")
"$tools/bin/ruff" format --check "${python[@]}" || failed+=("ruff format")
for file in "${python[@]}"; do
    case "/$file" in */test_*.py | *_test.py | */conftest.py | */tests/*) continue ;; esac
    [[ " ${typed_elsewhere[*]} " != *" $file "* ]] || continue
    # One at a time, because scripts in different folders may have the same name.
    "$tools/bin/mypy" --strict --python-version 3.11 --cache-dir "$tools/cache" "$file" || failed+=("mypy $file")
done
((${#failed[@]} == 0)) || fail "$(printf '%s failed; ' "${failed[@]}")see above"
echo "${#shell[@]} shell and ${#python[@]} Python scripts passed; ${#exempt[@]} are exempt"
