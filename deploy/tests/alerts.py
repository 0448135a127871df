#!/usr/bin/env python3
"""Causes faults in three nodes, and expects each alert from the built-in evaluator and from Prometheus.

    AGORA_NODE=target/debug/agora deploy/tests/alerts.py [CASE ...]
    AGORA_NODE=target/debug/agora deploy/tests/alerts.py --healthy MINUTES     # only load, and no alert

A case is named after the attack in cluster-tests/docs/attacks.md, but holds its fault until the alert arrives.
Each has its own cluster, network and disks in memory. With AGORA_LONG=1, the healthy load lasts an hour.
Needs root, and Debian's packages prometheus, prometheus-alertmanager, faketime, iproute2 and strace.
"""

import argparse
import os
import shutil
import signal
import socket
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from alert_rules import check_examples, missing_series
from alerted_shop import CONNECTIONS_MAX, Member, Shop, chat, fill, paged
from hosts import isolated, run
from nodes import kill, spawn, wait

# The cases mostly wait.
CASES_AT_ONCE = 3
# Time without a write after which all nodes are dormant.
DORMANT_S = 25
MINUTES = float(os.environ.get("ALERTS_MINUTES", 60 if os.environ.get("AGORA_LONG") else 0.2))


def cut(node: Member, *others: Member, action: str = "add") -> None:
    """Drops the packets between nodes. Clients, Prometheus and the receivers still reach them."""
    for other in others:
        node.host.sh(f"ip route {action} blackhole {other.address}")
        other.host.sh(f"ip route {action} blackhole {node.address}")


def break_syncs(shop: Shop, effect: str) -> None:
    """Lets the last node meet a fault when it syncs an order."""
    log, calls = Path("strace.log"), "fsync,fdatasync"
    spawn(log, "strace", "-f", "-p", shop.last.process.pid, "-e", f"trace={calls}", "-e", f"inject={calls}:{effect}")
    wait("strace", lambda: "attached" in log.read_text())
    shop.first.buy(shop.order)


def n1_leader_cut_off(shop: Shop) -> None:
    cut(shop.first, shop.second, shop.last)
    shop.expect("NoQuorum", "NodeLost")
    assert any("(NoQuorum)" in text and text.endswith("shop3:7401 (not reached)\nSent by node 1") for text in chat), (
        chat
    )
    shop.second.buy(shop.order)
    with ThreadPoolExecutor(12) as pool:
        assert all(reply[0] >= 500 for reply in pool.map(shop.first.send, ["/api/v2/orders"] * 12, [shop.order] * 12))
    shop.first.command("alerts acknowledge NoQuorum")
    wait("the acknowledgement", lambda: paged("NoQuorum", "acknowledge"))
    cut(shop.first, shop.second, shop.last, action="del")
    wait("the end of both", lambda: paged("NoQuorum", "resolve") and paged("NodeLost", "resolve"))
    time.sleep(3)
    for rule in ["NodeLost", "NoQuorum"]:
        assert len(paged(rule)) == len(paged(rule, "resolve")) == 1, chat
    assert not paged("ErrorRateHigh") and not shop.prometheus.query('ALERTS{alertname="ErrorRateHigh"}')


def n1_every_node_alone(shop: Shop) -> None:
    cut(shop.first, shop.second, shop.last)
    cut(shop.second, shop.last)
    shop.expect("NoQuorum")


def n2_bridge(shop: Shop) -> None:
    cut(shop.first, shop.last)
    shop.expect("NodeLost", "NoLeader")


def n2_blocked_peer_port(shop: Shop) -> None:
    shop.last.host.sh("ip rule add ipproto tcp sport 7401 blackhole")
    shop.expect("NodeLost")


def n3_black_hole(shop: Shop) -> None:
    """The node reaches no receiver either, so its own alert arrives after its end."""
    run("ip", "link", "set", shop.last.host.cable, "nomaster")
    shop.expect("NodeLost")
    wait("a failed message", lambda: "alert_not_sent" in shop.last.host.log.read_text())
    run("ip", "link", "set", shop.last.host.cable, "master", "lan")
    wait("the delayed alert", lambda: paged("NoQuorum") and paged("NoQuorum", "resolve"))


def n4_leader_paused(shop: Shop) -> None:
    shop.first.process.send_signal(signal.SIGSTOP)
    shop.expect("NodeLost")


