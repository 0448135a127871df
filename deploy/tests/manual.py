"""Follows the manual on hosts with installed packages: a balancer, an alert, its runbook, an upgrade, the way back.

The commands of the upgrade are read from the manual. ssh and systemctl are stand-ins.
"""

import json
import re
import shlex
import threading
import time
import tomllib
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from hosts import ADDRESSES, AS_AGORA, NETWORK, SHOP, Client, Host, wait

MANUAL = Path("unpacked/share/agora/deploy")
RUNNING = "/proc/$(cat /run/agora.pid)/exe"
SYSTEMCTL = """
case "$*" in
    *ExecStart*) echo "{{ path={binary} ; }}" ;;
    *MainPID*) cat /run/agora.pid ;;
    start*) setsid {start} >>{log} 2>&1 </dev/null & echo $! >/run/agora.pid ;;
    stop*) kill $(cat /run/agora.pid); while [ -e {running} ]; do sleep 0.1; done ;;
    kill*) kill -KILL $(cat /run/agora.pid) ;;
    restart*) $0 stop; $0 start ;;
esac
"""


class GroupChat(BaseHTTPRequestHandler):
    messages: list[str] = []

    def do_POST(self) -> None:
        self.messages.append(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["text"])
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(b"ok")


def stand_in(host: Host, name: str, script: str) -> None:
    (file := host.root / "usr/local/bin" / name).write_text(f"#!/bin/sh\n{script}\n")
    file.chmod(0o755)


def start_nodes_and_balancer(starts: dict[Host, str]) -> Host:
    for host, start in starts.items():
        binary = start.removeprefix(AS_AGORA).split()[0]
        stand_in(host, "systemctl", SYSTEMCTL.format(binary=binary, start=start, log=host.log, running=RUNNING))
        host.sh(f"""
            sed -i '/^proxies/s/""/"{ADDRESSES[SHOP]}"/; /^private_networks/s/refuse/allow/' /etc/agora/node.toml
            systemctl start agora
        """)
    balancer = Host(SHOP)
    balancer.sh(f"""
        unpacked/bin/agora certificate --ca-key=conf/ca.key --hosts {SHOP} --out=public
        cat public.crt public.key >/etc/haproxy/shop.pem; cp conf/ca.crt /etc/haproxy/agora-ca.crt
        cp {MANUAL}/upgrade/traffic-haproxy /usr/local/bin/; mkdir /run/haproxy
    """)
    balancer.start(f"haproxy -db -f {MANUAL}/proxies/haproxy.cfg")
    return balancer


def a_killed_node_is_reported_and_started(first: Host, killed: Host) -> None:
    first.sh(f"{AS_AGORA} agora alerts test")
    killed.sh("systemctl kill -s KILL agora")
    since = time.monotonic()
    message = wait("the alert", lambda: [text for text in GroupChat.messages if "NodeLost" in text])[0]
    print(f"  the alert came after {time.monotonic() - since:.0f} s")
    killed.sh(re.findall("systemctl start agora", message)[0])
    wait("the end of the alert", lambda: sum("NodeLost" in text for text in GroupChat.messages) > 1)
    assert "3 of 3" in first.sh(f"{AS_AGORA} agora cluster status")


def an_upgrade_and_its_way_back_raise_no_alert(hosts: list[Host], balancer: Host) -> None:
    named = {host.name: host for host in hosts} | {"lb": balancer}
    ways = "".join(f'{name}) shift; {shlex.join(map(str, one.enter))} sh -c "$*";;' for name, one in named.items())
    stand_in(hosts[0], "ssh", f'while [ "$1" = -o ]; do shift 2; done; [ "$1" != -- ] || shift; case $1 in {ways} esac')
    script = re.findall(r"(?s)```sh\n(.*?)\n```", (MANUAL / "docs/upgrade.md").read_text())[0]
    unpack, _, upgrade = script.split("\n", 2)
    # The new release differs by a last line, which shows what each node runs.
    hosts[0].sh(f"cp out/*.deb .; {unpack}\necho newer >>new/usr/bin/agora")
    logged = [len(host.log.read_text()) for host in hosts]
    for command, release in [(upgrade, "new/usr"), (re.sub(r"--to \S+", "--undo", upgrade), "unpacked")]:
        print(hosts[0].sh(f"{command} --watch 2 2>&1"), end="")
        for host in hosts:
            host.sh(f"cmp {RUNNING} {release}/bin/agora")
    logs = "".join(host.log.read_text()[at:] for host, at in zip(hosts, logged, strict=True))
    # The disk is that of the machine, and may really be low.
    assert not (fired := re.findall('"alert_fired","rule":"(?!Disk)(\\w+)', logs)), fired


def an_operator_repairs_upgrades_and_goes_back(starts: dict[Host, str]) -> None:
    """`starts` has the command of each host's unit."""
    hosts, balancer = list(starts), start_nodes_and_balancer(starts)
    client = Client(SHOP, tomllib.loads(Path("conf/n1.toml").read_text())["keys"]["shop"], port=443)
    for host in hosts:
        Client(host.name, "").ready()
    client.ready()
    threading.Thread(target=ThreadingHTTPServer((f"{NETWORK}.1", 80), GroupChat).serve_forever, daemon=True).start()
    chat = {"service": "SLACK", "name": "Operators", "scenes": ["ops.alert"]}
    client.api("/notification-channels", chat | {"settings": {"url": f"http://{NETWORK}.1/"}})
    a_killed_node_is_reported_and_started(hosts[0], hosts[2])
    assert '"alert_fired","rule":"NodeLost' in hosts[0].log.read_text()
    order, placed = client.stock_up(), 0
    with ThreadPoolExecutor() as pool:
        upgrade = pool.submit(an_upgrade_and_its_way_back_raise_no_alert, hosts, balancer)
        while not upgrade.done():
            client.api("/orders", order)
            placed += 1
            time.sleep(0.05)
    upgrade.result()
    assert client.api(f"/skus/{order['items'][0]['sku_id']}/stock")["reserved"] == placed
    print(f"  {placed} orders were placed meanwhile")
    for host in hosts:
        host.sh("systemctl stop agora")
