"""Three nodes send their events to NATS and Kafka under faults; see check-sinks.sh."""

import asyncio
import base64
import binascii
import ctypes
import http.client
import itertools
import json
import pathlib
import re
import signal
import socket
import ssl
import subprocess
import sys
import threading
import time
import tomllib
import urllib.error
import urllib.request
import uuid

import confluent_kafka as kafka
import nacl.signing
import nats

NODES = 3
PASSWORD = "the-password-of-nats"
TOPIC = "events"
# The limit of the stream. One product's description is longer.
MESSAGE_BYTES_MAX = 8_000
# Only the servers of this test are asked, and never a proxy.
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))
# A node that is killed can leave half a response.
LOST = (OSError, http.client.HTTPException)
processes = []


def free_ports(count):
    """Returns the first of some free ports in a row, below those of outgoing connections."""
    for first in range(20_000, 32_000, count):
        try:
            for port in range(first, first + count):
                socket.create_server(("127.0.0.1", port)).close()
        except OSError:
            continue
        return first
    raise SystemExit("there are no free ports")


def start(command, **options):
    processes.append(subprocess.Popen(command, text=True, **options))
    return processes[-1]


def until(what, check):
    """Returns the first result of `check` that is true."""
    # A failing sink pauses for up to a minute.
    deadline = time.monotonic() + 150
    while time.monotonic() < deadline:
        try:
            if result := check():
                return result
        except LOST:
            pass
        time.sleep(0.05)
    raise AssertionError(f"timeout while waiting for {what}")


def serve_kafka():
    """Serves three brokers, in a process that can be paused. They deny the first write."""
    library = ctypes.CDLL(kafka.cimpl.__file__)
    library.rd_kafka_new.restype = library.rd_kafka_mock_cluster_new.restype = ctypes.c_void_p
    library.rd_kafka_mock_cluster_bootstraps.restype = ctypes.c_char_p
    client = ctypes.c_void_p(library.rd_kafka_new(0, None, None, 0))
    cluster = ctypes.c_void_p(library.rd_kafka_mock_cluster_new(client, 3))
    servers = library.rd_kafka_mock_cluster_bootstraps(cluster).decode()
    kafka.Producer({"bootstrap.servers": servers, "log_level": 3}).list_topics(TOPIC, timeout=10)

    produce_key = 0
    denial = kafka.KafkaError.TOPIC_AUTHORIZATION_FAILED
    library.rd_kafka_mock_push_request_errors(cluster, produce_key, ctypes.c_size_t(1), denial)
    print(json.dumps(servers.split(",")), flush=True)
    signal.pause()


class Kafka:
    def __init__(self):
        self.process = start([sys.executable, __file__, "kafka"], stdout=subprocess.PIPE)
        self.servers = json.loads(self.process.stdout.readline())
        self.config = {"bootstrap.servers": ",".join(self.servers), "log_level": 3}

    def events(self):
        """Returns all events, after checking their keys, headers and partitions."""
        options = {"group.id": "test", "enable.partition.eof": True, "enable.auto.commit": False}
        consumer = kafka.Consumer({**self.config, **options, "fetch.wait.max.ms": 10})
        reading = set(consumer.list_topics(TOPIC, timeout=10).topics[TOPIC].partitions)
        consumer.assign([kafka.TopicPartition(TOPIC, number, kafka.OFFSET_BEGINNING) for number in reading])
        events, places = [], set()
        while reading:
            message = consumer.poll(20)
            if message.error():
                assert message.error().code() == kafka.KafkaError._PARTITION_EOF, message.error()
                reading.discard(message.partition())
                continue
            event = json.loads(message.value())
            assert message.key().decode() == event["aggregate_id"]
            assert dict(message.headers())["id"].decode() == event["id"]
            events.append(event)
            places.add((message.key(), message.partition()))
        consumer.close()

        producer, expected = kafka.Producer({**self.config, "partitioner": "murmur2"}), set()
        for key, _ in places:
            producer.produce("keys", key=key, on_delivery=lambda _, sent: expected.add((sent.key(), sent.partition())))
        producer.flush(20)
        assert places == expected, "the partitions are those of the Java client"
        return events


