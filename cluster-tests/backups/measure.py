#!/usr/bin/env python3
"""Measures what a backup costs the orders and its node, and how long its restore takes.

    agora bench fill --dir DIR
    AGORA_NODE=target/release/agora cluster-tests/backups/measure.py DIR [ORDERS_PER_SECOND] [SECONDS]

It adds orders to the shop in DIR, and needs room there for a backup and a fourth node.
"""

import pathlib
import secrets
import statistics
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

from nodes import PROCESSES, Node, agora, kill, start


def peak_mb(node: Node) -> int:
    """Returns the node's highest memory since the last call."""
    process = pathlib.Path(f"/proc/{node.process.pid}")
    status = (process / "status").read_text()
    (process / "clear_refs").write_text("5")
    return int(status.split("VmHWM:")[1].split()[0]) * 1024 // 10**6


def load(nodes: list[Node], rate: str, seconds: str) -> tuple[float, int]:
    """Returns the p99 of orders in ms, and the highest memory of a node in MB."""
    report = agora("bench", "orders", "--config", nodes[0].file, "--rate", rate, "--seconds", seconds)
    peaks = [peak_mb(node) for node in nodes]
    print(f"p99 {report['p99_ms']:.1f} ms, nodes {peaks} MB", flush=True)
    return report["p99_ms"], max(peaks)


def main(folder: str, rate: str = "1000", seconds: str = "20") -> None:
    nodes = [Node(file) for file in sorted(pathlib.Path(folder).glob("n?.toml"))]
    with (
        tempfile.TemporaryDirectory(dir=pathlib.Path(folder).resolve()) as work,
        PROCESSES,
        ThreadPoolExecutor() as pool,
    ):
        key = secrets.token_hex(32)
        for node in nodes:
            PROCESSES.callback(node.file.write_text, node.file.read_text())
            node.configure("backup", key=key, store="directory", dir=f"{work}/store")
            # Expiries would double the writes in the middle of the backup.
            node.configure("shop", order_ttl_ms=86_400_000)
        # A file in the place of the store keeps the first backup from starting.
        pathlib.Path(work, "store").touch()
        start(*nodes)
        leader = nodes[nodes[0].api("/cluster/status")["leader"] - 1]
        before = [load(nodes, rate, seconds) for _ in range(13)][1:]
        pathlib.Path(work, "store").unlink()

        def first_backup() -> float:
            begun = time.monotonic()
            while not (status := leader.api("/cluster/backup-status"))["last_backup_at"]:
                assert all(one["work"] != "backup" for one in status["failures"]), status
                time.sleep(1)
            return time.monotonic() - begun

        duration, during = pool.submit(first_backup), []
        while not duration.done():
            during.append(load(nodes, rate, seconds))
        backup_seconds, backup = duration.result(), leader.backup("list")["data"][-1]
        kill(*nodes)
        for name, runs in [("without a backup", before), ("during the backup", during)]:
            each, peaks = zip(*runs, strict=True)
            print(f"{name}: p99 {statistics.median(each):.1f} ms, at most {max(each):.1f}; {max(peaks)} MB")
        print(f"backup of {backup['bytes'] / 1e9:.2f} GB in {backup_seconds:.0f} s", flush=True)
        begun = time.monotonic()
        leader.backup("restore", "--to", "latest", "--into", f"{work}/copy")
        print(f"restored with its archive in {time.monotonic() - begun:.0f} s")


if __name__ == "__main__":
    main(*sys.argv[1:])
