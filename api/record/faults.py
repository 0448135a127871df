"""Derives wrong values and wrong bodies from schemas."""

import json
import re
from collections.abc import Iterator
from typing import Any

Schema = dict[str, Any]
Place = tuple[str | int, ...]
Faults = Iterator[tuple[str, Any]]

MISSING = object()
# `encode` removes this from keys, so that an object can have a key twice.
AGAIN = "<again>"
# Sizes that are tried where a schema has no limit.
FAR = {"maxLength": 20_000, "maxItems": 1_001, "maxProperties": 1_001}
STEPS = {"minimum": -1, "maximum": 1, "minLength": -1, "minItems": -1} | dict.fromkeys(FAR, 1)
KEYWORDS = {
    "integer": ["minimum", "maximum"],
    "number": ["minimum", "maximum"],
    "string": ["minLength", "maxLength"],
    "array": ["minItems", "maxItems"],
    "object": ["maxProperties"],
}
MISTYPED: dict[str, Any] = {"boolean": True, "integer": 7, "string": "?", "array": [], "object": {}}


def type_of(schema: Schema) -> str:
    kind = schema.get("type", "")
    return str(kind[0] if isinstance(kind, list) else kind)


def pointer(place: Place) -> str:
    return "".join("/" + str(step).replace("~", "~0").replace("/", "~1") for step in place)


def placed(body: Any, place: Place, value: Any) -> Any:
    """Returns a copy of `body` in which the field has this value, or is `MISSING`."""
    if not place:
        return value

    step = place[0]
    inner = placed(body[step], place[1:], value) if place[1:] else value
    if isinstance(body, list):
        return body[1:] if inner is MISSING else [inner, *body[1:]]
    return {key: one for key, one in (body | {step: inner}).items() if one is not MISSING}


def encode(body: Any, serial: int) -> bytes:
    """Writes JSON, with the serial number in place of `<n>`."""
    text = body if isinstance(body, bytes) else json.dumps(body).encode()
    return text.replace(AGAIN.encode(), b"").replace(b"<n>", b"%d" % serial)


def varied(item: Any, number: int) -> Any:
    """Makes the items of a list distinct where equal ones would count as one: lines of a SKU, and tags."""
    if number and isinstance(item, dict) and "sku_id" in item:
        return item | {"sku_id": f"sku_{number:026}"}
    is_word = isinstance(item, str) and re.fullmatch("[a-z]{3,}", item)
    return f"{item}{number}" if number and is_word else item


def sized(value: Any, size: int) -> Any:
    """Returns the number `size`, or something like `value` of this length."""
    if isinstance(value, list):
        return [varied(value[0] if value else "a", number) for number in range(size)]
    if isinstance(value, dict):
        return {f"k{number}": next(iter(value.values()), "a") for number in range(size)}
    if not isinstance(value, str):
        return size

    # An address must not become that of another host.
    if "127.0.0.1" in value:
        return f"{value}/".ljust(size, "a") if size > len(value) else "?" * size
    if "@" in value and size > 12:
        return "@example.com".rjust(size, "a")
    return ("a" if value.islower() else "A") * size


def of_limits(schema: Schema, value: Any) -> Faults:
    for keyword in KEYWORDS.get(type_of(schema), []):
        limit = schema.get(keyword)
        if limit is None:
            if keyword in FAR and "properties" not in schema:
                yield "oversized", sized(value, FAR[keyword])
            continue

        if limit != 0 or keyword in ("minimum", "maximum"):
            yield f"beyond {keyword}", sized(value, limit + STEPS[keyword])
        yield f"at {keyword}", sized(value, limit)
        if keyword == "maxLength" and limit <= FAR[keyword] and "127.0.0.1" not in value:
            yield "at maxLength in Chinese", "茶" * limit


def mistyped(schema: Schema) -> Any:
    return "?" if type_of(schema) == "boolean" else True


def of_value(schema: Schema, value: Any) -> Faults:
    kind = type_of(schema)
    yield from ((f"mistyped as {name}", wrong) for name, wrong in MISTYPED.items() if name != kind)
    yield from of_limits(schema, value)

    if kind == "integer":
        yield "a fraction", 1.5
        yield "a whole fraction", float(value)
        yield "digits", str(value)
        yield from ((str(number), number) for number in (-1, 2**16, 2**32, 2**63, 2**64))
    elif kind == "string":
        yield "unknown text", "no such value?"
        yield "padded", f" {value} "
        yield "a control character", f"{value}\0"
        yield "empty", ""
        if "enum" in schema:
            yield "the other case", value.swapcase()
            yield "a tagged variant", {value: None}
    elif kind == "array":
        yield "an item twice", value[:1] * 2
        yield "a mistyped second item", [*value[:1], True]
        yield "empty", []
    elif kind == "object":
        yield "its values as an array", list(value.values())
        yield "an unknown field", value | {"no/such~field": 1}
        yield "an unknown null", value | {"unknown": None}
        yield "empty", {}

    yield "null", None


def of_several(schema: Schema, value: dict[str, Any], rejected: dict[str, Any]) -> Faults:
    """Combines faults of an object. `rejected` has values of the right type that its fields reject."""
    wrong_types = {name: mistyped(field) for name, field in schema.get("properties", {}).items()}
    for name, fields in (("mistyped", wrong_types), ("invalid", rejected), ("null", dict.fromkeys(wrong_types))):
        if fields:
            yield f"all {name}", value | fields
            yield f"all {name}, in reverse", dict(reversed((value | fields).items()))
            yield f"all {name}, then unknown", value | fields | {"unknown": 1}
            yield f"unknown, then all {name}", {"unknown": 1} | value | fields
            yield f"one {name}, the others missing", dict([*fields.items()][-1:])
    yield "invalid and mistyped", value | rejected | dict([*wrong_types.items()][-1:])


def of_syntax(body: Any) -> Faults:
    text = json.dumps(body).encode()
    yield "cut off", text[:-1]
    yield "trailing text", text + b" x"
    yield "trailing comma", text[:-1] + b",}"
    yield "unknown, then cut off", b'{"unknown": 1, '
    yield "not UTF-8", b'{"\xff": 1}'
    yield "deeply nested", b'{"unknown": ' + b"[" * 200 + b"]" * 200 + b"}"
    yield "only a space", b" "
    yield "no body", b""
    yield "a byte-order mark", b"\xef\xbb\xbf" + text
