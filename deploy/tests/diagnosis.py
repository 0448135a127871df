#!/usr/bin/env python3
"""Tests maintenance, doctor, smoke and support-bundle on three nodes that fail one after the other.

AGORA_NODE=target/debug/agora deploy/tests/diagnosis.py [FIRST_PORT]
"""

import sys
import tempfile
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "cluster-tests/backups"))
from nodes import PROCESSES, Node, agora, kill, start, wait

PORT = int(sys.argv[1]) if len(sys.argv) > 1 else 15100


def main(folder: Path) -> None:
    agora("init", "--dir", folder, "--http-port", PORT, "--peer-port", PORT + 3)
    first, second, third = nodes = [Node(folder / f"n{number}.toml") for number in (1, 2, 3)]
    start(*nodes)

    def run(*words: object, refusal: str = "") -> Any:
        return agora(*words, "--config", first.file, "--endpoints", f"127.0.0.1:{first.port}", refusal=refusal)

    def writes() -> list[int]:
        return [node.send("/api/v2/accounts", {"name": "Buyer", "kind": "customer"})[0] for node in nodes]

    def errors() -> dict[str, str]:
        findings = run("doctor", refusal="needs attention")["findings"]
        return {one["check"]: one["advice"] for one in findings if one["level"] == "error"}

    assert run("doctor")["ok"]
    run("maintenance", "start", "--reason", "New disks", "--for", "1h")
    kill(*nodes)
    start(*nodes)
    wait("the window", lambda: all(node.api("/storefront/maintenance")["active"] for node in nodes))
    assert writes() == [503] * 3
    assert [result["passed"] for result in run("smoke")["nodes"]] == [True] * 3
    assert first.api("/orders")["data"] == first.api("/skus")["data"] == first.api("/accounts")["data"] == []
    run("maintenance", "end")
    assert writes() == [201] * 3

    kill(third)
    wait("the alert", lambda: "NodeLost" in [alert["rule"] for alert in first.api("/cluster/alerts")["data"]])
    found = errors()
    assert "member" in found and "systemctl start agora" in found["NodeLost"] and "quorum" not in found, found
    assert [result["passed"] for result in run("smoke", refusal="1 node")["nodes"]] == [True, True, False]

    kill(second)
    assert "node 1 has the newest data" in wait("the lost quorum", lambda: errors().get("quorum"))
    steps = run("smoke", "--node", 1, refusal="1 node")["nodes"][0]["steps"]
    assert [(step["name"], step["passed"]) for step in steps] == [("commit", False)], steps
    assert run("support-bundle", "--output", folder / "bundle.json")["missing"] == ["node 2", "node 3"]
    print("ok")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="agora-diagnosis-") as scratch, PROCESSES:
        main(Path(scratch))
