#!/usr/bin/env python3
"""Tests that staff hear within a minute when Postfix refuses all, and that each useful e-mail arrives afterwards.

AGORA_NODE=target/debug/agora deploy/tests/mail.py [FIRST_PORT [SECONDS_OF_OUTAGE]]

Needs root, and Debian's postfix. The instance is its own, listens on loopback and has no way to deliver.
"""

import email
import email.policy
import json
import os
import re
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections import Counter
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "cluster-tests/backups"))
from nodes import PROCESSES, Node, agora, fetch, start, wait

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
BUYER_SCENES = ["order.paid", "order.bank_details", "order.cancelled"]
IBAN = "DE02120300000000202051"
MEMBER = "member@buyers.example"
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

    def mails(self) -> list[tuple[str, str]]:
        """Returns the recipient and the text of each."""
        found = []
        for file in (self.folder / "queue/incoming").iterdir():
            envelope = self.run("postcat", "-e", file).splitlines()
            [recipient] = [line.split()[1] for line in envelope if line.startswith("recipient: ")]
            mail = email.message_from_string(self.run("postcat", "-bh", file), policy=email.policy.default)
            body = mail.get_body(("plain",))
            assert body, mail
            found.append((recipient, body.get_content()))
        return found


def configure(node: Node, path: str, **values: object) -> None:
    key = f"Bearer {node.config['keys']['shop']}"
    headers = {"Authorization": key, "Idempotency_Key": path, "If_Match": "*", "Content_Type": "application/json"}
    status, reply = fetch(node.port, f"/api/v2{path}", json.dumps(values).encode(), "PATCH", **headers)
    assert status == 200, reply


def main(folder: Path) -> None:
    folder.chmod(0o755)
    postfix = Postfix(folder / "postfix")
    threading.Thread(target=ThreadingHTTPServer(("127.0.0.1", CHAT_PORT), Chat).serve_forever, daemon=True).start()
    agora("init", "--dir", folder / "shop", "--nodes", 1, "--http-port", PORT, "--peer-port", PORT + 1)
    node = Node(folder / "shop/n1.toml")
    node.configure("notifications", private_networks="allow")
    start(node)

    configure(node, "/settings", public_url="https://shop.example", language="en")
    configure(node, "/config/checkout", payment_methods=["balance", "bank_transfer"], bank_details=IBAN)
    smtp = {"host": "127.0.0.1", "port": SMTP_PORT, "security": "NONE", "from_address": "shop@shop.example"}
    robot = {"url": f"http://127.0.0.1:{CHAT_PORT}/"}
    for name, scenes, settings in [("SMTP", BUYER_SCENES, smtp), ("SLACK", ["ops.alert"], robot)]:
        node.api("/notification-channels", {"service": name, "name": name, "scenes": scenes, "settings": settings})

    price = {"amount": 100, "currency": "CNY"}
    sku = node.api("/skus", {"sku_code": "TEA", "name": "Tea", "price": price})["id"]
    node.api("/stock/receive", {"lines": [{"sku_id": sku, "quantity": 100}], "reason": "delivery"})
    items = [{"sku_id": sku, "quantity": 1}]
    # The recipient and the scene of each mail that must arrive.
    useful: list[tuple[str, str]] = []

    def buy(orders: int) -> None:
        for _ in range(orders):
            buyer = f"buyer{len(useful):02}@buyers.example"
            customer = node.api("/customers", {"name": "Buyer", "email": buyer})["id"]
            node.api(f"/wallets/{customer}/adjust", {"amount": price, "reason": "opening balance"})
            order = node.api("/orders", {"user_id": customer, "items": items})
            node.api(f"/orders/{order['order_no']}/pay", {"provider": "balance"})
            useful.append((buyer, "order.paid"))

    def order_by_transfer(buyer: str) -> str:
        """Returns the order's number once its bank details wait."""
        customer = node.api("/customers", {"name": "Buyer", "email": buyer})["id"]
        order = node.api("/orders", {"user_id": customer, "items": items, "payment_provider": "bank_transfer"})
        wait("the bank details", lambda: (buyer, "order.bank_details") in logged("PENDING"))
        return str(order["order_no"])

    def logged(status: str) -> list[tuple[str, str]]:
        page = node.api(f"/notifications?medium=EMAIL&limit=200&status={status}")["data"]
        return sorted((one["recipient"], one["scene"]) for one in page)

    def await_useful() -> None:
        wait("all useful mails", lambda: not logged("PENDING") and len(logged("SENT")) >= len(useful))
        assert logged("SENT") == sorted(useful), logged("SENT")

    def alerts() -> int:
        return sum("(MessagesFailing)" in text for text in chat)

    def time_alert(error: str, **rules: str) -> None:
        postfix.restart(**rules)
        earlier = alerts()
        began = time.monotonic()
        buy(1)
        wait("the alert", lambda: alerts() > earlier)

        alerted_s = time.monotonic() - began
        print(f'"{error}" was reported after {alerted_s:.0f} s', flush=True)
        assert alerted_s < 60
        assert error in str(node.api("/lanes")) and not logged("FAILED")

    postfix.restart()
    buy(1)
    node.api("/auth/register", {"email": MEMBER, "password": "a long password", "name": "Member"})
    useful.append((MEMBER, "auth.verify_email"))
    await_useful()

    quota = "Daily quota exceeded"
    time_alert(quota, smtpd_data_restrictions=f"check_client_access static:{{550 5.4.5 {quota}}}")
    buy(24)
    node.api("/auth/customer/password-reset", {"email": MEMBER})
    useful.append((MEMBER, "auth.password_reset"))
    order_by_transfer("waits@buyers.example")
    useful.append(("waits@buyers.example", "order.bank_details"))
    node.api(f"/orders/{order_by_transfer('cancels@buyers.example')}/cancel", {})
    useful.append(("cancels@buyers.example", "order.cancelled"))

    time.sleep(OUTAGE_SECONDS)
    # The lane of the reset is announced as a further instance.
    assert alerts() <= 2, chat
    postfix.restart()
    await_useful()
    assert logged("DROPPED") == [("cancels@buyers.example", "order.bank_details")] and not logged("FAILED")

    mails = postfix.mails()
    assert [recipient for recipient, text in mails if IBAN in text] == ["waits@buyers.example"]
    # A link lasts 30 minutes from its sending, however long its mail has waited.
    [token] = re.findall(r"#password=(\S+)", "\n".join(text for recipient, text in mails if recipient == MEMBER))
    node.api("/auth/customer/password-reset/confirm", {"token": token, "password": "another long password"})

    wait("the end of the alert", lambda: any("(MessagesFailing)" in text and "Resolved" in text for text in chat))
    time_alert("Sender address rejected", smtpd_sender_restrictions="reject")
    postfix.restart()
    await_useful()

    postfix.restart(mydestination="buyers.example")
    buy(2)
    wait("the unknown mailboxes", lambda: len(logged("FAILED")) == 2)
    postfix.restart()
    assert node.api("/notifications/resend-failed", {"since": "2020-01-01T00:00:00Z"})["resent"] == 2
    await_useful()

    arrived = Counter(recipient for recipient, _ in postfix.mails())
    assert arrived == Counter(recipient for recipient, _ in useful), arrived
    print(f"Postfix has each of {len(useful)} useful mails once, and no other")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name, PROCESSES:
        main(Path(name))
