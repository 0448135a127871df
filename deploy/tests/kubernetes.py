#!/usr/bin/env python3
"""Builds and signs the image, and lets the chart sell, scale, upgrade and go back with it under Kubernetes.

    AGORA_NODE=target/debug/agora deploy/tests/kubernetes.py readers|faults|upgrade|plain

Needs root, micromamba, and Debian's binutils, buildah, docker-registry, iproute2 and mmdebstrap.
"""

import json
import secrets
import signal
import subprocess
import sys
import threading
import time
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import control_plane
import image
from control_plane import NAMESPACE, Metrics, pods, request
from hosts import BINARY, PODS, ROOT, Client, isolated, run, wait
from kubelet import Kubelet
from tools import examples, forget_accounts, install

CHART = ROOT / "deploy/helm/agora"
PROGRAMS = ["kubernetes-server=1.34", "kubernetes-client=1.34", "kubernetes-helm=4", "etcd", "cosign=3.0"]
SCANNERS = ["jq", "syft", "osv-scanner=2.2"]
PICTURE = ROOT / "node/src/demo/pictures/icon.webp"
SETS = "/apis/apps/v1/namespaces/shop/statefulsets"
RELEASE_0_8 = "524dfca"


def serving() -> list[str]:
    """Returns the addresses to which the Service sends buyers."""
    subsets = request(f"{NAMESPACE}/endpoints/shop").get("subsets", [])
    return [address["ip"] for subset in subsets for address in subset.get("addresses", [])]


def is_whole() -> bool:
    return len(serving()) == sum(one["spec"]["replicas"] for one in request(SETS)["items"])


def client(address: str, key: str = "shop") -> Client:
    made = Client(address, Path("keys", key).read_text().strip(), "ca.crt")
    made.tls.check_hostname = False
    return made


def learners() -> set[int]:
    members = client(PODS[0], "admin").api("/cluster/status")["members"]
    return {member["id"] for member in members if member["role"] == "learner"}


def identities() -> set[str]:
    return {pod["metadata"]["uid"] for pod in (pods("agora") | pods("agora-reader")).values()}


def revisions() -> set[str]:
    nodes = pods("agora") | pods("agora-reader")
    return {pod["metadata"]["labels"]["controller-revision-hash"] for pod in nodes.values()}


def rollout_log() -> str:
    return max(Path().glob("shop-rollout-*.log"), key=lambda log: log.stat().st_mtime).read_text()


def upgrade(*options: str, refusal: str = "") -> None:
    run("helm", "upgrade", "--install", "shop", CHART, "--values=values.json", *options, refusal=refusal)


@contextmanager
def selling() -> Iterator[None]:
    """Orders through the Service. Each order must have one effect, and no two voters may be stopped at once."""
    order = client(PODS[0]).stock_up()
    placed = set()
    done = threading.Event()

    def place(key: str) -> Any:
        voters = [pod for pod in pods("agora").values() if "deletionTimestamp" not in pod["metadata"]]
        statuses = [status for pod in voters for status in pod["status"].get("containerStatuses", [])]
        assert sum(status["ready"] or not status["restartCount"] for status in statuses) >= 2, statuses

        node = client(secrets.choice(serving() or PODS))
        response, reply = node.send("/api/v2/orders", order, Authorization=f"Bearer {node.key}", Idempotency_Key=key)
        assert response.status < 300 or response.status in (503, 504), reply
        return response.status < 300 and json.loads(reply)["id"]

    def buy() -> None:
        while not done.wait(0.3):
            key = uuid.uuid4().hex
            placed.add(wait("an order", lambda key=key: place(key)))

    with ThreadPoolExecutor() as pool:
        buyer = pool.submit(buy)
        try:
            yield
        finally:
            done.set()

    buyer.result()
    stock = client(PODS[0]).api(f"/skus/{order['items'][0]['sku_id']}/stock", Consistency="linearizable")
    assert stock["reserved"] == len(placed) > 0


def prepare(digest: str) -> None:
    """Makes the Secret, values.json from the manual's examples, and plain.json for the chart 0.8."""
    import yaml

    keys, example, *_ = examples("kubernetes.md")
    run("sh", "-ec", f'agora() {{ "{BINARY}" "$@"; }}\n{keys}')
    plain = yaml.safe_load(Path("shop.yaml").read_text()) | {
        "image": {"repository": image.REPOSITORY, "tag": image.TAG},
        "config": {"http": {"stop_delay_ms": 1000}, "storage": {"free_bytes_min": 2**28}},
    }
    Path("plain.json").write_text(json.dumps(plain))

    at_once = {"stabilizationWindowSeconds": 0, "policies": [{"type": "Pods", "value": 2, "periodSeconds": 1}]}
    values = yaml.safe_load(example) | plain
    values["image"]["digest"] = digest
    values["upgrade"] |= {"watchSeconds": 1, "startSeconds": 90}
    values["readers"] = {"enabled": True, "max": 3, "behavior": {"scaleUp": at_once, "scaleDown": at_once}}
    Path("values.json").write_text(json.dumps(values))


