#!/usr/bin/env python3
"""Prints the cyclomatic complexity (lizard) and the duplication (jscpd) of the product's code.

    .ci/complexity.py

It leaves out files of tests, generated types and vendored code. target/ci gets every function in complexity.csv, and
every copy in jscpd-report.json. It fails if nothing can be measured. A missed goal is only reported.
"""

import csv
import json
import re
import statistics
import subprocess
from pathlib import Path
from typing import NamedTuple

from tools import REPORTS, ROOT, install

COMPLEXITY_GOAL = 10
DUPLICATION_GOAL_PERCENT = 3
LANGUAGES = {"Rust": (".rs",), "JavaScript and TypeScript": (".js", ".mjs", ".ts", ".vue")}
LEFT_OUT = re.compile(r"(tests|benches|examples|vendor)/|tests\.rs$|\.d\.ts$")


class Function(NamedTuple):
    complexity: int
    file: str
    line: int
    name: str


def product_files() -> list[str]:
    command = ["git", "-c", f"safe.directory={ROOT}", "ls-files", "--cached", "--others", "--exclude-standard"]
    files = subprocess.check_output(command, cwd=ROOT, text=True).splitlines()
    endings = sum(LANGUAGES.values(), ())
    return [file for file in files if file.endswith(endings) and not LEFT_OUT.search(file) and (ROOT / file).exists()]


def report_complexity(lizard: Path, files: list[str]) -> None:
    table = subprocess.check_output([lizard, "--csv", "--ignore_warnings", "-1", *files], cwd=ROOT, text=True)
    (REPORTS / "complexity.csv").write_text(table)
    functions = [Function(int(row[1]), row[6], int(row[9]), row[7]) for row in csv.reader(table.splitlines())]

    for worst in sorted(functions, reverse=True)[:20]:
        print(f"{worst.complexity:4} {worst.file}:{worst.line} {worst.name}")

    for language, endings in LANGUAGES.items():
        values = [one.complexity for one in functions if one.file.endswith(endings)]
        above = sum(value > COMPLEXITY_GOAL for value in values)
        print(
            f"MEASURED: {language}: mean complexity {statistics.mean(values):.1f}; "
            f"{above:,} of {len(values):,} functions are above the goal of {COMPLEXITY_GOAL}"
        )


def report_duplication(jscpd: Path, files: list[str]) -> None:
    options = ["--min-lines=5", "--min-tokens=50", "--fail-on-empty", "--reporters=json", f"--output={REPORTS}"]
    subprocess.run([jscpd, "--absolute", *options, *files], cwd=ROOT, check=True, stdout=subprocess.DEVNULL)

    total = json.loads((REPORTS / "jscpd-report.json").read_text())["statistics"]["total"]
    print(
        f"MEASURED: {total['percentage']:.1f} % of {total['lines']:,} lines are copies; "
        f"the goal is at most {DUPLICATION_GOAL_PERCENT} %"
    )


def main() -> None:
    programs = install("complexity", "lizard==1.26.3", "jscpd==5.4.2")
    files = product_files()
    REPORTS.mkdir(parents=True, exist_ok=True)

    report_complexity(programs / "lizard", files)
    report_duplication(programs / "jscpd", files)


if __name__ == "__main__":
    main()
