#!/usr/bin/env python3
"""Makes the packages, runs a shop from them on three hosts, and another one from the files of the Helm chart.

    AGORA_NODE=target/debug/agora deploy/tests/packages.py

Needs root, helm (on PATH or in AGORA_HELM), and Debian's lintian, dpkg-dev, gnupg, iproute2, man-db and systemd.
It installs validators into target/tools.
Neither systemd nor Kubernetes runs: the test executes the commands that they are given.
AGORA_LONG=1 also compares the packages with a second build, and follows the manual through an alert and an upgrade,
which needs haproxy and socat.
"""

import json
import os
import re
import secrets
import sys
import tomllib
from pathlib import Path
from typing import Any

from hosts import AS_AGORA, MAKE, NODES, PODS, ROOT, Client, Host, isolated, run, wait
from manual import an_operator_repairs_upgrades_and_goes_back
from release import a_ready_binary_is_packed_without_cargo, only_a_whole_and_signed_release_is_published

CHART = ROOT / "deploy/helm/agora"
TOOLS = ROOT / "target/tools/validators"
VALIDATORS = ["cyclonedx-python-lib[json-validation]==11.12.0", "spdx-tools==0.8.5", "kubernetes-validate==1.37.0"]
AS_POD = AS_AGORA.replace("agora", "10001")
INSTALL_DEB = "dpkg --no-triggers --path-include='/*' --install out/*.deb"


def made(pattern: str) -> Path:
    (file,) = Path("out").glob(pattern)
    return file


def make() -> None:
    for wrong, refusal in [
        ("rpm", "choose from"),
        ("--binary=/bin/true", "build it from this commit"),
        ("--binary=absent", "No such file"),
        ("--maintainer=nobody", "NAME <ADDRESS>"),
    ]:
        run(*MAKE, "--out=out", wrong, refusal=refusal)
    assert not Path("out").exists()
    run(*MAKE, "--out=out")
    assert run("env", "-C", "out", "sha256sum", "--check", "SHA256SUMS").count(": OK") == 5
    print(run("lintian", "--allow-root", "--fail-on=error", made("*.deb")), end="")
    run("sh", "-c", "tar xf out/*.tar.gz && mv agora-*-linux-* unpacked")
    if os.environ.get("AGORA_LONG"):
        sums = made("SHA256SUMS").read_text()
        run(*MAKE, "--out=out", "tarball", "deb", "sbom")
        assert made("SHA256SUMS").read_text() == sums


def the_sbom_describes_the_binary() -> None:
    from cyclonedx.schema import SchemaVersion
    from cyclonedx.validation.json import JsonStrictValidator

    text = made("*.cdx.json").read_text()
    assert (error := JsonStrictValidator(SchemaVersion.V1_6).validate_str(text)) is None, error
    run(TOOLS / "bin/pyspdxtools", "--infile", made("*.spdx.json"))
    bom = json.loads(text)
    names = {one["name"] for one in bom["components"]}
    assert {"openraft", "ring", "preact", "@preact/signals-core"} <= names and not {"proptest", "eslint"} & names
    needed = {need for one in bom["dependencies"] for need in one["dependsOn"]}
    assert needed == {one["bom-ref"] for one in bom["components"]}
    assert bom["metadata"]["component"]["hashes"][0]["content"] in run("sha256sum", "unpacked/bin/agora")


def the_manual_is_whole() -> None:
    manual = Path("unpacked/share/agora/deploy")
    contents = manual / "docs/README.md"
    for page in set(manual.glob("docs/*.md")) - {contents}:
        assert f"({page.name}" in contents.read_text(), f"the contents lack {page.name}"
    for page in manual.rglob("*.md"):
        for path, anchor in re.findall(r"\]\(([\w./-]+\.md)(?:#([\w-]+))?\)", page.read_text()):
            titles = re.findall(r"(?m)^#+ (.*)", (page.parent / path).read_text().lower())
            assert anchor in ["", *(re.sub(r"[^\w -]", "", one).replace(" ", "-") for one in titles)], (page, anchor)


