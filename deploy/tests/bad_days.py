#!/usr/bin/env python3
"""Attacks shops of one node, and follows the advice that they print.

    AGORA_NODE=target/debug/agora deploy/tests/bad_days.py [--faults 20] [--seed 1] [--port 15200]

After each fault, the shop must have all acknowledged orders, or have named the time after which it lacks some.
The data is on an ext4 file system of its own. Needs root, and Debian's packages faketime and e2fsprogs.
"""

import argparse
import ctypes
import fcntl
import json
import os
import random
import re
import shlex
import signal
import struct
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from datetime import datetime, timedelta
from http.client import HTTPException
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "cluster-tests/backups"))
import nodes
from nodes import Node, fetch, wait

AGORA = str(Path(nodes.AGORA).resolve())
FAKETIME = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
CLONE_NEWNS = 0x2_0000
EXT4_IOC_SHUTDOWN = 0x8004587D
NO_LOG_FLUSH = 2
DISK_BYTES = 512 << 20
FAULTS_PER_SHOP = 10
# Enough large products to fill the log and the memtable.
BALLAST_PRODUCTS = 40
# An operator gives up after this many commands.
COMMANDS_MAX = 8
# Small files, so that the log is purged and the rows have tables.
SMALL_FILES = """
[raft]
log_bytes_max = 1048576
snapshot_log_bytes = 65536
[storage]
memtable_bytes = 1048576
free_bytes_min = 33554432
"""


def system(*words: object) -> None:
    subprocess.run([str(word) for word in words], check=True, capture_output=True)


