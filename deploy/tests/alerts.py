#!/usr/bin/env python3
"""Causes faults in three nodes, and expects each alert from the built-in evaluator and from Prometheus.

    AGORA_NODE=target/debug/agora deploy/tests/alerts.py
    AGORA_NODE=target/debug/agora deploy/tests/alerts.py --healthy MINUTES     # only load, and no alert

With AGORA_LONG=1, an hour of load precedes the faults. Needs Debian's packages prometheus, prometheus-alertmanager and
faketime, and the ports 13100 to 13109. The disks that it fills are in memory, in a mount namespace of its own.
"""

import argparse
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import uuid
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from unittest.mock import patch

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "cluster-tests/backups"))

from nodes import PROCESSES, Node, agora, fetch, kill, start, wait
from prometheus import MONITORING, Prometheus

PORT = 13_100
RECEIVERS = f"http://127.0.0.1:{PORT + 8}"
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


def mount(folder: Path, mebibytes: int) -> Path:
    folder.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={mebibytes}m", "tmpfs", folder], check=True)
    PROCESSES.callback(subprocess.run, ["umount", folder], check=True)
    return folder


def fill(disk: Path, free_share: float) -> None:
    usage = shutil.disk_usage(disk)
    with (disk / "filler").open("ab") as file:
        os.posix_fallocate(file.fileno(), file.tell(), usage.free - int(usage.total * free_share))


