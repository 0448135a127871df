#!/usr/bin/env -S python3 -B
"""Compares how two builds answer faulty request bodies. See README.md."""

import argparse
import re
import signal
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import cases
import resources
import shops
from samples import Operation, writes_of
from trial import Trial

DIFFERENCES_SHOWN = 5


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("old", type=Path, help="the earlier build, whose OpenAPI document is used")
    parser.add_argument("new", type=Path, help="the later build")
    parser.add_argument("--path", default="", help="only paths that contain this regular expression")
    parser.add_argument("--messages", action="store_true", help="also compare the English messages")
    parser.add_argument("--verbose", action="store_true", help="list all differences, and the fields not reached")
    parser.add_argument("--demo", type=Path, help="keep the old build's demo shop in this folder for later runs")
    return parser.parse_args()


def position(operation: Operation) -> int:
    return max((at for at, pattern in enumerate(cases.ORDER) if re.search(pattern, operation.path)))


def trials(options: argparse.Namespace, work: Path) -> Iterator[Trial]:
    old_program = options.old.resolve(strict=True)
    new_program = options.new.resolve(strict=True)
    demo = options.demo or work / "demo"
    if not (demo / "demo.json").exists():
        shops.create_demo(old_program, demo)

    prepared = work / "prepared"
    with shops.running(old_program, demo, prepared, shops.OLD_PORT) as shop:
        document = shop.call("GET", "/openapi.json")
        samples = resources.prepare(shop, document)

    operations = [one for one in writes_of(document).values() if re.search(options.path, one.path)]
    if not operations:
        raise RuntimeError(f"no write has a path that matches {options.path}")

    with (
        shops.running(old_program, prepared, work / "old", shops.OLD_PORT) as old,
        shops.running(new_program, prepared, work / "new", shops.NEW_PORT) as new,
    ):
        for shop in (old, new):
            shop.call("POST", "/cluster/upgrade/finish", {}, "adminKey")
            shop.tokens["orderToken"] = samples.ids["order_token"]
        for operation in sorted(operations, key=position):
            trial = Trial([old, new], samples, operation, options.messages)
            trial.run()
            report(trial, options.verbose)
            yield trial


def report(trial: Trial, is_verbose: bool) -> None:
    operation = trial.operation
    title = f"{operation.method} {operation.path} ({operation.name})"
    for difference in trial.differences[: None if is_verbose else DIFFERENCES_SHOWN]:
        print(f"DIFFERENT {title}: {difference}", flush=True)
    for obstacle in sorted(trial.obstacles):
        print(f"NOT REACHED {title}: {obstacle}", flush=True)

    if is_verbose:
        for goal, fields in trial.goals.items():
            for field in filter(fields.get, fields):
                print(f"not among the {goal}: {operation.name} {field}: {fields[field][:400]}")


def summarise(done: list[Trial]) -> bool:
    reached = [one for one in done if not one.obstacles]
    listed = sum(bool(cases.refusals_of(one.operation.name)) for one in reached)
    print(f"{len(reached)} of {len(done)} operations reached, {listed} of them up to a listed refusal")
    for goal in sorted({goal for one in done for goal in one.goals}):
        outcomes = [outcome for one in done for outcome in one.goals[goal].values()]
        print(f"{outcomes.count('')} of {len(outcomes)} {goal}")

    differences = sum(len(one.differences) for one in done)
    print(f"{differences} differences in {sum(one.requests for one in done)} bodies")
    return differences == 0 and len(reached) == len(done)


def main() -> int:
    options = arguments()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        with shops.own_network(), tempfile.TemporaryDirectory(prefix="agora-compare-") as work:
            return 0 if summarise(list(trials(options, Path(work)))) else 1
    except (OSError, RuntimeError, re.error) as error:
        print(f"error: {error}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
