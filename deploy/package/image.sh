#!/usr/bin/env bash
# Builds the image of deploy/Dockerfile without a Docker engine, and publishes it with a signature. See deploy/docs/image.md.
#
#   image.sh build NAME:TAG BINARY [OPTION…]   needs buildah and strip. The options are those of `buildah build`
#   image.sh check NAME:TAG SBOM [OPTION…]     adds the image's packages to the binary's SBOM and prints it, and fails if one of them has
#                                              a vulnerability with a fix. Needs jq, syft and osv-scanner, which gets the options
#   image.sh publish NAME:TAG KEY              pushes, signs with cosign 3, and prints the digest
set -euo pipefail

usage="image.sh build NAME:TAG BINARY [OPTION…], image.sh check NAME:TAG SBOM [OPTION…], or image.sh publish NAME:TAG KEY"

fail() {
    echo "error: $*" >&2
    exit 1
}

build() { # binary, options
    local version
    version=$("$(realpath "$1")" --version) || version=
    [[ "$version" == "agora "* ]] || fail "$1 is not the program agora: make it with deploy/build.sh"

    # This folder takes the place of the stage that compiles.
    install -D --strip "$1" "$work/out/agora"
    buildah build --file "$(dirname "$0")/../Dockerfile" --build-context "build=$work" --tag "$image" \
        --label "org.opencontainers.image.version=${version#agora }" "${@:2}" "$work"
}

# The scanner exits with 1 if it finds a vulnerability.
scan() { osv-scanner scan "$@" --format json --verbosity error || (($? == 1)) || fail "nothing was checked: the scanner has failed"; }

check() { # SBOM, options
    jq -e '.metadata.component.name == "agora"' "$1" >/dev/null || fail "$1 is not the binary's SBOM: make it with 'make.py sbom'"
    cp "$1" "$work/agora.cdx.json"
    buildah push --quiet "$image" "docker-archive:$work/image.tar"

    SYFT_CHECK_FOR_APP_UPDATE=false syft --quiet "docker-archive:$work/image.tar" --source-name "$image" --output cyclonedx-json@1.6 |
        jq --slurpfile binary "$1" '$binary[0] as $agora
            | .components = [(.components[] | select(.type != "file")), $agora.metadata.component, $agora.components[]]
            | .dependencies += $agora.dependencies'

    # Debian's advisories name source packages, such as glibc for libc6. The scanner finds those in an image, but not in an SBOM.
    scan image --archive "$work/image.tar" "${@:2}" >"$work/system.json"
    scan source --lockfile "$work/agora.cdx.json" "${@:2}" >"$work/binary.json"
    jq -r '.results[]?.packages[] | .package as $used | .vulnerabilities[]?
        | any(.affected[] | select(.package | .name == $used.name and .ecosystem == $used.ecosystem).ranges[]?.events[]; .fixed) as $has_fix
        | "\(if $has_fix then "has a fix" else "no fix yet" end): \(.id) in \($used.name) \($used.version)"' \
        "$work"/{system,binary}.json | sort -u | tee "$work/found" >&2
    ! grep -q '^has a fix' "$work/found" || fail "update the packages that have a fix, and build the image again"
}

publish() { # key
    local digest
    cosign public-key --key "$1" >"$work/key.pub" || fail "nothing was pushed: check the key $1, and COSIGN_PASSWORD"

    buildah push --digestfile "$work/digest" "$image" >&2
    digest=$(<"$work/digest")

    # The tag may have moved since the push. A transparency log would publish the name of a private image.
    cosign sign --key "$1" --use-signing-config=false --tlog-upload=false "${image%:*}@$digest" >&2
    cosign verify --key "$work/key.pub" --private-infrastructure "${image%:*}@$digest" >/dev/null
    echo "$digest"
}

(($# >= 3)) || fail "$usage"
image=$2
[[ "$image" == */* && "${image##*/}" == ?*:?* ]] || fail "give a registry and a tag, as in registry.example/agora:0.10.0"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
case "$1" in
build) build "${@:3}" ;;
check) check "${@:3}" ;;
publish) publish "$3" ;;
*) fail "$usage" ;;
esac
