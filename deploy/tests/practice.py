#!/usr/bin/env python3
"""Starts hosts that have only the Debian package, for following the manual by hand. Ctrl-C removes them.

    AGORA_NODE=target/debug/agora deploy/tests/practice.py [HOSTS]

It needs the same programs as life.py.
"""

import argparse
import json
import signal
from contextlib import suppress

from hosts import ADDRESSES, MORE_NODES, NODES, SHOP
from outside import BUCKET, FLAGS, MAILBOX, MINIO, SMTP, point_domain_at, start_services
from servers import SHARED, Server, make_package, with_servers

NAMES = NODES + MORE_NODES


def main(count: int) -> None:
    start_services()
    make_package()
    point_domain_at(NAMES[0])
    for name in NAMES[:count]:
        print(f"{name} at {ADDRESSES[name]}: {Server(name).door} ['COMMAND']")

    print(f"""
Each script opens a shell as root, or runs a command. `reboot` restarts a host, and `poweroff -f` loses it.
All hosts have {SHARED.resolve()} as /mnt, and no route to the Internet.

{SHOP} points at {NAMES[0]}. To change that, run on any host: /mnt/point ADDRESS...
Wherever the manual has --domain, add: {FLAGS}
The bucket: {json.dumps(BUCKET)}
The mail server, which delivers to /{MAILBOX}: {json.dumps(SMTP)}

Ready.""")
    signal.pause()


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("hosts", type=int, nargs="?", default=4, choices=range(1, len(NAMES) + 1))
    parser.add_argument("--inside", help=argparse.SUPPRESS)
    count = parser.parse_args().hosts
    with suppress(KeyboardInterrupt):
        with_servers(lambda: main(count), "curl", "pebble", MINIO)
