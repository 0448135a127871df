#!/usr/bin/env python3
"""Archives the feed of three nodes, and reads it after a failover, a join, a restart and two restores.

    AGORA_NODE=target/debug/agora AGORA_WEED=/path/to/weed cluster-tests/backups/feed_retention.py

It uses the store and the ports of check.py.
"""

import json
import pathlib
import secrets
import tempfile
from typing import Any

from check import COPY, OUTAGE, PORT, install, start_store, wait_archived
from nodes import AGORA, PROCESSES, Node, agora, fetch, kill, spawn, start, wait

RETENTION = "/cluster/feed-retention"


def keep(node: Node, time: str) -> None:
    headers = {"Authorization": f"Bearer {node.config['keys']['admin']}", "Content_Type": "application/json"}
    reply = fetch(node.port, f"/api/v2{RETENTION}", json.dumps({"keep": time}).encode(), "PUT", **headers)
    assert reply[0] == 200, reply


def sell(node: Node, code: str) -> Any:
    sku = node.api("/skus", {"sku_code": code, "name": code, "price": {"amount": 100, "currency": "CNY"}})["id"]
    items = [{"sku_id": sku, "quantity": 1}]
    node.api("/stock/receive", {"lines": items, "reason": "delivery"})
    account = node.api("/accounts", {"name": code, "kind": "customer"})["id"]
    node.api(f"/wallets/{account}/adjust", {"amount": {"amount": 100, "currency": "CNY"}, "reason": "top up"})
    order = node.api("/orders", {"user_id": account, "items": items})
    return node.api(f"/orders/{order['order_no']}/pay", {"provider": "balance"})


def wait_trimmed(node: Node, order: Any) -> None:
    wait("a trim", lambda: node.api(RETENTION)["archived_through_index"] >= order["log_index"])


def history(node: Node, order: Any) -> Any:
    """Returns the events, an order and the sales at the index of that order."""
    index = order["log_index"]
    # A copy refuses every POST.
    assert node.port == COPY or node.api("/cluster/audit-chain/verify", {})["ok"]
    events = [event for event in node.api("/changes?after=0&limit=500")["data"] if event["index"] <= index]
    sales = node.api(f"/reports/sales?as_of={index}")
    # The token of a cell is valid only in its own lineage.
    totals = [{**total, "cell": None} for total in sales["totals"]]
    assert [total["figures"]["net_sales"]["amount"] for total in totals] == [100], totals
    return events, node.api(f"/orders/{order['order_no']}?as_of={index}"), totals


def join(work: pathlib.Path, member: Node) -> Node:
    file, http, peer = work / "old/joined.toml", f"127.0.0.1:{PORT + 14}", f"127.0.0.1:{PORT + 19}"
    file.write_text(member.file.read_text())
    Node(file).configure("node", id=4, data_dir="joined")
    Node(file).configure("http", listen=http, advertise=http)
    Node(file).configure("peer", listen=peer)
    node = Node(file)
    node.process = spawn(file.with_suffix(".log"), AGORA, "start", "--config", file)
    wait("the new node", lambda: fetch(node.port, "/livez"))
    agora("cluster", "add", 4, "--peer", peer, "--http", http, "--config", member.file)
    return node


