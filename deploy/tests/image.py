"""Builds the image, and takes it through a registry on loopback."""

import json
import os
import socket
import tempfile
import zipfile
from pathlib import Path

from hosts import BINARY, MAKE, ROOT, run, spawn, wait
from tools import TOOLS, examples

SCRIPT = ROOT / "deploy/package/image.sh"
REGISTRY = "localhost:5000"
REPOSITORY = f"{REGISTRY}/agora"
TAG = "0.10.0"
IMAGE = f"{REPOSITORY}:{TAG}"
# Its node crashes in the pod shop-0.
FAULTY = f"{REPOSITORY}:faulty"
STORE = TOOLS / "images"
PRIVATE = ["unshare", "--mount"]


def buildah(*words: str) -> str:
    return run(*PRIVATE, "buildah", *words).strip()


def build() -> None:
    """Needs no registry. The layers with Debian's packages are kept for the next run."""
    STORE.mkdir(exist_ok=True)
    settings = STORE / "storage.conf"
    settings.write_text(f'[storage]\ndriver = "overlay"\ngraphroot = "{STORE}/layers"\nrunroot = "{STORE}/run"\n')
    os.environ["CONTAINERS_STORAGE_CONF"] = str(settings)
    buildah("rm", "--all")

    run(SCRIPT, "build", REPOSITORY, BINARY, refusal="give a registry and a tag")
    run(SCRIPT, "build", IMAGE, "/bin/true", refusal="is not the program agora")

    if "localhost/debian" not in buildah("images"):
        with tempfile.TemporaryDirectory() as folder:
            run(*PRIVATE, "env", "-C", folder, "sh", "-ec", examples("image.md")[-1])
    options = ["--build-arg=BASE=localhost/debian", "--pull-never", "--isolation=chroot", "--layers"]
    run(*PRIVATE, SCRIPT, "build", IMAGE, BINARY, *options)

    container = buildah("from", "--pull-never", IMAGE)
    entry = ["sh", "-c", '[ "$POD_NAME" != shop-0 ] && exec agora "$@"', "sh"]
    buildah("config", "--entrypoint", json.dumps(entry), container)
    buildah("commit", "--rm", container, FAULTY)
    buildah("rmi", "--prune")
    run(*MAKE, f"--out={STORE}", "sbom")


def advise(ecosystem: str, package: str, *fixed: str) -> None:
    """Makes this the only vulnerability of its ecosystem."""
    events = [{"introduced": "0"}, *({"fixed": version} for version in fixed)]
    ranges = [{"type": "ECOSYSTEM", "events": events}]
    affected = [{"package": {"ecosystem": ecosystem, "name": package}, "ranges": ranges}]
    folder = Path("advisories/osv-scanner", ecosystem.partition(":")[0])
    folder.mkdir(parents=True, exist_ok=True)
    with zipfile.ZipFile(folder / "all.zip", "w") as database:
        database.writestr("1.json", json.dumps({"id": "X-1", "modified": "2026-01-01T00:00:00Z", "affected": affected}))


def a_vulnerability_with_a_fix_fails_the_check() -> None:
    os.environ["OSV_SCANNER_LOCAL_DB_CACHE_DIRECTORY"] = "advisories"
    check = [*PRIVATE, SCRIPT, "check", IMAGE, STORE / f"agora-{TAG}.cdx.json", "--offline"]
    run(*check, refusal="nothing was checked")

    advise("Debian:12", "glibc")
    advise("crates.io", "ring", "0.1.0")
    advise("npm", "preact", "1.0.0")
    assert {"libc6", "agora", "ring", "preact"} <= {one["name"] for one in json.loads(run(*check))["components"]}

    advise("Debian:12", "glibc", "9")
    run(*check, refusal="has a fix: X-1 in glibc")
    advise("crates.io", "ring", "9.0.0")
    run(*check, refusal="has a fix: X-1 in ring")


def start_registry() -> None:
    storage = {"filesystem": {"rootdirectory": "registry"}}
    Path("registry.json").write_text(json.dumps({"version": "0.1", "storage": storage, "http": {"addr": REGISTRY}}))
    spawn(Path("registry.log"), "docker-registry", "serve", "registry.json")
    wait("the registry", lambda: socket.create_connection(("localhost", 5000))).close()

    Path("registries.conf").write_text(f'[[registry]]\nlocation = "{REGISTRY}"\ninsecure = true\n')
    os.environ["CONTAINERS_REGISTRIES_CONF"] = str(Path("registries.conf").resolve())


def only_the_published_image_has_a_signature() -> str:
    """Returns its digest."""
    start_registry()
    os.environ["COSIGN_PASSWORD"] = "for the test"
    run("cosign", "generate-key-pair")
    run("cosign", "generate-key-pair", "--output-key-prefix=other")

    run("env", "COSIGN_PASSWORD=wrong", SCRIPT, "publish", IMAGE, "cosign.key", refusal="nothing was pushed")
    digest = run(SCRIPT, "publish", IMAGE, "cosign.key").strip()

    verify = examples("image.md")[1].replace("registry.example", REGISTRY)
    assert digest in run("sh", "-c", verify)
    run("sh", "-c", verify.replace("cosign.pub", "other.pub"), refusal="signature")

    buildah("push", FAULTY)
    run("sh", "-c", verify.replace(IMAGE, FAULTY), refusal="no signatures found")
    return digest
