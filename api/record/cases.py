"""What the comparison cannot learn from the OpenAPI document and the reference's examples.

In a text, `<n>` is a new number for each request, `<30d>` a day from now, and `<sku_>` or `<paid>` a resource.
"""

from typing import Any

from shops import PASSWORD, SERVICE, SERVICE_PORT

# Operations that prepare the shop. The result becomes the resource of its kind. After a colon, `name=field` keeps a
# field of the response instead. `#1` sends the second of its `BODIES`.
SETUP = """
    changeSignInSettings createCustomer createAgent:invite_code=invite_code,parent=id
    createCustomer createAgent adjustWallet adjustAgentBalance
    createCategory:other_category=id createCategory createProduct createSku:uncounted=id createSku receiveStock
    countAgentStock createAgentDelivery createCustomer adjustWallet addCustomerAddress:address_id=id
    placeOrder payOrder shipOrder:shipped=order_no createAftersale
    placeOrder payOrder:paid=order_no placeOrder:spare=order_no placeOrder
    openCart setCartLine checkOutCart:order_token=order_token,guest_order=order_no
    openCart:cart_token=token openCart setCartLine createReservation createStaff
    createCarrierAccount createProviderAccount createIdentityProvider createNotificationChannel
    createNotificationTemplate createSink createWebhook createPage createRedirect createPriceList
    createPromotion createCouponBatch createFlashSale startStockCheck startReconciliation startBulkChange
    createIdentityProvider#1:customer_provider=id createField#1 createField createCheckoutRule
    createShippingTemplate issueGiftCard:card_code=code
"""

# A path takes the place of the last pattern that it matches. Backups come first, while the shop is small. Late ones
# end what others need, or slow them down.
ORDER = [
    r"",
    r"^(?!.*/cluster/)",
    r"/products|/skus|/bulk-changes|/stock/(set|damage|write-off)",
    r"/(confirm-payment|pay|ship|checkout|commit)$",
    r"/(cancel|close|reject|archive|erase)$",
    r"/promotions|/flash-sales",
    r"/config/|/settings|v2/setup",
    r"/sinks|/webhooks",
    r"/cluster/(?!backups|backup-drills|snapshots|smoke|audit-chain)",
    r"/config/console",
    r"/maintenance/|/members",
]

# After a success, the person's password or session is no longer valid.
USE_UP_PERSON = {"changePassword", "changeCustomerPassword", "eraseOwnAccount"}

# Work in the background decides between success and conflict, so these two count as equal.
JOBS = {"startBulkChange", "startBooksCheck", "startStockCheck", "startReconciliation", "inviteCustomers"}

# Callers for operations that refuse the first one of their `security`.
KEYS = {"saveRecoveryFile": "ownerToken", "setBackupBucket": "ownerToken", "writeReview": "orderToken"}

PARAMETERS = {"id": "1", "name": "compare", "language": "de", "rule": "NodeLost", "code": "NONE"}

PATHS = {
    "replaceTranslation": {"object_id": "<prd_>"},
    "setCartLine": {"sku_id": "<sku_>"},
    "rehearseFlashSale": {"flash_sale_id": f"fls_1{0:025}"},
    "holdOrder": {"order_no": "<paid>"},
    "releaseOrder": {"order_no": "<paid>"},
    "removeOrderLines": {"order_no": "<paid>"},
    "addToOrder": {"order_no": "<paid>"},
}

MAP_KEYS = {"cash_on_delivery_max": "CNY", "tier_rates": "GOLD", "translations": "de"}

# These replace the values of the examples.
OWN_VALUES = {
    "code": "C<n>",
    "current_password": PASSWORD,
    "email": "a<n>@example.com",
    "external_id": "e<n>",
    "invite_code": "<invite_code>",
    "sku_code": "S<n>",
    "slug": "s<n>",
    "tracking_no": "T<n>",
}

MONEY = {"amount": 100, "currency": "CNY"}
LINK = {"label": {"default": "Cart"}, "link": "/cart"}
ITEM = {"sku_id": "<sku_>", "quantity": 1}
BUCKET = {"endpoint": f"http://{SERVICE}", "region": "eu-west-1", "bucket": "warehouse", "key_id": "shop"}
SMTP = {"host": "127.0.0.1", "port": str(SERVICE_PORT), "from_address": "shop@example.com"}
DURATIONS = """
    bank_transfer_overtime close_after confirm_overtime decide_within finish_overtime flash_order_overtime
    return_window return_within window
"""

