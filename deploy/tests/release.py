"""Builds, signs and publishes a release with a throwaway key. A folder stands in for GitHub, and a tiny program for
the node. The files of the other processor are copies.
"""

import os
import shutil
import sys
import tomllib
from pathlib import Path

from hosts import ROOT, run

VERSION = tomllib.loads((ROOT / "Cargo.toml").read_text())["workspace"]["package"]["version"]
MAINTAINER = "Test <test@example.com>"
PROGRAM = f"""
#include <stdio.h>
#include <sys/stat.h>
int main(int count, char **words) {{ return words[1][0] == 'm' ? mkdir(words[2], 0755) : puts("agora {VERSION}") < 0; }}
"""
GH = """#!/bin/sh -e
case "$2 $4" in
    view*) cat is-draft ;;
    "create --draft") mkdir github; echo true >is-draft ;;
    "upload --clobber") shift 4; cp "$@" github; [ -z "$LOSES" ] || rm github/$LOSES ;;
    "download --dir") cp github/* "$5" ;;
    "edit --draft=false") echo false >is-draft ;;
    *) exit 2 ;;
esac
"""


def tiny_program(options: str = "") -> Path:
    Path("tiny.c").write_text(PROGRAM)
    run(ROOT / "deploy/package/old-glibc.sh", "sh", "-c", f'"$CC" -o tiny tiny.c {options}')
    return Path("tiny")


def a_ready_binary_is_packed_without_cargo() -> None:
    tools = Path("no-rust").resolve()
    tools.mkdir()
    for name in ["git", "strip", "tar", "gzip"]:
        (tools / name).symlink_to(shutil.which(name))

    make = ["env", f"PATH={tools}", sys.executable, ROOT / "deploy/package/make.py", "--out=plain", "--level=1"]
    run(*make, "sbom", "--binary", tiny_program(), refusal="sbom needs cargo")
    run(*make, "tarball", "--binary=tiny")
    assert "your own hosts" in run("sh", "-c", "tar xOf plain/*.tar.gz --wildcards '*/third-party.txt.gz' | zcat")


def release(step: str, *words: object, tag: str = f"v{VERSION}", refusal: str = "", **variables: str) -> None:
    variables |= {"AGORA_MAINTAINER": MAINTAINER, "PATH": f"{Path.cwd()}/stand-ins:{os.environ['PATH']}"}
    settings = [f"{name}={value}" for name, value in variables.items()]
    run("env", *settings, ROOT / "deploy/package/release.sh", step, tag, "release", *words, refusal=refusal)


def build() -> None:
    release("build", tiny_program("-Wl,-rpath,/tmp"), refusal="from a folder of this machine")
    program = tiny_program()
    release("build", program, tag="v0.0.1", refusal="Cargo.toml has")
    # fagemx/edda#1131, getsentry/prevent-cli#41: the binary needed the glibc of the machine that built it.
    # bootandy/dust#195, rust-lang/rust-analyzer#4706: it did not start on CentOS 7.
    run("cc", "-o", "too-new", "tiny.c")
    release("build", "too-new", refusal="but must run with 2.17")
    release("build", program)


def sign() -> None:
    Path("gnupg").mkdir(0o700)
    Path("gnupg/gpg-agent.conf").write_text("s2k-count 65536\n")
    gpg = ["gpg", "--homedir=gnupg", "--batch", "--pinentry-mode=loopback", "--passphrase=two words"]
    run(*gpg, "--quick-generate-key", MAINTAINER, "ed25519")
    key = run(*gpg, "--armor", "--export-secret-keys")

    # Dicklesworthstone/pi_agent_rust#146, bobmatnyc/trusty-tools#4822: a release lacked the files for Arm.
    release("sign", AGORA_SIGNING_KEY=key, refusal="build on both processors")
    for own, other in [("x86_64", "aarch64"), ("amd64", "arm64"), ("aarch64", "x86_64"), ("arm64", "amd64")]:
        for file in Path("release").glob(f"*{own}*"):
            shutil.copy(file, str(file).replace(own, other))

    release("sign", AGORA_SIGNING_KEY="", refusal="set AGORA_SIGNING_KEY")
    release("sign", AGORA_SIGNING_KEY=key, AGORA_SIGNING_PASSPHRASE="wrong", refusal="cannot sign")
    release("publish", refusal="not signed")
    release("sign", AGORA_SIGNING_KEY=key, AGORA_SIGNING_PASSPHRASE="two words")


def only_a_whole_and_signed_release_is_published() -> None:
    Path("stand-ins").mkdir()
    Path("stand-ins/gh").write_text(GH)
    Path("stand-ins/gh").chmod(0o755)
    build()
    sign()

    # rtk-ai/vox#56: the workflow succeeded, but the release had no files.
    release("publish", LOSES="*.deb", refusal="stays a draft")
    assert Path("is-draft").read_text() == "true\n"
    release("publish")
    release("publish", refusal="never changed")

    check = (ROOT / "deploy/docs/packages.md").read_text().split("To check a download:\n\n```sh")[1].split("```")[0]
    assert run("sh", "-ec", f"cd github; {check}").count(": OK") == 9
    run("sh", "-ec", f"cd github; sed -i 1d SHA256SUMS; {check}", refusal="BAD signature")
