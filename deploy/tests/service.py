#!/usr/bin/env python3
"""Tests the refusals of `--domain` and `agora service install`, and a takeover that is killed at each step.

    AGORA_NODE=target/debug/agora [AGORA_OLD_NODE=PROGRAM] deploy/tests/service.py

It needs strace, and the programs of life.py. With AGORA_OLD_NODE, that release makes the folder's shop.
"""

import os
import shutil
import tomllib

from hosts import BINARY, NODES, SHOP, Client, wait
from outside import FLAGS, MINIO, ROOTS, point_domain_at, start_services
from servers import SHARED, Server, make_package, with_servers

DOMAIN = f"--domain https://{SHOP}/ {FLAGS}"
# The folder is on another file system than /var.
INSTALL = "agora service install --dir /run/ada/agora-shop"
AS_ADA = "cd /run/ada; sudo -u ada"
UNINSTALL = "systemctl stop agora; rm -rf /etc/agora /var/lib/agora"
RENAMES_MAX = 40


def try_locally(server: Server) -> str:
    """Leaves a stopped shop with one SKU, and returns its key."""
    server.sh("useradd ada; install -d -o ada /run/ada")
    server.sh("systemd-run -u trial --uid ada --working-directory /run/ada -p KillSignal=SIGINT /mnt/earlier run")
    wait("the local shop", lambda: server.sh("curl -sf 127.0.0.1:8081/readyz || :"))
    key = tomllib.loads(server.sh("cat /run/ada/agora-shop/shop.toml"))["keys"]["shop"]
    sku = '{"sku_code": "TEA", "name": "Tea", "price": {"amount": 1, "currency": "CNY"}}'
    server.sh(f"curl -sf --oauth2-bearer {key} -H 'Idempotency-Key: a' --json '{sku}' 127.0.0.1:8081/api/v2/skus")

    server.sh(INSTALL, refusal="is running: stop it")
    server.sh("systemctl stop trial; cp -a /run/ada /run/saved")
    return key


def refusals_change_nothing(server: Server) -> None:
    server.sh(f"{AS_ADA} {INSTALL}", refusal="with sudo")
    server.sh(f"{AS_ADA} agora run {DOMAIN}", refusal="allow ports below 1024")
    server.sh(f"{INSTALL} {DOMAIN}", refusal="add an A record")
    point_domain_at(*NODES[:2])
    server.sh(f"{INSTALL} {DOMAIN}", refusal="correct or delete that record")

    server.sh("mount -t tmpfs -o size=16k full /var/lib/agora")
    server.sh(INSTALL, refusal="the shop stays in its folder")
    assert not server.sh("diff -r /run/ada /run/saved; find /etc/agora /var/lib/agora -mindepth 1")
    server.sh("umount /var/lib/agora")


def a_killed_takeover_leaves_one_shop(server: Server, key: str) -> None:
    for step in range(1, RENAMES_MAX):
        server.sh(f"{UNINSTALL} /run/ada; cp -a /run/saved /run/ada")
        output = server.killed_at_rename(step, INSTALL)
        server.sh("test ! -e /etc/agora/node.toml || grep -q 'has moved' /run/ada/agora-shop/shop.toml")

        server.sh(INSTALL)
        assert "TEA" in server.sh(f"curl -sf --oauth2-bearer {key} 127.0.0.1:8081/api/v2/skus")
        server.sh(f"{AS_ADA} agora run", refusal="has moved")
        server.sh(f"{AS_ADA} /mnt/earlier run", refusal="agora: ")
        if "your shop is running" in output:
            assert step > 1
            return
    raise AssertionError("the installation never finishes")


def the_installed_shop_gets_its_domain(server: Server, key: str) -> None:
    server.sh("agora service install --dir /run/saved/agora-shop", refusal="already has a shop")

    # mailcow/mailcow-dockerized#2634: behind NAT, the check could not be skipped.
    point_domain_at()
    server.sh(f"{INSTALL} {DOMAIN} --skip-dns-check", refusal="cannot get its certificate")
    server.sh("cd /run/ada; agora doctor", refusal="has no valid certificate")

    point_domain_at(server.name)
    assert f"https://{SHOP}/console/#/password?owner=" in server.sh(f"{INSTALL} {DOMAIN}")
    assert Client(SHOP, key, str(ROOTS), 443).api("/settings")["public_url"] == f"https://{SHOP}"
    assert "agora join" in server.sh("agora cluster invite")


def a_bare_program_makes_a_closed_shop(server: Server) -> None:
    """bkbilly/lnxlink#103, preloopdev/preloop#114: the unit named a program in a home folder."""
    server.sh(f"{UNINSTALL}; cp /usr/bin/agora .; dpkg --no-triggers --purge agora; userdel agora")
    token = server.sh(f"umask 077; ./agora service install {DOMAIN}").split("?owner=")[1].split()[0]
    server.shut_down()
    server.boot()

    visitor = Client(SHOP, "", str(ROOTS), 443)
    visitor.ready()
    assert visitor.send("/api/v2/storefront/products")[0].status == 403
    owner = {"token": token, "email": f"ada@{SHOP}", "password": "correct horse"}
    assert visitor.send("/api/v2/auth/first-owner", owner)[0].status == 200


def main() -> None:
    start_services()
    make_package()
    shutil.copy(os.environ.get("AGORA_OLD_NODE", BINARY), SHARED / "earlier")
    server = Server(NODES[0])

    key = try_locally(server)
    refusals_change_nothing(server)
    a_killed_takeover_leaves_one_shop(server, key)
    the_installed_shop_gets_its_domain(server, key)
    a_bare_program_makes_a_closed_shop(server)
    print("the service installs")


if __name__ == "__main__":
    with_servers(main, "curl", "pebble", "strace", MINIO)
