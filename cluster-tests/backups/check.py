#!/usr/bin/env python3
"""Loses a whole cluster under load, and restores it from SeaweedFS and the key alone.

    AGORA_NODE=target/debug/agora AGORA_WEED=/path/to/weed cluster-tests/backups/check.py

`micromamba create -p DIR -c conda-forge seaweedfs` installs DIR/bin/weed. The check uses 50 ports from AGORA_PORT.
AGORA_LONG=1 archives at the default interval of a minute.
"""

import http.client
import json
import os
import pathlib
import random
import re
import secrets
import select
import shutil
import socket
import socketserver
import struct
import tempfile
import threading
import time
import zlib
from contextlib import suppress
from typing import Any

from nodes import PROCESSES, Node, agora, fetch, kill, spawn, start, wait

PORT = int(os.environ.get("AGORA_PORT", "11500"))
S3, FILER, RELAY, COPY = PORT, PORT + 2, PORT + 9, PORT + 40
INTERVAL_MS = 60_000 if os.environ.get("AGORA_LONG") else 1_000
KEY, SECRET = secrets.token_hex(32), secrets.token_hex(16)
OUTAGE = threading.Event()
HOSTS: set[bytes] = set()


class Relay(socketserver.BaseRequestHandler):
    """Stands before the store, and breaks its connections during an outage."""

    def handle(self) -> None:
        with suppress(OSError), socket.create_connection(("127.0.0.1", S3)) as store:
            while True:
                source = select.select([self.request, store], [], [])[0][0]
                if not (data := source.recv(1 << 16)) or OUTAGE.is_set():
                    return
                HOSTS.update(re.findall(rb"\r\nhost: ([a-z.]+)", data))
                (self.request if source is store else store).sendall(data)


def start_store(work: pathlib.Path) -> None:
    identity = {"name": "shop", "credentials": [{"accessKey": "shop", "secretKey": SECRET}]}
    (work / "s3.json").write_text(json.dumps({"identities": [{**identity, "actions": ["Read", "Write", "List"]}]}))
    options = ["-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.peers=none", f"-dir={work}"]
    options += ["-s3", f"-s3.config={work}/s3.json", "-s3.domainName=localhost", "-s3.port.iceberg=0"]
    options += ["-master.volumeSizeLimitMB=64", "-volume.max=30", "-volume.minFreeSpace=0"]
    for at, part in enumerate(["s3", "filer", "master", "volume"]):
        options += [f"-{part}.port={PORT + 2 * at}", f"-{part}.port.grpc={PORT + 2 * at + 1}"]
    spawn(work / "weed.log", os.environ.get("AGORA_WEED", "weed"), f"-logdir={work}", "server", *options)
    wait("a bucket", lambda: fetch(FILER, "/buckets/backups/note", b"x", "PUT")[0] == 201 and fetch(S3, "/"))
    socketserver.ThreadingTCPServer.allow_reuse_address = socketserver.ThreadingTCPServer.daemon_threads = True
    relay = socketserver.ThreadingTCPServer(("127.0.0.1", RELAY), Relay)
    threading.Thread(target=relay.serve_forever, daemon=True).start()


def install(folder: pathlib.Path, count: int, port: int, addressing: str) -> list[Node]:
    agora("init", "--dir", folder, "--nodes", count, "--http-port", port, "--peer-port", port + 5)
    nodes = [Node(file) for file in sorted(folder.glob("*.toml"))]
    for node in nodes:
        node.configure("backup", key=KEY, store="s3", bucket="backups", prefix="shop", key_id="shop", secret=SECRET)
        node.configure(
            "backup", endpoint=f"http://localhost:{RELAY}", addressing=addressing, archive_interval_ms=INTERVAL_MS
        )
    return nodes


def png() -> bytes:
    rows = b"".join(b"\0" + os.urandom(48) for _ in range(16))
    chunks = [b"IHDR" + struct.pack(">IIBBBBB", 16, 16, 8, 2, 0, 0, 0), b"IDAT" + zlib.compress(rows), b"IEND"]
    return b"\x89PNG\r\n\x1a\n" + b"".join(
        (len(one) - 4).to_bytes(4) + one + zlib.crc32(one).to_bytes(4) for one in chunks
    )


