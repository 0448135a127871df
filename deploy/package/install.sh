#!/bin/sh
# Installs this unpacked tarball into /usr/local, over any other release, and creates the user agora.
set -eu

fail() {
    echo "error: $*" >&2
    exit 1
}

[ $# = 0 ] || fail "$0 takes no arguments; it installs into /usr/local"
[ "$(id -u)" = 0 ] || fail "run this as root; bin/agora also works without an installation"
cd "$(dirname "$0")"
bin/agora --version || fail "this build does not run on this host; nothing was installed"
umask 022
rm -rf /usr/local/share/agora /usr/local/share/man/man1/agora-*.1.gz
# A running program cannot be overwritten, but it can be replaced.
find lib share bin -type f | while read -r file; do
    if [ -x "$file" ]; then mode=0755; else mode=0644; fi
    install -D -m "$mode" "$file" "/usr/local/$file.installing"
    mv -f "/usr/local/$file.installing" "/usr/local/$file"
done
sh postinst configure
