"""Sends the faults of one operation to both shops, and records what differs and what was reached."""

import itertools
import re
from collections import defaultdict
from typing import Any

import cases
import faults
from faults import AGAIN, MISSING, Place, Schema, placed, pointer
from samples import Operation, Samples, fits, forms_of
from shops import Reply, Shop

SERIALS = itertools.count(100_000)
# After this number, a shop makes the person wait.
WRONG_PASSWORDS_MAX = 5


class Trial:
    def __init__(self, shops: list[Shop], samples: Samples, operation: Operation, with_messages: bool) -> None:
        self.shops = shops
        self.samples = samples
        self.operation = operation
        self.with_messages = with_messages
        self.path = samples.path(operation)
        self.requests = 0
        self.wrong_passwords = 0
        self.differences: list[str] = []
        self.obstacles: set[str] = set()
        # For each goal and field, the old build's response if the goal was missed, or else "".
        self.goals: dict[str, dict[str, str]] = defaultdict(dict)

    def run(self) -> None:
        key = self.operation.key
        needs_password = "current_password" in self.operation.schema.get("properties", {})
        if key and (needs_password or key not in self.shops[0].tokens):
            self.sign_in()

        bodies = self.samples.bodies(self.operation)
        for body in bodies:
            reply = self.send("the valid body", body)
            if not self.is_valid(reply):
                self.obstacles.add(f"its valid body gets {reply.summary(True)}")
            self.explore(body, (), self.operation.schema, body, reply)

        for name, text in faults.of_syntax(bodies[0]):
            reply = self.send(name, text)
            if name == "cut off" and reply.status != 400:
                self.obstacles.add(f"malformed JSON gets {reply.summary(True)}")

    def sign_in(self) -> None:
        self.wrong_passwords = 0
        email = f"person{next(SERIALS)}@example.com"
        for shop in self.shops:
            shop.sign_in(self.operation.key, email)

    def is_valid(self, reply: Reply) -> bool:
        return reply.is_valid or reply.summary(False) in cases.refusals_of(self.operation.name)

    def send(self, label: str, body: Any) -> Reply:
        """Compares the responses to one body, and returns that of the old build."""
        operation = self.operation
        text = faults.encode(body, next(SERIALS))
        try:
            for shop in self.shops:
                shop.send(operation.method, self.path, text, operation.key, operation.version)
            old, new = [shop.receive() for shop in self.shops]
        except OSError as error:
            raise ConnectionError(f"{operation.name} {label}: {error}") from error
        self.requests += 1

        before = old.summary(self.with_messages)
        after = new.summary(self.with_messages)
        is_race = operation.name in cases.JOBS and old.is_valid and new.is_valid
        if before != after and not is_race:
            self.differences.append(f"{label}\n  body {text[:300]!r}\n  old  {before[:600]}\n  new  {after[:600]}")
        if old.status == 429 and not self.is_valid(old):
            self.obstacles.add("it is rate limited")

        self.wrong_passwords += "/current_password INVALID" in before
        is_used_up = operation.name in cases.USE_UP_PERSON and min(old.status, new.status) < 300
        if is_used_up or self.wrong_passwords == WRONG_PASSWORDS_MAX:
            self.sign_in()
        return old

    def note(self, goal: str, field: str, is_reached: bool, reply: Reply) -> None:
        if self.goals[goal].get(field) != "":
            self.goals[goal][field] = "" if is_reached else reply.summary(True)

    def explore(self, body: Any, place: Place, schema: Schema, value: Any, usual: Reply) -> Any:
        """Tries the faults of the value at `place`, and of all below it. `usual` is the response to `body`.

        Returns a value of the right type that is rejected there, or `MISSING`.
        """
        rejected_below = {}
        for step, field in children(schema, value, place):
            for form in forms_of(field):
                wrong = self.explore_field(body, (*place, step), form, value, usual)
                if wrong is not MISSING:
                    rejected_below[step] = wrong

        trials = list(faults.of_value(schema, value))
        if isinstance(value, dict):
            trials += faults.of_several(schema, value, rejected_below)
        if place == ("current_password",):
            # These are only further wrong passwords, and each costs a hash.
            trials = [one for one in trials if not re.match("at |padded|a control|unknown", one[0])]
        if place:
            trials.append(("missing", MISSING))

        at = pointer(place)
        rejected = MISSING
        for name, wrong in trials:
            reply = self.send(f"{at} {name}", placed(body, place, wrong))
            errors = [one for one in reply.errors if one not in usual.errors]
            codes = {one["code"] for one in errors if f"{one.get('pointer')}/".startswith(f"{at}/")}
            if place:
                self.note("fields named by an error", at, bool(codes), reply)
            if name.startswith("beyond"):
                self.note("limits enforced", f"{at} {name}", bool(codes), reply)
            is_checked = codes and not codes & {"WRONG_TYPE", "UNKNOWN_FIELD", "REQUIRED"}
            if is_checked and (rejected is MISSING or len(str(wrong)) < len(str(rejected))):
                rejected = wrong

        if place and isinstance(place[-1], str):
            self.send(f"{at} twice", placed(body, (*place[:-1], place[-1] + AGAIN), value))
        return rejected

    def explore_field(self, body: Any, place: Place, schema: Schema, parent: Any, usual: Reply) -> Any:
        """Explores a field, in a body that is as valid as possible."""
        field = f"{pointer(place)} ({faults.type_of(schema)})"
        earlier = self.goals["fields in a valid body"].get(field)
        value = next(iter(parent), None) if isinstance(parent, list) else parent.get(place[-1])
        if not fits(schema, value):
            if earlier == "":
                return MISSING
            body, value, usual = self.introduce(body, place, schema, parent)
            if earlier and not self.is_valid(usual):
                return MISSING

        self.note("fields in a valid body", field, self.is_valid(usual), usual)
        return self.explore(body, place, schema, value, usual)

    def introduce(self, body: Any, place: Place, schema: Schema, parent: Any) -> tuple[Any, Any, Reply]:
        """Adds a field with the value that gets the fewest errors. Returns the body, the value and the response."""
        label = f"{pointer(place)} present"
        attempts = []
        for value in self.samples.candidates(schema, name_of(place)):
            extended = placed(body, place, value)
            reply = self.send(label, extended)
            if self.is_valid(reply):
                return extended, value, reply
            attempts.append((extended, value, reply))

            # An error that names another field often means that the two exclude each other.
            words = re.findall(r"\w+", reply.summary(True))
            for rival in [name for name in parent if name in words and name != place[-1] and isinstance(parent, dict)]:
                alone = placed(extended, (*place[:-1], rival), MISSING)
                reply = self.send(f"{label} without {rival}", alone)
                if self.is_valid(reply):
                    return alone, value, reply

        return min(attempts, key=lambda attempt: len(attempt[2].errors))


def name_of(place: Place) -> str:
    return next((step for step in reversed(place) if isinstance(step, str)), "")


def children(schema: Schema, value: Any, place: Place) -> list[tuple[Any, Schema]]:
    # A field of several types has `items` even when its value is a string or an integer.
    if not isinstance(value, dict | list):
        return []
    if "items" in schema:
        return [(0, schema["items"])]

    fields = list(schema.get("properties", {}).items())
    if isinstance(schema.get("additionalProperties"), dict):
        keys = list(value) or [cases.MAP_KEYS.get(name_of(place), "en")]
        fields += [(key, schema["additionalProperties"]) for key in keys]
    return fields
