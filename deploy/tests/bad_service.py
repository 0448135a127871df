#!/usr/bin/env python3
"""Gives the service of the Debian package one bad day after another, and uses only the commands that it advises.

    AGORA_NODE=target/debug/agora deploy/tests/bad_service.py

It needs e2fsprogs, faketime, and the programs of life.py.
"""

import json
import re
import time
import tomllib
from pathlib import Path

from hosts import ADDRESSES, NODES, SHOP, run, wait
from life import CONFIG, RECOVERY_FILE, SHORT_WAITS, await_duties, await_health, token_in
from live_shop import OWNER, LiveShop, client, owner, without_key
from outside import BUCKET, FLAGS, MINIO, point_domain_at, start_services
from servers import SHARED, Server, make_package, with_servers

STATE = "/var/lib/agora"
DISK_BYTES = 2 << 30
FAKETIME = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
CLOCK = f"""[Service]
Environment=LD_PRELOAD={FAKETIME} FAKETIME_TIMESTAMP_FILE=/mnt/clock FAKETIME_CACHE_DURATION=1
Environment=FAKETIME_DISABLE_SHM=1 DONT_FAKE_MONOTONIC=1
"""
FILL = f"fallocate --length {DISK_BYTES} {STATE}/filler || cat /dev/zero >>{STATE}/filler || :"
FLIP = """import sys
with open(sys.argv[1], "r+b") as file:
    byte = file.read(int(sys.argv[2]) + 1)[-1]
    file.seek(-1, 1)
    file.write(bytes([byte ^ 1]))
"""


def set_clock(offset: str) -> None:
    (SHARED / "clock.new").write_text(offset)
    (SHARED / "clock.new").replace(SHARED / "clock")


def reboot(server: Server, has_disk: bool) -> None:
    server.shut_down()
    place = f"{server.name}/root{STATE}"
    server.host.sh(f"mount -o loop {server.name}.disk {place}" if has_disk else f"umount {place}")
    server.boot()


def with_own_disk(name: str) -> Server:
    server = Server(name)
    owner_ids = server.sh(f"stat -c %u:%g {STATE}").strip()
    run("truncate", "--size", DISK_BYTES, f"{name}.disk")
    run("mkfs.ext4", "-m", 0, "-E", f"root_owner={owner_ids}", f"{name}.disk")
    server.sh("install -D /mnt/clock.conf /etc/systemd/system/agora.service.d/clock.conf")
    reboot(server, has_disk=True)
    server.sh(f"rmdir {STATE}/lost+found")
    return server


def await_complaint(server: Server, words: str) -> None:
    """Waits until `agora doctor` fails with these words."""
    doctor = "sudo agora doctor >/run/doctor 2>&1 || cat /run/doctor"
    wait(f"a doctor that says '{words}'", lambda: words in server.sh(doctor))