class Nats:
    """A server with TLS and a password."""

    def __init__(self, work, conf, port):
        self.port, self.conf = port, conf
        self.command = ["nats-server", "-a", "127.0.0.1", "-p", str(port), "-js", "-sd", str(work / "jetstream")]
        self.command += ["--user", "shop", "--pass", PASSWORD, "-l", str(work / "nats.txt")]
        self.command += ["--tls", "--tlscert", str(conf / "nats.crt"), "--tlskey", str(conf / "nats.key")]
        self.start()

    def start(self):
        self.process = start(self.command)

    def use(self, work):
        async def ignore(_):
            pass

        async def run():
            tls = ssl.create_default_context(cafile=self.conf / "ca.crt")
            options = {"user": "shop", "password": PASSWORD, "reconnect_time_wait": 0.1, "error_cb": ignore}
            async with await nats.connect(f"tls://127.0.0.1:{self.port}", tls=tls, **options) as client:
                return await work(client.jetstream())

        return asyncio.run(run())

    def create_stream(self):
        limits = {"max_msg_size": MESSAGE_BYTES_MAX, "duplicate_window": 600}
        self.use(lambda js: js.add_stream(name="shop", subjects=["agora.>"], **limits))

    def events(self):
        async def read(js):
            count = (await js.stream_info("shop")).state.messages
            subscription = await js.subscribe("agora.>", ordered_consumer=True)
            return [await subscription.next_msg(20) for _ in range(count)]

        messages = self.use(read)
        events = [json.loads(message.data) for message in messages]
        assert [message.subject for message in messages] == [f"agora.{event['type']}" for event in events]
        return events


class Nkey:
    """A key of a user (U), an account (A) or an operator (O) of NATS."""

    def __init__(self, kind):
        self.key, number = nacl.signing.SigningKey.generate(), ord(kind) - ord("A")
        self.public = self.encoded(bytes([number << 3]) + bytes(self.key.verify_key))
        self.seed = self.encoded((18 << 11 | number << 6).to_bytes(2) + bytes(self.key))

    @staticmethod
    def encoded(content):
        return base64.b32encode(content + binascii.crc_hqx(content, 0).to_bytes(2, "little")).decode().rstrip("=")

    def issue(self, subject, kind, **claims):
        """Returns a JWT about the key `subject`."""

        def part(content):
            return base64.urlsafe_b64encode(content).decode().rstrip("=")

        body = {"iss": self.public, "sub": subject.public, "iat": 1, "nats": {"type": kind, "version": 2, **claims}}
        signed = ".".join(part(json.dumps(one).encode()) for one in [{"typ": "JWT", "alg": "ed25519-nkey"}, body])
        return f"{signed}.{part(self.key.sign(signed.encode()).signature)}"


def sign_ins(work):
    """Returns the configurations of servers, each with the options of a client and the sign-ins that it accepts."""
    operator, system, account, user = map(Nkey, "OAAU")
    free = {"subs": -1, "data": -1, "payload": -1}
    limits = {**free, "conn": -1, "mem_storage": -1, "disk_storage": -1, "streams": -1, "consumer": -1}
    # The account's limit is below the server's, and the large event exceeds it.
    accounts = {
        account.public: operator.issue(account, "account", limits={**limits, "payload": MESSAGE_BYTES_MAX}),
        system.public: operator.issue(system, "account"),
    }
    (work / "operator.jwt").write_text(operator.issue(operator, "operator"))
    trusting = {"operator": str(work / "operator.jwt"), "system_account": system.public}
    trusting |= {"resolver": "MEMORY", "resolver_preload": accounts}
    jwt, bearer = account.issue(user, "user", **free), account.issue(user, "user", bearer_token=True, **free)
    file = f"-----BEGIN NATS USER JWT-----\n{jwt}\n------END NATS USER JWT------\n\n"
    file += f"-----BEGIN USER NKEY SEED-----\n{user.seed}\n------END USER NKEY SEED------\n"
    signing = {
        "user_jwt_cb": jwt.encode,
        "signature_cb": lambda text: base64.b64encode(user.key.sign(text.encode())[:64]),
    }
    with_nkey = {"users": [{"nkey": user.public}, {"user": "test", "password": PASSWORD}]}
    return [
        ({"authorization": {"token": PASSWORD}}, {"token": PASSWORD}, [("TOKEN", PASSWORD)]),
        ({"authorization": with_nkey}, {"user": "test", "password": PASSWORD}, [("NKEY", user.seed)]),
        (trusting, signing, [("NKEY", file), ("JWT", bearer)]),
    ]


