"""The services that a public shop needs, on the test's private network: DNS, an authority, a bucket, a mail server."""

import json
import os
import socketserver
import threading
from pathlib import Path

from hosts import ADDRESSES, BINARY, ENVIRONMENT, HOSTS, NETWORK, SHOP, Client, run, spawn, wait
from servers import SHARED

MINIO = os.environ.get("AGORA_MINIO", "minio")
ADDRESS = f"{NETWORK}.1"
NAME = "services.example"
# The roots of the services' own certificate, and of those that pebble issues.
ROOTS = SHARED / "authority.pem"
MAILBOX = SHARED / "mailbox"
BUCKET = {
    "endpoint": f"https://{NAME}:9000",
    "region": "us-east-1",
    "bucket": "backups",
    "addressing": "PATH",
    "key_id": "shop",
    "secret": "secret-of-the-bucket",
}
SMTP = {"host": NAME, "port": 25, "security": "NONE", "from_address": f"shop@{SHOP}"}
# A shop on the Internet needs none of these.
FLAGS = (
    f"--set acme.directory=https://{NAME}:14000/dir --set outbound.ca_file=/{ROOTS}"
    " --set backup.private_networks=allow --set notifications.private_networks=allow"
)
POINT = f"""#!/bin/sh -e
# Replaces the A records of {SHOP} by these addresses.
send() {{ curl -fsS --noproxy '*' "{ADDRESS}:8055/$1" -d '{{"host": "{SHOP}", "addresses": ["'"$2"'"]}}'; }}
send clear-a
for address; do send add-a "$address"; done
"""


class MailServer(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        self.wfile.write(b"220 ready\r\n")
        for command in self.rfile:
            if command.startswith(b"DATA"):
                self.wfile.write(b"354 continue\r\n")
                self.receive()
            self.wfile.write(b"221 bye\r\n" if command.startswith(b"QUIT") else b"250 ok\r\n")

    def receive(self) -> None:
        mail = b""
        for line in self.rfile:
            if line == b".\r\n":
                with MAILBOX.open("ab") as mailbox:
                    mailbox.write(mail)
                return
            mail += line


def point_domain_at(*names: str) -> None:
    run(SHARED / "point", *(ADDRESSES[name] for name in names))


def await_ports(*ports: int) -> None:
    wait(f"the ports {ports}", lambda: all(run("ss", "-Hltn", f"sport = {port}") for port in ports))


def start_dns() -> None:
    Path("hosts").write_text(HOSTS.replace(SHOP, "balancer") + f"{ADDRESS} {NAME}\n")
    Path("resolv.conf").write_text(f"nameserver {ADDRESS}\n")
    run("mount", "--bind", "resolv.conf", "/etc/resolv.conf")
    (SHARED / "point").write_text(POINT)
    (SHARED / "point").chmod(0o755)

    unused = ["-http01=", "-https01=", "-tlsalpn01=", "-defaultIPv4=", "-defaultIPv6="]
    spawn(Path("dns.log"), "pebble-challtestsrv", f"-dns01={ADDRESS}:53", f"-management={ADDRESS}:8055", *unused)
    await_ports(53, 8055)


def start_authority() -> None:
    settings = {
        "listenAddress": f"{ADDRESS}:14000",
        "managementListenAddress": f"{ADDRESS}:15000",
        "certificate": "services/public.crt",
        "privateKey": "services/private.key",
        "httpPort": 80,
        "certificateValidityPeriod": 90 * 86_400,
    }
    Path("pebble.json").write_text(json.dumps({"pebble": settings}))
    steady = ["PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", "PEBBLE_AUTHZREUSE=0"]
    spawn(Path("pebble.log"), *ENVIRONMENT, *steady, "pebble", "-config=pebble.json", f"-dnsserver={ADDRESS}:53")
    await_ports(14000, 15000)

    _, root = Client(NAME, "", "services/ca.crt", 15000).send("/roots/0")
    ROOTS.write_bytes(Path("services/ca.crt").read_bytes() + root)


def start_bucket() -> None:
    Path("buckets", BUCKET["bucket"]).mkdir(parents=True)
    account = [f"MINIO_ROOT_USER={BUCKET['key_id']}", f"MINIO_ROOT_PASSWORD={BUCKET['secret']}"]
    quiet = [f"HOME={Path.cwd()}", "MINIO_UPDATE=off", "MINIO_BROWSER=off"]
    server = [MINIO, "server", f"--address={ADDRESS}:9000", "--certs-dir=services", "buckets"]
    spawn(Path("minio.log"), "env", *account, *quiet, *server)
    Client(NAME, "", str(ROOTS), 9000).ready("/minio/health/cluster")


def start_services() -> None:
    SHARED.mkdir()
    run(BINARY, "init", "--tls", "--hosts", NAME, "--dir=services")
    # MinIO expects these names.
    Path("services/n1.crt").rename("services/public.crt")
    Path("services/n1.key").rename("services/private.key")

    start_dns()
    start_authority()
    start_bucket()

    MAILBOX.touch()
    mail_server = socketserver.ThreadingTCPServer((ADDRESS, SMTP["port"]), MailServer)
    mail_server.daemon_threads = True
    threading.Thread(target=mail_server.serve_forever, daemon=True).start()
