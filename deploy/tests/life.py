#!/usr/bin/env python3
"""Takes a shop through its life with the commands of deploy/README.md, and edits none of its files.

    AGORA_NODE=target/debug/agora deploy/tests/life.py

With AGORA_OLD_NODE, the shop begins in a folder that this program's `agora run` has left.
Needs root, MinIO (on PATH or in AGORA_MINIO; conda-forge's minio-server), and Debian's curl, dpkg-dev, haproxy,
iproute2, pebble, strace, sudo and systemd-container.
"""

import json
import os
import re
import shutil
import time
import tomllib
from collections.abc import Callable
from pathlib import Path
from typing import Any

from hosts import ADDRESSES, MORE_NODES, NODES, ROOT, SHOP, Host, spawn, wait
from live_shop import OWNER, LiveShop, curl, has_mail, owner, without_key
from outside import ADDRESS, BUCKET, FLAGS, MINIO, point_domain_at, start_services
from servers import MEMORY_BYTES_MAX, SHARED, Server, make_package, not_checked, with_servers

FIRST_PAGE = (ROOT / "deploy/README.md").read_text()
FIRST_PAGE_WORDS_MAX = 599
OLD_NODE = os.environ.get("AGORA_OLD_NODE")
SHORT_WAITS = "--set backup.archive_interval_ms=2000 --set cluster.replace_after_ms=5000"
CONFIG = "/etc/agora/node.toml"
NODE_PROCESS = "/proc/$(systemctl show --value -p MainPID agora)"
RECOVERY_FILE = "agora-recovery*.txt"
# Maximum number of files that a command renames.
RENAMES_MAX = 30
PRODUCTS = 5000


def token_in(invitation: str) -> str:
    return re.findall(r"sudo agora join (\S+)", invitation)[0]


def duties(server: Server) -> dict[str, str]:
    """Returns the duty of each member by the name of its host. No host may be listed twice."""
    names = {address: name for name, address in ADDRESSES.items()}
    members = json.loads(server.sh("agora cluster status --json || :"))["members"]
    found = {names[member["peer"].split(":")[0]]: member["duty"] for member in members}
    assert len(found) == len(members), members
    return found


def await_duties(server: Server, **expected: str) -> None:
    wait(f"the members {expected}", lambda: duties(server) == expected)


def is_ready(server: Server) -> bool:
    return bool(server.sh("curl -sf 127.0.0.1:8081/readyz || :"))


def check_refusal(server: Server, command: str, refusal: str) -> None:
    server.sh(command, refusal=refusal)
    assert not server.sh("find /etc/agora /var/lib/agora -mindepth 1")


def kill_until_done(server: Server, command: str, success: str) -> None:
    """Kills each repetition at a later point. It continues with what the former one has left."""
    kills = next(at for at in range(RENAMES_MAX) if success in server.killed_at_rename(at + 1, command))
    assert kills > 0
    print(f"  the command was killed {kills} times")


def await_success(server: Server, command: str) -> None:
    wait(f"`{command}`", lambda: spawn(Path("waiting.log"), server.door, command).wait() == 0)


def await_health(server: Server) -> None:
    await_success(server, "sudo agora doctor")


def certificates_ordered() -> int:
    return Path("pebble.log").read_text().count("Added order")


def leave_folder(server: Server, program: str) -> None:
    shutil.copy(program, SHARED / "old")
    server.sh("systemd-run --unit=trial --same-dir --property=KillSignal=SIGINT /mnt/old run")
    wait("the local shop", lambda: "owner=" in server.journal())

    server.sh("printf 'SKU,Title,Price\\nOLD,Old tea,1.00\\n' >old.csv")
    server.sh("/mnt/old import old.csv --currency CNY --yes --config agora-shop/shop.toml; systemctl stop trial")


