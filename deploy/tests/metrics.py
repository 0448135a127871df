#!/usr/bin/env python3
"""Checks the metrics and `agora actors` on three nodes, of which one has a clock that is 5 s ahead.

    AGORA_NODE=target/debug/agora deploy/tests/metrics.py [FIRST_PORT]

Needs Debian's packages prometheus and faketime, and six free ports.
"""

import re
import shutil
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "cluster-tests/backups"))

from nodes import AGORA, PROCESSES, Node, agora, fetch, kill, spawn, start, wait

FIRST = int(sys.argv[1]) if len(sys.argv) > 1 else 11_100
RELEASED_NAMES = re.compile(r'agora_((raft|log|row|snapshots|peers?)_.*"_total" suffix|reconciliation_overdue_days .*)')


def figures(node: Node) -> dict[str, float]:
    lines = node.send("/metrics")[1].decode().splitlines()
    return {name: float(value) for name, value in (line.rsplit(" ", 1) for line in lines if line[0] != "#")}


def every_node_names_the_hot_sku(nodes: list[Node]) -> None:
    shop = nodes[0]
    buyer = wait("a leader", lambda: shop.api("/accounts", {"name": "Buyer", "kind": "customer"}))["id"]
    variant = {"code": "HOT", "price": {"amount": 100, "currency": "CNY"}, "on_hand": 30}
    product = shop.api("/products", {"title": "Tea", "status": "ACTIVE", "variants": [variant]})
    order = {"user_id": buyer, "items": [{"sku_id": product["variants"][0]["sku_id"], "quantity": 1}]}
    with ThreadPoolExecutor(8) as pool:
        orders = [pool.submit(shop.send, "/api/v2/orders", order) for _ in range(40)]
        orders[0].result()
        for node in nodes:
            access = ["--endpoints", f"127.0.0.1:{node.port}", "--admin-key", node.config["keys"]["admin"]]
            assert agora("actors", "top", "--kind", "sku", *access)["data"][0]["state"]["name"] == "HOT"
    shown = subprocess.check_output([AGORA, "actors", "inspect", "HOT", *access], text=True)
    assert "available: 0" in shown and "refused: out of stock" in shown, shown
    agora("actors", "inspect", "茶 / ?", *access, refusal="no SKU, order or account")


def main(folder: Path) -> None:
    agora("init", "--dir", folder, "--http-port", FIRST, "--peer-port", FIRST + 3)
    nodes = [Node(file) for file in sorted(folder.glob("n*.toml"))]
    started = time.time()
    start(*nodes)
    every_node_names_the_hot_sku(nodes)
    for node in nodes:
        page = node.send("/metrics")[1].decode()
        lint = subprocess.run(["promtool", "check", "metrics"], input=page, capture_output=True, text=True, check=False)
        assert not RELEASED_NAMES.sub("", lint.stderr).strip(), lint.stderr
    own, disk = figures(nodes[0]), shutil.disk_usage(folder)
    assert abs(own["process_start_time_seconds"] - started) < 10
    assert abs(own["agora_disk_size_bytes"] / (disk.used + disk.free) - 1) < 0.01
    assert 0 < own["process_cpu_seconds_total"] < (time.time() - started) * own["agora_cpu_limit_cores"]

    ahead = nodes[2]
    kill(ahead)
    # The program faketime would leave the node running when it is killed.
    library = subprocess.check_output(["faketime", "-m", "now", "printenv", "LD_PRELOAD"], text=True).strip()
    clock = [f"LD_PRELOAD={library}", "FAKETIME=+5s", "FAKETIME_DONT_FAKE_MONOTONIC=1"]
    spawn(folder / "ahead.log", "env", *clock, AGORA, "start", "--config", ahead.file)
    wait("the wrong clock", lambda: b"clock_off" in fetch(ahead.port, "/readyz")[1])
    wait("its skew", lambda: [round(figures(node)["agora_clock_skew_seconds"]) for node in nodes] == [0, 0, 5])
    wait("its difference", lambda: round(figures(ahead)["agora_log_clock_difference_seconds"]) == -5)
    print("the metrics and the actors are right")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="agora-metrics-") as name, PROCESSES:
        main(Path(name))
