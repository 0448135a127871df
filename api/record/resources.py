"""Finds and creates the resources that paths and bodies name."""

import json
import re
from typing import Any

import cases
from faults import encode
from samples import Samples, writes_of
from shops import Shop


def prepare(shop: Shop, document: Any) -> Samples:
    samples = Samples()
    writes = writes_of(document)
    collections = {one.path.split("/{")[0] for one in writes.values() if one.parameters}
    for path in sorted(collections):
        for item in shop.request("GET", path).body.get("data", [])[:1]:
            remember(samples, item)

    products = json.dumps(shop.call("GET", "/products"))
    samples.ids["picture"] = re.findall(r"[0-9a-f]{64}", products)[0]
    samples.ids["offered"] = re.findall(r"sku_\w{26}", products)[0]

    for serial, step in enumerate(cases.SETUP.split(), 1_000):
        action, _, aliases = step.partition(":")
        name, _, variant = action.partition("#")
        operation = writes[name]
        body = encode(samples.bodies(operation)[int(variant or 0)], serial)
        reply = shop.request(operation.method, samples.path(operation), body, operation.key, operation.version)
        if reply.status >= 300:
            raise RuntimeError(f"cannot prepare the shop: {name}: {reply.body}")

        for alias, field in re.findall(r"(\w+)=(\w+)", aliases):
            samples.ids[alias] = reply.body[field]
        if not aliases:
            remember(samples, reply.body)
    return samples


def remember(samples: Samples, resource: dict[str, Any]) -> None:
    own_id = str(resource.get("id", ""))
    samples.ids[own_id[:4]] = own_id
    if own_id.startswith("ord_"):
        samples.ids["order_no"] = resource["order_no"]
