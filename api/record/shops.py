"""Starts shops in a network of their own, and sends requests to them."""

import fcntl
import json
import os
import re
import shutil
import socket
import struct
import subprocess
import sys
import time
import tomllib
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

OLD_PORT = 24000
NEW_PORT = 24002
# The address of every other service. It refuses connections.
SERVICE_PORT = 24009
SERVICE = f"127.0.0.1:{SERVICE_PORT}"
PASSWORD = "a long first passphrase"
ADDRESS = {
    "name": "Example",
    "country": "CN",
    "region": "CN-31",
    "city": "Shanghai",
    "postal_code": "200000",
    "line1": "1 Example Road",
}
WAIT_S = 300
ENVIRONMENT = {"PATH": os.defpath}


@contextmanager
def own_network() -> Iterator[None]:
    """Restarts this program in a network namespace that has only loopback."""
    if os.environ.get("AGORA_COMPARE_PID") != str(os.getpid()):
        os.environ["AGORA_COMPARE_PID"] = str(os.getpid())
        os.execvp("unshare", ["unshare", "--map-root-user", "--net", sys.executable, "-B", *sys.argv])

    set_interface_flags = 0x8914
    with socket.socket() as service:
        fcntl.ioctl(service, set_interface_flags, struct.pack("16sH22x", b"lo", 1))
        service.bind(("127.0.0.1", SERVICE_PORT))
        yield


@dataclass
class Reply:
    status: int
    body: Any

    @property
    def code(self) -> str:
        return str(self.body.get("code", "")) if self.status >= 400 else ""

    @property
    def rejected_items(self) -> dict[int, "Reply"]:
        """The problems in a batch's success response, by position."""
        results = enumerate(self.body.get("results") or [])
        return {
            at: Reply(one["status"], one["problem"])
            for at, one in results
            if isinstance(one, dict) and "problem" in one
        }

    @property
    def errors(self) -> list[dict[str, str]]:
        return self.body.get("errors", []) if self.status >= 400 else []

    @property
    def is_valid(self) -> bool:
        """Whether the request was accepted, or refused only because of the shop's state."""
        return self.status < 300 or (self.status in (402, 409, 422) and not self.errors)

    def summary(self, with_messages: bool) -> str:
        parts = [f"{self.status} {self.code}".strip()]
        if with_messages and self.status == 400:
            parts += [self.body.get("message", ""), self.body.get("detail", "")]

        for error in self.errors:
            place = error.get("pointer", error.get("parameter"))
            message = f" {error.get('message')}" if with_messages else ""
            parts.append(f"[{place} {error.get('code')}{message}]")

        parts += [f"item {at}: {one.summary(with_messages)}" for at, one in self.rejected_items.items()]

        # Each shop has its own new ids, clock and log index.
        return re.sub(r"0[0-9a-z]{25}\b|\d{4}-\d\d-\d\dT[\d:.]+Z|(?<=end of the range, )\d+", "…", " ".join(parts))