def n4_dormant_leader_paused(shop: Shop) -> None:
    """Dormant nodes evaluate their rules less often."""
    time.sleep(DORMANT_S)
    shop.since = time.time()
    n4_leader_paused(shop)


def n5_dormant_majority_killed(shop: Shop) -> None:
    time.sleep(DORMANT_S)
    shop.since = time.time()
    kill(shop.first, shop.second)
    shop.expect("NoQuorum")


def n5_leader_killed(shop: Shop) -> None:
    kill(shop.first)
    shop.expect("NodeLost")


def n5_majority_killed(shop: Shop) -> None:
    kill(shop.first, shop.second)
    shop.expect("NoQuorum")
    kill(shop.last)
    wait("ServiceDown", lambda: shop.prometheus.query('ALERTS{alertname="ServiceDown",alertstate="firing"}'))


def n7_death_at_a_sync(shop: Shop) -> None:
    break_syncs(shop, "signal=KILL")
    shop.last.process.wait(30)
    shop.last.start()
    shop.expect("NodeCrashed")


def n8_failed_sync(shop: Shop) -> None:
    break_syncs(shop, "error=EIO")
    shop.expect("NodeLost")


def n8_hung_disk(shop: Shop) -> None:
    break_syncs(shop, "delay_enter=60s")
    shop.expect("DiskFailing")


def n8_full_disks(shop: Shop) -> None:
    fill(shop.disk, 0.06)
    wait("the disk guard", lambda: shop.first.send("/api/v2/orders", shop.order)[0] == 507)
    for _ in range(50):
        shop.first.send("/api/v2/orders", shop.order)
    shop.expect("DiskFull", "WritesRefused", "ErrorRateHigh", "OrderFailureRate")