# Values to try first for a field of this name. Every field that names a host needs one on loopback.
VALUES: dict[str, list[Any]] = {
    **{name: [value] for name, value in OWN_VALUES.items()},
    **{name: ["1d", "1h"] for name in DURATIONS.split()},
    **{name: [f"https://{SERVICE}"] for name in ("url", "public_url", "return_url", "issuer", "endpoint")},
    **{name: [SERVICE] for name in ("servers", "peer", "http")},
    **{name: ["<picture>"] for name in ("hash", "picture", "evidence", "icon", "logo")},
    **{name: ["<picture>"] for name in ("share_picture", "wechat_picture")},
    **{name: [{"default": "Tea"}] for name in ("alt", "description", "footer_text", "heading", "hours", "label")},
    **{name: [{"default": "Tea"}] for name in ("address", "tax_note", "text")},
    **{name: [LINK, [LINK]] for name in ("button", "children", "footer_menu")},
    **{name: ["wx8888888888888888"] for name in ("app_id", "app_ids", "shipping_app_ids")},
    "at": ["<0d>"],
    "bundle": [[{"sku_id": "<offered>", "quantity": 1}]],
    "promotions": [[{"code": "DRAFT", "type": "FIXED", "off_minor": 100}]],
    "serves": ["CN"],
    "address_id": ["<address_id>"],
    "client_ip": ["127.0.0.1"],
    "countries": ["CN"],
    "password": [PASSWORD],
}

# Changes of an operation's example, one for each valid body. `None` removes a field.
BODIES: dict[str, list[dict[str, Any]]] = {
    "addMember": [{"id": 1}],
    "changeCheckoutRule": [{"status": "PAUSED"}],
    "changeRedirect": [{"to": "/cart"}],
    "checkGiftCard": [{"code": "<card_code>"}],
    "checkOutCart": [{"expected_total": None}],
    "countAgentStock": [{"expected_quantity": None, "quantity": 1000}],
    "countStock": [{"sku_id": "<uncounted>", "quantity": 0, "expected_quantity": 0}],
    "createAftersale": [
        {"order_no": "<shipped>", "evidence": None, "type": kind} for kind in ("RETURN_REFUND", "REFUND_ONLY")
    ],
    "createApiKey": [{"permissions": ["reports:read"]}],
    "createField": [{}, {"on": "order", "key": "packed_by", "type": "text", "access": None}],
    "createIdentityProvider": [{}, {"for_customers": True}],
    "createStaff": [{"role": "ANALYST"}],
    "changeStaff": [{"role": "ANALYST"}],
    "replaceSafetyPolicy": [{}, {"mode": "DYNAMIC", "quantity": None, "lead_time_days": 7, "service_level": 0.9}],
    "createNotificationChannel": [{"settings": SMTP}],
    "createPayment": [{"order_no": "<spare>"}],
    "createPaymentByAlias": [{"order_no": "<spare>"}],
    "createProduct": [{"media": None, "variants": [{"code": "V<n>", "options": ["S"], "price": MONEY}]}],
    "createRedirect": [{"from": "/old-<n>", "to": "/cart"}],
    "createRefund": [{"order_no": "<paid>"}, {"order_no": "<paid>", "lines": None, "amount": MONEY}],
    "createShipment": [{"order_no": "<paid>"}],
    "createSink": [{}, {"kafka": None, "secret": None, "nats": {"servers": [SERVICE]}}, {"kafka": None, "s3": BUCKET}],
    "createPromotion": [{}]
    + [
        {"off_minor": None, "min_minor": None, "needs_coupon": None, "status": "PAUSED", **kind}
        for kind in list[dict[str, Any]](
            [
                {"type": "PERCENT", "off_bps": 100},
                {"type": "BUY_X_GET_Y", "buy_quantity": 2, "get_quantity": 1},
                {"type": "THRESHOLD_OFF", "tiers": [{"min_minor": 1000, "off_minor": 100}]},
                {"type": "GIFT", "gifts": [ITEM]},
                {"type": "FREE_SHIPPING"},
                {"type": "MEMBER_PRICE", "prices": [{"sku_id": "<sku_>", "price_minor": 100}]},
                {
                    "type": "PRESALE",
                    "deposit_minor": 100,
                    "worth_minor": 100,
                    "scope": {"sku_ids": ["<sku_>"]},
                    "ends_at": "<40d>",
                    "balance_starts_at": "<40d>",
                    "balance_ends_at": "<50d>",
                },
            ]
        )
    ],
    "inviteNode": [{"hash": "a" * 26 + "<n>"}],
    "mergeCarts": [{"cart_token": "<cart_token>"}],
    "moveAgent": [{"parent_id": "<parent>"}],
    "moveCategory": [{"parent_id": "<other_category>"}],
    "payOrder": [{"expected_total": None}],
    "payOrderWithGiftCard": [{"code": "<card_code>"}],
    "placeOrder": [{"expected_total": None}],
    "receiveStock": [{"quantity": 100_000}],
    "replaceConsoleSettings": [{"console_url": f"https://[::1]:{SERVICE_PORT}"}],
    "replayWebhook": [{"from_index": 1}],
    "requestRestockMail": [{"sku_id": "<offered>"}],
    "startCustomerSignInAtProvider": [{"provider_id": "<customer_provider>"}],
    "startMyProviderLink": [{"provider_id": "<customer_provider>"}],
    "testNotificationTemplate": [
        {
            "recipient": "owner@example.com",
            "template": {
                "scene": "order.shipped",
                "medium": "EMAIL",
                "language": "en",
                "subject": "Sent",
                "body": "Sent",
            },
        }
    ],
    "transferLeader": [{"to": 1}],
    "tryCondition": [{"condition": "address.country == 'GB'"}],
    "writeReview": [{"order_no": "<guest_order>", "pictures": None}],
}

