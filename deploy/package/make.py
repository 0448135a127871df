#!/usr/bin/env python3
"""Makes the files of a release, and their SHA256SUMS. The same commit and binary give the same tarball and package."""

import argparse
import email.utils
import gzip
import hashlib
import json
import os
import platform
import re
import shutil
import subprocess
import sys
import tempfile
import time
import tomllib
from pathlib import Path

import sbom
from sbom import ROOT, run

HERE = ROOT / "deploy/package"
WORKSPACE = tomllib.loads((ROOT / "Cargo.toml").read_text())["workspace"]["package"]
VERSION = WORKSPACE["version"]
TOOLS = {
    "tarball": ["strip", "tar", "gzip"],
    "deb": ["strip", "dpkg-deb", "dpkg-shlibdeps"],
    "sbom": ["cargo", "strip"],
    "chart": ["helm"],
}
COMPLETIONS = {
    "bash": "share/bash-completion/completions/agora",
    "zsh": "share/zsh/site-functions/_agora",
    "fish": "share/fish/vendor_completions.d/agora.fish",
}
UNIT = "lib/systemd/system/agora.service"
# Patterns of git for the manuals and the operator's files. They keep their paths, so that their links work.
SHIPPED = ["*.md", "api/docs", "deploy", ":!deploy/tests", ":!deploy/package", ":!deploy/build.sh", ":!*ignore"]
CONTROL = """Package: agora
Version: {version}
Architecture: {architecture}
Maintainer: {maintainer}
Installed-Size: {size_kib}
Depends: {libraries}, passwd
Recommends: ca-certificates, fonts-noto-core, fonts-noto-cjk
Suggests: openssh-client, socat
Section: web
Priority: optional
Description: replicated online shop in one program
 Agora has a storefront, a console for the staff and an HTTP API. Three nodes
 keep every order on a majority of disks, without an external database.
 .
 The operator's manual is /usr/share/agora/deploy/README.md.
"""
COPYRIGHT = """Agora is under the Apache License 2.0: /usr/share/common-licenses/Apache-2.0.
The notices of the code that it includes are in third-party.txt.gz.
"""
WITHOUT_CARGO = "Made without cargo, so without the SBOM and the licences of included code: only for your own hosts.\n"


def git(*words: str) -> str:
    # The clone may belong to another user.
    return run("git", "-c", f"safe.directory={ROOT}", *words).strip()


def put(path: Path, content: str | Path) -> None:
    """Writes a text or a copy, which is compressed if its name says so. Scripts become executable."""
    data = content.encode() if isinstance(content, str) else content.read_bytes()
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(gzip.compress(data, mtime=0) if path.suffix == ".gz" else data)
    path.chmod(0o755 if data.startswith(b"#!") else 0o644)


def checksums(folder: Path, files: list[Path], algorithm: str) -> str:
    return "".join(f"{hashlib.new(algorithm, f.read_bytes()).hexdigest()}  {f.relative_to(folder)}\n" for f in files)


def stage(binary: Path, prefix: Path) -> None:
    """Writes what both packages install."""
    agora = prefix / "bin/agora"
    agora.parent.mkdir(parents=True)
    run("strip", "--remove-section=.comment", "-o", agora, binary)
    agora.chmod(0o755)
    for shell, path in COMPLETIONS.items():
        put(prefix / path, run(binary, "completions", shell))
    run(binary, "manual-pages", prefix.parent / "pages")
    for page in (prefix.parent / "pages").iterdir():
        put(prefix / f"share/man/man1/{page.name}.gz", page)
    # Only tracked files: the folder may also hold the keys of a cluster.
    for path in git("ls-files", *SHIPPED).splitlines():
        put(prefix / "share/agora" / path, ROOT / path)


def list_included_code(prefix: Path, epoch: int) -> None:
    """Writes the licences and the SBOM. Only cargo knows the crates."""
    notices = prefix / "share/doc/agora/third-party.txt.gz"
    if not shutil.which("cargo"):
        put(notices, WITHOUT_CARGO)
        sys.stderr.write(f"warning: {WITHOUT_CARGO}")
        return

    digest = hashlib.sha256((prefix / "bin/agora").read_bytes()).hexdigest()
    program = sbom.Component("generic", "agora", VERSION, WORKSPACE["license"], digest)
    parts = sbom.crates(program) + sbom.browser_code(program)
    put(notices, sbom.licence_texts(parts))
    created = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(epoch))
    for kind, write in [("cdx", sbom.cyclonedx), ("spdx", sbom.spdx)]:
        put(prefix / f"share/agora/agora-{VERSION}.{kind}.json", json.dumps(write(program, parts, created), indent=1))


def tarball(prefix: Path, out: Path, epoch: int, level: int) -> None:
    tree = prefix.with_name(f"agora-{VERSION}-linux-{platform.machine()}")
    shutil.copytree(prefix, tree, copy_function=os.link)
    put(tree / UNIT, ROOT / "deploy/agora.service")
    for file in [HERE / "install.sh", HERE / "postinst", ROOT / "LICENSE"]:
        put(tree / file.name, file)
    same = ["--sort=name", f"--mtime=@{epoch}", "--owner=0", "--group=0", "--numeric-owner"]
    run("tar", *same, "-I", f"gzip -n -{level}", "-cf", out / f"{tree.name}.tar.gz", tree.name, cwd=tree.parent)