class Shop:
    prometheus: Prometheus

    def __init__(self, folder: Path, minutes: float) -> None:
        mebibytes = 400 + int(40 * minutes)
        self.disk, self.logs = mount(folder / "disk", mebibytes), mount(folder / "logs", 16)
        self.store, self.clock = folder / "backups", folder / "clock"
        agora("init", "--dir", folder, "--http-port", PORT, "--peer-port", PORT + 4)
        self.nodes = [Node(file) for file in sorted(folder.glob("*.toml"))]
        self.first, _, self.last = self.nodes
        for node in self.nodes:
            node.configure("node", data_dir=str(self.disk / node.file.stem))
            node.configure("http", connections_max=CONNECTIONS_MAX)
            node.configure("storage", free_bytes_min=mebibytes * MIB // 12, free_bytes_warning=0)
            node.configure("backup", store="directory", dir=str(self.store), archive_interval_ms=2_000)
            node.configure("notifications", private_networks="allow")
        self.first.configure("log", dir=str(self.logs))
        start(*self.nodes)
        self.change("PATCH", "/settings", {"language": "en"})
        self.change("PATCH", "/config/checkout", {"payment_methods": ["mock"]})
        pagerduty = {"url": f"{RECEIVERS}/pagerduty", "level": "P4"}
        self.change("PUT", "/cluster/alert-routing", {"pagerduty": pagerduty, "routing_key": uuid.uuid4().hex})
        self.add_chat("chat")
        self.buyer = self.first.api("/accounts", {"name": "Buyer", "kind": "customer"})["id"]
        # The last digits of a price select the behaviour of the mock provider.
        self.good, self.declined, self.unrefundable = map(self.add_sku, [1_000, 1_001, 1_011])
        self.seen: list[str] = []

    def change(self, method: str, path: str, body: object = None) -> None:
        key = self.first.config["keys"]["admin" if "/cluster/" in path else "shop"]
        headers = {"Authorization": f"Bearer {key}", "Content_Type": "application/json", "If_Match": "*"}
        data = json.dumps(body).encode() if body else None
        reply = fetch(self.first.port, f"/api/v2{path}", data, method, Idempotency_Key=uuid.uuid4().hex, **headers)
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
        """Returns an order for it."""
        sku = self.first.api(
            "/skus", {"sku_code": f"T{price}", "name": "Tea", "price": {"amount": price, "currency": "CNY"}}
        )
        self.first.api(
            "/stock/receive", {"lines": [{"sku_id": sku["id"], "quantity": 1_000_000}], "reason": "delivery"}
        )
        return {"user_id": self.buyer, "items": [{"sku_id": sku["id"], "quantity": 1}]}

    def expect(self, since: float, *rules: str) -> None:
        for rule in rules:
            self.expect_one(since, rule)

    def expect_one(self, since: float, rule: str) -> None:
        paged_s = wait(f"{rule} at PagerDuty", lambda: paged(rule))[0] - since
        wait(f"{rule} in the chat", lambda: any(f"({rule})" in text for text in chat))
        firing = f'ALERTS{{alertname="{rule}",alertstate="firing"}}[10m]'
        series = wait(f"{rule} in Prometheus", lambda: self.prometheus.query(firing))
        level, fired_s = series[0]["metric"]["severity"], min(one["values"][0][0] for one in series) - since
        print(f"{level} {rule:22} received after {paged_s:4.1f} s, in Prometheus after {fired_s:4.1f} s", flush=True)
        assert min(paged_s, fired_s) > 0, f"{rule} came before its fault"
        assert level != "P1" or max(paged_s, fired_s) <= P1_SECONDS_MAX
        self.seen.append(rule)

    def expect_none(self) -> None:
        fired = [one["metric"] for one in self.prometheus.query('ALERTS{alertstate="firing"}[1d]')]
        assert not (events or chat or fired), (events, chat, fired)


def buy(node: Node, order: dict[str, Any]) -> str:
    number = node.api("/orders", order)["order_no"]
    node.api("/payments", {"order_no": number, "provider": "mock"})
    return str(number)


def healthy_load(shop: Shop, seconds: float) -> None:
    end, orders = time.monotonic() + seconds, 0
    while time.monotonic() < end:
        for node in shop.nodes:
            node.api(f"/orders/{buy(node, shop.good)}")
            orders += 1
        time.sleep(0.1)
    shop.expect_none()
    for node in shop.nodes:
        overview = node.api("/cluster/alerts")
        assert overview["data"] == overview["ended"] == [], overview
    print(f"{orders} orders with payments in {seconds:.0f} s raise no alert", flush=True)


def planned_work_is_quiet(shop: Shop) -> None:
    """The last node returns with a clock that can be changed."""
    shop.last.process.terminate()
    shop.last.process.wait()
    time.sleep(13)
    start(shop.last)
    shop.change("PUT", "/cluster/maintenance/disk", {"reason": "A new disk", "duration": "10m"})
    wait("the maintenance", lambda: len(shop.prometheus.query("agora_alerts_quiet == 1")) == 3)
    time.sleep(2)
    kill(shop.last)
    (alert,) = wait("the silent alert", lambda: shop.first.api("/cluster/alerts")["data"])
    assert (alert["rule"], alert["silenced"]) == ("NodeLost", True), alert
    time.sleep(4)
    shop.clock.write_text("+0\n")
    (library,) = Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1")
    flags = dict.fromkeys(["DONT_FAKE_MONOTONIC", "FAKETIME_CACHE_DURATION", "FAKETIME_DISABLE_SHM"], "1")
    with patch.dict(os.environ, flags, LD_PRELOAD=str(library), FAKETIME_TIMESTAMP_FILE=str(shop.clock)):
        start(shop.last)
    shop.change("DELETE", "/cluster/maintenance/disk")
    shop.expect_none()
    print("an orderly restart, and a kill during a maintenance, raise no alert", flush=True)


def many_faults_at_once(shop: Shop) -> None:
    first, since = shop.first, time.time()
    shop.add_chat("down")
    shop.add_chat("slow")
    shop.store.rename(shop.store.with_suffix(".lost"))
    shop.store.touch()
    fill(shop.logs, 0)
    fill(shop.disk, 0.18)
    first.api("/api-keys", {"name": "Unknown", "permissions": ["orders:read"]})
    for guess in range(25):
        body = json.dumps({"email": "owner@example.com", "password": f"wrong password {guess}"}).encode()
        assert fetch(first.port, "/api/v2/auth/login", body, Content_Type="application/json")[0] in (401, 429)
    number = buy(first, shop.unrefundable)
    wait("the payment", lambda: first.api(f"/orders/{number}")["status"] == "PAID")
    first.api("/refunds", {"order_no": number, "lines": [{"line_id": 1, "quantity": 1}], "reason": "broken"})
    with ExitStack() as connections:
        for _ in range(CONNECTIONS_MAX + 20):
            connections.enter_context(socket.create_connection(("127.0.0.1", shop.last.port)))
        time.sleep(0.5)
    (created,) = shop.prometheus.query('max(increase(agora_payments_total{result="created"}[5m]))')
    count = 12 + int(float(created["value"][1]) / 10)
    numbers = [first.api("/orders", shop.declined)["order_no"] for _ in range(count)]
    declined_since = time.time()
    for number in numbers:
        first.api("/payments", {"order_no": number, "provider": "mock"})
    shop.expect(declined_since, "PaymentFailures")
    shop.clock.write_text("+30\n")
    correct = first.file.read_text()
    first.file.write_text(f"{correct}\n[broken")
    first.process.send_signal(signal.SIGHUP)
    shop.expect(since, "ReloadFailed")
    first.file.write_text(correct)
    shop.expect(since, "AccessChanged", "AuthAnomaly", "RefundFailed", "ConnectionsExhausted", "DiskLow", "ClockOff")
    shop.clock.write_text("+0\n")
    buy(first, shop.good)

    full_since = time.time()
    fill(shop.disk, 0.06)
    wait("the disk guard", lambda: first.send("/api/v2/orders", shop.good)[0] == 507)
    for _ in range(500):
        first.send("/api/v2/orders", shop.good)
    shop.expect(full_since, "DiskFull", "WritesRefused")
    (shop.disk / "filler").unlink()
    shop.expect(full_since, "ErrorRateHigh", "OrderFailureRate")
    shop.expect(since, "LogFailing", "BackupFailed", "ReceiverFailing")
    wait("the end of an alert", lambda: paged("WritesRefused", "resolve"))


def nodes_are_lost(shop: Shop) -> None:
    """The first node has sent everything so far."""
    since = time.time()
    kill(shop.first)
    shop.expect(since, "NodeLost")
    since = time.time()
    shop.nodes[1].process.send_signal(signal.SIGSTOP)
    shop.expect(since, "NoQuorum")
    agora("alerts", "acknowledge", "NoQuorum", "--config", shop.last.file)
    wait("the acknowledgement", lambda: paged("NoQuorum", "acknowledge"))
    shop.nodes[1].process.send_signal(signal.SIGCONT)
    start(shop.first)
    wait("the end of both", lambda: paged("NoQuorum", "resolve") and paged("NodeLost", "resolve"))
    for rule in ["NodeLost", "NoQuorum", "WritesRefused", "PaymentFailures", "AccessChanged"]:
        assert len(paged(rule)) == 1 and len(paged(rule, "resolve")) <= 1, f"{rule} was sent twice"


def check_files(shop: Shop) -> None:
    subprocess.run(["promtool", "check", "config", shop.prometheus.file], check=True)
    subprocess.run(["promtool", "test", "rules", MONITORING / "alerts.test.yml"], check=True)
    subprocess.run(["amtool", "check-config", MONITORING / "alertmanager.yml"], check=True, capture_output=True)
    rules = [rule for group in shop.prometheus.api("rules")["groups"] for rule in group["rules"]]
    assert not [rule for rule in rules if rule["health"] == "err"]
    # Some metrics exist only while their feature is used, so those are searched for in the code.
    known = shop.first.send("/metrics")[1].decode()
    known += "".join(
        file.read_text() for file in (MONITORING.parents[1] / "api").glob("s*/**/*.rs") if "tests" not in str(file)
    )
    used = set(re.findall(r"\b(?:agora|process|http)_\w+", (MONITORING / "alerts.yml").read_text()))
    assert not (unknown := {name for name in used if not re.search(rf"\b{name}\b", known)}), unknown


def main(folder: Path, healthy_minutes: float | None) -> None:
    minutes = healthy_minutes or (60 if os.environ.get("AGORA_LONG") else 0.1)
    threading.Thread(target=ThreadingHTTPServer(("127.0.0.1", PORT + 8), Receivers).serve_forever, daemon=True).start()
    shop = Shop(folder, minutes)
    targets = [f"127.0.0.1:{node.port}" for node in shop.nodes]
    with Prometheus(folder, PORT + 9, targets, shop.first.config["keys"]["admin"]) as shop.prometheus:
        healthy_load(shop, 60 * minutes)
        check_files(shop)
        if not healthy_minutes:
            planned_work_is_quiet(shop)
            agora("alerts", "test", "--config", shop.first.file)
            assert paged("Test") and len(chat) == 1
            many_faults_at_once(shop)
            nodes_are_lost(shop)
            print(f"{len(shop.seen)} alerts were raised by both")


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--healthy", type=float, metavar="MINUTES")
    parser.add_argument("--unshared", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if not options.unshared:
        as_root = ["--map-root-user"] if os.geteuid() else []
        os.execvp("unshare", ["unshare", *as_root, "--mount", sys.executable, *sys.argv, "--unshared"])
    with tempfile.TemporaryDirectory(prefix="agora-alerts-") as scratch, PROCESSES:
        main(Path(scratch), options.healthy)