class Shop:
    """One connection to a node. `http.client` would take more time than the node does."""

    def __init__(self, port: int, keys: dict[str, str]) -> None:
        with socket.create_connection(("127.0.0.1", port), timeout=WAIT_S) as connection:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.stream = connection.makefile("rwb")
        self.tokens = {"shopKey": keys["shop"], "adminKey": keys["admin"]}

    def send(self, method: str, path: str, body: bytes = b"", key: str = "shopKey", version: str = "") -> None:
        lines = [
            f"{method} {path} HTTP/1.1",
            "Host: 127.0.0.1",
            "Accept-Language: en",
            "Content-Type: application/json",
            f"Content-Length: {len(body)}",
            f"Idempotency-Key: {os.urandom(16).hex()}",
        ]
        if key:
            lines.append(f"Authorization: Bearer {self.tokens[key]}")
        if version:
            lines.append(f"If-Match: {version}")

        self.stream.write("\r\n".join([*lines, "", ""]).encode() + body)
        self.stream.flush()

    def receive(self) -> Reply:
        head = b""
        while (line := self.stream.readline()) != b"\r\n":
            if not line:
                raise ConnectionError("the node has closed the connection")
            head += line.lower()
        if b"\ntransfer-encoding:" in head:
            raise ConnectionError("a response in chunks is not supported")

        length = re.search(rb"\ncontent-length: (\d+)", head)
        content = self.stream.read(int(length[1])) if length else b""
        return Reply(int(head[9:12]), json.loads(content) if content.startswith(b"{") else {})

    def request(self, method: str, path: str, body: bytes = b"", key: str = "shopKey", version: str = "") -> Reply:
        self.send(method, path, body, key, version)
        return self.receive()

    def call(self, method: str, path: str, body: Any = None, key: str = "shopKey") -> Any:
        """Sends a request that must succeed."""
        reply = self.request(method, f"/api/v2{path}", b"" if body is None else json.dumps(body).encode(), key)
        if reply.status >= 300:
            raise RuntimeError(f"{method} {path}: {reply.body}")
        return reply.body

    def sign_in(self, key: str, email: str) -> None:
        """Signs in a new customer or member of staff."""
        person = {"email": email, "name": "Example"}
        credentials = {"email": email, "password": PASSWORD}
        if key == "buyerToken":
            self.tokens[key] = self.call("POST", "/auth/register", person | credentials, "")["access_token"]
            self.call("POST", "/me/addresses", {"address": ADDRESS}, key)
            return

        role = "OWNER" if key == "ownerToken" else "FINANCE"
        first = self.call("POST", "/staff", person | {"role": role})["password"]
        self.tokens[key] = self.call("POST", "/auth/login", credentials | {"password": first}, "")["access_token"]
        self.call("POST", "/me/password", {"current_password": first, "new_password": PASSWORD}, key)
        self.tokens[key] = self.call("POST", "/auth/login", credentials, "")["access_token"]


def create_demo(program: Path, folder: Path) -> None:
    options = ["--json", "--nodes", "1", "--http-port", str(OLD_PORT), "--data-dir", str(folder)]
    with subprocess.Popen([program, "dev", *options], stdout=subprocess.PIPE, env=ENVIRONMENT) as process:
        try:
            if not (process.stdout and process.stdout.readline()):
                raise RuntimeError(f"{program} has not started a demo shop")
        finally:
            process.terminate()


def configure(text: str, port: int) -> str:
    settings = {
        r"\w+_per_(?:minute|hour|day)": "0",
        "stop_delay_ms": "0",
        "level": '"error"',
        "private_networks": '"allow"',
        r"(?!cdn)\w+_url": f'"http://{SERVICE}"',
    }
    for name, value in settings.items():
        text = re.sub(rf"(?m)^({name}) = .*", rf"\1 = {value}", text)

    # The API cannot change a setting that the file has.
    bucket = r"(?m)^(store|bucket|endpoint|addressing|region|prefix|key_id|secret) = .*"
    text = re.sub(r"(?ms)^\[backup\].*?^\[", lambda section: re.sub(bucket, "", section[0]), text)
    return text.replace(f':{OLD_PORT}"', f':{port}"').replace(f':{OLD_PORT + 1}"', f':{port + 1}"')


@contextmanager
def running(program: Path, source: Path, folder: Path, port: int) -> Iterator[Shop]:
    """Runs one node on a copy of a stopped shop."""
    shutil.copytree(source, folder)
    config = folder / "n1.toml"
    config.write_text(configure(config.read_text(), port))
    keys = tomllib.loads(config.read_text())["keys"]
    log = folder / "n1.log"
    with log.open("w") as output:
        process = subprocess.Popen(
            [program, "start", "--config", config], stdout=output, stderr=output, env=ENVIRONMENT
        )

    try:
        deadline = time.monotonic() + WAIT_S
        while not is_ready(port, keys):
            if process.poll() is not None or time.monotonic() > deadline:
                raise ConnectionError(f"{program} has not started")
            time.sleep(0.1)

        shop = Shop(port, keys)
        with shop.stream:
            yield shop
    except OSError:
        print(f"the end of the log of {program}:\n{log.read_text()[-1500:]}", file=sys.stderr)
        raise
    finally:
        process.terminate()
        with suppress(subprocess.TimeoutExpired):
            process.wait(10)
        process.kill()
        process.wait()


def is_ready(port: int, keys: dict[str, str]) -> bool:
    try:
        shop = Shop(port, keys)
        with shop.stream:
            return shop.request("GET", "/api/v2/products?limit=1").status == 200
    except ConnectionError:
        return False