def the_image_sells_without_rights(kubelet: Kubelet) -> None:
    pod = kubelet.pods["shop-0"]
    status = pod.exec("cat", "/proc/1/status")
    assert "Uid:\t10001" in status and "CapBnd:\t0000000000000000" in status and "NoNewPrivs:\t1" in status
    pod.exec("touch", "/var/tmp/file", refusal="Read-only file system")

    pod.exec("agora", "smoke")

    owner = json.loads(pod.exec("agora", "owner", "reset-password", "owner@shop.example", "--json"))
    for address in serving():
        response, reply = client(address).send("/api/v2/auth/login", {key: owner[key] for key in ["email", "password"]})
        assert response.status == 200, reply


def readers_follow_the_load(kubelet: Kubelet) -> None:
    picture = client(PODS[0]).api("/files", PICTURE.read_bytes(), Content_Type="image/webp")["hash"]
    origin = "https://app.example"
    assert "restart" in kubelet.pods["shop-0"].exec("agora", "config", "set", f"http.cors_origins={origin}")
    first = learners()

    # etcd-io/etcd#14805: after scaling down, new pods could not join.
    for _ in range(2):
        Metrics.cpu = "3"
        wait("three readers", lambda: len(serving()) == 6)
        reader = client(kubelet.pods["shop-readers-2"].address)
        assert reader.send(f"/media/{picture}")[0].status == 200
        assert reader.send("/api/v2/products", Origin=origin)[0].getheader("Access-Control-Allow-Origin") == origin

        # helm/helm#7090, kubernetes/kubernetes#25238: applying the same values reset the number of pods.
        before = identities()
        upgrade()
        assert identities() == before and len(learners()) == 3

        # bitnami/charts#7048: a pod that was scaled away stayed a member.
        Metrics.cpu = "100m"
        wait("two readers to leave", lambda: learners() == first and len(pods("agora-reader")) == 1)


def a_reader_joins_an_encrypted_shop(kubelet: Kubelet) -> None:
    name = secrets.token_hex(16)
    buyer = client(PODS[0]).api("/accounts", {"name": name, "kind": "customer"})["id"]

    def plain_files() -> bytes:
        reader = kubelet.pods["shop-readers-0"]
        assert client(reader.address).api(f"/accounts/{buyer}", Consistency="linearizable")["name"] == name
        return subprocess.run(["grep", "-rl", name, reader.folder], capture_output=True).stdout

    def rewrites() -> int:
        return Path("shop-readers-0.log").read_text().count("rewriting the files")

    wait("the name on the disk", plain_files)
    kubelet.pods["shop-0"].exec("agora", "keys", "encrypt", "--yes")
    wait("the encryption", lambda: not plain_files())

    run("kubectl", "delete", "pod", "shop-readers-0")
    before = rewrites()
    wait("the successor", is_whole)
    assert not plain_files()
    assert rewrites() == before > 0, "the new reader began with plain files"


def a_reader_returns_by_itself(kubelet: Kubelet) -> None:
    # bitnami/charts#1908: a pod kept crashing after its restart.
    pod = kubelet.pods["shop-readers-0"]
    (first,) = learners()
    restarts = pod.restarts
    pod.send(signal.SIGKILL)
    wait("the restart", lambda: pod.restarts > restarts and pod.has_started)
    assert learners() == {first}

    # bitnami/charts#16069: a removed member tried to return with its old id.
    kubelet.pods["shop-0"].exec("agora", "cluster", "remove", str(first))
    wait("a new id", lambda: len(learners() - {first}) == 1 and pod.has_started and is_whole())


def a_failed_trial_changes_no_pod(_: Kubelet) -> None:
    before = identities()
    former = revisions()
    upgrade("--set=config.cluster.name=another", refusal="shop-rollout")
    assert "the trial node" in rollout_log()
    assert identities() == before and len(learners()) == 1

    # helm/charts#685: a deleted pod did not return. This one must find its former configuration.
    run("kubectl", "delete", "pod", "shop-1")
    wait("the successor", is_whole)
    assert revisions() == former


def a_crashing_release_goes_back(_: Kubelet) -> None:
    former = revisions()
    upgrade("--set=image.tag=faulty,image.digest=", refusal="shop-rollout")

    # kubernetes/kubernetes#96218: a healthy pod was stopped while one with a lower number was down.
    log = rollout_log()
    assert "shop-0 keeps crashing\nshop-0: going back\nshop-1: going back\nshop-2: going back" in log, log
    assert revisions() == former


def a_release_that_fails_under_watch_goes_back(kubelet: Kubelet) -> None:
    former = revisions()
    with ThreadPoolExecutor() as pool:
        upgraded = pool.submit(upgrade, "--set=podAnnotations.a=b,upgrade.watchSeconds=10", refusal="shop-rollout")
        wait("the first voter", lambda: revisions() != former)
        wait("its first step", lambda: "n3: " in rollout_log())
        wait("its lead", lambda: client(PODS[0], "admin").api("/cluster/status")["leader"] == 3)
        time.sleep(3)
        kubelet.pods["shop-2"].send(signal.SIGKILL)

    upgraded.result()
    assert "shop-1: switching" not in rollout_log() and revisions() == former