class Buyers(threading.Thread):
    """Orders and uploads on all nodes, and remembers what was acknowledged."""

    def __init__(self, nodes: list[Node]) -> None:
        super().__init__(daemon=True)
        self.nodes, self.is_buying = nodes, True
        self.orders: list[Any] = []
        self.pictures: list[Any] = []
        price = {"amount": 1, "currency": "CNY"}
        sku = wait(
            "a SKU", lambda: nodes[0].api("/skus", {"sku_code": secrets.token_hex(4), "name": "Tea", "price": price})
        )
        wait("stock", lambda: nodes[0].api("/stock/receive", {"lines": [{"sku_id": sku["id"], "quantity": 10**6}]}))
        account = wait("a buyer", lambda: nodes[0].api("/accounts", {"name": "Readable Name", "kind": "customer"}))
        self.order = {"user_id": account["id"], "items": [{"sku_id": sku["id"], "quantity": 1}]}
        guest = {"Idempotency_Key": secrets.token_hex(16), "Content_Type": "application/json"}
        self.cart = json.loads(fetch(nodes[0].port, "/api/v2/carts", b"{}", **guest)[1])
        self.start()

    def run(self) -> None:
        while self.is_buying:
            with suppress(OSError, http.client.HTTPException):
                self.orders.append({**random.choice(self.nodes).api("/orders", self.order), "at": time.time()})
                if len(self.orders) % 40 == 1:
                    picture = png()
                    self.pictures.append({**random.choice(self.nodes).api("/files", picture), "bytes": picture})
            time.sleep(0.02)

    def sell(self, count: int) -> None:
        total = len(self.orders) + count
        wait("orders", lambda: len(self.orders) >= total)

    def compare(self, node: Node, index: int) -> None:
        # A guest's token needs the keys of the lost cluster.
        path, token = f"/api/v2/carts/{self.cart['id']}", f"Bearer {self.cart['token']}"
        wait("the cart", lambda: fetch(node.port, path, Authorization=token)[0] == 200)
        for order in sorted(self.orders, key=lambda order: abs(order["log_index"] - index))[:100]:
            assert node.send(f"/api/v2/orders/{order['order_no']}")[0] == (200 if order["log_index"] <= index else 404)
        for picture in self.pictures:
            assert (fetch(node.port, f"/media/{picture['hash']}")[1] == picture["bytes"]) == (
                picture["log_index"] <= index
            )


def wait_archived(node: Node) -> None:
    index = node.api("/cluster/status")["applied_index"]
    wait("the archive", lambda: (node.api("/cluster/backup-status")["archived_index"] or 0) >= index)


def wait_failure(node: Node, words: str) -> None:
    wait(words, lambda: words in str(node.api("/cluster/backup-status")["failures"]))


def sell_and_lose_everything(work: pathlib.Path) -> Buyers:
    nodes = install(work / "old", 3, PORT + 10, "path")
    start(*nodes)
    wait_archived(nodes[0])
    buyers = Buyers(nodes)
    assert nodes[1].backup("schedule", "--keep-days", 45)["every_hours"] == 24
    nodes[1].backup("schedule", "--keep-days", 0, refusal="from 1 to 366")
    OUTAGE.set()
    wait_failure(nodes[0], "'archive'")
    buyers.sell(45)
    nodes[2].backup("status", refusal="need attention")
    OUTAGE.clear()
    leader = nodes[wait("a leader", lambda: nodes[0].api("/cluster/status")["leader"]) - 1]
    kill(leader)
    wait_archived(next(node for node in nodes if node is not leader))
    start(leader)
    print("the shop sells while the store fails, and another leader continues the archive")

    name = nodes[1].backup("create")["name"]
    assert all(node.backup("list")["data"][-1]["name"] == name for node in nodes)
    assert nodes[2].backup("drill")["pictures"] > 0
    metric = rb"(?m)^agora_backup\w*_success_timestamp_seconds [1-9]"
    wait("the metrics", lambda: len(re.findall(metric, nodes[0].send("/metrics")[1])) == 3)
    nodes[0].backup("download", name, "--output", work / "download")
    assert b"Readable Name" not in (work / "download").read_bytes()
    buyers.sell(45)
    time.sleep(INTERVAL_MS / 1000 * 1.2)
    kill(*nodes)
    buyers.is_buying = False
    buyers.join()
    shutil.rmtree(work / "old")
    return buyers


def refuse_bad_input(node: Node) -> None:
    def restore(refusal: str, to: str = "latest") -> None:
        node.backup("restore", "--to", to, "--yes", refusal=refusal)

    restore("before the oldest backup", "2020-01-01T00:00Z")
    restore("in the future", "2120-01-01T00:00Z")
    restore("with its zone", "2020-01-01 00:00")
    for name, right, refusal in [("key", KEY, "old_keys"), ("secret", SECRET, "denies access")]:
        node.configure("backup", **{name: secrets.token_hex(32)})
        restore(refusal)
        node.configure("backup", **{name: right})
    newest = node.backup("list", "--offline")["data"][-1]
    log = json.loads(
        fetch(FILER, f"/buckets/backups/shop/log/{newest['lineage']}/?limit=9999", Accept="application/json")[1]
    )
    segment = next(one["FullPath"] for one in log["Entries"] if int(one["FullPath"].split("-")[1]) > newest["index"])
    part = f"/buckets/backups/shop/rows/{newest['name']}/000000"
    for path, method, refusal in [(part, "PUT", "truncated or altered"), (segment, "DELETE", "has a gap")]:
        intact = fetch(FILER, path)[1]
        fetch(FILER, path, intact[:-1], method)
        restore(refusal)
        fetch(FILER, path, intact, "PUT")
    assert not list(node.file.parent.glob("data/*/log*"))
    print("wrong keys, a truncated backup, a gap and a time before the oldest backup are refused")


