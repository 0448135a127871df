"""The shop's requests fit the types that PayPal generates from its OpenAPI files, in the library paypal-server-sdk.

The library has no annotations, so the types are read from its docstrings and its source.
"""

import inspect
import json
import re
import unittest
from importlib import import_module
from typing import Any
from urllib.parse import parse_qsl

from paypalserversdk import models
from paypalserversdk.controllers.o_auth_authorization_controller import OAuthAuthorizationController
from paypalserversdk.controllers.orders_controller import OrdersController
from paypalserversdk.controllers.payments_controller import PaymentsController
from paypalserversdk.controllers.transaction_search_controller import TransactionSearchController

from servers import Fake, Message, Shop, record, send, until

CALLS = {
    "POST /v1/oauth2/token": OAuthAuthorizationController.request_token,
    "POST /v2/checkout/orders": OrdersController.create_order,
    "GET /v2/checkout/orders/ID": OrdersController.get_order,
    "POST /v2/checkout/orders/ID/capture": OrdersController.capture_order,
    "GET /v2/payments/captures/ID": PaymentsController.get_captured_payment,
    "POST /v2/payments/captures/ID/refund": PaymentsController.refund_captured_payment,
    "GET /v1/reporting/transactions": TransactionSearchController.search_transactions,
}
UNTYPED = "GET /v1/customer/disputes"
MODULES = {name.replace("_", ""): f"{models.__name__}.{name}" for name in models.__all__}
PRIMITIVES = {"str": str, "int": int, "bool": bool}
ADDRESS = {
    "name": "Ada",
    "country": "US",
    "region": "US-NY",
    "city": "New York",
    "line1": "350 5th Ave",
    "line2": "Floor 2",
    "postal_code": "10118",
}


def fits(value: Any, kind: str) -> bool:
    if kind in PRIMITIVES:
        return type(value) is PRIMITIVES[kind]
    if listed := re.fullmatch(r"List\[(\w+)\]", kind):
        return isinstance(value, list) and all(fits(item, listed[1]) for item in value)

    model = getattr(import_module(MODULES[kind.lower()]), kind)
    is_enum = not hasattr(model, "_names")
    if is_enum:
        return any(value == member for name, member in vars(model).items() if name.isupper())
    if not isinstance(value, dict):
        return False

    documented = dict(re.findall(r"(?m)^ +(\w+) \((\S+)\):", model.__doc__))
    fields = {key: documented[name] for name, key in model._names.items()}
    required = {key for name, key in model._names.items() if name not in getattr(model, "_optionals", [])}
    return required <= set(value) <= set(fields) and all(fits(value[key], fields[key]) for key in value)


def operation(request: Message) -> str:
    return re.sub(r"/(ORD|CAP)\w+", "/ID", request.start.partition("?")[0])


def request_fits(request: Message) -> bool:
    source = inspect.getsource(CALLS[operation(request)])
    kinds = dict(re.findall(r"(\w+) -- (\S+) --", source))
    names = re.findall(r'(?:query|form)_param\(Parameter\(\)\s+\.key\("(\w+)"\)', source)
    parameters = parse_qsl(request.start.partition("?")[2], keep_blank_values=True)

    if "body" not in kinds:
        parameters += parse_qsl(request.body.decode(), keep_blank_values=True)
    elif not fits(json.loads(request.body), kinds["body"]):
        return False
    return all(name in names and (kinds.get(name) != "int" or value.isdigit()) for name, value in parameters)


class PaypalTypesTest(unittest.TestCase):
    def test_wrong_requests_do_not_fit(self) -> None:
        order = '{"intent": "CAPTURE", "purchase_units": [{"amount": {"currency_code": "USD", "value": "1"}}]}'
        search = "GET /v1/reporting/transactions?page=1"
        self.assertTrue(request_fits(Message("POST /v2/checkout/orders", {}, order.encode())))
        self.assertTrue(request_fits(Message(search, {}, b"")))

        for right, wrong in [("CAPTURE", "SALE"), ('"1"', "1"), (', "value": "1"', ""), ('"1"', '"1", "tax": "0"')]:
            body = order.replace(right, wrong)
            self.assertFalse(request_fits(Message("POST /v2/checkout/orders", {}, body.encode())), body)
        for start in [f"{search}&size=1", f"{search}&page_size=all"]:
            self.assertFalse(request_fits(Message(start, {}, b"")), start)

    def test_requests_of_the_shop_fit(self) -> None:
        fake = Fake(self, "paypal")
        url, requests = record(self, fake.url)
        shop = Shop(self, "paypal", url, fake.keys)

        for order in [{}, {"address": ADDRESS}]:
            paid = shop.start_payment("PAGE", **order)
            send("POST", f"{fake.url}/fake/approve/{paid['pay_no']}")
            shop.call("POST", f"/payments/{paid['pay_no']}/query")
            shop.wait_for(f"/payments/{paid['pay_no']}", "CAPTURED")
            shop.call("POST", f"/payments/{paid['pay_no']}/query")
            shop.refund(paid["order_no"], 150)

        # The check of the keys has searched transactions, with the same parameters as a daily file.
        until(lambda: set(map(operation, requests)) >= set(CALLS))
        self.assertTrue(any(b"address_line_1" in request.body for request in requests))

        for request in list(requests):
            if operation(request) != UNTYPED:
                self.assertTrue(request_fits(request), f"{request.start} {request.body.decode()}")