def unit(host: Host, key: str) -> str:
    """Returns a command of the installed unit."""
    (file,) = filter(Path.exists, (host.root / f"{at}/lib/systemd/system/agora.service" for at in ["usr", "usr/local"]))
    return f"{AS_AGORA} " + re.findall(f"(?m)^{key}=(.*)", file.read_text())[0]


def commands_find_the_installed_shop(host: Host) -> None:
    host.sh(f"mkdir -m 0700 /run/home; cd /run/home; {AS_AGORA} agora cluster members")
    host.sh(f"{AS_POD} agora doctor", refusal="sudo -u agora")
    host.sh("agora verify", refusal="root would leave files")

    host.sh(f"install -d -o 10001 /run/trial; cd /run/trial; {AS_POD} agora init --dir agora-data")
    assert "agora-data/n1.toml is valid" in host.sh(f"cd /run/trial; {AS_POD} agora config check")
    host.sh("cd /run/trial; agora config check", refusal="several shops")
    without_installed = "mount -t tmpfs empty /etc/agora; cd /run/trial; agora config check"
    host.sh(f"unshare --mount sh -ec '{without_installed}'", refusal="belongs to another user")


def both_packages_run_the_shop() -> None:
    init = run("unpacked/bin/agora", "init", "--tls", "--profile=production", "--hosts", ",".join(NODES), "--dir=conf")
    assert "systemctl enable --now agora" in init
    clients = [Client(name, tomllib.loads(Path("conf/n1.toml").read_text())["keys"]["shop"]) for name in NODES]
    hosts, installs = [Host(name) for name in NODES], [INSTALL_DEB, *["umask 077; unpacked/install.sh"] * 2]
    for node, (host, install) in enumerate(zip(hosts, installs, strict=True), 1):
        host.sh(f"""
            mount -t tmpfs hidden '{ROOT}'
            {install}
            install -o agora -g agora -m 0600 conf/n{node}.toml /etc/agora/node.toml
            install -o agora -g agora -m 0600 conf/n{node}.crt conf/n{node}.key conf/ca.crt /etc/agora/
        """)
        host.start(unit(host, "ExecStart"))
    order = clients[0].stock_up()
    commands_find_the_installed_shop(hosts[0])
    for host, client, install, prefix in zip(hosts, clients, installs, ["/usr", "/usr/local"], strict=False):
        assert "agora" not in host.sh("systemd-analyze verify agora.service 2>&1")
        assert "--config" in host.sh("man agora-backup-restore")
        complete = "COMP_WORDS=(agora cluster sta); COMP_CWORD=2; _agora agora sta cluster; echo $COMPREPLY"
        assert host.sh(f"bash -c '. {prefix}/share/bash-completion/completions/agora; {complete}'") == "status\n"
        client.ready("/console/")
        placed = client.api("/orders", order)
        host.sh(unit(host, "ExecReload"))
        host.sh(f"echo broken >>/etc/agora/node.toml; {unit(host, 'ExecReload')}", refusal="node.toml")
        host.sh("sed -i '$d' /etc/agora/node.toml")
        # jordansissel/pleaserun#97, sbs20/scanservjs#668: an upgrade removed the user, or the unit.
        assert "one host at a time" in host.sh(install)
        assert host.process.poll() is None
        host.stop()
        if install == INSTALL_DEB:
            # gocd/gocd#2450: removing the package deleted the database.
            host.sh("touch /usr/bin/agora.old /usr/bin/agora.new; dpkg --no-triggers --purge agora")
            assert not list(host.root.glob("usr/bin/agora*"))
            host.sh(install)
        host.start(unit(host, "ExecStart"))
        assert client.api(f"/orders/{placed['id']}")["order_no"] == placed["order_no"]
    for host in hosts:
        host.stop()
    if os.environ.get("AGORA_LONG"):
        an_operator_repairs_upgrades_and_goes_back({host: unit(host, "ExecStart") for host in hosts})


