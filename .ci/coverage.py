#!/usr/bin/env python3
"""Runs the tests with counters, and prints the line coverage of each crate beside its goal.

    .ci/coverage.py                 the whole workspace
    .ci/coverage.py PACKAGE...      these packages, by their own tests alone

Processes that tests start are included, also nodes that are killed: on Linux, the counters are in a
mapped file. Lines of tests are not counted. It builds in target/coverage, and writes lines.txt
there, with the count of every line. It needs llvm-cov and llvm-profdata of the LLVM version that
`rustc -vV` prints, and installs them where it is root on Debian.

The exit code is not zero if a test fails or nothing can be measured. A missed goal is only reported.
A test program without any test has no counters, and prints an "LLVM Profile Error" that does no harm.
"""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
GOAL_PERCENT = 85
CORE_GOAL_PERCENT = 95
# The crates that decide, replicate and store an order.
CORE = {"agora-domain", "agora-apply", "agora-actors", "agora-raft", "agora-storage"}

# Cargo calls this for the workspace's crates only, so dependencies keep their speed.
# dash would drop variables such as CARGO_BIN_EXE_agora-test-node, whose names have a hyphen.
WRAPPER = """#!/usr/bin/env bash
[ "${CARGO_CRATE_NAME-build_script_build}" != build_script_build ] || exec "$@"
exec "$@" -C instrument-coverage -C llvm-args=-runtime-counter-relocation
"""

# As formatted by rustfmt, an item has one line, or ends with a bracket at the indentation at which it began.
TEST_ITEM = re.compile(
    r"^( *)#\[cfg\(test\)\]\n(?:\1[#/].*\n)*(?:.*[;,}]|(?:.*\n)+?\1[\])}]+[;,]?)$",
    re.MULTILINE,
)
MODULE = re.compile(r"\bmod (\w+);\Z")


