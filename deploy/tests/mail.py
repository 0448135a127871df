#!/usr/bin/env python3
"""Tests that no e-mail is lost while Postfix refuses all, and that staff hear of it within a minute.

AGORA_NODE=target/debug/agora deploy/tests/mail.py [FIRST_PORT [SECONDS_OF_OUTAGE]]

Needs root, and Debian's postfix. The instance is its own, listens on loopback and has no way to deliver.
"""

import json
import os
import socket
import subprocess
import sys
import tempfile
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "cluster-tests/backups"))
from nodes import PROCESSES, Node, agora, start, wait

PORT = int(sys.argv[1]) if len(sys.argv) > 1 else 15300
OUTAGE_SECONDS = int(sys.argv[2]) if len(sys.argv) > 2 else 0
SMTP_PORT = PORT + 2
CHAT_PORT = PORT + 3
SERVICES = f"""127.0.0.1:{SMTP_PORT} inet n - n - - smtpd
cleanup unix n - n - 0 cleanup
rewrite unix - - n - - trivial-rewrite
proxymap unix - - n - - proxymap
postlog unix-dgram n - n - 1 postlogd
"""
chat: list[str] = []


class Chat(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        chat.append(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["text"])
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"ok")

    def log_message(self, *_: object) -> None:
        pass


class Postfix:
    """Without a queue manager, every accepted mail stays in the queue."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        (folder / "queue").mkdir(parents=True)
        (folder / "conf").mkdir()
        (folder / "conf/master.cf").write_text(SERVICES)
        PROCESSES.callback(self.run, "postfix", "stop", check=False)

    def run(self, program: str, *words: str | Path, check: bool = True) -> str:
        command = [f"/usr/sbin/{program}", "-c", str(self.folder / "conf"), *map(str, words)]
        return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=check).stdout

    def restart(self, **rules: str) -> None:
        settings = {
            "compatibility_level": "3.6",
            "queue_directory": self.folder / "queue",
            "data_directory": self.folder / "data",
            "maillog_file_prefixes": self.folder,
            "maillog_file": self.folder / "mail.log",
            "myhostname": "mail.example",
            "mynetworks": "127.0.0.1/32",
            "inet_protocols": "ipv4",
            "alias_maps": "",
            "smtpd_peername_lookup": "no",
            "in_flow_delay": "0",
            **rules,
        }
        file = self.folder / "conf/main.cf"
        if file.exists():
            self.run("postfix", "stop")

        file.write_text("".join(f"{name} = {value}\n" for name, value in settings.items()))
        # Postfix waits until its configuration has been unchanged for a while.
        os.utime(file, (0, 0))
        self.run("postfix", "start")
        wait("Postfix", lambda: socket.create_connection(("127.0.0.1", SMTP_PORT))).close()

    def recipients(self) -> list[str]:
        lines = self.run("postcat", "-e", *(self.folder / "queue/incoming").iterdir()).splitlines()
        return sorted(line.split()[1] for line in lines if line.startswith("recipient: "))


def main(folder: Path) -> None:
    folder.chmod(0o755)
    postfix = Postfix(folder / "postfix")
    threading.Thread(target=ThreadingHTTPServer(("127.0.0.1", CHAT_PORT), Chat).serve_forever, daemon=True).start()
    agora("init", "--dir", folder / "shop", "--nodes", 1, "--http-port", PORT, "--peer-port", PORT + 1)
    node = Node(folder / "shop/n1.toml")
    node.configure("notifications", private_networks="allow")
    start(node)

    smtp = {"host": "127.0.0.1", "port": SMTP_PORT, "security": "NONE", "from_address": "shop@shop.example"}
    robot = {"url": f"http://127.0.0.1:{CHAT_PORT}/"}
    for name, scene, settings in [("SMTP", "order.paid", smtp), ("SLACK", "ops.alert", robot)]:
        node.api("/notification-channels", {"service": name, "name": name, "scenes": [scene], "settings": settings})

    price = {"amount": 100, "currency": "CNY"}
    sku = node.api("/skus", {"sku_code": "TEA", "name": "Tea", "price": price})["id"]
    node.api("/stock/receive", {"lines": [{"sku_id": sku, "quantity": 100}], "reason": "delivery"})
    buyers: list[str] = []

    def buy(orders: int) -> None:
        for _ in range(orders):
            buyers.append(f"buyer{len(buyers):02}@buyers.example")
            customer = node.api("/customers", {"name": "Buyer", "email": buyers[-1]})["id"]
            node.api(f"/wallets/{customer}/adjust", {"amount": price, "reason": "opening balance"})
            order = node.api("/orders", {"user_id": customer, "items": [{"sku_id": sku, "quantity": 1}]})
            node.api(f"/orders/{order['order_no']}/pay", {"provider": "balance"})

    def count(status: str) -> int:
        return len(node.api(f"/notifications?medium=EMAIL&scene=order.paid&limit=200&status={status}")["data"])

    def await_error(words: str) -> None:
        wait(words, lambda: words in str(node.api("/lanes")) or count("FAILED"))
        assert not count("FAILED"), node.api("/notifications?status=FAILED&limit=1")["data"][0]["result"]

    postfix.restart(smtpd_sender_restrictions="reject")
    began = time.monotonic()
    buy(1)
    await_error("Sender address rejected")
    wait("the alert", lambda: any("(MessagesFailing)" in text for text in chat))
    alerted_s = time.monotonic() - began
    print(f"one refused mail was reported after {alerted_s:.0f} s", flush=True)
    assert alerted_s < 60

    postfix.restart(smtpd_data_restrictions="check_client_access static:{550 5.4.5 Daily quota exceeded}")
    buy(24)
    await_error("Daily quota exceeded")
    time.sleep(OUTAGE_SECONDS)
    assert sum("(MessagesFailing)" in text for text in chat) == 1, chat
    postfix.restart()
    wait("all mails", lambda: count("SENT") == len(buyers))

    postfix.restart(mydestination="buyers.example")
    buy(2)
    wait("the unknown mailboxes", lambda: count("FAILED") == 2)
    postfix.restart()
    assert node.api("/notifications/resend-failed", {"since": "2020-01-01T00:00:00Z"})["resent"] == 2
    wait("the copies", lambda: count("SENT") == len(buyers))

    assert postfix.recipients() == buyers, postfix.recipients()
    print(f"Postfix has each of {len(buyers)} mails once")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name, PROCESSES:
        main(Path(name))