def render(*options: str, chart: Path = CHART) -> dict[str, Any]:
    import yaml

    Path("chart.yaml").write_text(run("helm", "template", "shop", chart, "--values=values.json", *options))
    objects = yaml.safe_load_all(Path("chart.yaml").read_text())
    return {one["kind"] + one["metadata"]["name"].removeprefix("shop"): one for one in objects}


def the_chart_is_valid() -> None:
    config = {"shop": {"name": 'Tea & "茶" \\ #1'}, "storage": {"free_bytes_min": 268435456}}
    values = {"lineage": secrets.token_hex(16), "image": {"repository": "agora"}, "config": config}
    Path("values.json").write_text(json.dumps(values))
    run("helm", "lint", "--strict", CHART, "--values=values.json")
    for wrong in ["lineage=", "lineage=x", "replicas=5", "nodeIds={1,1,2}", "image.repository=", "service=x", "env=x"]:
        run("helm", "template", CHART, "--values=values.json", "--set", wrong, refusal=wrong.split("=")[0])
    for wrong in ["readers.min=7,readers.enabled=true", "readers=null,upgrade.trial=true"]:
        run("helm", "template", CHART, "--values=values.json", "--set", wrong, refusal="execution error")
    extras = [
        "--set=env[0].name=TZ,env[0].value=UTC,envFrom[0].secretRef.name=more,serviceAccountName=backups",
        "--set=podAnnotations.scrape=true,service.type=LoadBalancer,service.annotations.pool=public",
    ]
    rendered = json.dumps(render(*extras))
    for part in ['"UTC"', '"more"', '"backups"', '"scrape": "true"', '"LoadBalancer"', '"Local"', '"pool": "public"']:
        assert part in rendered, part
    for options in [
        ["--set=stopped=true,storage.className=fast,topologyKey=", *extras],
        ["--set=readers.enabled=true,upgrade.trial=true"],
        [],
    ]:
        objects = render(*options)
        run(TOOLS / "bin/kubernetes-validate", "--strict", "chart.yaml")
    assert objects == render(chart=made("*.tgz")), "Chart.yaml has another version than the program"
    assert tomllib.loads(objects["ConfigMap"]["data"]["shop-0.toml"])["shop"] == config["shop"]
    pods = objects["StatefulSet"]["spec"]
    # cockroachdb/cockroach-operator#470, bitnami/charts#1299: the first pod waited for the others, and they for it.
    assert pods["podManagementPolicy"] == "Parallel" and objects["Service-nodes"]["spec"]["publishNotReadyAddresses"]
    # The manual's way back relies on it. apache/dolphinscheduler#16388: a value could not be changed to OnDelete.
    assert "updateStrategy" not in pods and "Job-rollout" not in objects
    # grafana/pyroscope#3346: the chart and the autoscaler both set the number.
    assert "replicas" not in render("--set=readers.enabled=true")["StatefulSet-readers"]["spec"]
    stopped = render("--set=stopped=true,readers.enabled=true,upgrade.trial=true")
    assert not {"Job-rollout", "StatefulSet-readers"} & set(stopped)
    assert render("--set=service=null,env=null,envFrom=null,podAnnotations=null,readers=null,upgrade=null") == objects
    # helm/charts#7803: a version in a field that cannot be changed prevented all upgrades.
    run("helm", "package", CHART, "--version=99.0.0", "--app-version=99.0.0")
    later = render(chart=Path("agora-99.0.0.tgz"))["StatefulSet"]["spec"]
    assert [field for field in pods if pods[field] != later[field]] == ["template"]
    assert render("--set=nodeIds={1,4,3}")["StatefulSet"]["spec"] == pods
    assert len(render("--set-json=networkPolicy.clients=[]")["NetworkPolicy"]["spec"]["ingress"]) == 1


