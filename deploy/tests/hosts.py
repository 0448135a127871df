"""Hosts on a private network, each with its own /etc, /usr, /var and /run. Nothing on them outlives a test."""

import http.client
import json
import os
import shutil
import ssl
import subprocess
import sys
import tempfile
import uuid
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "cluster-tests/backups"))
from nodes import AGORA, PROCESSES, spawn, wait  # noqa: E402

BINARY = Path(AGORA).resolve()
NETWORK = "10.99.0"
NODES = ["shop1", "shop2", "shop3"]
MORE_NODES = [f"shop{number}" for number in range(4, 9)]
PODS = [f"shop-{pod}.shop-nodes" for pod in range(3)]
SHOP = "shop.example"
ADDRESSES = {name: f"{NETWORK}.{at}" for at, name in enumerate([*NODES, *PODS, SHOP, *MORE_NODES], 11)}
HOSTS = "127.0.0.1 localhost\n" + "".join(f"{address} {name}\n" for name, address in ADDRESSES.items())
AS_AGORA = "setpriv --reuid agora --regid agora --clear-groups --no-new-privs"
ENVIRONMENT = ["env", "-i", "LANG=C.UTF-8", "PATH=/usr/local/bin:/usr/sbin:/usr/bin"]
MAKE = [ROOT / "deploy/package/make.py", "--binary", BINARY, "--level=1", "--maintainer=Test <test@example.com>"]


def run(*command: object, refusal: str = "") -> str:
    """Returns the output of a command, which must succeed, or fail with these words."""
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, check=False)
    output = done.stdout + done.stderr
    assert bool(done.returncode) == bool(refusal) and refusal in output, f"{command}\n{output}"
    return done.stdout


def isolated(main: Callable[[], None], *programs: str, python: str = sys.executable) -> None:
    """Runs a test in an empty folder, and in namespaces of its own, which have no route to the outside."""
    if os.geteuid() != 0 or not all(map(shutil.which, ["ip", *programs])):
        sys.exit(f"this test needs root, ip, {', '.join(programs)}")
    if "--inside" not in sys.argv:
        with tempfile.TemporaryDirectory(prefix="agora-hosts-") as folder:
            private = ["unshare", "--mount", "--net", "--pid", "--kill-child", "--mount-proc"]
            sys.exit(subprocess.call([*private, python, "-u", *sys.argv, "--inside", folder]))
    assert os.getpid() == 1, "--inside is for the test itself"
    os.chdir(sys.argv[-1])
    Path().chmod(0o755)
    Path("hosts").write_text(HOSTS)
    run("sh", "-ec", "mount --bind hosts /etc/hosts; ip link set lo up; ip link add lan up type bridge")
    run("ip", "address", "add", f"{NETWORK}.1/24", "dev", "lan")
    with PROCESSES:
        try:
            main()
        except Exception:
            for path in sorted(Path().glob("*.log")):
                print(f"--- {path}", *path.read_text().splitlines()[-8:], sep="\n", file=sys.stderr)
            raise


class Host:
    process: subprocess.Popen[bytes]

    def __init__(self, name: str) -> None:
        self.name, self.log = name, Path(f"{name}.log")
        pid = spawn(self.log, "unshare", "--mount", "--net", "sleep", "infinity").pid
        wait(name, lambda: Path(f"/proc/{pid}/comm").read_text() == "sleep\n")
        self.root = Path(f"/proc/{pid}/root")
        self.enter = ["nsenter", "-t", pid, "--mount", "--net", *ENVIRONMENT, "env", "-C", Path.cwd()]
        self.cable = f"to{pid}"
        run("ip", "link", "add", self.cable, "up", "master", "lan", "type", "veth", "peer", "eth0", "netns", pid)
        self.sh(f"""
            ip link set lo up; ip link set eth0 up; ip address add {ADDRESSES[name]}/24 dev eth0
            mount -t tmpfs -o mode=755 run /run
            for dir in etc usr var; do
                # The production profile refuses data in memory.
                if [ $dir = var ]; then layer=$PWD/{name}; else layer=/run/layers/$dir; fi
                mkdir -p "$layer/upper" "$layer/work"
                mount -t overlay -o "lowerdir=/$dir,upperdir=$layer/upper,workdir=$layer/work" $dir /$dir
            done
            cp --remove-destination hosts /etc/hosts
        """)

    def sh(self, script: str, refusal: str = "") -> str:
        return run(*self.enter, "sh", "-ec", script, refusal=refusal)

    def start(self, command: str) -> None:
        self.process = spawn(self.log, *self.enter, "sh", "-c", f"exec {command}")

    def stop(self) -> None:
        self.process.terminate()
        assert self.process.wait(30) == 0, self.name


class Client:
    def __init__(self, host: str, key: str, ca: str = "conf/ca.crt", port: int = 8081) -> None:
        self.host, self.port, self.key = host, port, key
        self.tls = ssl.create_default_context(cafile=ca)

    def connect(self) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection(self.host, self.port, context=self.tls, timeout=60)

    def send(
        self, path: str, body: object = None, method: str = "POST", **headers: str
    ) -> tuple[http.client.HTTPResponse, bytes]:
        named = {name.replace("_", "-"): value for name, value in headers.items()}
        if isinstance(body, dict):
            body, named["Content-Type"] = json.dumps(body).encode(), "application/json"
        with closing(self.connect()) as connection:
            connection.request("GET" if body is None else method, path, body, named)
            response = connection.getresponse()
            return response, response.read()

    def api(self, path: str, body: object = None, method: str = "POST", **headers: str) -> Any:
        """Repeats a request under its key while a node reports that it is not available."""
        headers = {"Authorization": f"Bearer {self.key}", "Idempotency_Key": uuid.uuid4().hex} | headers

        def attempt() -> bytes | None:
            response, reply = self.send(f"/api/v2{path}", body, method, **headers)
            assert response.status < 300 or (response.status in (503, 504) and b"trace_id" in reply), (path, reply)
            return reply if response.status < 300 else None

        return json.loads(wait(path, attempt))

    def ready(self, path: str = "/readyz") -> None:
        wait(f"{path} of {self.host}", lambda: self.send(path)[0].status == 200)

    def stock_up(self) -> dict[str, Any]:
        """Returns an order that the shop accepts."""
        price = {"amount": 100, "currency": "CNY"}
        sku = self.api("/skus", {"sku_code": uuid.uuid4().hex, "name": "Tea", "price": price})["id"]
        self.api("/stock/receive", {"lines": [{"sku_id": sku, "quantity": 10**6}]})
        buyer = self.api("/accounts", {"name": "Buyer", "kind": "customer"})["id"]
        return {"user_id": buyer, "items": [{"sku_id": sku, "quantity": 1}]}