def start_with_stream(work, port, config, options):
    async def ignore(_):
        pass

    async def create_stream():
        address = f"nats://127.0.0.1:{port}"
        async with await nats.connect(address, reconnect_time_wait=0.1, error_cb=ignore, **options) as client:
            await client.jetstream().add_stream(name="shop", subjects=["agora.>"], storage="memory")

    file = work / f"nats-{port}.conf"
    file.write_text(json.dumps(config, indent=1))
    command = ["nats-server", "-a", "127.0.0.1", "-p", str(port), "-js", "-sd", str(work / f"jetstream-{port}")]
    start([*command, "-c", str(file), "-l", str(work / f"nats-{port}.txt")])
    asyncio.run(create_stream())


def check_sign_ins(shop, work, first_port):
    def create(port, auth, secret, **others):
        target = {"servers": [f"127.0.0.1:{port}"], "tls": False, "auth": auth}
        return "/sinks/" + shop.call("/sinks", {"name": auth, "nats": target, "secret": secret, **others})["id"]

    sinks = []
    for port, (config, options, accepted) in enumerate(sign_ins(work), first_port):
        start_with_stream(work, port, config, options)
        sinks += [create(port, auth, secret, from_index=1, types=["catalog.*"]) for auth, secret in accepted]
        for wrong in [Nkey("U").seed, "no seed"]:
            checked = shop.call(create(port, "NKEY", wrong, status="PAUSED") + "/check", {})
            assert checked["error_code"] == "DENIED", checked
    for sink in sinks:
        assert shop.call(f"{sink}/check", {})["works"], shop.call(sink)
        until("a signed-in delivery", lambda sink=sink: shop.call(sink)["progress"]["sent_events"])


class Shop:
    def __init__(self, agora, work, first_port):
        self.conf, self.nodes = work / "conf", {}
        plan = ["--nodes", str(NODES), "--http-port", str(first_port), "--peer-port", str(first_port + NODES)]
        subprocess.run([agora, "init", *plan, "--dir", self.conf], check=True, stdout=subprocess.DEVNULL)
        authority = ["--new-ca", "--ca-key", self.conf / "ca.key", "--hosts", "127.0.0.1", "--out", self.conf / "nats"]
        subprocess.run([agora, "certificate", *authority], check=True, stdout=subprocess.DEVNULL)
        for node in range(NODES):
            file = self.conf / f"n{node + 1}.toml"
            text = re.sub(r"(?m)^(# ?)?private_networks = .*", 'private_networks = "allow"', file.read_text())
            file.write_text(re.sub(r"(?m)^(# ?)?ca_file = .*", 'ca_file = "ca.crt"', text, count=1))
            with open(work / f"n{node + 1}.log", "w") as log:
                self.nodes[first_port + node] = start([agora, "start", "--config", file], stdout=log, stderr=log)
        self.key = tomllib.loads(text)["keys"]["shop"]
        for port in self.nodes:
            until("a node", lambda port=port: OPENER.open(f"http://127.0.0.1:{port}/readyz", timeout=5))

    def call(self, path, body=None, port=None):
        headers = {"Authorization": f"Bearer {self.key}", "Content-Type": "application/json"}
        headers |= {"Consistency": "leader"} if body is None else {"Idempotency-Key": str(uuid.uuid4())}
        url = f"http://127.0.0.1:{port or min(self.nodes)}/api/v2{path}"
        request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(), headers)
        try:
            with OPENER.open(request, timeout=20) as response:
                return json.load(response)
        except urllib.error.HTTPError as error:
            assert error.code >= 500, (path, error.read())
            raise

    def kill_leader(self):
        for port in list(self.nodes):
            if json.load(OPENER.open(f"http://127.0.0.1:{port}/healthz", timeout=20))["role"] == "leader":
                self.nodes.pop(port).kill()
                return True
        return False

    def feed(self):
        events = []
        while page := self.call(f"/changes?types=*&limit=1000&after={events[-1]['index'] if events else 0}")["data"]:
            events += page
        return events


class Load(threading.Thread):
    """Places orders of one SKU, so that one object has many events."""

    def __init__(self, shop):
        super().__init__(daemon=True)
        variants = [{"code": "TEA", "price": {"amount": 100, "currency": "CNY"}, "on_hand": 100_000}]
        product = {"title": "茶", "description": "a" * MESSAGE_BYTES_MAX, "status": "ACTIVE", "variants": variants}
        items = [{"sku_id": shop.call("/products", product)["variants"][0]["sku_id"], "quantity": 1}]
        self.order = {"user_id": shop.call("/accounts", {"name": "Ada", "kind": "customer"})["id"], "items": items}
        self.shop, self.placed, self.wanted, self.done = shop, 0, 0, threading.Event()

    def run(self):
        while not self.done.wait(0.01):
            # A long wait for something else must not make a large feed.
            if self.placed >= self.wanted + 200:
                continue
            try:
                self.shop.call("/orders", self.order)
                self.placed += 1
            except LOST:
                pass

    def wait_for(self, count):
        self.wanted = self.placed + count
        until("orders", lambda: self.placed >= self.wanted)


