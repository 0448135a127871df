#!/usr/bin/env python3
"""Runs a benchmark whose nodes are some milliseconds apart. Needs Linux, root, unshare and iproute2.

    cluster-tests/bench/distance.py target/release/agora ROUND_TRIP_MS checkout --protections --connections 256

Only the packets between nodes are delayed. They pass through this process, whose time is printed at the end.
"""

import argparse
import fcntl
import os
import select
import shlex
import signal
import struct
import subprocess
import sys
import tempfile
import threading
import time
from collections import deque
from pathlib import Path

DEVICE = "far"
# As on loopback. Packets of 1,500 bytes would cost this process far more of the cores that it shares with the nodes.
PACKET_BYTES = 65_535
TUNSETIFF = 0x400454CA
IFF_TUN_WITHOUT_HEADER = 0x1001

# The rules for the ports of the nodes must come before that for local addresses.
NETWORK = f"""
ip link set lo up
ip link set {DEVICE} up mtu {PACKET_BYTES} txqueuelen 10000
for option in route_localnet accept_local; do echo 1 >/proc/sys/net/ipv4/conf/{DEVICE}/$option; done
for device in all {DEVICE}; do echo 0 >/proc/sys/net/ipv4/conf/$device/rp_filter; done
ip route add default dev {DEVICE} src 127.0.0.1 table 7
ip rule add preference 2 table local
ip rule delete preference 0
"""

# The benchmark chooses the ports, and tells them only to `init`.
PROGRAM = """#!/bin/sh -e
for word; do
    if [ "$previous" = --peer-port ]; then
        for end in sport dport; do ip rule add preference 1 iif lo $end "$word-$((word + 2))" table 7; done
    fi
    previous=$word
done
exec {agora} "$@"
"""


def delay(device: int, seconds: float) -> None:
    """Returns each packet to the kernel after this time. The windows of TCP bound the queue."""
    queue: deque[tuple[float, bytes]] = deque()
    while True:
        timeout = max(0, queue[0][0] - time.monotonic()) if queue else None
        if select.select([device], [], [], timeout)[0]:
            queue.append((time.monotonic() + seconds, os.read(device, PACKET_BYTES)))
        while queue and queue[0][0] <= time.monotonic():
            os.write(device, queue.popleft()[1])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("agora", type=Path)
    parser.add_argument("round_trip_ms", type=float)
    parser.add_argument("scenario", nargs=argparse.REMAINDER, help="the words after `agora bench`")
    args = parser.parse_args()
    if not 0 <= args.round_trip_ms <= 1_000:
        parser.error("give a round trip of 0 to 1000 ms")
    if "AGORA_OWN_NETWORK" not in os.environ:
        os.execvpe("unshare", ["unshare", "--net", sys.executable, *sys.argv], {**os.environ, "AGORA_OWN_NETWORK": "1"})

    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", DEVICE.encode(), IFF_TUN_WITHOUT_HEADER))
    subprocess.run(["sh", "-ec", NETWORK], check=True)
    threading.Thread(target=delay, args=(device, args.round_trip_ms / 2_000), daemon=True).start()

    # The benchmark gets Ctrl-C too, and needs its network until it has stopped its nodes.
    signal.signal(signal.SIGINT, lambda *_: None)
    with tempfile.TemporaryDirectory() as folder:
        program = Path(folder, "agora")
        program.write_text(PROGRAM.format(agora=shlex.quote(str(args.agora.resolve()))))
        program.chmod(0o755)
        done = subprocess.run([args.agora.resolve(), "bench", *args.scenario, "--program", program], check=False)
    print(f"the delay has taken {time.process_time():.1f} s of processor time", file=sys.stderr)
    sys.exit(done.returncode)


if __name__ == "__main__":
    main()
