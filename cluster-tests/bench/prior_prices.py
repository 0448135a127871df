#!/usr/bin/env python3
"""Measures a sale that begins on 100,000 SKUs: the time until prior prices are shown, and the delay of orders.

cluster-tests/bench/prior_prices.py target/release/agora [PRODUCTS [VARIANTS]]
"""

import json
import random
import sys
import tempfile
import time
import urllib.request
import uuid
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any

from catalogue import PORT, WAIT_S, Cluster, write_products

ORDERS_PER_S = 100
QUIET_S = 30
# The nodes compact the imported rows for a while, which would flatter the comparison.
SETTLING_S = 45


def call(cluster: Cluster, path: str, body: object = None, method: str | None = None) -> Any:
    headers = {"Authorization": f"Bearer {cluster.key}", "Content-Type": "application/json"}
    if body is not None:
        headers["Idempotency-Key"] = str(uuid.uuid4())
    if method == "PUT":
        headers["If-Match"] = "*"
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"http://127.0.0.1:{PORT}/api/v2{path}", data, headers, method=method)
    with urllib.request.urlopen(request, timeout=WAIT_S) as response:
        return json.load(response)


def is_shown(cluster: Cluster, number: int) -> bool:
    """Returns whether a product has its prior prices. Fails if one is wrong."""
    variants = call(cluster, f"/storefront/products/item-{number}")["variants"]
    for variant in variants:
        if variant["regular_price"] and variant["regular_price"]["amount"] != 2 * variant["price"]["amount"]:
            raise ValueError(f"wrong prior price: {variant}")
    return all(variant.get("prior_price_days") for variant in variants)


def wait_until_shown(cluster: Cluster, products: int) -> None:
    for _ in range(WAIT_S * 4):
        if is_shown(cluster, random.randrange(products)):
            return
        time.sleep(0.25)
    raise TimeoutError("no prior price is shown")


def order_during(cluster: Cluster, order: object, name: str, work: Callable[[], None]) -> None:
    """Orders at a fixed rate, so that slow responses do not lower the load."""
    began = time.monotonic()
    with ThreadPoolExecutor(64) as pool:
        waiting = pool.submit(work)
        orders: list[Future[float]] = []
        while not orders or not waiting.done():
            orders.append(pool.submit(cluster.send, "/api/v2/orders", order))
            time.sleep(max(0, began + len(orders) / ORDERS_PER_S - time.monotonic()))
        waiting.result()

    times = sorted(one.result() for one in orders)
    delays = f"p50 {times[len(times) // 2]:.1f} ms, p99 {times[len(times) * 99 // 100]:.1f} ms"
    print(f"{name}: {time.monotonic() - began:.1f} s; {len(times)} orders, {delays}", flush=True)


def measure(cluster: Cluster, file: Path, products: int) -> None:
    cluster.wait_until_ready()
    call(cluster, "/config/consumer-rules", {"prior_price_days": 30}, "PUT")
    with cluster.timed("import"):
        cluster.run("import", file, "--yes", "--currency", "CNY")

    variant = {"code": "LOAD", "price": {"amount": 100, "currency": "CNY"}, "on_hand": 1_000_000}
    sku = call(cluster, "/products", {"title": "Load", "status": "ACTIVE", "variants": [variant]})["variants"][0]
    account = call(cluster, "/accounts", {"name": "Buyer", "kind": "customer"})
    order = {"user_id": account["id"], "items": [{"sku_id": sku["sku_id"], "quantity": 1}]}
    order_during(cluster, order, "warming up", lambda: time.sleep(SETTLING_S))
    order_during(cluster, order, "before the sale", lambda: time.sleep(QUIET_S))

    call(cluster, "/promotions", {"code": "HALF", "type": "PERCENT", "off_bps": 5_000})
    order_during(cluster, order, "until prior prices are shown", lambda: wait_until_shown(cluster, products))
    if not all(is_shown(cluster, number) for number in range(0, products, max(1, products // 200))):
        raise ValueError("a product has no prior price")
    order_during(cluster, order, "afterwards", lambda: time.sleep(QUIET_S))


def main() -> None:
    products, variants = [int(count) for count in sys.argv[2:]] + [25_000, 4][len(sys.argv) - 2 :]
    with tempfile.TemporaryDirectory() as name:
        file = Path(name, "shopify.csv")
        write_products(file, products, variants)
        cluster = Cluster(sys.argv[1], Path(name))
        try:
            for node in (1, 2, 3):
                cluster.start(node)
            measure(cluster, file, products)
        finally:
            for node in cluster.nodes:
                cluster.stop(node)


if __name__ == "__main__":
    main()
