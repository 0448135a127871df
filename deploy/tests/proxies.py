#!/usr/bin/env python3
"""Runs nginx and HAProxy with the unchanged files of deploy/proxies, in front of three nodes.

    AGORA_NODE=target/debug/agora deploy/tests/proxies.py

Needs root, and Debian's nginx, haproxy, curl and iproute2. The import has 13 MB, and with AGORA_LONG=1 70 MB.
"""

import json
import os
import re
import shutil
import ssl
import threading
import tomllib
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from hosts import ADDRESSES, BINARY, NETWORK, NODES, ROOT, SHOP, Client, Host, isolated, run, wait

PROXIES = {"nginx": "nginx -g 'daemon off;'", "haproxy": "haproxy -db -f /etc/haproxy/haproxy.cfg"}
CURL = ["curl", "--silent", "--show-error", "--include", "--noproxy", "*", "--cacert", "conf/ca.crt"]


def start(*nodes: Host) -> None:
    for node in nodes:
        node.start(f"'{BINARY}' start --config conf/n{node.name[-1]}.toml")
    for node in nodes:
        Client(node.name, "").ready()


@contextmanager
def proxy(host: Host, name: str, client: Client) -> Iterator[None]:
    host.start(PROXIES[name])
    client.ready()
    yield
    host.process.terminate()
    host.process.wait()


def links_and_cookies_are_those_of_the_shop(client: Client, owner: dict[str, str]) -> None:
    # DSpace/dspace-angular#2436, odoo/odoo#12666: internal addresses in robots.txt and in the sitemap.
    for path in ["/sitemap.xml", "/robots.txt", "/"]:
        page = run(*CURL, "--http2", "-H", "X-Forwarded-Proto: http", f"https://{SHOP}{path}")
        assert page.startswith("HTTP/2 200") and f"https://{SHOP}/" in page, page
        assert page.count("strict-transport-security: max-age=") == 1, page
    # benbusby/whoogle-search#1169: links lost their port.
    assert f"https://{SHOP}:8443/".encode() in client.send("/robots.txt", Host=f"{SHOP}:8443")[1]
    assert f"location: https://{SHOP}/cart?a=1" in run(*CURL, f"http://{SHOP}/cart?a=1").lower()
    # PicPeak/picpeak#547: cookies without Secure.
    response, reply = client.send("/api/v2/auth/login", owner)
    cookies = response.headers.get_all("Set-Cookie")
    assert cookies and all("; Secure" in cookie for cookie in cookies), reply
    cookie = "; ".join(one.split(";")[0] for one in cookies)
    assert client.send("/api/v2/auth/refresh", {}, Cookie=cookie)[0].status == 200


def events_arrive(client: Client) -> None:
    order = client.stock_up()
    with closing(client.connect()) as socket, closing(client.connect()) as stream:
        upgrade = {"Connection": "Upgrade", "Upgrade": "websocket", "Origin": f"https://{SHOP}"}
        upgrade |= {"Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": "A" * 22 + "=="}
        socket.request("GET", f"/api/v2/ws?ticket={client.api('/ws/ticket', {})['ticket']}", headers=upgrade)
        frames = socket.getresponse()
        assert frames.status == 101 and b'"ready"' in frames.fp.read1()
        after = client.api("/orders", order)["log_index"]
        headers = {"Accept": "text/event-stream", "Authorization": f"Bearer {client.key}"}
        stream.request("GET", f"/api/v2/changes?after={after}", headers=headers)
        events = stream.getresponse()
        placed = client.api("/orders", order)["id"].encode()
        for source in [frames.fp, events]:
            seen = bytearray()
            wait("the order's event", lambda source=source, seen=seen: seen.extend(source.read1()) or placed in seen)


def a_large_file_is_imported(client: Client, name: str) -> None:
    filler = "x" * (700_000 if os.environ.get("AGORA_LONG") else 130_000)
    rows = "".join(f"{name}-{row},Tea {name} {row},1.00,{filler}\n" for row in range(100))
    job = client.api("/imports?currency=CNY&name=large.csv", f"sku,name,price,filler\n{rows}".encode())
    wait("the import", lambda: client.api(f"/imports/{job['id']}")["status"] == "COMPLETED")
    client.api(f"/skus/by-code/{name}-99")