@dataclass
class Crate:
    name: str
    folder: Path
    lines: int = 0
    covered: int = 0

    def goal_percent(self) -> int | None:
        if self.folder.is_relative_to(ROOT / "cluster-tests"):
            return None
        return CORE_GOAL_PERCENT if self.name in CORE else GOAL_PERCENT

    def row(self) -> str:
        goal = self.goal_percent()
        if not self.lines:
            return f"| {self.name:<28} | {0:>6} | {0:>7} | {'':>7} | not measured"
        if goal is None:
            verdict = "none: code for tests"
        else:
            missing = -((self.covered * 100 - self.lines * goal) // 100)
            verdict = f"{goal} %: " + (f"MISSED by {missing} lines" if missing > 0 else "reached")
        # Rounded down, so that a missed goal never prints as the goal.
        percent = self.covered * 1000 // self.lines / 10
        return f"| {self.name:<28} | {self.lines:>6} | {self.covered:>7} | {percent:>5.1f} % | {verdict}"


def output(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def llvm_tool(name: str) -> str:
    """Returns the path of a tool that reads the compiler's profiles, whose format changes with LLVM."""
    major = output("rustc", "-vV").split("LLVM version: ")[1].split(".")[0]
    of_rustup = Path(output("rustc", "--print", "target-libdir").strip()).parent / "bin" / name

    def find() -> str | None:
        paths = map(shutil.which, [str(of_rustup), f"{name}-{major}", name])
        return next((path for path in paths if path and f"version {major}." in output(path, "--version")), None)

    if not find() and os.geteuid() == 0 and shutil.which("apt-get"):
        subprocess.run(["apt-get", "update", "-qq"], check=False)
        subprocess.run(["apt-get", "install", "-y", "-qq", "--no-install-recommends", f"llvm-{major}"], check=False)
    return find() or sys.exit(
        f"coverage was not measured: {name} of LLVM {major} is missing; install the Debian package llvm-{major}, "
        "or run 'rustup component add llvm-tools'"
    )


def run_tests(packages: list[str], work: Path, crates: list[Crate]) -> tuple[bool, list[str], list[Path]]:
    """Returns whether all tests passed, the programs that were built, and the profiles that they wrote."""
    raw = work / "profiles"
    shutil.rmtree(raw, ignore_errors=True)
    raw.mkdir(parents=True)
    wrapper = work / "rustc"
    wrapper.write_text(WRAPPER)
    wrapper.chmod(0o755)
    # All processes of a program share one file (%m), which is up to date at every moment (%c).
    settings = {
        "LLVM_PROFILE_FILE": f"{raw}/%m%c.profraw",
        "CARGO_INCREMENTAL": "0",
        "CARGO_PROFILE_DEV_DEBUG": "false",
    }
    os.environ.update(settings)
    test = ["cargo", "test", "--locked", "--tests", "--target-dir", str(work)]
    test += ["--config", f"build.rustc-workspace-wrapper={json.dumps(str(wrapper), ensure_ascii=False)}"]
    test += ["--config", 'build.rustc-wrapper=""']
    test += [f"--package={name}" for name in packages] or ["--workspace"]
    built = map(json.loads, output(*test, "--no-run", "--message-format=json-render-diagnostics").splitlines())
    programs = [message["executable"] for message in built if message.get("executable")]
    passed = subprocess.run([*test, "--no-fail-fast"], check=False).returncode == 0
    # The decoder of pictures starts without an environment, so it writes into its working directory.
    for crate in crates:
        for stray in crate.folder.glob("default_*.profraw"):
            shutil.move(stray, raw)
    return passed, programs, list(raw.iterdir())


def read_counts(lcov: str) -> dict[Path, dict[int, int]]:
    """Returns how often each line of each file ran."""
    counts: dict[Path, dict[int, int]] = defaultdict(dict)
    file = Path()
    for line in lcov.splitlines():
        kind, _, value = line.partition(":")
        if kind == "SF":
            file = Path(value).resolve()
        elif kind == "DA":
            number, count = value.split(",")[:2]
            counts[file][int(number)] = int(count)
    return counts


def find_test_code(crate: Crate) -> tuple[set[tuple[Path, int]], list[Path]]:
    """Returns the lines under `#[cfg(test)]`, and the files and folders of modules that are declared there."""
    lines: set[tuple[Path, int]] = set()
    modules: list[Path] = []
    for file in (crate.folder / "src").rglob("*.rs"):
        text = file.read_text(encoding="utf-8")
        for item in TEST_ITEM.finditer(text):
            first = text.count("\n", 0, item.start()) + 1
            lines.update((file, first + offset) for offset in range(item[0].count("\n") + 1))
            if module := MODULE.search(item[0]):
                folder = file.parent if file.stem in ("lib", "main", "mod") else file.with_suffix("")
                modules += [folder / module[1], folder / f"{module[1]}.rs"]
    return lines, modules


def count_lines(crate: Crate, counts: dict[Path, dict[int, int]]) -> None:
    test_lines, test_modules = find_test_code(crate)
    for file, lines in counts.items():
        if file.is_relative_to(crate.folder / "src") and not any(map(file.is_relative_to, test_modules)):
            of_product = [count for number, count in lines.items() if (file, number) not in test_lines]
            crate.lines += len(of_product)
            crate.covered += sum(count > 0 for count in of_product)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("packages", nargs="*", metavar="PACKAGE")
    packages: list[str] = parser.parse_args().packages
    os.chdir(ROOT)
    metadata = json.loads(output("cargo", "metadata", "--locked", "--no-deps", "--format-version=1"))
    crates = [Crate(found["name"], Path(found["manifest_path"]).resolve().parent) for found in metadata["packages"]]
    names = sorted(crate.name for crate in crates)
    if unknown := sorted(set(packages) - set(names)):
        parser.error(f"the workspace has no package {', '.join(unknown)}; it has {', '.join(names)}")
    cov, profdata = llvm_tool("llvm-cov"), llvm_tool("llvm-profdata")

    work = Path(metadata["target_directory"]) / "coverage"
    passed, programs, profiles = run_tests(packages, work, crates)
    if not profiles:
        sys.exit("coverage was not measured: no test has written a profile")
    merged = work / "merged.profdata"
    # A process that was killed while it created its file leaves a broken one, which gets a warning.
    output(profdata, "merge", "--sparse", "--failure-mode=all", f"--output={merged}", *profiles)
    inputs = [f"--instr-profile={merged}", *(f"--object={program}" for program in programs)]
    counts = read_counts(output(cov, "export", "--format=lcov", "--skip-functions", *inputs))
    (work / "lines.txt").write_text(output(cov, "show", "--show-instantiations=false", *inputs), encoding="utf-8")

    print(f"\n| {'crate':<28} |  lines | covered |   share | goal")
    for crate in sorted(crates, key=lambda crate: crate.folder):
        if not packages or crate.name in packages:
            count_lines(crate, counts)
            print(crate.row())
    print(f"\nthe count of every line: {work / 'lines.txt'}")
    if not passed:
        sys.exit("error: tests have failed, so the figures may be too low")


if __name__ == "__main__":
    try:
        main()
    except subprocess.CalledProcessError as error:
        sys.exit(f"coverage was not measured: {error.cmd[0]} {error.cmd[1]} exited with code {error.returncode}")
