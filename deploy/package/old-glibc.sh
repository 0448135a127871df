#!/usr/bin/env bash
# Runs a command so that what cargo builds in it runs with glibc 2.17 and later. See deploy/docs/packages.md.
#
#   deploy/package/old-glibc.sh deploy/package/make.py
#
# It needs micromamba, with which it installs a compiler and that library into target/tools.
set -euo pipefail

fail() {
    echo "error: $*" >&2
    exit 1
}

(($# > 0)) || fail "old-glibc.sh COMMAND [ARGUMENT…]"
processor=$(uname -m)
platform=linux-${processor/x86_64/64}
tools=$(realpath "$(dirname "$0")/../..")/target/tools/glibc
prefix=$tools/bin/$processor-conda-linux-gnu

if [[ ! -x "$prefix-gcc" ]]; then
    command -v micromamba >/dev/null || fail "micromamba is missing: install it, to get a compiler for glibc 2.17"
    micromamba create -q -y -p "$tools" -c conda-forge "gcc_impl_$platform" "sysroot_$platform=2.17" >&2
fi
# This compiler makes a program load libraries from the compiler's own folder first, on whichever host it runs.
sed -i 's/%{!static:-rpath [^}]*}//' "$("$prefix-gcc" -print-file-name=specs)"

exec env CC="$prefix-gcc" AR="$prefix-ar" "CARGO_TARGET_${processor^^}_UNKNOWN_LINUX_GNU_LINKER=$prefix-gcc" "$@"