def run(work: pathlib.Path) -> None:
    nodes = install(work / "old", 3, PORT + 10, "path")
    for node in nodes:
        node.configure("raft", log_bytes_max=1 << 20, snapshot_log_bytes=1 << 16)
    start(*nodes)
    wait_archived(nodes[0])
    order = sell(nodes[0], "FIRST")
    expected = wait("the history", lambda: history(nodes[0], order))

    def compare(node: Node) -> None:
        assert (found := wait("the history", lambda: history(node, order))) == expected, (found, expected)

    def fill(node: Node = nodes[0]) -> Any:
        variant = {"code": secrets.token_hex(8), "price": {"amount": 1, "currency": "CNY"}}
        return node.api("/products", {"title": variant["code"], "description": "茶" * 9_000, "variants": [variant]})

    keep(nodes[1], "1s")
    wait("a purge", lambda: fill() and fill() and all(node.api("/cluster/status")["purged_index"] for node in nodes))
    wait_trimmed(nodes[0], order)
    leader = nodes[wait("a leader", lambda: nodes[0].api("/cluster/status")["leader"]) - 1]
    other, last = next(node for node in nodes if node is not leader), sell(leader, "SECOND")
    kill(leader)
    wait_trimmed(other, last)
    joined = join(work, other)
    compare(joined)
    print("the next leader continues, and a new node derives its reports from the archive")

    # All nodes are killed just after a trim, while later entries wait for the next one.
    trimmed = other.api(RETENTION)["archived_through_index"]
    wait("a trim between writes", lambda: fill(other) and other.api(RETENTION)["archived_through_index"] > trimmed)
    kill(joined, *nodes)
    OUTAGE.set()
    start(*nodes)
    assert wait("the order", lambda: other.api(f"/orders/{order['order_no']}"))["status"] == "PAID"
    other.api(f"/orders/{order['order_no']}/ship", {})
    last = sell(other, "THIRD")
    assert b"ARCHIVE_UNAVAILABLE" in other.send("/api/v2/changes?after=0")[1]
    OUTAGE.clear()
    compare(leader)
    wait_trimmed(other, last)
    print("without the store, the nodes restart, sell and ship")

    name = other.backup("create")["name"]
    (work / "download").write_bytes(other.send(f"/api/v2/cluster/backups/{name}/download")[1])
    wait_archived(other)
    kill(*nodes)
    [node] = install(work / "new", 1, PORT + 20, "path")
    node.backup("restore", "--to", "latest", "--yes")
    start(node)
    compare(node)
    wait_trimmed(node, sell(node, "FOURTH"))
    assert node.backup("drill")["ok"]
    kill(node)
    OUTAGE.set()
    node.backup("restore", work / "download", refusal="--ignore-feed-archive")
    node.backup("restore", work / "download", "--into", work / "copy", "--http-port", COPY)
    start(copy := Node(work / "copy/copy.toml"))
    compare(copy)
    print("a restored shop continues the archive, and a downloaded backup needs no store")


def refuse_separate_directories(work: pathlib.Path) -> None:
    nodes = install(work / "apart", 3, PORT + 30, "path")
    for node in nodes:
        node.configure("backup", store="directory", dir=f"backups-{node.port}")
    start(*nodes)
    keep(nodes[0], "1s")
    wait("the refusal", lambda: "no other node" in str(nodes[0].api(RETENTION)["problem"]))
    assert nodes[0].api(RETENTION)["segments"] == 0
    print("nothing moves to a directory of the leader alone")


def accept_a_loss(work: pathlib.Path) -> None:
    nodes = install(work / "lossy", 3, PORT + 10, "path")
    for node in nodes:
        node.configure("backup", store="directory", dir=str(work / "shared"))
    start(*nodes)
    keep(nodes[0], "1s")
    wait_trimmed(nodes[0], sell(nodes[0], "LOST"))
    min(work.glob("shared/feed/*/0*")).unlink()
    follower = nodes[wait("a leader", lambda: nodes[0].api("/cluster/status")["leader"]) % 3]
    # A trim at the same moment rejects the request.
    wait("the loss", lambda: follower.send(f"/api/v2{RETENTION}/check", {"accept_loss_of": 1})[0] == 200)
    wait_trimmed(follower, sell(follower, "NEXT"))
    assert b"FEED_TRUNCATED" in follower.send("/api/v2/changes?after=0")[1]
    assert all(node.api("/cluster/audit-chain/verify", {})["ok"] for node in nodes)
    print("a follower accepts the loss of a segment, and the archive continues")


def main() -> None:
    with tempfile.TemporaryDirectory() as folder, PROCESSES:
        work = pathlib.Path(folder)
        try:
            start_store(work)
            run(work)
            refuse_separate_directories(work)
            accept_a_loss(work)
        except Exception:
            for log in work.glob("*/*.log"):
                print(log, log.read_text()[-1500:], sep="\n")
            raise


if __name__ == "__main__":
    main()