def start_pod(host: Host, objects: dict[str, Any]) -> None:
    for name, text in objects["ConfigMap"]["data"].items():
        (host.root / "etc/agora" / name).write_text(text)
    words = " ".join(objects["StatefulSet"]["spec"]["template"]["spec"]["containers"][0]["args"])
    host.start(f"{AS_POD} unpacked/bin/agora {words.replace('$(POD_NAME)', host.name.split('.')[0])}")


def the_files_of_the_chart_run_the_shop() -> None:
    script = re.findall(r"(?s)```sh\n(.*?)kubectl", (ROOT / "deploy/docs/kubernetes.md").read_text())[0]
    run("sh", "-ec", f"PATH=$PWD/unpacked/bin:$PATH\n{script}")
    clients = [Client(name, Path("keys/shop").read_text().strip(), "ca.crt") for name in PODS]
    hosts, objects = [Host(name) for name in PODS], render()
    container = objects["StatefulSet"]["spec"]["template"]["spec"]["containers"][0]
    for host, client in zip(hosts, clients, strict=True):
        host.sh("install -d -g 10001 -m 2775 /var/lib/agora; mkdir /etc/agora /etc/agora-keys")
        host.sh("install -g 10001 -m 0440 keys/* /etc/agora-keys")
        start_pod(host, objects)
        # The first pod passes these without a majority.
        for probe in ["startupProbe", "livenessProbe"]:
            client.ready(container[probe]["httpGet"]["path"])
    for client in clients:
        client.ready(container["readinessProbe"]["httpGet"]["path"])

    def agora(words: str, otherwise: str = "false") -> str:
        variable = "{name}={value}".format(**container["env"][-1]).replace("$(POD_NAME)", "shop-0")
        return hosts[0].sh(f"{variable} {AS_POD} unpacked/bin/agora {words} || {otherwise}")

    owner = json.loads(agora("owner reset-password owner@shop.example --json"))
    assert clients[1].send("/api/v2/auth/login", {key: owner[key] for key in ["email", "password"]})[0].status == 200
    placed = clients[2].api("/orders", clients[0].stock_up())
    hosts[1].stop()
    hosts[1].sh("rm -r /var/lib/agora/data")
    agora("cluster remove 2")
    start_pod(hosts[1], render("--set=nodeIds={1,4,3}"))
    clients[1].ready("/livez")
    agora(f"cluster add 4 --peer {PODS[1]}:7401 --http {PODS[1]}:8081")
    wait("the new node to catch up", lambda: "not yet" not in agora("cluster promote 4", "echo not yet"))
    hosts[2].stop()
    assert clients[1].api(f"/orders/{placed['id']}")["order_no"] == placed["order_no"]


def main() -> None:
    for step in [
        make,
        the_sbom_describes_the_binary,
        a_ready_binary_is_packed_without_cargo,
        only_a_whole_and_signed_release_is_published,
        both_packages_run_the_shop,
        the_chart_is_valid,
        the_files_of_the_chart_run_the_shop,
        the_manual_is_whole,
    ]:
        step()
        print(f"ok: {step.__name__}")


if __name__ == "__main__":
    if "--inside" not in sys.argv:
        if helm := os.environ.get("AGORA_HELM"):
            os.environ["PATH"] += f":{Path(helm).resolve().parent}"
        if not (TOOLS / "bin/pip").exists():
            run(sys.executable, "-m", "venv", TOOLS)
        run(TOOLS / "bin/pip", "install", "--no-compile", "--disable-pip-version-check", *VALIDATORS)
        run("cargo", "fetch", "--locked", "--manifest-path", ROOT / "Cargo.toml")
        run(ROOT / "deploy/package/old-glibc.sh", "true")
    isolated(main, "cc", "gpg", "gpgv", "helm", "lintian", "man", "systemd-analyze", python=str(TOOLS / "bin/python"))
