"""Hosts that boot systemd and have the Debian package. They start only the journal, and what a test enables.

systemd-nspawn keeps them from this machine's devices, kernel settings and clock. Their control groups are below those
of the test, so the limits of the test still apply to them.
"""

import os
import signal
import sys
import uuid
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

from hosts import ENVIRONMENT, MAKE, NETWORK, Host, isolated, run, spawn, wait

# Every server has this folder as /mnt.
SHARED = Path("mnt")
GROUPS = "/sys/fs/cgroup"
UNIFIED = next((at for at in [GROUPS, f"{GROUPS}/unified"] if Path(at, "cgroup.controllers").exists()), "")
COMMAND_TIMEOUT_S = 240
MEMORY_BYTES_MAX = 10**9
# The limit and the peak, in versions 1 and 2 of control groups.
MEMORY_FILES = {"memory.limit_in_bytes": "memory.max_usage_in_bytes", "memory.max": "memory.peak"}
DISK = """
    rm -rf /etc/systemd/system/* /usr/lib/systemd/system/*.wants /usr/lib/systemd/system-generators /usr/local/bin/*
    rm -rf /etc/agora /var/lib/agora /etc/machine-id /var/log/journal
    systemd-id128 new >/etc/machine-id
    echo {name} >/etc/hostname
    cp --remove-destination resolv.conf /etc/
    cp {shared}/authority.pem /etc/ssl/certs/ca-certificates.crt
    mkdir /var/log/journal /etc/systemd/system/sysinit.target.wants
    ln -s /lib/systemd/system/systemd-journald.service /etc/systemd/system/sysinit.target.wants
    ln -s /lib/systemd/system/systemd-journal-flush.service /etc/systemd/system/sysinit.target.wants
    ip route add default via {network}.1

    mkdir {name}/root; cd {name}/root
    mkdir etc usr var root home
    for dir in etc usr var; do mount --bind /$dir $dir; done
    for dir in bin sbin lib lib64; do ln -s usr/$dir; done
"""
BOOT = """
    for group in {groups}; do echo $$ >$group/cgroup.procs; done
    # With the hierarchies of version 1 in sight, systemd would leave the groups of the test.
    mount --bind {unified} /sys/fs/cgroup
    exec systemd-nspawn --boot --keep-unit --register=no --console=pipe --link-journal=no --resolv-conf=off \
        --timezone=off --machine={name} --directory={name}/root --bind=$PWD/{shared}:/mnt \
        systemd.unit=multi-user.target </dev/null
"""
DOOR = """#!/bin/sh
exec nsenter -t "$(head -n 1 {init})" --mount --uts --ipc --net --pid \
    setpriv --bounding-set=-sys_time,-sys_module {environment} HOME=/root env -C /root sh -ec "${{*:-bash}}"
"""
# systemd-nspawn exits with this code after `reboot`.
REBOOT = 133


def not_checked(what: str) -> None:
    print(f"NOT CHECKED: {what}")
    assert not os.environ.get("AGORA_LONG"), "a long run must check everything"


def own_group(controller: str) -> Path:
    """Returns this process's group for a controller of version 1, or else its group of version 2."""
    paths = dict(line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines())
    if controller in paths:
        return Path(f"{GROUPS}/{controller}{paths[controller]}")
    return Path(UNIFIED + paths[""])


def remove_groups(top: Path) -> None:
    def remove() -> bool:
        for group, _, _ in os.walk(top, topdown=False):
            os.rmdir(group)
        return True

    wait(f"the last process of {top}", remove)


def with_servers(main: Callable[[], None], *programs: str) -> None:
    """Runs a test as `isolated` does, and removes the control groups of its servers."""
    with ExitStack() as cleanup:
        if "--inside" not in sys.argv:
            if os.geteuid() != 0 or not UNIFIED or not os.access(own_group("unified"), os.W_OK):
                not_checked("hosts with systemd, which need root and writable control groups of version 2")
                return

            name = f"agora-{uuid.uuid4().hex}"
            os.environ["AGORA_GROUP"] = name
            signal.signal(signal.SIGTERM, signal.default_int_handler)
            for controller in ["unified", "memory"]:
                cleanup.callback(remove_groups, own_group(controller) / name)

        isolated(main, "systemd-nspawn", "dpkg-shlibdeps", "sudo", *programs)


def make_package() -> None:
    # This PATH has no cargo, whose list of licences takes long.
    run(*ENVIRONMENT, sys.executable, "-B", *MAKE, f"--out={SHARED}", "deb")


class Server:
    def __init__(self, name: str) -> None:
        self.name = name
        self.host = Host(name)
        self.group = own_group("unified") / os.environ["AGORA_GROUP"] / name
        self.groups = [self.group]
        self.group.mkdir(parents=True)
        self.init = self.group / "payload/init.scope/cgroup.procs"

        # A script, which works from outside the test too.
        self.door = Path(f"on-{name}").resolve()
        self.door.write_text(DOOR.format(init=self.init, environment=" ".join(ENVIRONMENT)))
        self.door.chmod(0o755)

        self.host.sh(DISK.format(name=name, network=NETWORK, shared=SHARED))
        self.boot()
        self.sh("dpkg --no-triggers --force-unsafe-io --install /mnt/agora_*.deb")

    def sh(self, script: str, refusal: str = "") -> str:
        return run("timeout", "--verbose", COMMAND_TIMEOUT_S, self.door, script, refusal=refusal)

    def killed_at_rename(self, number: int, command: str) -> str:
        """Returns the output of a command that is killed before this rename of its main thread, if it gets so far."""
        return self.sh(f"strace -o /run/trace -e inject=/^rename:signal=KILL:when={number} {command} || [ $? = 137 ]")

    def boot(self) -> None:
        script = BOOT.format(groups=" ".join(map(str, self.groups)), unified=UNIFIED, name=self.name, shared=SHARED)
        again = f'while unshare --mount sh -ec "$0"; [ $? = {REBOOT} ]; do :; done'
        self.process = spawn(self.host.log, *self.host.enter, "sh", "-c", again, script)
        wait(f"systemd on {self.name}", self.init.read_text)
        wait(f"the boot of {self.name}", lambda: self.sh("systemctl is-active multi-user.target || :") == "active\n")

    def shut_down(self) -> None:
        # This signal means `poweroff`.
        self.end(signal.SIGRTMIN + 4)

    def kill(self) -> None:
        """Kills all its processes at once. Unlike a power loss, this keeps writes that were not synced."""
        self.end(signal.SIGKILL)

    def end(self, number: int) -> None:
        os.kill(int(self.init.read_text().split()[0]), number)
        self.process.wait(90)

    def journal(self) -> str:
        return self.host.sh("journalctl --directory=/var/log/journal --output=cat")

    def limit_memory(self) -> Path | None:
        """Limits the host from its next boot on, if this machine can. Returns the file that has the peak."""
        if not os.access(own_group("memory"), os.W_OK):
            return None

        group = own_group("memory") / os.environ["AGORA_GROUP"] / self.name
        group.mkdir(parents=True, exist_ok=True)
        for limit, peak in MEMORY_FILES.items():
            if (group / peak).exists():
                (group / limit).write_text(str(MEMORY_BYTES_MAX))
                self.groups.append(group)
                return group / peak
        return None
