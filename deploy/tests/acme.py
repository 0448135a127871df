#!/usr/bin/env python3
"""Tests ACME: three nodes order from pebble, which validates their responses, while a client places orders.

    deploy/tests/acme.py target/debug/agora [FIRST_PORT]

Needs Debian's packages pebble and curl, and ten free ports.
The authority and its DNS server are on the loopback address.
"""

import http.client
import json
import os
import re
import secrets
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import tomllib
import uuid
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

AGORA = str(Path(sys.argv[1]).resolve())
FIRST = int(sys.argv[2]) if len(sys.argv) > 2 else 16_400
PEERS = FIRST + 3
DIRECTORY, MANAGEMENT, DNS, DNS_MANAGEMENT = range(FIRST + 6, FIRST + 10)
HOST = "127.0.0.1"
NAMES = ["shop.test", "www.shop.test"]
ADMIN = "admin.shop.test"
NODES = [1, 2, 3]
CERTIFICATE = "/cluster/certificate"
SHORT_LIFETIME_S = 36
# djc/instant-acme#72, acmephp/acmephp#212: the key was used without being decoded.
BINDING = {"eab_key_id": "customer-7", "eab_hmac_key": secrets.token_urlsafe(32)}
running: dict[str, subprocess.Popen[bytes]] = {}


def start(name: str, *command: str, **variables: str) -> None:
    with open(f"{name}.log", "ab") as log:
        running[name] = subprocess.Popen(command, stdout=log, stderr=log, env=os.environ | variables)


def kill(name: str) -> None:
    process = running.pop(name)
    process.kill()
    process.wait()


def until(what: str, attempt: Callable[[], Any]) -> Any:
    deadline, error = time.monotonic() + 90, None
    while time.monotonic() < deadline:
        try:
            if result := attempt():
                return result
        except (OSError, http.client.HTTPException) as failure:
            error = failure
        time.sleep(0.1)
    raise AssertionError(f"waited in vain for {what}: {error}")


