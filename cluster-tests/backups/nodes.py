"""Real nodes on this machine, driven as an operator drives them."""

import json
import os
import pathlib
import re
import subprocess
import time
import tomllib
import urllib.error
import urllib.request
import uuid
from collections.abc import Callable
from contextlib import ExitStack, suppress
from typing import Any

AGORA = os.environ.get("AGORA_NODE", "target/debug/agora")
# Only local servers are asked, and never a proxy.
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))
# Stops every process that `spawn` has started.
PROCESSES = ExitStack()


def spawn(log: pathlib.Path, *command: object) -> subprocess.Popen[bytes]:
    with log.open("ab") as output:
        process = subprocess.Popen([str(word) for word in command], stdout=output, stderr=output)
    PROCESSES.callback(process.wait)
    PROCESSES.callback(process.kill)
    return process


def agora(*words: object, refusal: str = "") -> Any:
    """Returns the JSON of a command, which must succeed, or fail with these words."""
    done = subprocess.run([AGORA, *map(str, words), "--json"], capture_output=True, text=True, check=False)
    assert bool(done.returncode) == bool(refusal) and refusal in done.stderr, (words, done.stdout, done.stderr)
    return json.loads(done.stdout or "null")


def fetch(
    port: int, path: str, body: bytes | None = None, method: str | None = None, **headers: str
) -> tuple[int, bytes]:
    named = {name.replace("_", "-"): value for name, value in headers.items()}
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", body, named, method=method)
    try:
        with OPENER.open(request, timeout=60) as response:
            return response.status, response.read()
    except urllib.error.HTTPError as error:
        return error.code, error.read()


def wait(what: str, condition: Callable[[], Any]) -> Any:
    deadline = time.monotonic() + 90
    while time.monotonic() < deadline:
        with suppress(OSError):
            if result := condition():
                return result
        time.sleep(0.1)
    raise AssertionError(f"waited in vain for {what}")


class Node:
    process: subprocess.Popen[bytes]

    def __init__(self, file: pathlib.Path) -> None:
        self.file = file
        self.config = tomllib.loads(file.read_text())
        self.port = int(self.config["http"]["listen"].rsplit(":", 1)[1])

    def configure(self, section: str, **values: object) -> None:
        before, title, after = self.file.read_text().partition(f"\n[{section}]\n")
        for name, value in values.items():
            after = re.sub(f"(?m)^{name} = .*", f"{name} = {json.dumps(value)}", after, count=1)
        self.file.write_text(before + title + after)

    def backup(self, *words: object, refusal: str = "") -> Any:
        return agora("backup", *words, "--config", self.file, refusal=refusal)

    def send(self, path: str, body: object = None) -> tuple[int, bytes]:
        key = self.config["keys"]["admin" if "/cluster/" in path or path == "/metrics" else "shop"]
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        kind = "image/png" if isinstance(body, bytes) else "application/json"
        return fetch(
            self.port, path, data, Authorization=f"Bearer {key}", Idempotency_Key=uuid.uuid4().hex, Content_Type=kind
        )

    def api(self, path: str, body: object = None) -> Any:
        status, reply = self.send(f"/api/v2{path}", body)
        if status in (503, 504):
            raise ConnectionError(reply)
        assert status < 300, (path, reply)
        return json.loads(reply)


def start(*nodes: Node) -> None:
    for node in nodes:
        node.process = spawn(node.file.with_suffix(".log"), AGORA, "start", "--config", node.file)
    wait("the nodes", lambda: all(fetch(node.port, "/readyz")[0] == 200 for node in nodes))


def kill(*nodes: Node) -> None:
    for node in nodes:
        node.process.kill()
    for node in nodes:
        node.process.wait()