def n10_truncated_log(shop: Shop) -> None:
    kill(shop.last)
    for file in filter(Path.is_file, shop.last.data.glob("log.*")):
        os.truncate(file, file.stat().st_size // 2)
    shop.last.start()
    shop.expect("NodeLost")


def n11_emptied_directory(shop: Shop) -> None:
    kill(shop.last)
    shutil.rmtree(shop.last.data)
    shop.last.start()
    shop.expect("NodeLost")


def n15_clock_jump(shop: Shop) -> None:
    clock = Path("clock").resolve()
    clock.write_text("+0\n")
    (library,) = Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1")
    flags = "DONT_FAKE_MONOTONIC=1 FAKETIME_CACHE_DURATION=1 FAKETIME_DISABLE_SHM=1"
    shop.last.host.stop()
    shop.last.start(f"{flags} LD_PRELOAD={library} FAKETIME_TIMESTAMP_FILE={clock}")
    shop.last.await_ready()
    shop.since = time.time()
    clock.write_text("+30\n")
    shop.expect("ClockOff")


def n17_silent_connections(shop: Shop) -> None:
    with ExitStack() as connections:
        for _ in range(CONNECTIONS_MAX + 20):
            connections.enter_context(socket.create_connection((shop.last.address, shop.last.port)))
        shop.expect("ConnectionsExhausted")


def faults_outside_the_cluster(shop: Shop) -> None:
    """All at once, while one receiver is down and one is slow."""
    first = shop.first
    first.command("alerts test")
    assert paged("Test") and len(chat) == 1
    shop.add_chat("down")
    shop.add_chat("slow")
    unanswered = shop.add_sku(1_009)
    shop.since = time.time()
    for _ in range(12):
        first.buy(unanswered)
    shop.store.rename(shop.store.with_suffix(".lost"))
    shop.store.touch()
    fill(shop.logs, 0)
    fill(shop.disk, 0.18)
    first.api("/api-keys", {"name": "Unknown", "permissions": ["orders:read"]})
    for guess in range(25):
        body = {"email": "owner@example.com", "password": f"wrong password {guess}"}
        assert first.send("/api/v2/auth/login", body)[0] in (401, 429)
    number = first.buy(shop.add_sku(1_011))
    wait("the payment", lambda: first.api(f"/orders/{number}")["status"] == "PAID")
    first.api("/refunds", {"order_no": number, "lines": [{"line_id": 1, "quantity": 1}], "reason": "broken"})
    first.file.write_text(f"{first.file.read_text()}\n[broken")
    first.process.send_signal(signal.SIGHUP)
    shop.expect("PaymentFailures", "ReloadFailed", "AccessChanged", "AuthAnomaly", "RefundFailed", "DiskLow")
    shop.expect("LogFailing", "BackupFailed", "ReceiverFailing")
    first.buy(shop.order)


def planned_work(shop: Shop) -> None:
    """A rolling restart (N14), and a kill during a maintenance, raise no alert."""
    for node, seconds in zip(shop.nodes, [13, 0, 0], strict=True):
        node.host.stop()
        time.sleep(seconds)
        node.start()
        node.await_ready()
    shop.change("PUT", "/cluster/maintenance/disk", {"reason": "A new disk", "duration": "10m"})
    wait("the maintenance", lambda: len(shop.prometheus.query("agora_alerts_quiet == 1")) == 3)
    time.sleep(2)
    kill(shop.last)
    (alert,) = wait("the silent alert", lambda: shop.first.api("/cluster/alerts")["data"])
    assert (alert["rule"], alert["silenced"]) == ("NodeLost", True), alert
    time.sleep(4)
    shop.last.start()
    shop.last.await_ready()
    shop.change("DELETE", "/cluster/maintenance/disk")
    time.sleep(5)
    shop.expect_none()


def healthy_load(shop: Shop) -> None:
    """Every fourth card is declined."""
    declined, end, orders = shop.add_sku(1_001), time.monotonic() + 60 * MINUTES, 0
    shop.first.api("/ledger/checks", {})
    shop.first.api("/cluster/audit-chain/verify", {})
    while time.monotonic() < end:
        for node in shop.nodes:
            node.api(f"/orders/{node.buy(shop.order if orders % 4 else declined)}")
            orders += 1
        time.sleep(0.2)
    shop.expect_none()
    for node in shop.nodes:
        overview = node.api("/cluster/alerts")
        assert overview["data"] == overview["ended"] == [], overview
    print(f"  {orders} orders with payments in {MINUTES:g} minutes raise no alert")
    run("promtool", "check", "config", shop.prometheus.file)
    assert all(rule["health"] != "err" for group in shop.prometheus.api("rules")["groups"] for rule in group["rules"])
    assert not (missing := missing_series(shop.prometheus.api("series", **{"match[]": '{job="agora"}'}))), missing


# The longest are first.
CASES = {
    case.__name__: case
    for case in [
        healthy_load,
        n3_black_hole,
        n1_leader_cut_off,
        faults_outside_the_cluster,
        planned_work,
        n4_dormant_leader_paused,
        n5_dormant_majority_killed,
        n8_full_disks,
        n15_clock_jump,
        n5_majority_killed,
        n1_every_node_alone,
        n2_bridge,
        n2_blocked_peer_port,
        n4_leader_paused,
        n5_leader_killed,
        n7_death_at_a_sync,
        n8_failed_sync,
        n8_hung_disk,
        n10_truncated_log,
        n11_emptied_directory,
        n17_silent_connections,
    ]
}


def run_case() -> None:
    case = CASES[os.environ["ALERTS_CASE"]]
    case(Shop(400 + int(40 * MINUTES) if case is healthy_load else 200))


def passes(name: str) -> bool:
    environment = {**os.environ, "ALERTS_CASE": name}
    done = subprocess.run([sys.executable, __file__], env=environment, capture_output=True, text=True, check=False)
    print(f"{name}: {'FAILED' if done.returncode else 'ok'}\n{done.stdout}{done.stderr}", end="", flush=True)
    return not done.returncode


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("cases", nargs="*", metavar="CASE", help=", ".join(CASES))
    parser.add_argument("--healthy", type=float, metavar="MINUTES")
    options = parser.parse_args()
    if unknown := set(options.cases) - set(CASES):
        parser.error(f"there is no case {', '.join(unknown)}: --help lists them")
    if options.healthy:
        os.environ["ALERTS_MINUTES"], options.cases = str(options.healthy), ["healthy_load"]
    if not options.cases:
        check_examples()
    with ThreadPoolExecutor(CASES_AT_ONCE) as pool:
        sys.exit(False in list(pool.map(passes, options.cases or CASES)))


if __name__ == "__main__":
    if "ALERTS_CASE" in os.environ:
        isolated(run_case, "prometheus", "strace")
    else:
        main()