class BadDays:
    def __init__(self) -> None:
        self.server = with_own_disk(NODES[0])
        point_domain_at(self.server.name)
        greeting = self.server.sh(f"sudo agora service install --domain {SHOP} {FLAGS} {SHORT_WAITS}")
        without_key("/auth/first-owner", OWNER | {"token": re.findall(r"owner=(\S+)", greeting)[0]})
        self.shop = LiveShop(tomllib.loads(self.server.sh(f"cat {CONFIG}"))["keys"])

        staff = owner()
        staff.api("/cluster/backup-bucket", BUCKET, "PUT")
        file = staff.api("/cluster/recovery-file", {})
        (SHARED / file["name"]).write_text(file["text"])
        await_health(self.server)

    def backups(self) -> str:
        return self.server.sh("sudo agora backup list --json")

    def flip_bit(self, pattern: str, at: int) -> None:
        """Damages the largest file whose path matches, while the node is stopped."""
        self.server.sh("systemctl stop agora")
        files = self.server.sh(f"find {STATE} -type f -path '{pattern}' ! -path '*replaced*' -printf '%s %p\\n'")
        largest = max((int(size), path) for size, path in map(str.split, files.splitlines()))[1]
        self.server.sh(f"python3 /mnt/flip.py {largest} {at}; systemctl start agora")

    def five_seconds_of_a_wrong_clock_leave_no_trace(self) -> None:
        self.shop.order_as_guest("transfer@buyers.example")
        self.server.sh("for _ in 1 2 3 4; do sudo agora backup create; done")
        names = {one["name"] for one in json.loads(self.backups())["data"]}
        set_clock("+40d")
        time.sleep(5)
        set_clock("+0")
        self.server.sh("systemctl restart agora")

        assert self.shop.order()["created_at"] < time.strftime("%FT%T", time.gmtime(time.time() + 60))
        assert owner().api("/me")
        assert names <= {one["name"] for one in json.loads(self.backups())["data"]}

    def a_full_disk_gets_room(self) -> None:
        self.server.sh(FILL)
        time.sleep(20)
        await_complaint(self.server, "disk")
        self.server.sh(f"rm {STATE}/filler")
        began = time.monotonic()
        wait("a cart", lambda: client().send("/api/v2/carts", {}, Idempotency_Key="cart")[0].status == 201)
        self.shop.order()
        assert time.monotonic() - began < 60

    def an_old_log_entry_is_damaged(self) -> None:
        self.flip_bit("*/log.segments/1", 40)
        wait("the repair", lambda: "log_mended" in self.server.journal())

    def rows_are_damaged_after_a_restore_has_purged_the_log(self) -> None:
        index = self.shop.order()["log_index"]
        wait("the archive", lambda: (self.shop.admin("/cluster/backup-status")["archived_index"] or 0) >= index)
        self.server.sh(f"systemctl stop agora; sudo agora restore /mnt/{RECOVERY_FILE} --replace --yes")
        self.server.sh("sudo agora resume")
        await_health(self.server)
        self.shop.order()

        self.flip_bit("*/rows-*/tables/*", 500)
        wait("a backup", lambda: "done" in self.server.sh("! sudo agora backup create || echo done"))

    def the_disk_is_not_mounted(self) -> None:
        reboot(self.server, has_disk=False)
        await_complaint(self.server, "mount its disk")
        reboot(self.server, has_disk=True)

    def the_shared_settings_are_lost(self) -> None:
        self.server.sh(f"systemctl stop agora; find {STATE} -name shared.json -delete; systemctl start agora")

    def the_key_of_the_authority_is_lost(self) -> None:
        self.server.sh("find /etc/agora /var/lib/agora -name cluster-ca.key -delete; systemctl restart agora || :")
        await_complaint(self.server, "sudo agora service install")
        self.server.sh("sudo agora service install")

    def the_configuration_is_lost(self) -> None:
        self.server.sh(f"rm {CONFIG}; systemctl restart agora || :")
        await_complaint(self.server, "agora restore")
        self.server.sh(f"sudo agora restore /mnt/{RECOVERY_FILE}")

    def a_sick_host_of_three_sends_its_buyers_on(self) -> None:
        others = [with_own_disk(name) for name in NODES[1:]]
        for other in others:
            other.sh(f"sudo agora join {token_in(self.server.sh('sudo agora cluster invite'))}")
        await_duties(self.server, shop1="voter", shop2="voter", shop3="voter")
        point_domain_at(*NODES)

        peers = " ".join(ADDRESSES[other.name] for other in others)
        routes = f"for peer in {peers}; do ip route {{}} blackhole $peer; done"
        for fault, cure in [(routes.format("add"), routes.format("del")), (FILL, f"rm {STATE}/filler")]:
            self.server.sh(fault)
            wait("closed ports", lambda: not self.server.sh("ss -Hltn 'sport = 443'"))
            wait("the status", lambda: "2 of 3 voters ok" in others[0].sh("sudo agora cluster status || :"))
            self.shop.order_as_guest("guest@buyers.example")
            self.server.sh(cure)
            wait("open ports", lambda: self.server.sh("ss -Hltn 'sport = 443'"))

    def live(self) -> None:
        for day in [
            self.five_seconds_of_a_wrong_clock_leave_no_trace,
            self.a_full_disk_gets_room,
            self.an_old_log_entry_is_damaged,
            self.rows_are_damaged_after_a_restore_has_purged_the_log,
            self.the_disk_is_not_mounted,
            self.the_shared_settings_are_lost,
            self.the_key_of_the_authority_is_lost,
            self.the_configuration_is_lost,
            self.a_sick_host_of_three_sends_its_buyers_on,
        ]:
            began = time.monotonic()
            day()
            client().ready()
            self.shop.order()
            self.shop.check_orders()
            self.shop.check_pages(self.server.name)
            await_health(self.server)
            print(f"ok: {day.__name__} ({time.monotonic() - began:.0f} s)")


def main() -> None:
    start_services()
    make_package()
    set_clock("+0")
    (SHARED / "clock.conf").write_text(CLOCK)
    (SHARED / "flip.py").write_text(FLIP)

    days = BadDays()
    try:
        days.live()
    finally:
        # After a failure, the end of each log is printed.
        days.server.host.log.write_text(days.server.journal())


if __name__ == "__main__":
    with_servers(main, "curl", "mkfs.ext4", "pebble", MINIO)
