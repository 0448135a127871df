#!/usr/bin/env python3
"""Compares the storefront of two programs on the same demo shop: processor time per page, and the HTML (Linux).

cluster-tests/bench/themes.py OLDER_PROGRAM target/release/agora
"""

import gzip
import http.client
import os
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

PORT = 18291
SETTLING_S = 8
ROUNDS = 3
REQUESTS = 1_000


def load(connection: http.client.HTTPConnection, path: str) -> str:
    connection.request("GET", path, headers={"Accept-Encoding": "gzip", "Accept-Language": "en"})
    response = connection.getresponse()
    if response.status != http.client.OK:
        raise ValueError(f"{path}: status {response.status}")
    return gzip.decompress(response.read()).decode()


def processor_us(pid: int) -> float:
    ticks = Path(f"/proc/{pid}/stat").read_text().split()[13:15]
    return sum(map(int, ticks)) * 1e6 / os.sysconf("SC_CLK_TCK")


def measure(pid: int) -> dict[str, tuple[float, str]]:
    """Returns the best time of each page, and its HTML without the versions of assets."""
    connection = http.client.HTTPConnection("127.0.0.1", PORT)
    home = load(connection, "/")
    linked = [re.findall(f'href="(/{kind}/[^"]+)"', home)[0] for kind in ("c", "p", "pages")]
    results = {}
    for path in ["/", "/search", *linked]:
        times = []
        for _ in range(ROUNDS):
            before = processor_us(pid)
            for _ in range(REQUESTS):
                load(connection, path)
            times.append((processor_us(pid) - before) / REQUESTS)
        results[path] = (min(times), re.sub(r"(v=|/assets/)[0-9a-z]+", "", load(connection, path)))
    return results


def main() -> None:
    results: list[dict[str, tuple[float, str]]] = []
    with tempfile.TemporaryDirectory() as name:
        demo = [sys.argv[1], "dev", "--nodes", "1", "--http-port", str(PORT), "--data-dir", f"{name}/shop", "--json"]
        with subprocess.Popen(demo, stdout=subprocess.PIPE) as filling:
            if not filling.stdout or not filling.stdout.readline():
                raise ValueError("the demo shop has not started")
            filling.terminate()

        for program in sys.argv[1:3]:
            command = [program, "start", "--config", f"{name}/shop/n1.toml"]
            with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as node:
                try:
                    time.sleep(SETTLING_S)
                    results.append(measure(node.pid))
                finally:
                    node.terminate()

    for path, (before, old_html) in results[0].items():
        after, new_html = results[1][path]
        changed = set(old_html.split("<")) ^ set(new_html.split("<"))
        html = "same HTML" if old_html == new_html else f"other HTML: {sorted(changed)[:6]}"
        print(f"{path}: {before:.0f} µs, then {after:.0f} µs ({after / before:.2f} times); {html}")


if __name__ == "__main__":
    main()