class LoneShop:
    process: subprocess.Popen[bytes]

    def __init__(self, folder: Path, port: int, dice: random.Random) -> None:
        self.folder = folder
        self.port = port
        self.dice = dice
        self.data = folder / "shop/data"
        self.file = folder / "shop/shop.toml"
        self.place = ["--dir", "shop", "--http-port", str(port)]
        # The time of each acknowledged order, by its id.
        self.orders: dict[str, datetime] = {}
        # The output since the last fault.
        self.printed = ""

    def found(self) -> None:
        self.data.mkdir(parents=True)
        self.set_clock("+0")
        system("truncate", "--size", DISK_BYTES, self.folder / "disk")
        system("mkfs.ext4", "-m", 0, self.folder / "disk")
        self.mount()

        self.launch(["run", *self.place, "--set", "shop.order_ttl_ms=86400000"])
        assert self.comes_up(), self.printed
        self.stop(signal.SIGTERM)
        with self.file.open("a") as file:
            file.write(SMALL_FILES)
        self.bring_back()

        self.node = Node(self.file)
        price = {"amount": 100, "currency": "CNY"}
        self.sku = self.node.api("/skus", {"sku_code": "TEA", "name": "Tea", "price": price})["id"]
        self.node.api("/stock/receive", {"lines": [{"sku_id": self.sku, "quantity": 10**6}]})
        self.buyer = self.node.api("/accounts", {"name": "Buyer", "kind": "customer"})["id"]
        for number in range(BALLAST_PRODUCTS):
            variants = [{"code": f"CUP-{number}", "price": price}]
            noise = "".join(chr(self.dice.randrange(0x4E00, 0x9FA0)) for _ in range(10_000))
            self.node.api("/products", {"title": "Cup", "description": noise, "variants": variants})
        self.sell(30)
        self.node.backup("recovery-file", "--output", self.folder / "recovery")
        self.node.backup("create")

    def close(self) -> None:
        with suppress(AttributeError):
            self.stop(signal.SIGKILL)
        if self.data.is_mount():
            system("umount", self.data)

    def mount(self) -> None:
        system("mount", "-o", "loop", self.folder / "disk", self.data)

    def set_clock(self, offset: str) -> None:
        (self.folder / "clock.new").write_text(offset)
        (self.folder / "clock.new").replace(self.folder / "clock")

    def launch(self, words: list[str]) -> None:
        clock = {
            "LD_PRELOAD": str(FAKETIME),
            "FAKETIME_TIMESTAMP_FILE": str(self.folder / "clock"),
            "FAKETIME_CACHE_DURATION": "1",
            "FAKETIME_DISABLE_SHM": "1",
            "DONT_FAKE_MONOTONIC": "1",
        }
        with (self.folder / "output").open("wb") as output:
            variables = os.environ | clock
            self.process = subprocess.Popen(
                [AGORA, *words], cwd=self.folder, env=variables, stdout=output, stderr=output
            )

    def output(self) -> str:
        return (self.folder / "output").read_text(errors="replace")

    def comes_up(self) -> bool:
        """Waits until the command has ended, or its node is ready."""
        wait("the node", lambda: self.process.poll() is not None or fetch(self.port, "/readyz")[0] == 200)
        self.printed += self.output()
        return self.process.poll() is None

    def stop(self, how: signal.Signals) -> None:
        self.process.send_signal(how)
        self.process.wait()

    def advice(self, last: list[str]) -> list[str]:
        """Returns the command that the last one has advised."""
        if self.process.returncode == 0:
            return ["run", *self.place]

        error = self.output().rpartition("agora: ")[2]
        if "--yes" in error:
            return [*last, "--yes"]

        command = re.search("`agora ([^`]+)`", error)
        assert command, f"no advice: {error}"
        words = shlex.split(command[1].replace("FILE", "recovery"))
        return words + self.place if words[0] == "restore" else words

    def bring_back(self) -> None:
        words = ["run", *self.place]
        for _ in range(COMMANDS_MAX):
            self.launch(words)
            if self.comes_up():
                return
            words = self.advice(words)
        raise AssertionError("the advice leads nowhere")

    def order(self, ahead_s: int = 0) -> None:
        placed = self.node.api("/orders", {"user_id": self.buyer, "items": [{"sku_id": self.sku, "quantity": 1}]})
        self.orders[placed["id"]] = datetime.fromisoformat(placed["created_at"]) - timedelta(seconds=ahead_s)
        assert abs(self.orders[placed["id"]].timestamp() - time.time()) < 60, placed["created_at"]

    def sell(self, count: int) -> None:
        goal = len(self.orders) + count

        def has_sold() -> bool:
            while len(self.orders) < goal:
                self.order()
            return True

        wait("orders", has_sold)

    def stored(self) -> dict[str, str] | None:
        """Returns the status of each order, or nothing while the node repairs itself."""
        found: dict[str, str] = {}
        cursor = ""
        with suppress(OSError, HTTPException):
            while True:
                status, reply = self.node.send(f"/api/v2/orders?limit=100{cursor}")
                if status != 200:
                    return None
                page = json.loads(reply)
                found |= {order["id"]: order["status"] for order in page["data"]}
                if not page.get("next_cursor"):
                    return found
                cursor = f"&cursor={page['next_cursor']}"
        return None

    def succeeds(self, *words: str) -> bool:
        done = subprocess.run([AGORA, *words, "--config", self.file], capture_output=True, text=True, check=False)
        self.printed += done.stdout + done.stderr
        return done.returncode == 0

    def judge(self) -> str:
        def is_readable() -> bool:
            if self.process.poll() is not None:
                self.printed += self.output()
                self.bring_back()
            # A backup reads every row, so it finds damage that no request has met yet.
            return self.succeeds("backup", "create")

        wait("a backup", is_readable)
        stored = wait("the orders", self.stored)
        assert set(stored.values()) == {"CREATED"}, Counter(stored.values())

        lost = {order: at for order, at in self.orders.items() if order not in stored}
        if not lost:
            return "whole"

        named = re.findall(r"the shop as of (\S+Z)", self.printed)
        assert named, f"{len(lost)} orders are lost silently"
        assert min(lost.values()) >= datetime.fromisoformat(named[-1]), f"orders from before {named[-1]} are lost"
        self.orders = {order: at for order, at in self.orders.items() if order in stored}
        return "names its loss"

    def stop_somehow(self) -> str:
        how = self.dice.choice([signal.SIGTERM, signal.SIGKILL])
        self.stop(how)
        return how.name

    def some_file(self, size_min: int) -> Path:
        """Each kind of file is equally likely, however many there are of it."""
        kinds: dict[str, list[Path]] = {}
        for file in sorted(self.data.rglob("*")):
            name = str(file.relative_to(self.data))
            if file.is_file() and file.stat().st_size >= size_min and "replaced-" not in name:
                kinds.setdefault(re.sub(r"[0-9a-f]{8,}|\d+", "N", name), []).append(file)
        return self.dice.choice(self.dice.choice(list(kinds.values())))


def flipped_bit(shop: LoneShop) -> str:
    stop = shop.stop_somehow()
    file = shop.some_file(1)
    with file.open("r+b") as opened:
        content = opened.read()
        # Files are allocated in advance, and a bit in their free pages would prove nothing.
        pages = [at for at in range(0, len(content), 256) if any(content[at : at + 256])] or [0]
        page = shop.dice.choice(pages)
        at = shop.dice.randrange(page, min(page + 256, len(content)))
        opened.seek(at)
        opened.write(bytes([content[at] ^ 1 << shop.dice.randrange(8)]))
    return f"{stop}, byte {at} of {file.relative_to(shop.data)}"