def orders_outlive_a_node(client: Client, nodes: list[Host]) -> None:
    """openresty/openresty#200: a POST on a connection that the server had closed got 502."""
    order, done = client.stock_up(), threading.Event()
    placed: list[Any] = []

    def buy() -> None:
        while not done.wait(0.02):
            headers = {"Authorization": f"Bearer {client.key}", "Idempotency_Key": uuid.uuid4().hex}
            # An election may need a repetition. A dead node that keeps its traffic would need very many.
            while (status := client.send("/api/v2/orders", order, **headers)[0].status) in (503, 504):
                placed.append(status)
                assert len(placed) - placed.count(201) <= 6, placed
                done.wait(1)
            assert status == 201, status
            placed.append(status)

    with ThreadPoolExecutor() as pool:
        buyers = [pool.submit(buy) for _ in range(2)]
        try:
            for node, stop in [(nodes[0], nodes[0].stop), (nodes[1], nodes[1].process.kill)]:
                stop()
                goal = len(placed) + 40
                wait("orders", lambda goal=goal: len(placed) > goal or any(one.done() for one in buyers))
                node.process.wait()
                start(node)
        finally:
            done.set()
    for buyer in buyers:
        buyer.result()
    assert client.api(f"/skus/{order['items'][0]['sku_id']}/stock")["reserved"] == placed.count(201)
    print(f"  {placed.count(201)} orders, {len(placed) - placed.count(201)} repeated by the client")


def maintenance_takes_no_node_out(client: Client) -> None:
    order = client.stock_up()
    placed = client.api("/orders", order)
    run(BINARY, "maintenance", "start", "--reason=Counting", "--for=10m", "--config=conf/n1.toml")
    for name in NODES:
        Client(name, client.key).api(f"/orders/{placed['id']}")
    for _ in range(12):
        headers = {"Authorization": f"Bearer {client.key}", "Idempotency_Key": uuid.uuid4().hex}
        assert json.loads(client.send("/api/v2/orders", order, **headers)[1])["code"] == "MAINTENANCE"
    assert b"Counting" in client.send("/")[1]
    client.api(f"/orders/{placed['id']}/cancel", {})
    run(BINARY, "maintenance", "end", "--config=conf/n1.toml")


def the_last_node_serves_the_status_page(client: Client, nodes: list[Host]) -> None:
    for node in nodes[1:]:
        node.process.kill()
        node.process.wait()
    wait("the loss of the majority", lambda: Client(NODES[0], "").send("/readyz")[0].status == 503)
    # Longer than the proxies take to count the node as failed.
    for _ in range(3):
        client.send("/readyz")
        threading.Event().wait(1)
    assert b"/assets/" in client.send("/-/status")[1]
    assert [client.send("/readyz")[0].status for _ in range(6)] == [503] * 6
    start(*nodes[1:])


def buyers_are_told_apart_through_tcp(client: Client, nodes: list[Host], balancer: Host) -> None:
    """The balancer stays in limits.proxies, as an operator would leave it."""
    keys = {"public": '"http://*:80 https://*:443"', "proxy_protocol": f'"{ADDRESSES[SHOP]}"', "address_per_minute": 1}
    keys |= {"http_certificate": '"../all.crt"', "http_key": '"../all.key"'}
    run(BINARY, "certificate", "--ca-key=conf/ca.key", "--hosts", ",".join([SHOP, *NODES]), "--out=all")
    for node in nodes:
        node.stop()
        file = Path(f"conf/n{node.name[-1]}.toml")
        for key, value in keys.items():
            file.write_text(re.sub(f"(?m)^{key} = .*", f"{key} = {value}", file.read_text()))
    start(*nodes)

    def status(buyer: int, claimed: int) -> str:
        address = ["--interface", f"{NETWORK}.{buyer}", "-H", f"X-Forwarded-For: {NETWORK}.{claimed}"]
        return run(*CURL, "--http2", *address, f"https://{SHOP}/")[:10]

    for buyer in range(100, 115):
        run("ip", "address", "add", f"{NETWORK}.{buyer}/24", "dev", "lan")
    shutil.copy(ROOT / "deploy/proxies/haproxy-tcp.cfg", balancer.root / "etc/haproxy/haproxy.cfg")
    with proxy(balancer, "haproxy", client):
        events_arrive(client)
        assert f"location: https://{SHOP}/robots.txt" in run(*CURL, f"http://{SHOP}/robots.txt")
        assert {status(buyer, 200) for buyer in range(100, 115)} == {"HTTP/2 200"}
        assert "HTTP/2 429" in {status(100, claimed) for claimed in range(201, 205)}
        assert "proxy_misconfigured" not in "".join(node.log.read_text() for node in nodes)
    shutil.copy(ROOT / "deploy/proxies/haproxy.cfg", balancer.root / "etc/haproxy")
    print("ok: the shop behind a balancer of TCP")


