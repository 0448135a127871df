"""A shop on three hosts, with Prometheus and the receivers of its alerts."""

import json
import os
import shutil
import threading
import time
import uuid
from contextlib import closing
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from hosts import ADDRESSES, BINARY, NETWORK, NODES, Host, run
from nodes import PROCESSES, Node, wait
from prometheus import Prometheus

RECEIVERS = f"http://{NETWORK}.1"
MIB = 1 << 20
CONNECTIONS_MAX = 200
P1_SECONDS_MAX = 15
# PagerDuty's events with their time, and the texts of the group chat.
events: list[tuple[float, dict[str, Any]]] = []
chat: list[str] = []


class Receivers(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path == "/pagerduty":
            events.append((time.time(), body))
        elif self.path == "/chat":
            chat.append(body["text"])
        elif self.path == "/slow":
            time.sleep(600)
        self.send_response({"/pagerduty": 202, "/chat": 200}.get(self.path, 503))
        self.end_headers()
        self.wfile.write(b"ok")

    def log_message(self, *_: object) -> None:
        pass


def paged(rule: str, action: str = "trigger") -> list[float]:
    return [at for at, one in events if one["dedup_key"].endswith(f"/{rule}") and one["event_action"] == action]


def mount(name: str, mebibytes: int) -> Path:
    run("mount", "--mkdir", "-t", "tmpfs", "-o", f"size={mebibytes}m", "tmpfs", name)
    return Path(name).resolve()


def fill(disk: Path, free_share: float) -> None:
    usage = shutil.disk_usage(disk)
    with (disk / "filler").open("ab") as file:
        os.posix_fallocate(file.fileno(), file.tell(), usage.free - int(usage.total * free_share))


class Member(Node):
    def __init__(self, number: int, disk: Path) -> None:
        super().__init__(Path(f"n{number}.toml").resolve())
        self.number, self.host, self.data = number, Host(NODES[number - 1]), disk / str(number)
        self.address = ADDRESSES[self.host.name]

    def start(self, environment: str = "") -> None:
        self.host.start(f"env {environment} {BINARY} start --config {self.file}")
        self.process = self.host.process

    def await_ready(self) -> None:
        wait(self.host.name, lambda: self.send("/readyz")[0] == 200)

    def command(self, words: str) -> str:
        return self.host.sh(f"{BINARY} {words} --config {self.file}")

    def send(self, path: str, body: object = None, method: str = "") -> tuple[int, bytes]:
        key = self.config["keys"]["admin" if "/cluster/" in path else "shop"]
        headers = {
            "Authorization": f"Bearer {key}",
            "Content-Type": "application/json",
            "Idempotency-Key": uuid.uuid4().hex,
        }
        data = None if body is None else json.dumps(body)
        if method:
            headers["If-Match"] = "*"
        with closing(HTTPConnection(self.address, self.port, timeout=60)) as connection:
            connection.request(method or ("POST" if data else "GET"), path, data, headers)
            response = connection.getresponse()
            return response.status, response.read()

    def buy(self, order: dict[str, Any]) -> str:
        number = self.api("/orders", order)["order_no"]
        self.api("/payments?wait=0s", {"order_no": number, "provider": "mock"})
        return str(number)


class Shop:
    """The first node is the leader, and sends the alerts."""

    def __init__(self, mebibytes: int) -> None:
        threading.Thread(target=ThreadingHTTPServer((f"{NETWORK}.1", 80), Receivers).serve_forever, daemon=True).start()
        self.disk, self.logs, self.store = mount("disk", mebibytes), mount("logs", 16), Path("backups").resolve()
        run(BINARY, "init", "--dir", ".", "--hosts", ",".join(NODES))
        self.nodes = self.first, self.second, self.last = [Member(number, self.disk) for number in (1, 2, 3)]
        self.first.configure("log", dir=str(self.logs))
        for node in self.nodes:
            node.configure("node", data_dir=str(node.data), profile="standard")
            node.configure("http", connections_max=CONNECTIONS_MAX, stop_delay_ms=0)
            node.configure("storage", free_bytes_min=mebibytes * MIB // 12, free_bytes_warning=0)
            node.configure("backup", store="directory", dir=str(self.store), archive_interval_ms=2_000)
            node.configure("notifications", private_networks="allow")
            node.start()
        for node in self.nodes:
            node.await_ready()
        self.first.command("cluster transfer --to 1")
        self.change("PATCH", "/settings", {"language": "en"})
        self.change("PATCH", "/config/checkout", {"payment_methods": ["mock"]})
        pagerduty = {"url": f"{RECEIVERS}/pagerduty", "level": "P4"}
        self.change("PUT", "/cluster/alert-routing", {"pagerduty": pagerduty, "routing_key": uuid.uuid4().hex})
        self.add_chat("chat")
        self.buyer = self.first.api("/accounts", {"name": "Buyer", "kind": "customer"})["id"]
        self.order = self.add_sku(1_000)
        targets = [f"{node.address}:{node.port}" for node in self.nodes]
        self.prometheus = PROCESSES.enter_context(
            Prometheus(Path.cwd(), 9090, targets, self.first.config["keys"]["admin"])
        )
        self.since = time.time()

    def change(self, method: str, path: str, body: object = None) -> None:
        reply = self.first.send(f"/api/v2{path}", body, method)
        assert reply[0] < 300, reply

    def add_chat(self, name: str) -> None:
        channel = {
            "service": "SLACK",
            "name": name,
            "scenes": ["ops.alert"],
            "settings": {"url": f"{RECEIVERS}/{name}"},
        }
        self.first.api("/notification-channels", channel)

    def add_sku(self, price: int) -> dict[str, Any]:
        """Returns an order for it. The last digits of the price select the behaviour of the mock provider."""
        sku = self.first.api(
            "/skus", {"sku_code": f"T{price}", "name": "Tea", "price": {"amount": price, "currency": "CNY"}}
        )
        self.first.api(
            "/stock/receive", {"lines": [{"sku_id": sku["id"], "quantity": 1_000_000}], "reason": "delivery"}
        )
        return {"user_id": self.buyer, "items": [{"sku_id": sku["id"], "quantity": 1}]}

    def expect(self, *rules: str) -> None:
        """Each must arrive after `since`, the time of the fault."""
        for rule in rules:
            self.expect_one(rule)

    def expect_one(self, rule: str) -> None:
        paged_s = wait(f"{rule} at PagerDuty", lambda: paged(rule))[0] - self.since
        wait(f"{rule} in the chat", lambda: any(f"({rule})" in text for text in chat))
        firing = f'ALERTS{{alertname="{rule}",alertstate="firing"}}[10m]'
        series = wait(f"{rule} in Prometheus", lambda: self.prometheus.query(firing))
        level, fired_s = series[0]["metric"]["severity"], min(one["values"][0][0] for one in series) - self.since
        print(f"  {level} {rule:22} received after {paged_s:4.1f} s, in Prometheus after {fired_s:4.1f} s")
        assert min(paged_s, fired_s) > 0, f"{rule} came before its fault"
        assert level != "P1" or max(paged_s, fired_s) <= P1_SECONDS_MAX

    def expect_none(self) -> None:
        fired = [one["metric"] for one in self.prometheus.query('ALERTS{alertstate="firing"}[1d]')]
        assert not (events or chat or fired), (events, chat, fired)