class Life:
    shop: LiveShop
    # The token with which the second host has joined, and one that lasts a minute.
    used_token: str
    short_token: str
    short_token_expiry: float

    def __init__(self) -> None:
        self.servers = [Server(name) for name in NODES + MORE_NODES[:3]]
        self.first, self.second, self.third, self.reader, self.substitute, self.heir = self.servers
        # The commands of the present step. A repetition after a kill does not count.
        self.commands: set[str] = set()

    def type(self, server: Server, command: str, more: str = "") -> str:
        assert command in FIRST_PAGE, f"the first page lacks `{command}`"
        self.commands.add(f"{server.name} {command} {more}")
        return server.sh(f"{command} {more}")

    def invite(self, server: Server) -> str:
        return token_in(self.type(server, "sudo agora cluster invite"))

    def join(self, server: Server, token: str) -> None:
        assert "has joined" in self.type(server, "sudo agora join", token)
        self.shop.check_pages(server.name)

    def a_host_becomes_a_public_shop(self) -> None:
        if OLD_NODE:
            leave_folder(self.first, OLD_NODE)

        point_domain_at(self.first.name)
        greeting = self.type(self.first, f"sudo agora service install --domain {SHOP}", f"{FLAGS} {SHORT_WAITS}")
        [token] = re.findall(rf"https://{SHOP}/console/\S+owner=(\S+)", greeting)
        without_key("/auth/first-owner", OWNER | {"token": token})

        assert owner().api("/config/opening")["mode"] == "COMING_SOON"
        self.shop = LiveShop(tomllib.loads(self.first.sh(f"cat {CONFIG}"))["keys"])
        self.shop.check_pages(self.first.name)
        self.shop.order_as_guest("first@buyers.example")
        wait("the first mail", lambda: has_mail("first@buyers.example"))
        assert owner().api("/cluster/reachability")["status"] == "REACHABLE"

    def the_service_survives_a_reboot(self) -> None:
        self.first.shut_down()
        self.first.boot()

        self.shop.order()
        assert self.first.sh(f"stat -c %U {NODE_PROCESS}") == "agora\n"
        assert certificates_ordered() == 1

    def the_owner_connects_a_bucket_and_saves_the_recovery_file(self) -> None:
        staff = owner()
        staff.api("/cluster/backup-bucket", BUCKET, "PUT")
        file = staff.api("/cluster/recovery-file", {})
        (SHARED / file["name"]).write_text(file["text"])

        assert staff.api("/cluster/recovery-file")["status"] == "SAVED"
        await_health(self.first)

    def a_second_host_joins_although_its_command_is_killed(self) -> None:
        """kubernetes/kubeadm#2095: a repeated join failed, because its member existed."""
        self.used_token = self.invite(self.first)
        self.short_token = token_in(self.first.sh("agora cluster invite --valid-minutes 1"))
        self.short_token_expiry = time.time() + 60

        kill_until_done(self.second, f"agora join {self.used_token}", "has joined")
        self.join(self.second, self.used_token)
        await_duties(self.first, shop1="voter", shop2="spare")

    def two_hosts_are_as_available_as_one(self) -> None:
        self.second.kill()
        self.shop.order()
        self.second.boot()
        wait("the second host", lambda: is_ready(self.second))

    def a_third_host_joins_although_both_sides_are_killed(self) -> None:
        token = self.invite(self.first)
        spawn(Path("join.log"), self.third.door, f"agora join {token}")
        wait("the new member", lambda: self.third.name in duties(self.first))
        self.first.kill()
        self.first.boot()

        self.shop.order()
        self.third.kill()
        self.third.boot()

        self.join(self.third, token)
        await_duties(self.first, shop1="voter", shop2="voter", shop3="voter")

    def several_records_need_no_balancer(self) -> None:
        point_domain_at(*NODES)
        self.renew_certificate()
        for name in NODES:
            self.shop.check_pages(name)
        await_health(self.second)

    def renew_certificate(self) -> None:
        def state() -> Any:
            return self.shop.admin("/cluster/certificate", Consistency="linearizable")

        ordered = certificates_ordered()
        self.shop.admin("/cluster/certificate/renew", {})
        wait("the renewal", lambda: certificates_ordered() > ordered and state()["status"] != "ORDERING")
        assert state()["status"] == "VALID", state()

    def a_balancer_passes_tcp_through(self) -> None:
        self.second.sh(f"sudo agora config set limits.proxy_protocol={ADDRESSES[SHOP]}")
        for server in self.servers[:3]:
            wait("the setting", lambda server=server: ADDRESSES[SHOP] in server.sh("agora config show --running"))

        balancer = Host(SHOP)
        balancer.sh("mkdir /run/haproxy")
        balancer.start(f"haproxy -db -f {ROOT}/deploy/proxies/haproxy-tcp.cfg")
        wait("the balancer", lambda: balancer.sh("ss -Hltn 'sport = 443'"))
        point_domain_at(SHOP)

        self.shop.check_pages(SHOP)
        self.renew_certificate()
        point_domain_at(*NODES)

    def a_reader_serves_pages(self) -> None:
        self.join(self.reader, f"{self.invite(self.third)} --reader")
        await_duties(self.first, shop1="voter", shop2="voter", shop3="voter", shop4="reader")

    def a_living_shop_is_not_restored(self) -> None:
        self.heir.sh(f"cp /mnt/{RECOVERY_FILE} .")
        check_refusal(self.heir, f"agora restore {RECOVERY_FILE}", "the old shop still runs")

    def bad_tokens_change_nothing(self) -> None:
        before = duties(self.first)
        check_refusal(self.substitute, f"agora join {self.short_token[:-1]}x", "typing error")
        check_refusal(self.substitute, f"agora join {self.used_token}", "already used")

        wait("the token's expiry", lambda: time.time() > self.short_token_expiry)
        check_refusal(self.substitute, f"agora join {self.short_token}", "has expired")
        assert duties(self.first) == before

    def the_same_line_replaces_the_first_host(self) -> None:
        """k3s-io/k3s#3074: a removed host stayed a member."""
        self.first.kill()
        self.shop.order()

        self.join(self.substitute, self.invite(self.second))
        point_domain_at("shop2", "shop3", "shop5")
        await_duties(self.second, shop2="voter", shop3="voter", shop4="reader", shop5="voter")
        await_health(self.substitute)

    def the_replaced_host_stays_out(self) -> None:
        before = duties(self.second)
        self.first.boot()
        wait("the advice to join again", lambda: "--replace" in self.first.journal())

        assert not is_ready(self.first)
        assert duties(self.second) == before

    def await_archive(self) -> None:
        """A restore can only have what was archived."""
        index = self.shop.order()["log_index"]
        wait("the archive", lambda: (self.shop.admin("/cluster/backup-status")["archived_index"] or 0) >= index)

    def all_hosts_are_lost(self) -> None:
        self.await_archive()
        for server in self.servers[:-1]:
            server.kill()

    def a_damaged_file_changes_nothing(self) -> None:
        for damage in ["head -c -100", "sed '/BEGIN/{n;s/./&&/}'"]:
            self.heir.sh(f"{damage} {RECOVERY_FILE} >damaged.txt")
            check_refusal(self.heir, "agora restore damaged.txt", "damaged or incomplete")

    def the_file_brings_back_a_shop_that_sells_and_sends_mail(self) -> None:
        ordered = certificates_ordered()
        assert "agora resume" in self.type(self.heir, f"sudo agora restore {RECOVERY_FILE}")
        point_domain_at(self.heir.name)
        self.shop.check_pages(self.heir.name)
        assert certificates_ordered() == ordered

        self.shop.order_as_guest("last@buyers.example")
        self.shop.check_orders()
        assert not OLD_NODE or self.shop.api("/skus/by-code/OLD")
        assert not has_mail("last@buyers.example")

        self.type(self.heir, "sudo agora resume")
        wait("the mail that has waited", lambda: has_mail("last@buyers.example"))
        await_health(self.heir)

    def a_lost_disk_is_restored_although_the_command_is_killed(self) -> None:
        self.await_archive()
        self.heir.sh("systemctl stop agora; find /var/lib/agora -mindepth 1 -delete")
        self.heir.sh(f"agora restore {RECOVERY_FILE}", refusal="mount its disk, or add --replace")

        kill_until_done(self.heir, f"agora restore {RECOVERY_FILE} --replace", "the shop is running")
        self.heir.sh("agora resume")
        self.shop.check_pages(self.heir.name)
        self.shop.check_orders()

    def a_large_catalogue_fits_a_small_host(self) -> None:
        peak = self.heir.limit_memory()
        self.heir.shut_down()
        self.heir.boot()

        rows = "".join(f"T-{at},Tea {at},{f'Picked in garden {at}. ' * 20},12.50,30,active\n" for at in range(PRODUCTS))
        (SHARED / "products.csv").write_text(f"SKU,Title,Description,Price,Stock,Status\n{rows}")
        self.shop.order()
        with self.shop.selling():
            self.heir.sh(f"agora import /mnt/products.csv --currency CNY --yes --config {CONFIG}")
            last = PRODUCTS - 1
            wait("the search", lambda: f"Tea {last}" in curl(self.heir.name, f"https://{SHOP}/search?q={last}"))
            self.heir.sh("agora backup create; agora backup drill")

        assert self.heir.sh("systemctl show --value -p NRestarts agora") == "0\n"
        status = self.heir.sh(f"cat {NODE_PROCESS}/status")
        node_bytes = int(re.findall(r"VmHWM:\s+(\d+)", status)[0]) * 1024
        assert node_bytes < MEMORY_BYTES_MAX
        if peak:
            print(f"  peaks: the node {node_bytes // 10**6} MB, the host {int(peak.read_text()) // 10**6} MB")
        else:
            not_checked("an enforced limit of memory, which this process's control group does not delegate")

    def a_former_host_joins_the_restored_shop(self) -> None:
        self.second.boot()
        wait("the fence", lambda: "is fenced" in self.second.journal())

        token = f"{self.invite(self.heir)} --replace"
        kill_until_done(self.second, f"agora join {token}", "has joined")

        self.join(self.second, token)
        await_duties(self.heir, shop6="voter", shop2="spare")

    def both_hosts_return_to_a_point_in_time(self) -> None:
        index = self.shop.order()["log_index"]
        kept = len(self.shop.orders)
        self.await_archive()
        for server in [self.second, self.heir]:
            server.sh("systemctl stop agora")

        self.heir.sh(f"sudo agora restore {RECOVERY_FILE} --replace --to {index} --yes; sudo agora resume")
        del self.shop.orders[kept:]
        self.join(self.second, f"{self.invite(self.heir)} --replace")
        self.shop.check_orders()

    def the_spare_takes_over_from_the_only_voter(self) -> None:
        self.heir.kill()
        await_success(self.second, f"sudo agora standby promote --config {CONFIG} --yes")
        self.second.sh("sudo agora resume; systemctl restart agora")
        point_domain_at(self.second.name)
        self.shop.order()
        self.shop.check_orders()

        self.third.boot()
        self.join(self.third, f"{self.invite(self.second)} --replace")
        await_duties(self.second, shop2="voter", shop3="spare")
        await_health(self.second)

    def a_shop_that_has_only_lost_its_bucket_is_not_restored(self) -> None:
        self.await_archive()
        self.second.sh(f"ip route add unreachable {ADDRESS}")
        self.third.sh("systemctl stop agora")
        self.third.sh(f"agora restore /mnt/{RECOVERY_FILE} --dir copy", refusal=f"still runs at {SHOP}")

    def step(self, action: Callable[[], None], commands: int = 0) -> None:
        began = time.monotonic()
        self.commands.clear()
        action()

        assert len(self.commands) == commands, self.commands
        print(f"ok: {action.__name__} ({time.monotonic() - began:.0f} s)")

    def live(self) -> None:
        self.step(self.a_host_becomes_a_public_shop, commands=1)
        with self.shop.selling():
            self.step(self.the_service_survives_a_reboot)
            self.step(self.the_owner_connects_a_bucket_and_saves_the_recovery_file)
            self.step(self.a_second_host_joins_although_its_command_is_killed, commands=2)
            self.step(self.two_hosts_are_as_available_as_one)
            self.step(self.a_third_host_joins_although_both_sides_are_killed, commands=2)
            self.step(self.several_records_need_no_balancer)
            self.step(self.a_balancer_passes_tcp_through)
            self.step(self.a_reader_serves_pages, commands=2)
            self.step(self.a_living_shop_is_not_restored)
            self.step(self.bad_tokens_change_nothing)
            self.step(self.the_same_line_replaces_the_first_host, commands=2)
            self.step(self.the_replaced_host_stays_out)

        self.shop.check_orders()
        self.step(self.all_hosts_are_lost)
        self.step(self.a_damaged_file_changes_nothing)
        self.step(self.the_file_brings_back_a_shop_that_sells_and_sends_mail, commands=2)
        self.step(self.a_lost_disk_is_restored_although_the_command_is_killed)
        self.step(self.a_large_catalogue_fits_a_small_host)
        self.step(self.a_former_host_joins_the_restored_shop, commands=2)
        self.step(self.both_hosts_return_to_a_point_in_time, commands=2)
        self.step(self.the_spare_takes_over_from_the_only_voter, commands=2)
        self.step(self.a_shop_that_has_only_lost_its_bucket_is_not_restored)


def main() -> None:
    assert len(FIRST_PAGE.split()) <= FIRST_PAGE_WORDS_MAX
    start_services()
    make_package()

    life = Life()
    try:
        life.live()
    finally:
        # After a failure, the end of each log is printed.
        for server in life.servers:
            server.host.log.write_text(server.journal())


if __name__ == "__main__":
    with_servers(main, "curl", "haproxy", "pebble", "strace", MINIO)
