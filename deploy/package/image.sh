#!/usr/bin/env bash
# Builds the image of deploy/Dockerfile without a Docker engine, and publishes it with a signature. See deploy/docs/image.md.
#
#   image.sh build NAME:TAG BINARY [OPTION…]   needs buildah and strip. The options are those of `buildah build`
#   image.sh publish NAME:TAG KEY              pushes, signs with cosign 3, and prints the digest
set -euo pipefail

usage="image.sh build NAME:TAG BINARY [OPTION…], or image.sh publish NAME:TAG KEY"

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
publish) publish "$3" ;;
*) fail "$usage" ;;
esac