def connect(port: int, name: str = HOST) -> http.client.HTTPConnection:
    """Accepts only pebble's certificates for the shop's names, and only the cluster's own for its address."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations("ca.crt" if name == HOST else "public.crt")
    connection = http.client.HTTPConnection(HOST, port)
    connection.sock = context.wrap_socket(socket.create_connection((HOST, port), 30), server_hostname=name)
    return connection


def get(connection: http.client.HTTPConnection, path: str) -> tuple[int, bytes]:
    connection.request("GET", path)
    response = connection.getresponse()
    return response.status, response.read()


def api(node: int, path: str, body: Any = None, name: str = HOST, method: str = "POST") -> Any:
    key = tomllib.loads(Path("n1.toml").read_text())["keys"]["admin" if re.match("/cluster|/metrics", path) else "shop"]
    headers = {"Authorization": f"Bearer {key}", "Content-Type": "application/json"}
    headers |= {"Idempotency-Key": str(uuid.uuid4())} | ({"If-Match": "*"} if method == "PATCH" else {})
    for _ in range(100):
        connection = connect(FIRST + node - 1, name)
        if body is None:
            url = path if path == "/metrics" else f"/api/v2{path}"
            connection.request("GET", url, None, headers | {"Consistency": "linearizable"})
        else:
            connection.request(method, f"/api/v2{path}", json.dumps(body), headers)
        response = connection.getresponse()
        text = response.read().decode()
        # An election.
        if response.status not in (503, 504):
            break
        time.sleep(0.2)
    assert response.status < 300, f"{path}: {text}"
    return text if path == "/metrics" else json.loads(text)


class Balancer(BaseHTTPRequestHandler):
    """Stands for port 80. It asks every running node, and responds only if all agree."""

    is_broken = True
    was_asked = threading.Event()
    may_respond = threading.Event()

    def do_GET(self) -> None:
        self.was_asked.set()
        self.may_respond.wait()
        ports = [FIRST + node - 1 for node in NODES if f"n{node}" in running]
        [(status, body)] = {get(http.client.HTTPConnection(HOST, port), self.path) for port in ports}
        self.send_response_only(404 if self.is_broken else status)
        self.end_headers()
        self.wfile.write(body)


def start_authority(challenge_port: int, lifetime_s: int) -> None:
    settings = {
        "listenAddress": f"{HOST}:{DIRECTORY}",
        "managementListenAddress": f"{HOST}:{MANAGEMENT}",
        "certificate": "n1.crt",
        "privateKey": "n1.key",
        "httpPort": challenge_port,
        "certificateValidityPeriod": lifetime_s,
        "externalAccountBindingRequired": True,
        "externalAccountMACKeys": {BINDING["eab_key_id"]: BINDING["eab_hmac_key"]},
    }
    Path("pebble.json").write_text(json.dumps({"pebble": settings}))
    steady = {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0", "PEBBLE_VA_ALWAYS_VALID": "0"}
    reuse = "100" if lifetime_s == SHORT_LIFETIME_S else "0"
    command = ["pebble", "-config", "pebble.json", "-dnsserver", f"{HOST}:{DNS}"]
    start("pebble", *command, PEBBLE_AUTHZREUSE=reuse, **steady)
    with open("public.crt", "ab") as roots:
        roots.write(until("pebble's root", lambda: get(connect(MANAGEMENT), "/roots/0"))[1])
    until("pebble", lambda: get(connect(DIRECTORY), "/dir"))


def start_node(node: int) -> None:
    start(f"n{node}", AGORA, "start", "--config", f"n{node}.toml")


def configure(section: str, settings: dict[str, str], files: str = "n?.toml") -> None:
    for file in Path().glob(files):
        before, title, rest = file.read_text().partition(f"\n[{section}]\n")
        for key, value in settings.items():
            rest = re.sub(f"(?m)^{key} = .*", f'{key} = "{value}"', rest, count=1)
        file.write_text(before + title + rest)
        # The default of acme.directory is a real authority.
        assert settings.items() <= tomllib.loads(file.read_text())[section].items()


def start_cluster() -> None:
    configure("acme", {"domains": ", ".join(NAMES), "directory": f"https://{HOST}:{DIRECTORY}/dir"} | BINDING)
    configure("outbound", {"ca_file": "ca.crt"})
    for node in NODES:
        start_node(node)
    until("the nodes", lambda: all(get(connect(FIRST + node - 1), "/readyz")[0] == 200 for node in NODES))


def serial(node: int, name: str = NAMES[0]) -> str:
    with connect(FIRST + node - 1, name).sock as stream:
        return str(stream.getpeercert()["serialNumber"])


def next_serial(previous: str) -> str:
    def shared() -> str | None:
        serials = {serial(node, name) for node in NODES if f"n{node}" in running for name in NAMES}
        return serials.pop() if len(serials) == 1 and previous not in serials else None

    return str(until("a new certificate on all nodes", shared))


def failure(node: int) -> Any:
    return until("a failure", lambda: (state := api(node, CERTIFICATE))["status"] == "FAILING" and state)


def orders_at_authority() -> int:
    return Path("pebble.log").read_text().count("Added order")


def roles() -> tuple[int, int]:
    leader = until("a leader", lambda: api(1, "/cluster/status")["leader"])
    return leader, leader % 3 + 1


def sell(stop: threading.Event) -> int:
    """Places each order over a new connection. A failed handshake or request fails the test."""
    sku = api(1, "/skus", {"sku_code": "TEA", "name": "Tea", "price": {"amount": 100, "currency": "CNY"}})["id"]
    api(1, "/stock/receive", {"lines": [{"sku_id": sku, "quantity": 100_000}], "reason": "delivery"})
    account = api(1, "/accounts", {"name": "Buyer", "kind": "customer"})["id"]
    count = 0
    while not stop.wait(0.01):
        api(count % 3 + 1, "/orders", {"user_id": account, "items": [{"sku_id": sku, "quantity": 1}]}, NAMES[0])
        count += 1
    return count


def a_pause_outlives_its_leader() -> None:
    failed, (leader, other) = failure(1), roles()
    assert "404" in failed["last_error"] and "shop.test" in failed["last_error"], failed
    kill(f"n{leader}")
    api(other, "/config/opening", {"mode": "COMING_SOON"}, method="PATCH")
    start_node(leader)
    assert failure(leader) == failed and orders_at_authority() == 1


def the_next_leader_completes_the_order_of_a_closed_shop() -> str:
    leader, other = roles()
    Balancer.is_broken = False
    Balancer.was_asked.clear()
    Balancer.may_respond.clear()
    api(other, f"{CERTIFICATE}/renew", {})
    until("the validation", Balancer.was_asked.is_set)
    # A linearizable read, so that all nodes have the challenge before the election.
    assert all(api(node, CERTIFICATE)["status"] == "ORDERING" for node in NODES)
    kill(f"n{leader}")
    Balancer.may_respond.set()
    first = next_serial("")
    start_node(leader)
    assert next_serial("") == first and orders_at_authority() == 2
    assert api(leader, CERTIFICATE)["status"] == "VALID" and 'certificate="acme"' in api(leader, "/metrics")
    return first


def the_certificate_outlives_a_key(first: str) -> None:
    key = secrets.token_hex(32)
    configure("keys", {"next_peer": key})
    old, new = ({"key_id": one["key_id"]} for one in api(1, "/cluster/keys/install", {})["keys"])
    api(1, "/cluster/keys/use", new)
    configure("keys", {"peer": key, "next_peer": ""})
    done = {"stored": 2, "pending": 0, "unreadable": 0, "unreadable_in": []}
    until("the secrets", lambda: api(1, "/cluster/keys")["secrets"] == done)
    api(1, "/cluster/keys/retire", old)
    until("the history", lambda: not api(1, "/cluster/keys")["history_pending"])
    _, follower = roles()
    kill(f"n{follower}")
    start_node(follower)
    assert next_serial("") == first and orders_at_authority() == 2
    assert api(follower, CERTIFICATE)["status"] == "VALID"
    subprocess.run([AGORA, "audit", "verify", "--config", "n1.toml"], check=True)


def renewals_fail_no_request(first: str, challenge_port: int) -> None:
    stop = threading.Event()
    with ThreadPoolExecutor() as pool:
        selling = pool.submit(sell, stop)
        try:
            kill("pebble")
            api(1, f"{CERTIFICATE}/renew", {})
            assert "cannot reach" in failure(1)["last_error"]
            start_authority(challenge_port, SHORT_LIFETIME_S)
            api(1, f"{CERTIFICATE}/renew", {})
            assert "accountDoesNotExist" in failure(1)["last_error"] and serial(1) == first
            api(1, f"{CERTIFICATE}/renew", {})
            next_serial(next_serial(first))
        finally:
            stop.set()
        assert selling.result() > 0 and orders_at_authority() == 4
        print(f"{selling.result()} orders during two failed and two successful renewals")


def a_node_restarts_alone_with_the_certificate() -> None:
    last = serial(1)
    running["n1"].terminate()
    running["n1"].wait()
    for node in NODES:
        kill(f"n{node}")
    start_node(1)
    until("the node", lambda: connect(FIRST))
    assert serial(1) == last
    for file in Path("data").rglob("*"):
        with suppress(IsADirectoryError, FileNotFoundError):
            assert not re.search(b"PRIVATE KEY|key_pkcs8", file.read_bytes()), file


def a_shop_of_run_needs_no_certificate_file() -> list[str]:
    """Returns the command that has started the shop."""
    kill("n1")
    kill("pebble")
    file = "one/shop.toml"
    plain, encrypted = PEERS, PEERS + 1
    start("one", AGORA, "run", "--dir=one", f"--http-port={FIRST}")
    until("the shop", lambda: get(http.client.HTTPConnection(HOST, FIRST), "/readyz")[0] == 200)
    kill("one")

    settings = {f"acme.{key}": value for key, value in BINDING.items()} | {
        "acme.directory": f"https://{HOST}:{DIRECTORY}/dir",
        "http.public": f"http://{HOST}:{plain} https://{HOST}:{encrypted}",
        "outbound.ca_file": "ca.crt",
    }
    command = [AGORA, "run", "--dir=one", f"--domain={NAMES[0]}:{encrypted}", "--skip-dns-check"]
    command += [f"--set={key}={value}" for key, value in settings.items()]
    printed = Path("one.log").read_text
    start("one", *command)
    until("the failure in the terminal", lambda: "cannot get its certificate: cannot reach" in printed())
    kill("one")

    start_authority(plain, 86_400)
    start("one", *command)
    until("the success in the terminal", lambda: "the certificate is ready" in printed())
    assert f"https://{NAMES[0]}:{encrypted}/console/#/password?owner=" in printed()
    until("HTTPS", lambda: get(connect(encrypted, NAMES[0]), "/console/")[0] == 200)

    context = ssl.create_default_context(cafile="public.crt")
    for protocol in ["h2", "http/1.1", "http/1.0"]:
        context.set_alpn_protocols([protocol])
        with context.wrap_socket(socket.create_connection((HOST, encrypted)), server_hostname=NAMES[0]) as stream:
            assert stream.selected_alpn_protocol() == protocol
    assert get(http.client.HTTPConnection(HOST, plain), "/robots.txt")[0] == 308
    subprocess.run([AGORA, "cluster", "status", "--config", file], check=True)
    return command


def the_console_moves_to_a_name_that_is_added_later(command: list[str]) -> None:
    port = PEERS + 1
    printed = Path("one.log").read_text
    assert "themes and scripts need a second name" in printed()
    kill("one")
    start("one", *command, f"--domain={ADMIN}:{port}")
    until("the certificate with both names", lambda: get(connect(port, ADMIN), "/readyz")[0] == 200)

    def send(name: str, method: str, path: str, body: Any = None, **more: str) -> http.client.HTTPResponse:
        headers = {"Host": f"{name}:{port}", "Origin": f"https://{name}:{port}", "Content-Type": "application/json"}
        headers |= {"Idempotency-Key": str(uuid.uuid4())} | ({"If-Match": "*"} if method == "PUT" else {})
        connection = connect(port, name)
        connection.request(method, path, body and json.dumps(body), headers | more)
        return connection.getresponse()

    key = tomllib.loads(Path("one/shop.toml").read_text())["keys"]["shop"]
    ada = {"email": "ada@shop.test", "name": "Ada", "role": "OWNER"}
    created = json.load(send(ADMIN, "POST", "/api/v2/staff", ada, Authorization=f"Bearer {key}"))
    login = ("POST", "/api/v2/auth/login", {"email": ada["email"], "password": created["password"]})
    token = json.load(send(ADMIN, *login))["access_token"]
    origin = f"https://{ADMIN}:{port}"
    moved = send(ADMIN, "PUT", "/api/v2/config/console", {"console_url": origin}, Authorization=f"Bearer {token}")
    assert moved.status == 200, moved.read()

    assert send(NAMES[0], *login).status == 401
    assert send(ADMIN, *login).headers["Set-Cookie"].startswith("__Host-")
    assert send(NAMES[0], "GET", "/console/").headers["Location"] == f"{origin}/console/"
    assert send(ADMIN, "GET", "/cart").headers["Location"] == f"https://{NAMES[0]}:{port}/cart"

    # Browsers use HTTP/2, which has no header `Host`.
    curl = ["curl", "-sI", "--http2", "--noproxy", "*", "--cacert", "public.crt", "--resolve", f"{ADMIN}:{port}:{HOST}"]
    assert subprocess.check_output([*curl, f"{origin}/console/"]).startswith(b"HTTP/2 200")

    kill("one")
    start("one", *command)
    until("the warning about the missing name", lambda: f"staff sign in only at {origin}" in printed())


def main() -> None:
    ports = ["--http-port", str(FIRST), "--peer-port", str(PEERS)]
    subprocess.run([AGORA, "init", "--tls", "--dir", ".", *ports], check=True, stdout=subprocess.DEVNULL)
    unused = ["-http01=", "-https01=", "-tlsalpn01=", "-defaultIPv6="]
    start("dns", "pebble-challtestsrv", f"-dns01={HOST}:{DNS}", f"-management={HOST}:{DNS_MANAGEMENT}", *unused)
    until("the DNS server", lambda: socket.create_connection((HOST, DNS)))
    balancer = ThreadingHTTPServer((HOST, 0), Balancer)
    threading.Thread(target=balancer.serve_forever, daemon=True).start()
    start_authority(balancer.server_port, 86_400)
    start_cluster()
    Balancer.may_respond.set()
    a_pause_outlives_its_leader()
    first = the_next_leader_completes_the_order_of_a_closed_shop()
    the_certificate_outlives_a_key(first)
    renewals_fail_no_request(first, balancer.server_port)
    a_node_restarts_alone_with_the_certificate()
    command = a_shop_of_run_needs_no_certificate_file()
    the_console_moves_to_a_name_that_is_added_later(command)
    print("ACME works with pebble")


if __name__ == "__main__":
    if not shutil.which("pebble"):
        sys.exit("pebble is missing: install it")
    with tempfile.TemporaryDirectory(prefix="agora-acme-") as folder:
        os.chdir(folder)
        try:
            main()
        except Exception:
            for path in sorted(Path().glob("*.log")):
                print(f"--- {path}", *path.read_text().splitlines()[-15:], sep="\n", file=sys.stderr)
            raise
        finally:
            for program in list(running):
                kill(program)
