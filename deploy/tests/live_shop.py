"""The owner and the buyers of a shop under its public name."""

import http.client
import json
import threading
import time
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from typing import Any

from hosts import ADDRESSES, ROOT, SHOP, Client, run, wait
from outside import MAILBOX, ROOTS, SMTP

OWNER = {"email": f"owner@{SHOP}", "password": "correct horse battery"}
PICTURE = ROOT / "api/docs/images/storefront.jpg"
PRICE = {"amount": 100, "currency": "CNY"}
SETUP = {
    "country": "CN",
    "currency": "CNY",
    "time_zone": "Asia/Shanghai",
    "name": "Teahouse",
    "shipping": {"name": "Post", "fee_minor": 0},
    "payment": {"method": "bank_transfer", "bank_details": "DE02120300000000202051"},
}
ADDRESS = {"name": "Ada", "phone": "13800138000", "line1": "Road 1", "city": "杭州", "region": "CN-ZJ", "country": "CN"}
ORDER_INTERVAL_S = 0.2


def client(key: str = "") -> Client:
    return Client(SHOP, key, str(ROOTS), 443)


def without_key(path: str, body: object) -> Any:
    response, reply = client().send(f"/api/v2{path}", body, Idempotency_Key=uuid.uuid4().hex)
    assert response.status < 300, (path, reply)
    return json.loads(reply)


def owner() -> Client:
    return client(without_key("/auth/login", OWNER)["access_token"])


def curl(host: str, *words: object) -> str:
    """Sends a request for the shop's name to this host, whatever the DNS has."""
    way = ["--noproxy", "*", "--connect-to", f"::{ADDRESSES[host]}:", "--cacert", ROOTS]
    return run("curl", "--silent", "--show-error", "--fail", "--max-time", 60, *way, *words)


def has_mail(recipient: str) -> bool:
    return f"To: {recipient}" in MAILBOX.read_text()


class LiveShop:
    def __init__(self, keys: dict[str, str]) -> None:
        """Sets the shop up, and opens it."""
        self.api = client(keys["shop"]).api
        self.admin = client(keys["admin"]).api
        # The ids of the acknowledged orders.
        self.orders: list[str] = []

        staff = owner()
        staff.api("/setup", SETUP)
        channel = {"service": "SMTP", "name": "Mail", "scenes": ["order.bank_details"], "settings": SMTP}
        staff.api("/notification-channels", channel)
        staff.api("/config/opening", {"mode": "OPEN"}, "PATCH", If_Match="*")

        variant = {"code": "SENCHA", "price": PRICE, "on_hand": 10**6}
        product = staff.api("/products", {"title": "Sencha", "status": "ACTIVE", "variants": [variant]})
        self.sku = product["variants"][0]["sku_id"]
        self.buyer = staff.api("/accounts", {"name": "Buyer", "kind": "customer"})["id"]

        self.picture = "/media/" + staff.api("/files", PICTURE.read_bytes(), Content_Type="image/jpeg")["hash"]
        self.picture_bytes = client().send(self.picture)[1]

    def order(self) -> Any:
        """Repeats an order under its key until it is acknowledged."""
        body = {"user_id": self.buyer, "items": [{"sku_id": self.sku, "quantity": 1}]}
        key = uuid.uuid4().hex

        def attempt() -> Any:
            with suppress(http.client.IncompleteRead):
                return self.api("/orders", body, Idempotency_Key=key)

        placed = wait("an order", attempt)
        self.orders.append(placed["id"])
        return placed

    def order_as_guest(self, email: str) -> None:
        cart = without_key("/carts", {})
        guest = client(cart["token"])
        guest.api(f"/carts/{cart['id']}/lines/{self.sku}", {"quantity": 1}, "PUT")

        checkout = {"email": email, "payment_provider": "bank_transfer", "address": ADDRESS, "expected_total": PRICE}
        checkout["shipping_method_id"] = self.api("/shipping-methods")["data"][0]["id"]
        self.orders.append(guest.api(f"/carts/{cart['id']}/checkout", checkout)["id"])

    @contextmanager
    def selling(self) -> Iterator[None]:
        done = threading.Event()

        def buy() -> None:
            while not done.wait(ORDER_INTERVAL_S):
                began = time.monotonic()
                self.order()
                if (waited_s := time.monotonic() - began) > 2:
                    print(f"  a buyer waited for {waited_s:.0f} s")

        with ThreadPoolExecutor() as pool:
            buyer = pool.submit(buy)
            try:
                yield
            finally:
                done.set()
        buyer.result()

    def check_orders(self) -> None:
        """Each acknowledged order exists, and no other holds stock."""
        assert self.api(f"/skus/{self.sku}/stock", Consistency="linearizable")["reserved"] == len(self.orders)
        with ThreadPoolExecutor(4) as pool:
            found = pool.map(lambda order: self.api(f"/orders/{order}")["id"], self.orders)
            assert len(set(found)) == len(self.orders)
        print(f"  all {len(self.orders)} acknowledged orders exist")

    def check_pages(self, host: str) -> None:
        page = curl(host, "--include", f"https://{SHOP}/")
        assert page.startswith("HTTP/2 200") and "Teahouse" in page, page
        assert f"location: https://{SHOP}/robots.txt" in curl(host, "--include", f"http://{SHOP}/robots.txt")

        curl(host, "--output", "picture", f"https://{SHOP}{self.picture}")
        with open("picture", "rb") as picture:
            assert picture.read() == self.picture_bytes
