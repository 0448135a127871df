#!/usr/bin/env python3
"""Measures the disk space of an order on one node.

    AGORA_NODE=target/release/agora deploy/tests/capacity.py 8000

Each order has a new customer, an address and two of 1,000 SKUs. It is paid through the mock provider, shipped in a
parcel, and received.
"""

import json
import random
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from secrets import token_hex

sys.path.append(str(Path(__file__).resolve().parents[2] / "cluster-tests/backups"))
from nodes import PROCESSES, Node, agora, fetch, start, wait

WARM_UP_ORDERS = 2000
# The log and the journals are bounded, and do not grow with the shop. The four lasting keyspaces come first.
PARTS = {"rows": "rows-*/keyspaces/[1-4]/**/*", "responses": "rows-*/keyspaces/[5-9]/**/*", "reports": "reports/**/*"}


def open_shop(node: Node) -> list[str]:
    """Returns the ids of its SKUs."""
    head = {"Authorization": f"Bearer {node.config['keys']['shop']}", "Content_Type": "application/json"}
    body = json.dumps({"payment_methods": ["mock"]}).encode()
    status, reply = fetch(
        node.port, "/api/v2/config/checkout", body, "PATCH", If_Match="*", Idempotency_Key="1", **head
    )
    assert status == 200, reply
    skus = []
    for at in range(1, 1001):
        variant = {"code": token_hex(5), "price": {"amount": 100 * at, "currency": "CNY"}, "on_hand": 10**6}
        product = node.api("/products", {"title": f"Tea {token_hex(12)}", "status": "ACTIVE", "variants": [variant]})
        skus.append(product["variants"][0]["sku_id"])
    return skus


def sell(node: Node, skus: list[str]) -> None:
    name, phone = token_hex(7), f"138{random.randrange(10**8):08}"
    buyer = node.api("/accounts", {"name": name, "kind": "customer"})["id"]
    address = {"name": name, "phone": phone, "line1": token_hex(15), "city": "杭州", "region": "CN-ZJ", "country": "CN"}
    items = [{"sku_id": sku, "quantity": 1} for sku in random.sample(skus, 2)]
    number = node.api("/orders", {"user_id": buyer, "items": items, "address": address})["order_no"]
    node.api("/payments", {"order_no": number, "provider": "mock"})
    wait("the payment", lambda: node.api(f"/orders/{number}")["status"] == "PAID")
    node.api("/shipments", {"order_no": number, "carrier": "Post", "tracking_no": token_hex(7)})
    node.api(f"/orders/{number}/confirm-receipt", {})


def main(orders: int) -> None:
    with tempfile.TemporaryDirectory() as folder, PROCESSES, ThreadPoolExecutor(48) as pool:
        agora("init", "--nodes=1", "--dir", folder, "--http-port=17300", "--peer-port=17305")
        node = Node(Path(folder, "n1.toml"))
        # Little stays in memory, so the files have nearly everything.
        node.configure("storage", memtable_bytes=1 << 20, report_file_rows=2000)
        start(node)
        skus = open_shop(node)
        sizes = []
        for count in [WARM_UP_ORDERS, orders]:
            list(pool.map(lambda _: sell(node, skus), range(count)))
            wait("the reports", lambda: not node.api("/reports/sales")["building"])
            # A start deletes the files that compactions have replaced.
            node.process.terminate()
            node.process.wait()
            start(node)
            data = Path(folder, "data/n1")
            sizes.append([sum(file.stat().st_size for file in data.glob(part)) for part in PARTS.values()])
        for part, before, after in zip(PARTS, *sizes, strict=True):
            print(f"{part}: {(after - before) // orders} bytes an order")


if __name__ == "__main__":
    main(int(sys.argv[1]))