def a_good_release_passes_despite_an_eviction_and_can_be_rolled_back(kubelet: Kubelet) -> None:
    former = revisions()
    with ThreadPoolExecutor() as pool:
        upgraded = pool.submit(upgrade, "--set=config.shop.name=Teahouse", "--rollback-on-failure")
        wait("the trial node", lambda: len(learners()) == 2)
        run("kubectl", "delete", "pod", "--selector=app.kubernetes.io/name=agora-rollout")

    upgraded.result()
    assert "the smoke test has passed" in rollout_log()
    assert not revisions() & former and len(learners()) == 1

    # The release fails only after its rollout, in the pod that Kubernetes would replace last.
    kubelet.pods["shop-0"].command = ["sleep", "1"]
    kubelet.pods["shop-0"].send(signal.SIGKILL)
    wait("the crash", lambda: not is_whole())
    run("helm", "rollback", "shop")
    assert rollout_log().startswith("shop-0: going back") and revisions() == former

    upgrade("--set=upgrade.trial=false")
    assert [one["spec"]["updateStrategy"]["rollingUpdate"]["partition"] for one in request(SETS)["items"]] == [0, 0]


def scripts_for_the_chart_0_8_work_as_before(_: Kubelet) -> None:
    before = identities()
    run("helm", "upgrade", "shop", CHART, "--reuse-values", "--wait")
    assert not identities() & before

    before = identities()
    run("helm", "upgrade", "shop", CHART, "--values=plain.json", "--wait")
    assert identities() == before and not pods("agora-rollout")

    run("kubectl", "rollout", "restart", "statefulset/shop")
    run("kubectl", "rollout", "status", "statefulset/shop", "--timeout=5m")
    assert not identities() & before


def the_trial_can_be_turned_on_and_off(_: Kubelet) -> None:
    former = revisions()
    upgrade("--set=readers.enabled=false")
    assert "the smoke test has passed" in rollout_log() and not revisions() & former
    # The pods would have needed it to go back.
    run("kubectl", "get", "configmap", "shop")

    run("helm", "upgrade", "shop", CHART, "--values=plain.json", "--wait")
    assert revisions() == former


def the_chart_0_8_installs_a_shop() -> None:
    run("git", "-C", ROOT, "archive", f"--output={Path.cwd()}/former.tgz", f"{RELEASE_0_8}:deploy/helm")
    run("helm", "install", "shop", "former.tgz", "--values=plain.json")


def the_example_for_argo_cd_installs_a_shop() -> None:
    """Applies all objects at once, as Argo CD does with a hook of the phase Sync."""
    import yaml

    source = yaml.safe_load((ROOT / "deploy/argocd/shop.yaml").read_text())["spec"]["source"]
    Path("argo.json").write_text(json.dumps(source["helm"]["valuesObject"]))
    render = ["helm", "template", source["helm"]["releaseName"], ROOT / source["path"], "--values=argo.json"]
    run(*render, refusal="set lineage")
    assert "kind: Job" in run(*render, "--values=plain.json")
    Path("argo.yaml").write_text(run(*render, "--values=values.json"))

    # longhorn/longhorn#6415: a hook for upgrades also ran at the installation, and failed.
    run("kubectl", "apply", "--server-side", "--field-manager=helm", "--filename=argo.yaml")
    run("kubectl", "wait", "job/shop-rollout", "--for=condition=Complete", "--timeout=90s")
    upgrade("--take-ownership")


GROUPS = {
    "readers": [
        the_image_sells_without_rights,
        readers_follow_the_load,
        a_reader_joins_an_encrypted_shop,
        a_reader_returns_by_itself,
    ],
    "faults": [a_failed_trial_changes_no_pod, a_crashing_release_goes_back, a_release_that_fails_under_watch_goes_back],
    "upgrade": [a_good_release_passes_despite_an_eviction_and_can_be_rolled_back],
    "plain": [scripts_for_the_chart_0_8_work_as_before, the_trial_can_be_turned_on_and_off],
}
INSTALLATIONS = {"readers": the_example_for_argo_cd_installs_a_shop, "plain": the_chart_0_8_installs_a_shop}


def main() -> None:
    group = sys.argv[1]
    forget_accounts()
    digest = ""
    if group == "readers":
        image.a_vulnerability_with_a_fix_fails_the_check()
        digest = image.only_the_published_image_has_a_signature()
    control_plane.start()
    prepare(digest)
    kubelet = Kubelet()

    INSTALLATIONS.get(group, upgrade)()
    for step in GROUPS[group]:
        wait("all pods", is_whole)
        begun = time.monotonic()
        with selling():
            step(kubelet)
        print(f"ok: {step.__name__}, in {time.monotonic() - begun:.0f} s")


if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[1] not in GROUPS:
        sys.exit(__doc__)

    python = install("kubernetes", PROGRAMS + SCANNERS, ["pyyaml==6.0.3"])
    if "--inside" not in sys.argv:
        image.build()
    isolated(main, "ps", "docker-registry", python=python)