class FailingNode(BaseHTTPRequestHandler):
    """Answers writes with the statuses of `script`. With 0, it closes the connection after the request."""

    script: list[int] = []

    def do_GET(self) -> None:
        self.answer(503 if self.path == "/busy" else 200, str(self.headers.get_all("X-Forwarded-For")).encode())

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if status := self.script.pop(0):
            self.answer(status, body)

    def answer(self, status: int, body: bytes) -> None:
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        # A health check closes its connection after the headers.
        with suppress(OSError):
            self.wfile.write(body)


def unknown_is_never_reported_as_no(client: Client) -> None:
    assert client.send("/", X_Forwarded_For=f"{NETWORK}.99")[1].decode() == str([f"{NETWORK}.1"])
    # openresty/openresty#351: the proxy's page replaced the server's error.
    for script, status, applied in [
        ([503], 503, False),
        ([507], 507, False),
        ([0, 201], 201, False),
        ([0, 503], 504, "unknown"),
        ([0, 429], 504, "unknown"),
    ]:
        FailingNode.script[:] = script
        response, reply = client.send("/api/v2/orders", {"applied": False}, Idempotency_Key="1")
        assert (response.status, json.loads(reply)["applied"], FailingNode.script) == (status, applied, []), script
    FailingNode.script[:] = [0, 201]
    with closing(client.connect()) as slow:
        slow.request("POST", "/api/v2/orders", headers={"Idempotency-Key": "1", "Content-Length": "2"})
        threading.Event().wait(0.2)
        slow.send(b"{}")
        assert slow.getresponse().status == 201, "a write whose body arrives late is not repeated"
    # Kong/kong#3698: a write without a key must not be repeated.
    FailingNode.script[:] = [0, 201]
    assert client.send("/api/v2/auth/refresh", {})[0].status in (502, 504) and FailingNode.script == [201]


def overloaded_nodes_still_get_callbacks(client: Client) -> None:
    """nginx counts each of these reads as a failure of every node."""
    assert {client.send("/busy")[0].status for _ in range(12)} == {503}
    FailingNode.script[:] = [503] * 12 + [200, 201]
    assert [client.send("/api/v2/callbacks/stripe/1", {})[0].status for _ in range(13)] == [503] * 12 + [200]
    assert client.send("/api/v2/orders", {}, Idempotency_Key="1")[0].status == 201
    assert client.send("/")[0].status == 200


def main() -> None:
    owner = json.loads(run(BINARY, "init", "--tls", "--hosts", ",".join(NODES), "--dir=conf", "--json"))["owner"]
    run(BINARY, "certificate", "--ca-key=conf/ca.key", "--hosts", SHOP, "--out=public")
    for file in Path("conf").glob("*.toml"):
        file.write_text(re.sub("(?m)^proxies = .*", f'proxies = "{ADDRESSES[SHOP]}"', file.read_text()))
    client = Client(SHOP, tomllib.loads(Path("conf/n1.toml").read_text())["keys"]["shop"], port=443)
    nodes, balancer = [Host(name) for name in NODES], Host(SHOP)
    start(*nodes)
    for name in PROXIES:
        shutil.copy(*ROOT.glob(f"deploy/proxies/{name}.*"), balancer.root / "etc" / name)
        balancer.sh(f"cat public.crt public.key >/etc/{name}/shop.pem; cp conf/ca.crt /etc/{name}/agora-ca.crt")
        balancer.sh(f"mkdir /run/{name}")
        with proxy(balancer, name, client):
            events_arrive(client)
            a_large_file_is_imported(client, name)
            links_and_cookies_are_those_of_the_shop(client, owner)
            maintenance_takes_no_node_out(client)
            orders_outlive_a_node(client, nodes)
            the_last_node_serves_the_status_page(client, nodes)
        log = balancer.sh("cat /var/log/nginx/*.log") if name == "nginx" else balancer.log.read_text()
        assert "/api/v2/ws" in log and "ticket=" not in log
        print(f"ok: the shop behind {name}")
    buyers_are_told_apart_through_tcp(client, nodes, balancer)

    server, tls = ThreadingHTTPServer((f"{NETWORK}.1", 8081), FailingNode), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain("conf/n1.crt", "conf/n1.key")
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    balancer.sh(f"echo {NETWORK}.1 {' '.join(NODES)} >/etc/hosts")
    for name in PROXIES:
        with proxy(balancer, name, client):
            unknown_is_never_reported_as_no(client)
            overloaded_nodes_still_get_callbacks(client)
        print(f"ok: failing nodes behind {name}")


if __name__ == "__main__":
    isolated(main, "curl", *PROXIES)