def deb(prefix: Path, out: Path, epoch: int, level: int, maintainer: str) -> None:
    tree = prefix.parent / "debian/agora"
    shutil.copytree(prefix, tree / "usr", copy_function=os.link)
    (tree / "usr/share/zsh/site-functions").rename(tree / "usr/share/zsh/vendor-completions")
    put(tree / UNIT, (ROOT / "deploy/agora.service").read_text().replace("/usr/local/bin/", "/usr/bin/"))
    put(tree / "usr/share/doc/agora/copyright", COPYRIGHT)
    change = f"agora ({VERSION}) stable; urgency=medium\n\n  * Built from commit {git('rev-parse', 'HEAD')}.\n\n"
    put(tree / "usr/share/doc/agora/changelog.gz", f"{change} -- {maintainer}  {email.utils.formatdate(epoch)}\n")
    files = sorted(file for file in tree.rglob("*") if file.is_file())
    put(tree / "DEBIAN/md5sums", checksums(tree, files, "md5"))
    for script in ["postinst", "prerm", "postrm"]:
        put(tree / "DEBIAN" / script, HERE / script)
    # dpkg-shlibdeps works only in a source package.
    put(tree.parent / "control", "Source: agora\n")
    control = CONTROL.format(
        version=VERSION,
        architecture=run("dpkg", "--print-architecture").strip(),
        maintainer=maintainer,
        size_kib=sum(file.stat().st_size // 1024 + 1 for file in files),
        libraries=run("dpkg-shlibdeps", "-O", tree / "usr/bin/agora", cwd=prefix.parent).strip().partition("=")[2],
    )
    put(tree / "DEBIAN/control", control)
    run("dpkg-deb", "--root-owner-group", "-Zgzip", f"-z{level}", "--build", tree, out)


def arguments() -> argparse.Namespace:
    kinds = [kind for kind in TOOLS if kind != "sbom" or shutil.which("cargo")]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("kinds", nargs="*", default=kinds, help=f"{', '.join(TOOLS)} (default: all)")
    parser.add_argument("--binary", type=Path, help="built from this commit (default: run deploy/build.sh)")
    parser.add_argument("--out", type=Path, default=ROOT / "target/packages", help="default: target/packages")
    parser.add_argument("--maintainer", help="'NAME <ADDRESS>' in the Debian package (default: your identity in git)")
    parser.add_argument("--level", type=int, choices=range(1, 10), default=9, help="of the compression (default: 9)")
    args = parser.parse_args()
    for kind in args.kinds:
        if kind not in TOOLS:
            parser.error(f"cannot make {kind}: choose from {', '.join(TOOLS)}")
        if missing := [tool for tool in TOOLS[kind] if not shutil.which(tool)]:
            parser.error(f"{kind} needs {', '.join(missing)}: install that, or name only the other kinds")
    if set(args.kinds) != {"chart"} and not args.binary and not shutil.which("cargo"):
        parser.error("building the binary needs cargo: install Rust, or give --binary")
    if "deb" in args.kinds:
        name, address = (git("config", "--default=", f"user.{key}") for key in ["name", "email"])
        args.maintainer = args.maintainer or f"{name} <{address}>"
        if not re.fullmatch(r"[^<>\n]+ <[^<>\s]+@[^<>\s]+>", args.maintainer):
            parser.error("a Debian package names who made it: give --maintainer 'NAME <ADDRESS>'")
    if args.binary and run(args.binary.resolve(), "--version").strip() != f"agora {VERSION}":
        parser.error(f"{args.binary} is not agora {VERSION}: build it from this commit")
    return args


def main() -> None:
    args = arguments()
    os.umask(0o022)
    epoch = int(os.environ.setdefault("SOURCE_DATE_EPOCH", git("log", "-1", "--format=%ct")))
    out = args.out.resolve()
    out.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=out) as work:
        prefix, made = Path(work, "prefix"), Path(work, "made")
        made.mkdir()
        if set(args.kinds) != {"chart"}:
            if not args.binary:
                subprocess.run([ROOT / "deploy/build.sh"], check=True)
            stage((args.binary or ROOT / "target/dist/agora").resolve(), prefix)
            list_included_code(prefix, epoch)
        if "tarball" in args.kinds:
            tarball(prefix, made, epoch, args.level)
        if "deb" in args.kinds:
            deb(prefix, made, epoch, args.level, args.maintainer)
        if "sbom" in args.kinds:
            for file in prefix.glob("share/agora/*.json"):
                put(made / file.name, file)
        if "chart" in args.kinds:
            run("helm", "package", "deploy/helm/agora", "--version", VERSION, "--app-version", VERSION, "-d", made)
        for file in sorted(made.iterdir()):
            print(file.replace(out / file.name))
    put(out / "SHA256SUMS", checksums(out, sorted(filter(Path.is_file, out.glob(f"agora?{VERSION}[-_.]*"))), "sha256"))
    print(out / "SHA256SUMS")


if __name__ == "__main__":
    try:
        main()
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"error: {error}")
