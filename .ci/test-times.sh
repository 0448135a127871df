#!/usr/bin/env bash
# Records the time of each test.
#
#   .ci/test-times.sh run PROGRAM [ARGUMENT...]   cargo's target runner: makes a test program print its times
#   .ci/test-times.sh list LOG                    prints seconds, program and name of each test in cargo's output, slowest first
#
# A time includes the wait for a turn, in tests that take one. Doc-tests and programs without a harness have none.
set -euo pipefail

case "${1:-}" in
run)
    shift
    # The option is unstable. Cargo must not see the variable, or it would rebuild crates. A test that calls cargo must remove it.
    if [[ "$1" == */out/* ]] && grep -qaF report-time "$1"; then
        RUSTC_BOOTSTRAP=1 exec "$1" -Zunstable-options --report-time "${@:2}"
    fi
    exec "$@"
    ;;
list)
    awk '
        $1 == "Running" { program = $NF; gsub(/.*\/|\)/, "", program) }
        $1 == "test" && / \.\.\. / { name = $2 }
        match($0, /<[0-9.]+s>/) { printf "%s\t%s\t%s\n", substr($0, RSTART + 1, RLENGTH - 3), program, name; count++ }
        END { if (!count) { print "error: the log has no time of a test" >"/dev/stderr"; exit 1 } }
    ' "$2" | LC_ALL=C sort -rn
    ;;
*)
    echo "usage: $0 run PROGRAM [ARGUMENT...] | list LOG" >&2
    exit 2
    ;;
esac