def by_object(events):
    """Returns the ids of each object's events, in the order of their first arrival."""
    objects = {}
    for event in events:
        objects.setdefault(event["aggregate_id"], {})[event["id"]] = None
    return {name: list(ids) for name, ids in objects.items()}


def check(agora, work):
    first_port = free_ports(2 * NODES + 4)
    topic, shop = Kafka(), Shop(agora, work, first_port)
    stream, load = Nats(work, shop.conf, first_port + 2 * NODES), Load(shop)

    def create(target, **others):
        return "/sinks/" + shop.call("/sinks", {"name": "Test", "from_index": 1, **target, **others})["id"]

    def error_of(sink):
        return shop.call(f"{sink}/check", {})["error"] or ""

    to_nats = {"nats": {"servers": [f"127.0.0.1:{stream.port}"], "auth": "PASSWORD", "username": "shop"}}
    to_kafka = {"kafka": {"servers": topic.servers[:1], "topic": TOPIC, "tls": False}}
    assert "allow Describe and Write" in error_of(create(to_kafka, status="PAUSED"))
    sinks = [create(to_nats, secret=PASSWORD), create(to_kafka)]
    until("the advice to create a stream", lambda: "create one" in error_of(sinks[0]))
    assert "rejects the sign-in" in error_of(create(to_nats, secret="wrong", status="PAUSED"))
    stream.use(lambda js: js.add_stream(name="narrow", subjects=["agora.*", "agora.order.>"]))
    assert "create one for the subjects agora.>" in error_of(sinks[0])
    assert error_of(create(to_nats, secret=PASSWORD, status="PAUSED", types=["order.*"])) == ""
    stream.use(lambda js: js.delete_stream("narrow"))
    mistyped = {"kafka": to_kafka["kafka"] | {"topic": "mistyped"}}
    assert "does not exist" in error_of(create(mistyped, status="PAUSED"))
    stream.create_stream()
    assert [error_of(sink) for sink in sinks] == ["", ""]

    def progress(sink, port=None):
        return shop.call(sink, port=port)["progress"]

    load.start()
    load.wait_for(30)
    until("deliveries", lambda: all(progress(sink)["sent_events"] for sink in sinks))
    stream.process.kill()
    topic.process.send_signal(signal.SIGSTOP)
    load.wait_for(20)
    until("the leader", shop.kill_leader)
    load.wait_for(20)
    for port in shop.nodes:
        until("an error", lambda port=port: "cannot be reached" in (progress(sinks[0], port)["last_error"] or ""))
        until("a lag", lambda port=port: all(progress(sink, port)["lag_entries"] for sink in sinks))
    stream.start()
    topic.process.send_signal(signal.SIGCONT)
    load.wait_for(30)
    load.done.set()
    load.join()
    until("the sinks", lambda: all(progress(sink)["lag_entries"] == 0 for sink in sinks))

    feed, in_stream, in_topic = shop.feed(), stream.events(), topic.events()
    assert by_object(in_stream) == by_object(feed), "NATS has all events, in order for each object"
    assert by_object(in_topic) == by_object(feed), "Kafka has all events, in order for each object"
    assert len(in_stream) == len(feed), "JetStream has removed the duplicates"
    data = {event["id"]: event["data"] for event in feed}
    for event in itertools.chain(in_stream, in_topic):
        assert event.get("data_omitted") or data[event["id"]].items() <= event["data"].items(), event
    shortened = {event["aggregate"] for event in in_stream if event.get("data_omitted")}
    assert shortened == {"product"}, shortened
    check_sign_ins(shop, work, first_port + 2 * NODES + 1)
    for log in work.glob("*.log"):
        assert PASSWORD not in log.read_text(), f"{log} contains the password"
    print(f"both brokers have all {len(feed)} events; Kafka has {len(in_topic) - len(feed)} duplicates")


def main():
    if sys.argv[1] == "kafka":
        serve_kafka()
        return
    work = pathlib.Path(sys.argv[2])
    try:
        check(sys.argv[1], work)
    except BaseException:
        for log in sorted(work.glob("*.log")):
            print(log.read_text()[-2_000:], file=sys.stderr)
        raise
    finally:
        for process in processes:
            process.kill()
            process.wait()


if __name__ == "__main__":
    main()
