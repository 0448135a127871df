#!/usr/bin/env bash
# The steps of a release, which collects its files in DIR. Each can be repeated. See deploy/docs/packages.md.
#
#   release.sh build TAG DIR [BINARY]   on x86-64 and on Arm: makes the packages. Needs micromamba and AGORA_MAINTAINER
#   release.sh sign TAG DIR             adds the chart, and signs. Needs helm, gpg and AGORA_SIGNING_KEY
#   release.sh publish TAG DIR          uploads to GitHub. Needs gh
set -euo pipefail

# That of CentOS 7, and the oldest that Rust supports.
glibc_max=2.17
usage="release.sh build|sign|publish TAG DIR"

fail() {
    echo "error: $*" >&2
    exit 1
}

build() { # [binary]
    local binary=${1:-} headers glibc kind
    [[ "${AGORA_MAINTAINER:-}" == ?*" <"?*@?*">" ]] || fail "set AGORA_MAINTAINER to 'NAME <ADDRESS>'"
    if [[ -z "$binary" ]]; then
        rustup component add llvm-tools
        "$root/deploy/package/old-glibc.sh" "$root/deploy/build.sh"
        binary=$root/target/dist/agora
    fi

    headers=$(objdump -p "$binary")
    glibc=$(grep -oP 'GLIBC_\K[0-9.]+' <<<"$headers" | sort -V | tail -n 1)
    dpkg --compare-versions "$glibc" le "$glibc_max" ||
        fail "the binary needs glibc $glibc, but must run with $glibc_max: build it with deploy/package/old-glibc.sh"
    ! grep -E '^ *R(UN)?PATH ' <<<"$headers" || fail "the binary loads libraries from a folder of this machine: link it without -rpath"

    "$root/deploy/package/make.py" tarball deb sbom --binary "$binary" --out "$dir" --maintainer "$AGORA_MAINTAINER"
    # An SBOM describes one binary.
    for kind in cdx spdx; do
        mv "$dir/agora-$version.$kind.json" "$dir/agora-$version-linux-$(uname -m).$kind.json"
    done
    rm "$dir/SHA256SUMS"
}

sign() {
    local file
    [[ -n "${AGORA_SIGNING_KEY:-}" ]] || fail "set AGORA_SIGNING_KEY to the output of 'gpg --armor --export-secret-keys ID'"
    for file in "agora-$version-linux-"{x86_64,aarch64}.{tar.gz,cdx.json,spdx.json} "agora_${version}_"{amd64,arm64}.deb; do
        [[ -s "$dir/$file" ]] || fail "$file is missing: build on both processors, and copy all files to $dir"
    done

    # This also writes SHA256SUMS for all files.
    "$root/deploy/package/make.py" chart --out "$dir"

    # The agent of gpg exits when its folder is removed.
    local gpg=(gpg --homedir "$work" --batch --yes --quiet --pinentry-mode loopback)
    "${gpg[@]}" --import <<<"$AGORA_SIGNING_KEY" || fail "AGORA_SIGNING_KEY is not a key of gpg"
    "${gpg[@]}" --passphrase-fd 0 --armor --detach-sign "$dir/SHA256SUMS" <<<"${AGORA_SIGNING_PASSPHRASE:-}" ||
        fail "cannot sign: check AGORA_SIGNING_PASSPHRASE, and that the key is secret and has not expired"
    "${gpg[@]}" --output "$dir/agora.gpg" --export
}

verify() { # folder
    (cd "$1" && gpgv --keyring ./agora.gpg SHA256SUMS.asc SHA256SUMS && sha256sum --check --quiet SHA256SUMS)
}

publish() {
    local files
    verify "$dir" || fail "the files in $dir are not signed, or have changed since"
    mapfile -t files < <(awk '{ print $2 }' "$dir/SHA256SUMS")
    files+=(SHA256SUMS SHA256SUMS.asc agora.gpg)

    local notes="Before an upgrade, read deploy/docs/changes.md. To check a download, see deploy/docs/packages.md."
    gh release view "$tag" &>/dev/null || gh release create "$tag" --draft --verify-tag --title "Agora $version" --notes "$notes"
    [[ "$(gh release view "$tag" --json isDraft --jq .isDraft)" == true ]] ||
        fail "$tag is not a draft, and a published release is never changed: make a new version"

    gh release upload "$tag" --clobber "${files[@]/#/$dir/}"
    gh release download "$tag" --dir "$work"
    verify "$work" || fail "the uploaded files differ, so $tag stays a draft: repeat this step"
    gh release edit "$tag" --draft=false
}

(($# >= 3)) || fail "$usage"
tag=$2
dir=$3
root=$(realpath "$(dirname "$0")/../..")
version=$(PYTHONPATH=$root/deploy/package python3 -c 'import make; print(make.VERSION)')
[[ "$tag" == "v$version" ]] || fail "the tag is $tag, but Cargo.toml has $version: tag this commit as v$version"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
case "$1" in
build) build "${4:-}" ;;
sign) sign ;;
publish) publish ;;
*) fail "$usage" ;;
esac