def restore_copies(work: pathlib.Path, node: Node, buyers: Buyers, end: int) -> None:
    folder = work / "copy"
    assert node.backup("restore", work / "download", "--into", folder)["pictures"] > 0
    for index in random.sample(range(buyers.orders[0]["log_index"], end), 20):
        shutil.rmtree(folder)
        plan = node.backup("restore", "--to", index, refusal="nothing was changed")
        assert plan["lost"]["orders"] >= sum(index < order["log_index"] <= end for order in buyers.orders)
        done = node.backup("restore", "--to", index, "--into", folder, "--http-port", COPY)
        assert (done["index"], done["missing_pictures"]) == (index, 0)
        assert agora("verify", "--config", folder / "copy.toml")["digest"] == plan["digest"]
        files = {file.read_bytes() for file in folder.glob("data/media/*/*")}
        assert all((picture["bytes"] in files) == (picture["log_index"] <= index) for picture in buyers.pictures)
    copy = Node(folder / "copy.toml")
    start(copy)
    buyers.compare(copy, index)
    assert copy.send("/api/v2/orders", buyers.order)[0] == 403 and copy.api("/reports/tasks")["is_copy"]
    kill(copy)
    print("20 random indexes have their recorded digests and all pictures; a copy is only read")


def restore_cluster(nodes: list[Node], buyers: Buyers, plan: Any) -> None:
    first = nodes[0].backup("restore", "--to", "latest", "--yes")
    assert (first["digest"], first["missing_pictures"]) == (plan["digest"], 0)
    for node in nodes[1:]:
        node.backup("restore", plan["backup"], "--to", plan["index"], "--restore-id", first["restore_id"])
    start(*nodes)
    buyers.compare(nodes[2], plan["index"])
    lost = [order["at"] for order in buyers.orders if order["log_index"] > plan["index"]] or [0]
    assert lost[-1] - lost[0] <= 60
    wait("an order", lambda: nodes[1].api("/orders", buyers.order))
    wait_archived(nodes[0])
    assert nodes[0].backup("schedule")["keep_days"] == 45 and nodes[0].backup("drill")["ok"]
    kill(*nodes)
    print(f"the restored cluster lacks {lost[-1] - lost[0]:.1f} s of orders, sells, and continues in the bucket")


def heal_gap(work: pathlib.Path) -> None:
    [node] = install(work / "other", 1, PORT + 30, "path")
    node.configure("raft", log_bytes_max=1 << 20, snapshot_log_bytes=1 << 16)
    start(node)
    wait_failure(node, "belongs to another cluster")
    node.backup("create", refusal="belongs to another cluster")
    kill(node)
    node.configure("backup", prefix="other")
    start(node)
    wait_archived(node)
    OUTAGE.set()
    index = node.api("/cluster/status")["applied_index"]

    def write() -> Any:
        code = secrets.token_hex(4)
        variant = {"code": code, "price": {"amount": 1, "currency": "CNY"}}
        return node.api("/products", {"title": code, "description": "茶" * 9_000, "variants": [variant]})

    wait("a purge", lambda: write() and write() and node.api("/cluster/status")["purged_index"] > index + 1)
    OUTAGE.clear()
    wait_archived(node)
    node.backup("restore", "--to", index + 1, refusal="has a gap")
    last = write()
    customer = node.api("/accounts", {"name": "Forgotten", "kind": "customer"})["id"]
    erasure = node.api(f"/customers/{customer}/erase", {})
    wait("the erasure", lambda: node.api(f"/erasures/{erasure['id']}")["status"] == "COMPLETED")
    node.process.terminate()
    node.process.wait()
    assert node.backup("restore", "--to", "latest", "--yes")["index"] > erasure["log_index"]
    plan = node.backup("restore", "--to", last["log_index"], refusal="nothing was changed")
    assert plan["lost"]["erased_customers"] == [customer]
    print("a second cluster is kept out; a long outage leaves a gap that heals; a stop loses nothing")


def main() -> None:
    with tempfile.TemporaryDirectory() as folder, PROCESSES:
        work = pathlib.Path(folder)
        try:
            start_store(work)
            buyers = sell_and_lose_everything(work)
            nodes = install(work / "new", 3, PORT + 20, "host")
            refuse_bad_input(nodes[0])
            plan = nodes[0].backup("restore", "--to", "latest", refusal="nothing was changed")
            restore_copies(work, nodes[0], buyers, plan["index"])
            restore_cluster(nodes, buyers, plan)
            heal_gap(work)
            assert sorted(HOSTS) == [b"backups.localhost", b"localhost"], HOSTS
        except Exception:
            for log in [work / "weed.log", *work.glob("*/*.log")]:
                print(log, log.read_text()[-1500:], sep="\n")
            raise


if __name__ == "__main__":
    main()
