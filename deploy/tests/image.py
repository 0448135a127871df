"""Builds the image, and takes it through a registry on loopback."""

import json
import os
import socket
import tempfile
from pathlib import Path

from hosts import BINARY, ROOT, run, spawn, wait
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
