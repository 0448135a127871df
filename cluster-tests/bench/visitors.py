#!/usr/bin/env -S python3 -B
"""Measures how much the most expensive requests of visitors delay orders, on three real nodes (Linux).

cluster-tests/bench/visitors.py target/release/agora [ROUNDS [NAME_OF_REQUEST ...]]
"""

import json
import subprocess
import sys
import tempfile
import threading
import uuid
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import dataclass
from http.client import HTTPConnection
from pathlib import Path
from statistics import median
from time import clock_gettime

from catalogue import PORT, Cluster, write_products

CLIENTS = 8
ORDERS = ["--rate", "500", "--seconds", "6", "--warmup", "1", "--skus", "200", "--accounts", "200"]


@dataclass
class Request:
    method: str
    path: str
    body: bytes | None = None
    token: str | None = None

    def send(self, connection: HTTPConnection) -> tuple[int, bytes]:
        headers = {"Content-Type": "application/json", "Idempotency-Key": str(uuid.uuid4())}
        if self.token:
            headers["Authorization"] = f"Bearer {self.token}"
        connection.request(self.method, self.path, self.body, headers)
        response = connection.getresponse()
        return response.status, response.read()

    def read(self) -> bytes:
        with connect(0) as connection:
            status, body = self.send(connection)
        if status >= 300:
            raise RuntimeError(f"{self.path}: {status} {body!r}")
        return body


def connect(client: int) -> closing[HTTPConnection]:
    """Each client has its own address, and so its own share of each node's time."""
    source = (f"127.1.{client}.1", 0)
    return closing(HTTPConnection("127.0.0.1", PORT + client % 3, timeout=120, source_address=source))


def post(path: str, body: object, token: str | None = None) -> Request:
    return Request("POST", f"/api/v2{path}", json.dumps(body, separators=(",", ":")).encode(), token)


def aliases(count: int, field: str, name: str = "a") -> str:
    return " ".join(f"{name}{number}: {field}" for number in range(count))


def documents() -> dict[str, str]:
    """The first three multiply their work, and are refused. The others are close to a limit, and are answered."""
    query_types = aliases(60, '__type(name: "Query") {...f}')
    argument_types = aliases(75, "type {name}", "a" * 90)
    field_types = aliases(48, "type {name kind}")
    searches = " ".join(f'a{n}:storefrontProducts(limit:1,q:"tea {n}x"){{hasMore}}' for n in range(550))
    return {
        "fragments": "{" + "...f " * 3_000 + "} fragment f on Query {__typename @skip(if: [" + "1 " * 8_500 + "])}",
        "aliases": "{" + query_types + "} fragment f on __Type {fields {args {" + argument_types + "}}}",
        "fields": '{order(orderNo: "1") {' + "a " * 9_900 + "}}",
        "introspection": "{__schema {types {fields {" + field_types + "}}}}",
        "searches": "{" + searches + "}",
    }


def large_cart(cluster: Cluster) -> Request:
    cart = json.loads(post("/carts", {}).read())
    path = f"/api/v2/carts/{cart['id']}"
    for sku in json.loads(Request("GET", "/api/v2/skus?limit=100", token=cluster.key).read())["data"]:
        Request("PUT", f"{path}/lines/{sku['id']}", b'{"quantity": 1}', cart["token"]).read()
    return Request("GET", path, token=cart["token"])


def expensive_requests(cluster: Cluster) -> dict[str, Request]:
    return {
        **{name: post("/graphql", {"query": document}) for name, document in documents().items()},
        "body": post("/carts", {"lines": [1] * 500_000}),
        "cart": large_cart(cluster),
        "search": Request("GET", "/search?q=green+tea+unknown&sort=price"),
    }


def processor_ms(cluster: Cluster, request: Request) -> float:
    """Returns the time of the whole first node during one request."""
    # The clock of another process, as clock_getcpuclockid(3) makes it.
    clock = ~cluster.nodes[1].pid << 3 | 2
    began = clock_gettime(clock)
    with connect(0) as connection:
        request.send(connection)
    return (clock_gettime(clock) - began) * 1_000


def repeat(request: Request, client: int, done: threading.Event) -> Counter[int]:
    statuses: Counter[int] = Counter()
    with connect(client) as connection:
        while not done.is_set():
            statuses[request.send(connection)[0]] += 1
    return statuses


def orders_p99_ms(cluster: Cluster) -> float:
    command = [cluster.agora, "bench", "orders", "--json", "--config", str(cluster.directory / "n1.toml"), *ORDERS]
    report = json.loads(subprocess.run(command, check=True, capture_output=True).stdout)
    if report["errors"]:
        raise RuntimeError(f"orders have failed: {report}")
    return float(report["p99_ms"])


def measure(cluster: Cluster, name: str, request: Request, rounds: int) -> None:
    costs = [processor_ms(cluster, request) for _ in range(5)]
    alone = []
    beside = []
    statuses: Counter[int] = Counter()
    for _ in range(rounds):
        alone.append(orders_p99_ms(cluster))

        done = threading.Event()
        with ThreadPoolExecutor(CLIENTS) as pool:
            clients = [pool.submit(repeat, request, client, done) for client in range(CLIENTS)]
            try:
                beside.append(orders_p99_ms(cluster))
            finally:
                done.set()
        statuses = sum((client.result() for client in clients), statuses)

    print(f"{name}: processor time {median(costs):.0f} ms, at most {max(costs):.0f}; statuses {dict(statuses)}")
    print(f"  p99 ms alone {alone}, beside {beside}: {median(beside) / median(alone):.2f} times", flush=True)


def main() -> None:
    rounds = int(sys.argv[2]) if len(sys.argv) > 2 else 5
    with tempfile.TemporaryDirectory() as directory:
        file = Path(directory, "shopify.csv")
        write_products(file, 2_000, 4)
        cluster = Cluster(sys.argv[1], Path(directory))
        try:
            for node in (1, 2, 3):
                cluster.start(node)
            cluster.wait_until_ready()
            cluster.run("import", file, "--yes", "--currency", "CNY")
            # A node makes the schema for its first query.
            for name in ("introspection", "searches"):
                answer = json.loads(post("/graphql", {"query": documents()[name]}).read())
                if "errors" in answer:
                    raise RuntimeError(f"{name} is refused: {answer}")

            requests = expensive_requests(cluster)
            for name in sys.argv[3:] or requests:
                measure(cluster, name, requests[name], rounds)
        finally:
            for node in cluster.nodes:
                cluster.stop(node)


if __name__ == "__main__":
    main()
