#!/usr/bin/env python3
"""Measures a shop with 100,000 SKUs on three real nodes: imports, exports, search, a restart and memory (Linux).

cluster-tests/bench/catalogue.py target/release/agora [PRODUCTS [VARIANTS]]
"""

import csv
import json
import random
import subprocess
import sys
import tempfile
import time
import tomllib
import urllib.error
import urllib.parse
import urllib.request
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

PORT = 18281
WORDS = ["green", "tea", "cup", "龙井", "乌龙茶", "jasmine", "teapot", "glass", "紫砂壶", "white", "gift", "box"]
SYLLABLES = ["ba", "de", "fi", "go", "ku", "la", "me", "ni", "po", "ru"]
COLUMNS = ["Handle", "Title", "Body (HTML)", "Status", "Option1 Name", "Option1 Value"]
VARIANT_COLUMNS = ["Variant SKU", "Variant Price", "Variant Inventory Tracker", "Variant Inventory Qty"]
WAIT_S = 600


def rare_word(number: int) -> str:
    """Returns one of 50,000 invented words."""
    return "".join(SYLLABLES[int(digit)] for digit in str(number * 7_919 % 50_000))


def write_products(path: Path, products: int, variants: int) -> None:
    chance = random.Random(1)
    with path.open("w", newline="", encoding="utf-8") as file:
        rows = csv.writer(file)
        rows.writerow(COLUMNS + VARIANT_COLUMNS)
        for number in range(products):
            title = " ".join([*chance.sample(WORDS, 3), str(number)])
            text = " ".join(chance.choices(WORDS, k=20) + [rare_word(number * 41 + at) for at in range(40)])
            for size in range(variants):
                product = ["", "", "", ""] if size else [title, text, "active", "Size"]
                price = f"{chance.randrange(10, 100)}.90"
                rows.writerow([f"item-{number}", *product, size, f"SKU-{number}-{size}", price, "shopify", number % 50])


def query(number: int) -> str:
    """Returns searches of all kinds, including those that need a second try."""
    word = rare_word(number)
    loose = [f"{word}x", f"green {word} unknown", "乌龙茶紫砂壶", "boxes"]
    texts = ["tea", "green cup", "g", f"sku{number}0", word, *loose]
    return urllib.parse.quote(texts[number % len(texts)])


class Cluster:
    def __init__(self, agora: str, directory: Path) -> None:
        self.agora, self.directory = agora, directory
        ports = ["--http-port", str(PORT), "--peer-port", "17601"]
        subprocess.run([agora, "init", "--dir", directory, *ports], check=True, stdout=subprocess.DEVNULL)
        self.key = tomllib.loads((directory / "n1.toml").read_text())["keys"]["shop"]
        self.nodes: dict[int, subprocess.Popen[bytes]] = {}

    def start(self, node: int) -> None:
        command = [self.agora, "start", "--config", str(self.directory / f"n{node}.toml")]
        self.nodes[node] = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def stop(self, node: int) -> None:
        self.nodes[node].terminate()
        self.nodes[node].wait(WAIT_S)

    def send(self, path: str, body: object = None) -> float:
        """Sends a request to the first node, and returns its duration in milliseconds."""
        headers = {"Content-Type": "application/json", "Idempotency-Key": str(uuid.uuid4())}
        if path.startswith("/api/"):
            headers["Authorization"] = f"Bearer {self.key}"
        data = None if body is None else json.dumps(body).encode()
        began = time.monotonic()
        request = urllib.request.Request(f"http://127.0.0.1:{PORT}{path}", data, headers)
        with urllib.request.urlopen(request, timeout=WAIT_S) as response:
            response.read()
        return (time.monotonic() - began) * 1_000

    def wait_until_ready(self) -> None:
        for _ in range(WAIT_S * 20):
            try:
                self.send("/readyz")
            except urllib.error.URLError:
                time.sleep(0.05)
            else:
                return
        raise TimeoutError("the first node is not ready")

    def run(self, *arguments: str | Path) -> None:
        config = ["--config", str(self.directory / "n1.toml")]
        subprocess.run([self.agora, *arguments, *config], check=True, capture_output=True)

    def peak_mb(self) -> list[int]:
        statuses = [Path(f"/proc/{node.pid}/status").read_text() for node in self.nodes.values()]
        return [int(status.split("VmHWM:")[1].split()[0]) * 1_024 // 1_000_000 for status in statuses]

    @contextmanager
    def timed(self, name: str) -> Iterator[None]:
        began = time.monotonic()
        yield
        print(f"{name}: {time.monotonic() - began:.2f} s; peak memory of the nodes {self.peak_mb()} MB", flush=True)

    def search(self, path: str) -> None:
        times = sorted(self.send(path + query(number)) for number in range(450))
        print(f"{path}: p50 {times[225]:.0f} ms, p95 {times[427]:.0f} ms, longest {times[-1]:.0f} ms", flush=True)


def measure(cluster: Cluster, file: Path) -> None:
    cluster.wait_until_ready()
    cluster.send("/api/v2/setup", {"country": "DE", "currency": "EUR", "time_zone": "Europe/Berlin"})
    with cluster.timed("import"):
        cluster.run("import", file, "--yes", "--currency", "EUR")
    for name in ["products.csv", "products.xlsx", "stock.csv", "prices.csv"]:
        with cluster.timed(f"export of {name}"):
            cluster.run("export", name.split(".")[0], "--output", cluster.directory / name)
    with cluster.timed("second import"):
        cluster.run("import", file, "--yes", "--currency", "EUR", "--update-prices")
    promotion = {"code": "ALL10", "name": "10 % off", "type": "PERCENT", "off_bps": 1_000}
    cluster.send("/api/v2/promotions", promotion)
    with cluster.timed("first search by price after a new promotion"):
        cluster.send("/api/v2/search/products?sort=price")
    for path in ["/search?q=", "/api/v2/search/products?q=", "/api/v2/search/products?sort=price&available=1&q="]:
        cluster.search(path)
    print(f"peak memory of the nodes {cluster.peak_mb()} MB")
    cluster.stop(1)
    with cluster.timed("restart until ready"):
        cluster.start(1)
        cluster.wait_until_ready()
    with cluster.timed("first search of the storefront"):
        cluster.send("/search?q=jasmine")


def main() -> None:
    products, variants = [int(count) for count in sys.argv[2:]] + [25_000, 4][len(sys.argv) - 2 :]
    with tempfile.TemporaryDirectory() as name:
        file = Path(name, "shopify.csv")
        write_products(file, products, variants)
        cluster = Cluster(sys.argv[1], Path(name))
        try:
            for node in (1, 2, 3):
                cluster.start(node)
            measure(cluster, file)
        finally:
            for node in cluster.nodes:
                cluster.stop(node)


if __name__ == "__main__":
    main()