def missing_file(shop: LoneShop) -> str:
    stop = shop.stop_somehow()
    file = shop.some_file(0)
    file.unlink()
    return f"{stop}, {file.relative_to(shop.data)}"


def missing_configuration(shop: LoneShop) -> str:
    stop = shop.stop_somehow()
    shop.file.unlink()
    return stop


def power_loss(shop: LoneShop) -> str:
    shop.process.send_signal(signal.SIGSTOP)
    root = os.open(shop.data, os.O_RDONLY)
    fcntl.ioctl(root, EXT4_IOC_SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
    os.close(root)
    shop.stop(signal.SIGKILL)
    system("umount", shop.data)
    shop.mount()
    return ""


def full_disk(shop: LoneShop) -> str:
    filler = shop.data / "filler"
    subprocess.run(["fallocate", "--length", str(DISK_BYTES), filler], capture_output=True, check=False)
    for _ in range(20):
        with suppress(OSError, HTTPException, AssertionError):
            shop.order()
        time.sleep(0.1)

    filler.unlink()
    began = time.monotonic()
    shop.sell(1)
    assert time.monotonic() - began < 60, "it has not returned within a minute"
    return ""


def wrong_clock(shop: LoneShop) -> str:
    offset = shop.dice.choice(["+2h", "-2h", "+40d", "-40d"])
    shop.set_clock(offset)
    for _ in range(5):
        time.sleep(1)
        shop.sell(1)
    shop.set_clock("+0")
    return f"{offset}, {shop.stop_somehow()}"


def confirmed_wrong_clock(shop: LoneShop) -> str:
    def advises(command: str) -> bool:
        shop.printed = ""
        return shop.succeeds("cluster", "time") and f"`agora cluster time {command}`" in shop.printed

    shop.set_clock("+2h")
    wait("the doubt", lambda: advises("confirm"))
    assert shop.succeeds("cluster", "time", "confirm")
    shop.order(ahead_s=7_200)
    stop = shop.stop_somehow()
    shop.set_clock("+0")
    shop.bring_back()

    wait("the advice to return", lambda: advises("return"))
    assert not shop.succeeds("cluster", "time", "return") and "--yes" in shop.printed
    assert shop.succeeds("cluster", "time", "return", "--yes")
    shop.sell(1)
    return stop


FAULTS: dict[Callable[[LoneShop], str], int] = {
    flipped_bit: 9,
    missing_file: 6,
    missing_configuration: 1,
    power_loss: 2,
    full_disk: 1,
    wrong_clock: 1,
    confirmed_wrong_clock: 1,
}


def attack(shop: LoneShop, faults: int, outcomes: Counter[str]) -> None:
    shop.found()
    for fault in shop.dice.choices(list(FAULTS), list(FAULTS.values()), k=faults):
        shop.sell(shop.dice.randint(1, 30))
        shop.printed = ""
        print(f"{fault.__name__.replace('_', ' ')} {fault(shop)}".strip(), end=": ", flush=True)

        if shop.process.poll() is not None:
            shop.bring_back()
        outcome = shop.judge()
        print(outcome)
        outcomes[outcome] += 1


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--faults", type=int, default=20)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--port", type=int, default=15200)
    args = parser.parse_args()

    # A copy of the mount in another namespace would keep a disk that has lost its power from returning.
    assert ctypes.CDLL(None).unshare(CLONE_NEWNS) == 0, "this test needs root"
    system("mount", "--make-rprivate", "/")
    # Otherwise a timeout would leave the disk mounted.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    outcomes: Counter[str] = Counter()
    for seed, done in enumerate(range(0, args.faults, FAULTS_PER_SHOP), args.seed):
        with tempfile.TemporaryDirectory(prefix="agora-bad-days-") as folder:
            shop = LoneShop(Path(folder), args.port, random.Random(seed))
            try:
                attack(shop, min(FAULTS_PER_SHOP, args.faults - done), outcomes)
            except (AssertionError, OSError, HTTPException) as failure:
                print(f"FAILED with --seed {seed}: {failure}\n{shop.printed[-1500:]}")
                print(f"the last command:\n{shop.output()[-1500:]}")
                outcomes["failed"] += 1
            finally:
                shop.close()

    print(dict(outcomes))
    sys.exit(outcomes["failed"] > 0)


if __name__ == "__main__":
    main()
