#!/usr/bin/env python3
"""Scans the demo shop with Wapiti as a visitor, a buyer and its owner, and fails on any finding that is not explained.

    AGORA_NODE=target/debug/agora .ci/scan.py [visitor] [buyer] [owner]

It takes no address: it starts a node of its own, in a network namespace that has only the loopback interface. Needs
root, ip, and Python 3.11 or 3.12. Wapiti's reports are target/ci/scan-*.json.
"""

import ctypes
import json
import os
import re
import subprocess
import sys
import tempfile
import urllib.request
from collections import Counter
from pathlib import Path
from typing import Any

from tools import REPORTS, ROOT, install

AGORA = os.environ.get("AGORA_NODE", str(ROOT / "target/debug/agora"))
CLONE_NEWNET = 0x4000_0000
PORT = 8081
SHOP = f"http://127.0.0.1:{PORT}"
# Add no module that contacts another host, or asks the node to: such as cms, crlf, file, htp, log4shell, nikto,
# redirect, ssrf, takeover, wapp and xxe.
MODULES = "cookieflags,csp,csrf,exec,http_headers,permanentxss,sql,xss"
# The crawler would not find these.
STARTS = [
    "/?lang=en",
    "/console/",
    "/api-docs",
    "/status?lang=en",
    "/api/v2/storefront/products?q=tea&limit=5",
    "/api/v2/agents/invitation?code=A",
    "/api/v2/graphql?query=%7B__typename%7D",
]
EXPLAINED = {"Secure flag is not set in the cookie : agora_language": "it holds only the choice of a language"}
# With fewer successful responses, the scanner has not reached the shop. A buyer has few lists.
SERVED_MIN = {"visitor": 500, "buyer": 150, "owner": 500}


def leave_network() -> None:
    # Python 3.11 has no os.unshare.
    if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        sys.exit("error: cannot make a network namespace, so nothing was scanned: run this as root")

    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    os.environ["no_proxy"] = "*"


def call(path: str, body: object = None) -> Any:
    headers = {"Content-Type": "application/json", "Idempotency-Key": "scan"}
    request = urllib.request.Request(f"{SHOP}/api/v2{path}", json.dumps(body).encode() if body else None, headers)
    with urllib.request.urlopen(request, timeout=60) as response:
        return json.load(response)


def takes_any_text(parameter: dict[str, Any]) -> bool:
    schema = parameter.get("schema", {})
    is_text = schema.get("type") == "string" and not {"enum", "format", "pattern"} & set(schema)
    return is_text and parameter["in"] == "query" and parameter["name"] != "cursor"


def searches(scheme: str) -> list[str]:
    """Returns a path for each parameter that takes any text, in the lists and reports that a kind of token may read."""
    found = []
    for path, methods in call("/openapi.json")["paths"].items():
        read = methods.get("get", {})
        # A stream would never end.
        if "{" in path or {scheme: []} not in read.get("security", []) or "text/event-stream" in json.dumps(read):
            continue
        names = [one["name"] for one in read.get("parameters", []) if takes_any_text(one)]
        found += [f"{path}?{name}=tea" for name in names] or [path]
    return found


def target_of(role: str, demo: dict[str, Any]) -> list[str]:
    """Returns the options that say what is scanned. A session's token lasts longer than its scan."""
    if role == "visitor":
        return ["--scope=folder", f"--module={MODULES}", *(f"--start={SHOP}{path}" for path in STARTS)]

    if role == "owner":
        session = call("/auth/login", {key: demo["owner"][key] for key in ["email", "password"]})
    else:
        session = call("/auth/register", {"email": "scan@example.com", "password": "a long password", "name": "Buyer"})

    starts = [f"--start={SHOP}{path}" for path in searches("shopKey" if role == "owner" else "buyerToken")]
    token = f"--header=Authorization: Bearer {session['access_token']}"
    return ["--scope=folder", "--depth=0", "--module=exec,http_headers,sql,xss", token, *starts]


def report_of(role: str) -> Path:
    return REPORTS / f"scan-{role}.json"


def scan(wapiti: Path, folder: str, target: list[str], report: Path) -> None:
    # By default, payloads name a server of Wapiti's makers, which also gets reports of crashes. The module log4shell
    # resolves its name even while it is off.
    offline = [f"--endpoint={SHOP}/", "--dns-endpoint=127.0.0.1", "--no-bugreport"]
    # Every page links to itself in each language. STARTS has that parameter.
    limits = ["--remove=lang", "--depth=3", "--max-files-per-dir=15", "--tasks=2", "--timeout=30"]
    output = ["--format=json", f"--output={report}", f"--store-session={folder}", f"--store-config={folder}"]
    report.unlink(missing_ok=True)
    subprocess.run([wapiti, f"--url={SHOP}/", "--flush-session", *offline, *limits, *output, *target], check=True)


def count_responses(admin_key: str) -> Counter[int]:
    """Returns the number of the node's responses with each status."""
    request = urllib.request.Request(f"{SHOP}/metrics", headers={"Authorization": f"Bearer {admin_key}"})
    with urllib.request.urlopen(request, timeout=60) as response:
        page = response.read().decode()

    counts: Counter[int] = Counter()
    for status, count in re.findall(r'http_request_duration_seconds_count.*status_code="(\d+)"} (\d+)', page):
        counts[int(status)] += int(count)
    return counts


def problems(role: str, responses: Counter[int]) -> list[str]:
    report = json.loads(report_of(role).read_text())
    findings = [one for part in ("vulnerabilities", "anomalies") for kind in report[part].values() for one in kind]
    found = [f"{one['method']} {one['path']}: {one['info']}" for one in findings if one["info"] not in EXPLAINED]
    print(f"MEASURED: {role}: {len(found)} unexplained of {len(findings)} findings; responses: {dict(responses)}")

    if responses[200] < SERVED_MIN[role] or responses[429]:
        found.append("the node has not served the scanner, so the scan proves nothing")
    if responses[401] > responses[200]:
        found.append("the scanner has lost its session")
    if responses[500]:
        found.append("a request has caused an internal error")
    return found


def main() -> None:
    roles = sys.argv[1:] or list(SERVED_MIN)
    if not set(roles) <= set(SERVED_MIN):
        sys.exit(__doc__)

    wapiti = install("wapiti", "wapiti3==3.2.3") / "wapiti"
    leave_network()
    REPORTS.mkdir(parents=True, exist_ok=True)
    found = []

    with tempfile.TemporaryDirectory(prefix="agora-scan-") as folder:
        command = [AGORA, "dev", "--nodes=1", "--json", f"--http-port={PORT}", f"--data-dir={folder}/shop"]
        with subprocess.Popen(command, stdout=subprocess.PIPE) as node:
            try:
                assert node.stdout
                demo = json.loads(node.stdout.readline())
                for role in roles:
                    before = count_responses(demo["admin_key"])
                    scan(wapiti, folder, target_of(role, demo), report_of(role))
                    found += problems(role, count_responses(demo["admin_key"]) - before)
            finally:
                node.terminate()

    if found:
        sys.exit("\n".join(f"error: {problem}" for problem in found))


if __name__ == "__main__":
    main()
