"""The shop's requests fit the types that Stripe generates from its OpenAPI file, in the library stripe."""

import re
import types
import unittest
from collections.abc import Mapping
from typing import Any, Literal, Union, get_args, get_origin
from urllib.parse import parse_qsl

from stripe import StripeContext, params
from stripe.params import checkout
from typing_extensions import get_type_hints, is_typeddict

from servers import Fake, Message, Shop, record, until

# The library imports these only for type checkers.
UNIMPORTED = {"Mapping": Mapping, "StripeContext": StripeContext}
TYPES = {
    "POST /v1/payment_intents": params.PaymentIntentCreateParams,
    "GET /v1/payment_intents/ID": params.PaymentIntentRetrieveParams,
    "POST /v1/payment_intents/ID/cancel": params.PaymentIntentCancelParams,
    "POST /v1/checkout/sessions": checkout.SessionCreateParams,
    "GET /v1/checkout/sessions/ID": checkout.SessionRetrieveParams,
    "POST /v1/checkout/sessions/ID/expire": checkout.SessionExpireParams,
    "POST /v1/refunds": params.RefundCreateParams,
    "GET /v1/refunds": params.RefundListParams,
    "GET /v1/disputes": params.DisputeListParams,
    "GET /v1/balance_transactions": params.BalanceTransactionListParams,
}


def nested(form: str) -> dict[str, Any]:
    """Reads `a[0][b]=c` as dictionaries, in which a list has numbers or the empty text as its keys."""
    root: dict[str, Any] = {}
    for name, value in parse_qsl(form, keep_blank_values=True):
        *parents, last = name.replace("]", "").split("[")
        node = root
        for parent in parents:
            node = node.setdefault(parent, {})
        node[last] = value
    return root


def fits(value: str | dict[str, Any], kind: Any) -> bool:
    origin = get_origin(kind)
    arguments = get_args(kind)
    if origin in (Union, types.UnionType):
        return any(fits(value, one) for one in arguments)
    if isinstance(value, str):
        return value in arguments if origin is Literal else kind is str or (kind is int and value.isdigit())
    if origin is list:
        return all(re.fullmatch(r"\d*", key) and fits(item, arguments[0]) for key, item in value.items())
    if origin is dict:
        return all(fits(item, arguments[1]) for item in value.values())
    if not is_typeddict(kind):
        return False

    fields = get_type_hints(kind, localns=UNIMPORTED)
    return set(kind.__required_keys__) <= set(value) <= set(fields) and all(fits(value[n], fields[n]) for n in value)


def operation(request: Message) -> str:
    return re.sub(r"/(pi|cs)_\w+", "/ID", request.start.partition("?")[0])


class StripeTypesTest(unittest.TestCase):
    def test_wrong_requests_do_not_fit(self) -> None:
        valid = "amount=100&currency=usd"
        self.assertTrue(fits(nested(valid), params.PaymentIntentCreateParams))
        for form in ["amount=100", "amount=1.00&currency=usd", f"{valid}&meta[a]=b", f"{valid}&confirm[a]=b"]:
            self.assertFalse(fits(nested(form), params.PaymentIntentCreateParams), form)

    def test_requests_of_the_shop_fit(self) -> None:
        fake = Fake(self, "stripe")
        url, requests = record(self, fake.url)
        shop = Shop(self, "stripe", url, fake.keys)
        # The check of the keys sends invalid requests, so that they create nothing.
        requests.clear()

        for scene in ["CARD", "PAGE"]:
            shop.call("POST", f"/payments/{shop.start_payment(scene)['pay_no']}/close")
            paid = shop.start_payment(scene)
            fake.pay(paid["pay_no"])
            shop.call("POST", f"/payments/{paid['pay_no']}/query")
            shop.wait_for(f"/payments/{paid['pay_no']}", "CAPTURED")
            shop.refund(paid["order_no"], 100)

        shop.call("POST", "/reconciliations", provider="stripe", window="1h")
        shop.call("POST", "/reconciliations", provider="stripe", date="today")
        until(lambda: set(map(operation, requests)) >= set(TYPES))

        for request in list(requests):
            form = request.body.decode() or request.start.partition("?")[2]
            self.assertTrue(fits(nested(form), TYPES[operation(request)]), f"{request.start} {form}")