# The response, the reason, and the operations whose valid body is read and then refused.
REFUSALS = [
    (
        "410 LINK_EXPIRED",
        "a real token comes by mail or from another service, and is valid once",
        """checkCustomerPasswordLink checkPasswordLink confirmCustomerPasswordReset confirmEmailChange
        confirmEmailVerification confirmPasswordReset confirmRestockRequests confirmSubscription createFirstOwner
        linkMyProvider openOrderLink restoreCart signInByProvider signInCustomerByProvider verifySecondFactor""",
    ),
    (
        "401 UNAUTHENTICATED",
        "the body has no fields, and the session's cookie is not sent",
        "refreshCustomerSession refreshSession signOut signOutCustomer signOutCustomerEverywhere signOutEverywhere",
    ),
    ("401 UNAUTHENTICATED", "wrong passwords would lock a real account", "signIn signInCustomer"),
    ("401 UNAUTHENTICATED", "a real token only works at a node's inner port, with TLS", "joinCluster"),
    ("403 FOUR_EYES_REQUIRED", "the body has no fields, and a second person must send it", "approveWalletCredit"),
    (
        "404 NOT_FOUND",
        "the body has no fields, and is read before the resource",
        "acknowledgeAlert cancelImport dismissVatCheck redeliverParkedDelivery verifyBackup",
    ),
    (
        "404 NOT_FOUND",
        "the body is checked before the resource is read",
        "dismissPriorPrice resolveDifference revokeCoupon unlinkMyIdentity",
    ),
    ("404 NOT_FOUND", "each accepted body would start a load test", "rehearseFlashSale"),
    (
        "502 PROVIDER_ERROR",
        "the other service refuses connections",
        """checkIdentityProvider checkNotificationChannel linkProviderAccount startCustomerSignInAtProvider
        startMyProviderLink""",
    ),
    (
        "502 PROVIDER_UNAVAILABLE",
        "the other service refuses connections",
        "linkMyWechat proveWechatOpenid signInByWechat testNotificationTemplate",
    ),
    (
        "429 RATE_LIMITED",
        "a fixed limit counts only valid requests",
        "requestEmailVerification testNotificationTemplate",
    ),
    ("400 VALIDATION_FAILED [/endpoint INVALID]", "the bucket refuses connections", "setBackupBucket"),
    ("400 VALIDATION_FAILED [/url NOT_DOWNLOADED]", "no server has the picture", "uploadFile"),
]


def refusals_of(operation: str) -> list[str]:
    return [response for response, _, names in REFUSALS if operation in names.split()]
