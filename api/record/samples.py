"""Reads the operations of an OpenAPI document, and proposes valid values for their fields."""

import json
import re
from collections import defaultdict
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import cases
from faults import Schema, type_of
from shops import SERVICE

RECORDED = Path(__file__).parent / "../reference/page/recorded.json"
ID = re.compile(r"\b([a-z]{3}_)?0[0-9a-z]{25}\b")
CANDIDATES_MAX = 5
TYPES = {"string": str, "integer": int, "boolean": bool, "array": list, "object": dict}


@dataclass
class Operation:
    name: str
    method: str
    path: str
    key: str
    version: str
    parameters: dict[str, Schema]
    schema: Schema


def inlined(document: Any, schema: Any) -> Any:
    if isinstance(schema, list):
        return [inlined(document, one) for one in schema]
    if not isinstance(schema, dict):
        return schema

    own = {key: inlined(document, one) for key, one in schema.items() if key != "$ref"}
    if "$ref" not in schema:
        return own
    section, name = schema["$ref"].split("/")[2:]
    return inlined(document, document["components"][section][name]) | own


def forms_of(schema: Schema) -> list[Schema]:
    """Returns the alternatives of a schema, except null."""
    options = schema.get("oneOf", schema.get("anyOf"))
    if options is None:
        return [] if type_of(schema) == "null" else [schema]
    shared = {key: one for key, one in schema.items() if key not in ("oneOf", "anyOf")}
    return [form for option in options for form in forms_of(shared | option)]


def writes_of(document: Any) -> dict[str, Operation]:
    writes = {}
    for path, methods in document["paths"].items():
        for method, operation in methods.items():
            content = operation.get("requestBody", {}).get("content", {}).get("application/json")
            if content is None:
                continue

            name = operation["operationId"]
            parameters = inlined(document, operation["parameters"])
            keys = [key for option in operation.get("security", []) for key in option]
            writes[name] = Operation(
                name=name,
                method=method.upper(),
                path=path,
                key=cases.KEYS.get(name, keys[0] if keys else ""),
                version="*" if any(one["name"] == "If-Match" for one in parameters) else "",
                parameters={one["name"]: one["schema"] for one in parameters if one["in"] == "path"},
                schema=forms_of(inlined(document, content["schema"]))[0],
            )
    return writes


def fits(schema: Schema, value: Any) -> bool:
    """Checks the shape of a value. Only the shop knows whether it is valid."""
    if value is None or not isinstance(value, TYPES.get(type_of(schema), object)):
        return False
    if isinstance(value, list):
        return bool(value) and fits(forms_of(schema.get("items", {}))[0], value[0])
    if isinstance(value, dict):
        is_known = set(value) <= set(schema.get("properties", value))
        return bool(value) and is_known and set(schema.get("required", [])) <= set(value)
    matches = re.search(schema.get("pattern", ""), str(value).replace("<n>", "1"))
    return bool(matches) and value in schema.get("enum", [value])


class Samples:
    def __init__(self) -> None:
        # Ids by their prefix, and other names of resources by their path parameter.
        self.ids: dict[str, str] = dict(cases.PARAMETERS)
        self.recorded = json.loads(RECORDED.read_text())
        self.by_name: dict[str, list[Any]] = defaultdict(list)
        for example in self.recorded.values():
            self.collect(example.get("body"), "")

    def collect(self, value: Any, name: str) -> None:
        self.by_name[name].append(value)
        if isinstance(value, dict):
            for key, one in value.items():
                self.collect(one, key)
        elif isinstance(value, list) and value:
            self.collect(value[0], name)

    def localised(self, value: Any) -> Any:
        """Gives an example this shop's ids and addresses, and moves its dates to the present."""
        recorded_at = datetime.fromisoformat(self.recorded["placeOrder"]["response"]["created_at"])
        age = datetime.now(UTC).date() - recorded_at.date()

        text = ID.sub(lambda found: self.ids.get(found[1] or "order_no", found[0]), json.dumps(value))
        text = re.sub(r'"\d{4}-\d\d-\d\d', lambda day: f'"{datetime.fromisoformat(day[0][1:]) + age:%F}', text)
        text = re.sub(r"<(-?\d+)d>", lambda days: f"{datetime.now(UTC) + timedelta(int(days[1])):%FT00:00:00Z}", text)
        text = re.sub(r"<(\w+)>", lambda name: self.ids.get(name[1], name[0]), text)
        return json.loads(re.sub(r"(?<=://)[\w.:-]+|\b\w+\.example\.com(:\d+)?|\bn\d:\d+", SERVICE, text))

    def candidates(self, schema: Schema, name: str) -> list[Any]:
        known = self.localised(cases.VALUES.get(name, []) + self.by_name[name][:20] + schema.get("examples", []))
        fitting = [one for one in [*known, schema.get("default"), *schema.get("enum", [])] if fits(schema, one)]
        distinct = list({json.dumps(one): one for one in fitting}.values())[:CANDIDATES_MAX]
        if "[0-7]" in schema.get("pattern", ""):
            return [self.invented(schema, name), *distinct]
        is_address = "127.0.0.1" in str(distinct)
        return distinct if is_address or "enum" in schema else [*distinct, self.invented(schema, name)]

    def first(self, schema: Schema, name: str) -> Any:
        return self.candidates(forms_of(schema)[0], name)[0]

    def invented(self, schema: Schema, name: str) -> Any:
        match type_of(schema):
            case "object":
                fields = schema.get("properties", {})
                aliased = [key for key, field in fields.items() if "Required, unless `" in field.get("description", "")]
                return {key: self.first(fields[key], key) for key in [*schema.get("required", []), *aliased]}
            case "array":
                return [self.first(schema["items"], name)] * max(1, schema.get("minItems", 1))
            case "integer" | "number":
                return max(1, schema.get("minimum", 1))
            case "boolean":
                return False

        if prefix := re.search(r"[a-z]{3}_", schema.get("pattern", "")):
            return self.ids.get(prefix[0], f"{prefix[0]}{1:026}")
        is_time = schema.get("format") == "date-time" or name.endswith(("_at", "_until"))
        return self.localised("<30d>") if is_time else "A<n>"

    def path(self, operation: Operation) -> str:
        ids = self.ids | self.localised(cases.PATHS.get(operation.name, {}))
        values = {name: ids.get(name) or self.first(schema, name) for name, schema in operation.parameters.items()}
        return operation.path.format_map(values)

    def bodies(self, operation: Operation) -> list[dict[str, Any]]:
        """Returns the valid bodies of an operation. Later ones have fields that the first cannot have."""
        example = self.localised(self.recorded.get(operation.name, {}).get("body", {}))
        base = self.invented(operation.schema, "") | example
        for name in base.keys() & cases.OWN_VALUES.keys() | {"current_password"}:
            base[name] = self.localised(cases.OWN_VALUES[name])

        fields = operation.schema.get("properties", {})
        bodies = [base | changes for changes in self.localised(cases.BODIES.get(operation.name, [{}]))]
        return [{name: one for name, one in body.items() if name in fields and one is not None} for body in bodies]
