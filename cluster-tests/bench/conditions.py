#!/usr/bin/env python3
"""Measures on three real nodes what 20 conditions and 5 fields add to a checkout, and a trial on past orders (Linux).

cluster-tests/bench/conditions.py target/release/agora [orders]
"""

import http.client
import json
import statistics
import sys
import tempfile
import time
import uuid
from pathlib import Path
from typing import Any

from catalogue import PORT, WAIT_S, Cluster

ROUNDS = 7
CHECKOUTS = 150
ADDRESS = {"name": "Ada", "country": "DE", "city": "Berlin", "line1": "Weg 1", "postal_code": "10115"}
# None is true, so both kinds of checkout have the same bill, and each condition reads all lines.
CONDITIONS = [
    "cart.subtotal_minor < 100",
    "'knife' in line.product.tags and address.country == 'GB'",
    "line.product.fields.blade > 7",
    "'blocked' in customer.tags",
    "customer.is_new and cart.quantity > 50",
]
FIELDS = {"blade": "product", "width": "product", "size": "line", "floor": "order", "door": "order"}


class Shop:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.connection = http.client.HTTPConnection("127.0.0.1", PORT, timeout=WAIT_S)
        for key, on in FIELDS.items():
            access = "PUBLIC" if on == "product" else "BUYER"
            self.call("POST", "/fields", {"on": on, "key": key, "type": "integer", "label": key, "access": access})
        self.skus = [self.sku(number) for number in range(10)]

    def call(self, method: str, path: str, body: object) -> Any:
        headers = {"Authorization": f"Bearer {self.cluster.key}", "Content-Type": "application/json"}
        headers |= {"Idempotency-Key": str(uuid.uuid4())} | ({"If-Match": "*"} if method == "PATCH" else {})
        self.connection.request(method, f"/api/v2{path}", json.dumps(body), headers)
        response = self.connection.getresponse()
        result = json.load(response)
        assert response.status < 300, result
        return result

    def sku(self, number: int) -> Any:
        variant = {"code": f"S{number}", "price": {"amount": 1_000, "currency": "CNY"}, "on_hand": 1_000_000}
        product = {"title": "Tea", "status": "ACTIVE", "tags": ["tea", "green"], "fields": {"blade": 5, "width": 2}}
        return self.call("POST", "/products", product | {"variants": [variant]})["variants"][0]["sku_id"]

    def processor_ns(self) -> int:
        threads = (one for node in self.cluster.nodes.values() for one in Path(f"/proc/{node.pid}/task").iterdir())
        return sum(int((thread / "schedstat").read_text().split()[0]) for thread in threads)

    def cart(self, has_fields: bool) -> str:
        path = f"/carts/{self.call('POST', '/carts', {})['id']}"
        for sku in self.skus:
            values = {"fields": {"size": 3}} if has_fields else {}
            self.call("POST", f"{path}/lines", {"sku_id": sku, "quantity": 1} | values)
        return path

    def checkout_us(self, has_fields: bool) -> float:
        """Returns the processor time of all nodes for the checkout of a filled cart."""
        carts = [self.cart(has_fields) for _ in range(CHECKOUTS)]
        values = {"fields": {"floor": 2, "door": 7}} if has_fields else {}
        time.sleep(1)

        before = self.processor_ns()
        for path in carts:
            buyer = {"email": f"{uuid.uuid4()}@example.com", "address": ADDRESS, "payment_provider": "mock"}
            self.call("POST", f"{path}/checkout", buyer | values)
        return (self.processor_ns() - before) / CHECKOUTS / 1_000


def measure_checkouts(shop: Shop) -> None:
    shop.call("PATCH", "/config/checkout", {"payment_methods": ["balance", "mock"]})
    paths = []
    for number, condition in enumerate(CONDITIONS * 2):
        rule = {"reject_if": condition, "message": "No.", "applies_to": "ALL"}
        promotion = {"code": f"P{number}", "type": "PERCENT", "off_bps": 100, "condition": condition}
        for path, body in (("/checkout-rules", rule), ("/promotions", promotion)):
            paths.append(f"{path}/{shop.call('POST', path, body)['id']}")

    ratios = []
    for _ in range(ROUNDS):
        times = []
        for status in ("ACTIVE", "PAUSED"):
            for path in paths:
                shop.call("PATCH", path, {"status": status})
            times.append(shop.checkout_us(has_fields=status == "ACTIVE"))
        print(f"checkout: {times[0]:.0f} µs with conditions and fields, {times[1]:.0f} µs without", flush=True)
        ratios.append(times[0] / times[1])
    print(f"median: {statistics.median(ratios) - 1:+.1%}")


def measure_trials(shop: Shop, orders: int) -> None:
    buyers = [shop.call("POST", "/accounts", {"name": "Ada", "kind": "customer"})["id"] for _ in range(orders // 20)]
    order = {"items": [{"sku_id": sku, "quantity": 1} for sku in shop.skus[:3]], "address": ADDRESS}
    for start in range(0, orders, 100):
        batch = [order | {"user_id": buyers[(start + row) % len(buyers)]} for row in range(100)]
        shop.call("POST", "/orders/batch", {"orders": batch})

    for condition in CONDITIONS:
        began = time.monotonic()
        request = {"place": "CHECKOUT_RULE", "condition": condition}
        pages = [shop.call("POST", "/conditions/try", request)]
        while cursor := pages[-1]["next_cursor"]:
            pages.append(shop.call("POST", "/conditions/try", request | {"cursor": cursor}))
        tried = sum(page["tried"] for page in pages)
        assert tried == orders + 2 * ROUNDS * CHECKOUTS, tried
        print(f"{condition}: {tried} orders in {time.monotonic() - began:.1f} s", flush=True)


def main() -> None:
    with tempfile.TemporaryDirectory() as name:
        cluster = Cluster(sys.argv[1], Path(name))
        try:
            for node in (1, 2, 3):
                cluster.start(node)
            cluster.wait_until_ready()
            shop = Shop(cluster)
            measure_checkouts(shop)
            measure_trials(shop, int(sys.argv[2]) if len(sys.argv) > 2 else 100_000)
        finally:
            for node in cluster.nodes:
                cluster.stop(node)


if __name__ == "__main__":
    main()
