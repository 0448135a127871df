"""Starts the servers of a test on 127.0.0.1: fake providers, a proxy that records requests, and a shop."""

import json
import os
import re
import socket
import subprocess
import tempfile
import threading
import time
import tomllib
import unittest
import uuid
from collections.abc import Callable, Mapping
from contextlib import closing, suppress
from dataclasses import dataclass
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat

AGORA = Path(os.environ["AGORA_NODE"])
PRICE = {"amount": 9_900, "currency": "CNY"}
# The libraries would follow the proxies of the environment.
os.environ["no_proxy"] = "*"


@dataclass
class Message:
    """A request, which starts with its method and path, or a response, which starts with its status."""

    start: str
    headers: dict[str, str]
    body: bytes


def send(method: str, url: str, body: bytes = b"", headers: Mapping[str, str] | None = None) -> Message:
    address = urlsplit(url)
    assert address.hostname == "127.0.0.1", url
    with closing(HTTPConnection(address.netloc, timeout=60)) as connection:
        connection.request(method, url.removeprefix(f"http://{address.netloc}"), body, headers or {})
        response = connection.getresponse()
        return Message(str(response.status), dict(response.headers), response.read())


def until(is_met: Callable[[], object]) -> None:
    for _ in range(1_200):
        with suppress(ConnectionError):
            if is_met():
                return
        time.sleep(0.05)
    raise AssertionError("the condition was not met within a minute")


def new_key(*, pkcs8: bool) -> tuple[str, str]:
    """Returns a private and its public key in PEM."""
    key = rsa.generate_private_key(65_537, 2_048)
    private = key.private_bytes(
        Encoding.PEM, PrivateFormat.PKCS8 if pkcs8 else PrivateFormat.TraditionalOpenSSL, NoEncryption()
    )
    public = key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)
    return private.decode().strip(), public.decode()


def run(test: unittest.TestCase, *command: str | Path) -> str:
    """Runs a program until the test ends. Returns its first line."""
    process = test.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
    test.addCleanup(process.kill)
    assert process.stdout
    return str(process.stdout.readline()).strip()


def record(test: unittest.TestCase, target: str) -> tuple[str, list[Message]]:
    """Starts a proxy. Returns its URL and the list to which it adds each request."""
    requests: list[Message] = []

    class Proxy(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            body = self.rfile.read(int(self.headers.get("content-length", 0)))
            requests.append(Message(f"{self.command} {self.path}", dict(self.headers), body))
            response = send(self.command, target + self.path, body, dict(self.headers))
            self.send_response_only(int(response.start))
            for name, value in response.headers.items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(response.body)

        do_POST = do_GET

    server = test.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), Proxy))
    threading.Thread(target=server.serve_forever).start()
    test.addCleanup(server.shutdown)
    return f"http://127.0.0.1:{server.server_port}", requests


class Fake:
    def __init__(self, test: unittest.TestCase, provider: str) -> None:
        described = json.loads(run(test, AGORA.with_name("agora-fake-providers")))[provider]
        self.url: str = described["url"]
        self.keys: dict[str, str] = described["keys"]

    def pay(self, pay_no: str) -> tuple[dict[str, str], str]:
        """Pays a trade. Returns the headers and body of its callback."""
        callback = json.loads(send("POST", f"{self.url}/fake/pay/{pay_no}").body)
        return callback["headers"], callback["body"]


def start_node(test: unittest.TestCase, provider_url: str) -> tuple[str, str]:
    """Starts a node that calls one address for all providers. Returns its URL and shop key."""
    file = Path(test.enterContext(tempfile.TemporaryDirectory())) / "shop" / "n1.toml"
    with socket.create_server(("127.0.0.1", 0)) as one, socket.create_server(("127.0.0.1", 0)) as other:
        port, peer_port = (str(free.getsockname()[1]) for free in (one, other))
    plan = ["--nodes", "1", "--http-port", port, "--peer-port", peer_port, "--dir", str(file.parent)]
    subprocess.run([AGORA, "init", *plan], check=True, stdout=subprocess.DEVNULL)
    setting = r"(?m)^((wechat|alipay|stripe|paypal)_url) = .*"
    config, count = re.subn(setting, rf'\1 = "{provider_url}"', file.read_text())
    assert count == 4, "the node would call a real provider"
    file.write_text(config)
    node = test.enterContext(subprocess.Popen([AGORA, "start", "--config", file]))
    test.addCleanup(node.kill)
    url = f"http://127.0.0.1:{port}"
    until(lambda: send("GET", f"{url}/readyz").start == "200")
    return url, tomllib.loads(config)["keys"]["shop"]


class Shop:
    """A shop with one product, one customer and an account at one provider."""

    def __init__(self, test: unittest.TestCase, provider: str, provider_url: str, keys: dict[str, str]) -> None:
        self.provider = provider
        self.url, self.key = start_node(test, provider_url)
        account = self.call(
            "POST", "/payment-providers", provider=provider, name="Main", public_url=self.url, keys=keys
        )
        self.account_path, self.callback_url = f"/payment-providers/{account['id']}", account["callback_url"]
        self.call("POST", f"{self.account_path}/check")
        self.call("PATCH", "/config/checkout", payment_methods=[provider])
        self.sku = self.call("POST", "/skus", sku_code="TEA", name="Tea", price=PRICE)["id"]
        self.call("POST", "/stock/receive", lines=[{"sku_id": self.sku, "quantity": 100}], reason="delivery")
        self.customer = self.call("POST", "/accounts", name="Buyer", kind="customer")["id"]

    def call(self, method: str, path: str, **body: object) -> Any:
        headers = {
            "Authorization": f"Bearer {self.key}",
            "Content-Type": "application/json",
            "Idempotency-Key": str(uuid.uuid4()),
        }
        if method == "PATCH":
            headers["If-Match"] = "*"
        response = send(method, f"{self.url}/api/v2{path}", json.dumps(body).encode() if body else b"", headers)
        assert response.start in ("200", "201", "202"), response
        return json.loads(response.body)

    def wait_for(self, path: str, status: str) -> Any:
        until(lambda: self.call("GET", path)["status"] == status)
        return self.call("GET", path)

    def start_payment(self, scene: str, **order_fields: object) -> Any:
        items = [{"sku_id": self.sku, "quantity": 1}]
        order = self.call("POST", "/orders", user_id=self.customer, items=items, **order_fields)
        details = {"payer": {"openid": "oBUYER", "client_ip": "127.0.0.1"}, "return_url": f"{self.url}/?a=b+c&d=%26"}
        payment = self.call(
            "POST", "/payments", order_no=order["order_no"], provider=self.provider, scene=scene, **details
        )
        return self.wait_for(f"/payments/{payment['pay_no']}", "PENDING")

    def capture(self, pay_no: str, headers: dict[str, str], body: str) -> None:
        """Delivers a callback, which must capture the payment."""
        response = send("POST", self.callback_url, body.encode(), headers)
        assert response.start in ("200", "204"), response
        self.wait_for(f"/payments/{pay_no}", "CAPTURED")

    def refund(self, order_no: str, amount_minor: int) -> None:
        refund = self.call("POST", "/refunds", order_no=order_no, amount={**PRICE, "amount": amount_minor})
        self.wait_for(f"/refunds/{refund['id']}", "SUCCEEDED")
