"""The fake and the shop agree with the library stripe, and the shop works with localstripe."""

import json
import sys
import time
import unittest
from pathlib import Path
from typing import Any

import stripe

from servers import Fake, Shop, run, send, until

stripe.enable_telemetry = False


def client(url: str, secret_key: str) -> Any:
    return stripe.StripeClient(secret_key, base_addresses={"api": url}).v1


def intent_id(payment: Any) -> str:
    return str(payment["action"]["client_secret"]).partition("_secret_")[0]


class StripeTest(unittest.TestCase):
    def setUp(self) -> None:
        self.fake = Fake(self, "stripe")
        self.secret_key, self.webhook_secret = self.fake.keys["secret_key"], self.fake.keys["webhook_secret"]

    def test_library_pays_refunds_and_lists_at_the_fake(self) -> None:
        sdk = client(self.fake.url, self.secret_key)
        params, once = {"amount": 9_900, "currency": "usd", "metadata": {"pay_no": "P1"}}, {"idempotency_key": "P1"}
        intent = sdk.payment_intents.create(params, once)
        self.assertEqual(sdk.payment_intents.create(params, once).id, intent.id)
        self.assertRaises(stripe.IdempotencyError, sdk.payment_intents.create, {**params, "amount": 100}, once)
        headers, body = self.fake.pay("P1")
        event = stripe.Webhook.construct_event(body, headers["stripe-signature"], self.webhook_secret)
        self.assertEqual((event.type, event.data.object.id), ("payment_intent.succeeded", intent.id))
        self.assertRaises(stripe.InvalidRequestError, sdk.payment_intents.cancel, intent.id)
        for amount in [1, 2]:
            sdk.refunds.create({"payment_intent": intent.id, "amount": amount})
        self.assertEqual([row.amount for row in sdk.balance_transactions.list().auto_paging_iter()], [9_900, -1, -2])
        self.assertRaises(stripe.AuthenticationError, client(self.fake.url, "sk_test_wrong").refunds.list)

    def test_shop_accepts_an_event_that_the_library_signs(self) -> None:
        shop = Shop(self, "stripe", self.fake.url, self.fake.keys)
        pay_no, now = shop.start_payment("PAGE")["pay_no"], int(time.time())
        body = json.dumps(json.loads(self.fake.pay(pay_no)[1]))
        signature = stripe.WebhookSignature._compute_signature(f"{now}.{body}", self.webhook_secret)
        shop.capture(pay_no, {"Content-Type": "application/json", "Stripe-Signature": f"t={now},v1={signature}"}, body)

    def test_shop_collects_refunds_and_cancels_at_localstripe(self) -> None:
        url = run(self, sys.executable, Path(__file__).with_name("serve_localstripe.py"))
        sdk, shop = client(url, self.secret_key), Shop(self, "stripe", url, self.fake.keys)

        def pay(payment: Any) -> None:
            sdk.payment_intents.update(intent_id(payment), {"payment_method": "pm_card_visa"})
            sdk.payment_intents.confirm(intent_id(payment))

        queried, notified, abandoned = (shop.start_payment("CARD") for _ in range(3))
        pay(queried)
        shop.call("POST", f"/payments/{queried['pay_no']}/query")
        shop.wait_for(f"/payments/{queried['pay_no']}", "CAPTURED")

        webhook = json.dumps({"url": shop.callback_url, "secret": self.webhook_secret}).encode()
        send("POST", f"{url}/_config/webhooks/shop", webhook, {"Content-Type": "application/json"})
        pay(notified)
        shop.wait_for(f"/payments/{notified['pay_no']}", "CAPTURED")
        for amount_minor in [29, 9_871]:
            shop.refund(notified["order_no"], amount_minor)
        self.assertCountEqual([refund.amount for refund in sdk.refunds.list().data], [29, 9_871])

        shop.call("POST", f"/payments/{abandoned['pay_no']}/close")
        until(lambda: sdk.payment_intents.retrieve(intent_id(abandoned)).status == "canceled")
