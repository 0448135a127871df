#!/usr/bin/env python3
"""Upgrades three real nodes behind HAProxy and nginx while buyers order.

Needs haproxy, nginx, socat and curl. AGORA_NODE is the new release, and AGORA_OLD_NODE the one that runs first.
AGORA_LONG=1 adds more faults and interruptions. Arguments select checks by name.

The binary has no switch for faults. A faulty release is a copy with a changed constant, or is started with a
setting that makes it fail, or is frozen or killed.
"""

import http.client
import http.server
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import uuid
from collections.abc import Callable
from contextlib import suppress
from typing import Any

DEPLOY = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(DEPLOY.parent / "cluster-tests/backups"))
from nodes import AGORA, PROCESSES, Node, agora, fetch, spawn, wait  # noqa: E402

NEW = pathlib.Path(AGORA).resolve()
OLD = pathlib.Path(os.environ.get("AGORA_OLD_NODE", AGORA)).resolve()
LONG = bool(os.environ.get("AGORA_LONG"))
PORT = int(os.environ.get("AGORA_PORT", "17100"))
BALANCERS, HOOKS = {"haproxy": PORT + 40, "nginx": PORT + 41}, PORT + 42


class Shop:
    """The hosts, the balancers and the buyers. The commands of the upgrade arrive in `hook`."""

    def __init__(self, work: pathlib.Path) -> None:
        self.work, self.balancer = work, "haproxy"
        ports = ["--http-port", str(PORT), "--peer-port", str(PORT + 5)]
        subprocess.run([OLD, "init", "--dir", work, *ports], check=True, capture_output=True)
        self.nodes = {id: Node(work / f"n{id}.toml") for id in (1, 2, 3)}
        self.releases, self.weights = dict.fromkeys(self.nodes, "old"), dict.fromkeys(self.nodes, 100)
        self.calls: list[str] = []
        # Settings of nodes with the new release, and what happens after a command.
        self.fault: dict[str, int] = {}
        self.after: Callable[[str], object] = str
        for id, node in self.nodes.items():
            # An election on a busy machine would undo a good release.
            node.configure("raft", heartbeat_ms=200, election_min_ms=1000, election_max_ms=1500)
            # Later trials begin with a snapshot, as in a shop of some age.
            node.configure("raft", log_bytes_max=1 << 20, snapshot_log_bytes=1 << 18)
            self.start(id, "old")
        self.start_balancers()
        node, price = self.nodes[1], {"amount": 1, "currency": "CNY"}
        wait("the nodes", lambda: all(fetch(one.port, "/readyz")[0] == 200 for one in self.nodes.values()))
        if os.geteuid() == 0 and all(folder.stat().st_mode & 1 for folder in work.parents):
            # The trial node runs as the owner of the data.
            for folder in (work, work / "data", work / "data/n1"):
                shutil.chown(folder, "nobody")
        self.sku = node.api("/skus", {"sku_code": "tea", "name": "Tea", "price": price})["id"]
        node.api("/stock/receive", {"lines": [{"sku_id": self.sku, "quantity": 10**6}]})
        self.account = node.api("/accounts", {"name": "Buyer", "kind": "customer"})["id"]
        self.headers = {"Authorization": f"Bearer {node.config['keys']['shop']}", "Content_Type": "application/json"}
        self.orders: list[str] = []
        self.repeated, self.is_open = 0, True
        self.buyers = [threading.Thread(target=self.buy, daemon=True) for _ in range(12)]

    def start(self, id: int, release: str) -> None:
        node = self.nodes[id]
        changed = Node(shutil.copy(node.file, node.file.with_suffix(".running")))
        changed.configure("shop", **(self.fault if release == "new" else {}))
        binary, self.releases[id] = NEW if release == "new" else OLD, release
        node.process = spawn(node.file.with_suffix(".log"), binary, "start", "--config", changed.file)

    def start_balancers(self) -> None:
        work, ports = self.work, [(id, node.port) for id, node in self.nodes.items()]
        (work / "haproxy.cfg").write_text(
            f"global\n maxconn 200\n stats socket {work}/admin.sock level admin\n"
            f"listen agora\n mode http\n bind 127.0.0.1:{BALANCERS['haproxy']}\n balance roundrobin\n"
            " timeout connect 1s\n timeout client 20s\n timeout server 20s\n option httpchk GET /readyz\n"
            + "".join(f" server n{id} 127.0.0.1:{port} weight 100 check inter 500 rise 1\n" for id, port in ports)
        )
        servers = (f"server 127.0.0.1:{port} weight=100 max_fails=0; # n{id}\r\n" for id, port in ports)
        (work / "nodes.conf").write_text("".join(servers))
        folders = "".join(f"{kind}_temp_path tmp;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (work / "nginx.conf").write_text(
            f"daemon off; pid nginx.pid; events {{}} http {{ access_log off; {folders}"
            "upstream agora { include nodes.conf; }"
            f"server {{ listen 127.0.0.1:{BALANCERS['nginx']}; location / {{ proxy_pass http://agora; }} }} }}"
        )
        options = ["-p", str(work), "-c", "nginx.conf", "-e", "nginx.log"]
        self.options = {"haproxy": [f"{work}/admin.sock"], "nginx": [f"{work}/nodes.conf", *options]}
        spawn(work / "haproxy.log", "haproxy", "-f", work / "haproxy.cfg")
        nginx = spawn(work / "nginx.log", "nginx", *options)
        PROCESSES.callback(nginx.wait)
        PROCESSES.callback(nginx.terminate)

    def weigh(self, id: str, weight: str) -> bool:
        command = [DEPLOY / f"upgrade/traffic-{self.balancer}", *self.options[self.balancer], id, weight]
        return subprocess.run(command, capture_output=True, check=False).returncode == 0

    def hook(self, first: str, second: str) -> None:
        self.calls.append(call := f"{first} {second}")
        if first.isdigit():
            assert self.weigh(first, second)
            self.weights[int(first)] = int(second)
        elif first != "prepare":
            # As switch-ssh does. SIGINT skips the pause for balancers, which only the long run has time for.
            process = self.nodes[int(second)].process
            process.send_signal(signal.SIGTERM if LONG else signal.SIGINT)
            with suppress(subprocess.TimeoutExpired):
                process.wait(8)
            process.kill()
            process.wait()
            self.start(int(second), first)
        self.after(call)

    def buy(self) -> None:
        """Repeats each order under its key until it is acknowledged. All buyers send at the same moments."""
        body = json.dumps({"user_id": self.account, "items": [{"sku_id": self.sku, "quantity": 1}]}).encode()
        key, head = "", self.headers
        while self.is_open or key:
            time.sleep(0.2 - time.time() % 0.2)
            key = key or uuid.uuid4().hex
            with suppress(OSError, http.client.HTTPException):
                status, reply = fetch(BALANCERS[self.balancer], "/api/v2/orders", body, Idempotency_Key=key, **head)
                if status == 201:
                    self.orders.append(json.loads(reply)["id"])
                    key = ""
            self.repeated += bool(key)

    def upgrade(self, *words: object, ends: str | None, at_line: Callable[[str], object] = str) -> str:
        """Runs the command, whose output must contain `ends`. With None, it must be killed."""
        hook = f"f() {{ curl -fsS --noproxy '*' http://127.0.0.1:{HOOKS}/$1/$2; }}; f"
        command = [NEW, "upgrade", "--config", self.nodes[1].file, "--switch", hook, "--traffic", hook, *words]
        command += ["--port-offset", 20, *([] if "--watch" in words else ["--watch", 1])]
        self.calls.clear()
        self.run = subprocess.Popen(
            list(map(str, command)), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        PROCESSES.callback(self.run.kill)
        output, begun = "", time.monotonic()
        since = begun
        for line in self.run.stdout or []:
            output, now = output + line, time.monotonic()
            print(f"  {now - begun:5.1f} s  {line}", end="", flush=True)
            assert "back at release" not in line or now - since < 30, "a node took too long to go back"
            since = now if "back" in line else since
            at_line(line)
        self.after = str
        assert self.run.wait() == (-signal.SIGKILL if ends is None else int("agora: " in output))
        assert re.search(ends or "", output), ends
        return output

    def status(self) -> Any:
        return agora("cluster", "status", "--config", self.nodes[1].file)

    def expect(self, release: str) -> None:
        assert set(self.releases.values()) == {release} and set(self.weights.values()) == {100}
        wait("three healthy members", lambda: [one["health"] for one in self.status()["members"]] == ["ok"] * 3)
        assert not [*self.work.glob("*.trial"), *self.work.glob("data/*/trial")]

    def close(self) -> None:
        self.is_open = False
        wait("the last orders", lambda: not any(buyer.is_alive() for buyer in self.buyers))
        for node in self.nodes.values():
            assert node.api(f"/skus/{self.sku}/stock")["reserved"] == len(set(self.orders)) == len(self.orders) > 0
        for order in self.orders[:: 1 if LONG else 20]:
            assert self.nodes[2].api(f"/orders/{order}")["status"] == "CREATED"
        print(f"{len(self.orders)} orders were acknowledged, and each node has reserved exactly their units")


def refuses_a_new_key(shop: Shop, *words: object) -> None:
    """The old release would not start again with it."""
    file = shop.nodes[1].file
    if "profile" not in (text := file.read_text()):
        file.write_text(text.replace("\n[node]\n", '\n[node]\nprofile = "standard"\n'))
        shop.upgrade(*words, ends="nothing was changed.*does not know node.profile")
        file.write_text(text)
        assert not shop.calls


def bad_input(shop: Shop) -> None:
    shop.upgrade("--undo", ends="no upgrade to undo")
    shop.upgrade("--to", shop.nodes[1].file, ends="needs an unpacked, executable agora")
    shop.upgrade("--to", NEW, "--plan", ends="then as the leader")
    assert not shop.calls
    refuses_a_new_key(shop, "--to", NEW)
    for shop.balancer in reversed(BALANCERS):
        assert shop.weigh("1", "100") and not shop.weigh("9", "5") and not shop.weigh("1", "many")


def different_apply(shop: Shop) -> None:
    """Apply divides the time by six hours to find the bucket of a response. This copy gets another quotient."""
    code = original = NEW.read_bytes()
    for shift in range(80, 89):
        reciprocal = (1 << shift) // (6 * 3600 * 1000) + 1
        code = code.replace(reciprocal.to_bytes(8, "little"), (reciprocal - (reciprocal >> 10)).to_bytes(8, "little"))
    assert code != original, "the division was not found: this check needs an optimised apply for x86-64"
    (faulty := shop.work / "faulty").write_bytes(code)
    faulty.chmod(0o755)
    shop.upgrade("--to", faulty, ends=r"(?s)undone: before any node was switched.*state at index \d+ differs")
    assert not any(call.startswith("new") for call in shop.calls)
    faulty.unlink()


def failing_start(shop: Shop) -> None:
    """A learner that never started stayed a member: https://github.com/kubernetes/kubeadm/issues/3269"""
    (faulty := shop.work / "faulty").write_text('#!/bin/sh\necho agora 99.0.0; [ "$1" = --version ]\n')
    faulty.chmod(0o755)
    shop.upgrade("--to", faulty, ends="undone: before any node was switched: the trial node ended")


def failing_smoke(shop: Shop) -> None:
    def offer(*methods: str) -> None:
        body = json.dumps({"payment_methods": methods}).encode()
        head = shop.headers | {"Idempotency_Key": uuid.uuid4().hex, "If_Match": "*"}
        status, reply = fetch(shop.nodes[1].port, "/api/v2/config/checkout", body, "PATCH", **head)
        assert status == 200, reply

    before, begun = shop.nodes[1].api("/config/checkout")["payment_methods"], time.monotonic()
    offer("stripe")
    shop.upgrade("--to", NEW, ends="before any node was switched: .* at the step methods: .* add --no-smoke")
    assert time.monotonic() - begun < 120, "only reports that are being built are worth waiting for"
    offer(*before)


def failing_orders(shop: Shop) -> None:
    """https://github.com/argoproj/argo-rollouts/issues/1411, https://github.com/fluxcd/flagger/issues/1801"""
    shop.fault = {"admission_max": 1}
    shop.upgrade("--to", NEW, ends="undone: .* failed, more than 5 %")
    shop.fault = {}
    assert sum(call.startswith("new") for call in shop.calls) == 1


def faulty_leader(shop: Shop, fault: signal.Signals = signal.SIGKILL) -> None:
    def strike(line: str) -> None:
        if found := re.match(r"n(\d) at 100 %", line):
            node = shop.nodes[int(found[1])]
            wait("the new leader", lambda: node.api("/cluster/status")["role"] == "leader")
            node.process.send_signal(fault)

    shop.upgrade("--to", NEW, at_line=strike, ends=r"undone: with n\d as the leader")


def frozen_leader(shop: Shop) -> None:
    faulty_leader(shop, signal.SIGSTOP)


def late_crash(shop: Shop) -> None:
    """Both switched nodes die, and the majority with them: https://github.com/fluxcd/flagger/issues/1588"""

    def strike(call: str) -> None:
        switched = [shop.nodes[id] for id, release in shop.releases.items() if release == "new"]
        for node in switched if len(switched) == 2 and call.endswith(" 14") else []:
            node.process.kill()

    shop.after = strike
    shop.upgrade("--to", NEW, ends="the upgrade was undone")


def interruptions(shop: Shop) -> None:
    def kill_at(pattern: str, *words: object) -> None:
        def strike(text: str) -> None:
            if re.match(pattern, text):
                if "joins" in text:
                    wait("the trial node", lambda: sum(one["health"] == "ok" for one in shop.status()["members"]) == 4)
                print(f"  killed at: {text.strip()}")
                shop.run.kill()

        shop.after = strike
        shop.upgrade(*words, at_line=strike, ends=None)
        sold = len(shop.orders)
        wait("more orders", lambda: len(shop.orders) > sold + len(shop.buyers))

    if LONG:
        kill_at("trial: .* equal digests", "--to", NEW)
        shop.upgrade("--undo", ends="the upgrade is undone")
        shop.expect("old")
    steps = ["prepare 2", "trial: .* joins", r"\d 0", "new", r"\d 3"]
    for step in steps + ([r"\d 14", r"\d 100", r"n\d at 100", r"n\d as the leader", "new"] if LONG else []):
        kill_at(step, "--to", NEW)
    if OLD != NEW:
        shop.upgrade("--to", OLD, ends="another binary")
    for step in (r"\d 0", "old", r"\d 100"):
        kill_at(step, "--undo")
    # Going back never turns forward again: https://github.com/argoproj/argo-rollouts/issues/1665
    shop.upgrade("--to", NEW, ends="undone: --undo was given")
    assert not any(call.startswith("new") for call in shop.calls)


def good_release(shop: Shop) -> None:
    """It follows attempts that were undone: https://github.com/argoproj/argo-rollouts/issues/3120"""
    shop.balancer, repeated = "nginx", shop.repeated

    def stop(line: str) -> None:
        if "as the leader" in line:
            shop.run.terminate()

    output = shop.upgrade("--to", NEW, "--watch", 3, at_line=stop, ends="stopped by SIGTERM")
    few, more, full = map(int, re.findall(r"%: \d+ reads and (\d+) writes", output))
    assert 0 < few < more < full / 2, "the balancer does not follow the weights"
    shop.upgrade("--to", NEW, ends="to finish")
    assert sum(call.startswith("new") for call in shop.calls) == 2
    print(f"  buyers had to repeat {shop.repeated - repeated} requests")
    shop.upgrade("--to", NEW, ends="to finish")
    assert not shop.calls
    refuses_a_new_key(shop, "--undo")
    if LONG:
        shop.upgrade("--undo", ends="the upgrade is undone")
        shop.expect("old")
        shop.upgrade("--to", NEW, ends="to finish")
    config = ["--config", shop.nodes[1].file]
    if not agora("upgrade", *config)["finished"]:
        assert agora("upgrade", "--finish", *config)["finished"]
        shop.upgrade("--undo", ends="only a restore leads back")


def switch_over_ssh(work: pathlib.Path) -> None:
    """Runs switch-ssh against stand-ins for ssh, sudo and systemctl. The old release is `sleep`."""
    work.mkdir()
    old, new = (pathlib.Path(shutil.which(name) or name) for name in ("sleep", "true"))
    binary = shutil.copy(old, work / "agora")
    service = spawn(work / "service.log", binary, 600)
    for name, text in {
        "ssh": 'while [ "$1" != -- ]; do shift; done; [ "$2" = shop2 ] && exec sh -c "$3"',
        "sudo": 'shift; exec "$@"',
        "systemctl": f'case "$*" in *ExecStart*) echo "{{ path={binary} ; argv[]=agora start }}";;'
        f' *MainPID*) echo {service.pid};; *) echo "$1"; [ "$1" != stop ];; esac',
    }.items():
        (work / name).write_text(f"#!/bin/sh\n{text}\n")
        (work / name).chmod(0o755)

    def switch(*words: str) -> list[str]:
        command = [DEPLOY / "upgrade/switch-ssh", "1=shop1", "2=shop2", *words]
        return subprocess.check_output(command, env={"PATH": f"{work}:{os.environ['PATH']}"}, text=True).split()

    assert not switch("prepare", "2", str(new)) and binary.read_bytes() == old.read_bytes()
    for _ in range(2):
        assert switch("new", "2") == ["reset-failed", "restart"] and binary.read_bytes() == new.read_bytes()
    switch("prepare", "2", str(new))
    assert switch("old", "2") == ["stop", "kill", "reset-failed", "restart"] and binary.read_bytes() == old.read_bytes()


def main() -> None:
    class Hook(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            shop.hook(*self.path.split("/")[1:])
            self.send_response_only(204)
            self.end_headers()

    checks: list[Callable[[Shop], None]] = [bad_input, failing_start, different_apply, failing_orders, faulty_leader]
    checks += [*([failing_smoke, frozen_leader, late_crash] if LONG else []), interruptions, good_release]
    with tempfile.TemporaryDirectory() as folder, PROCESSES:
        switch_over_ssh(pathlib.Path(folder) / "host")
        shop = Shop(pathlib.Path(folder))
        threading.Thread(target=http.server.HTTPServer(("127.0.0.1", HOOKS), Hook).serve_forever, daemon=True).start()
        for buyer in shop.buyers:
            buyer.start()
        try:
            for check in checks:
                if check.__name__ in sys.argv or len(sys.argv) == 1:
                    print(check.__name__, flush=True)
                    check(shop)
                    shop.expect("new" if check is good_release else "old")
            shop.close()
        except BaseException:
            for log in [*shop.work.glob("*.log"), *shop.work.glob("data/*/trial.log")]:
                print(f"--- {log.name}\n{log.read_text()[-1500:]}")
            raise


if __name__ == "__main__":
    main()
