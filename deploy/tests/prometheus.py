"""Debian's Prometheus on the loopback address, with the files of deploy/monitoring."""

import json
import re
import shutil
import subprocess
import sys
import urllib.parse
from pathlib import Path
from typing import Any, Self

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "cluster-tests/backups"))
from nodes import fetch, spawn, wait

MONITORING = Path(__file__).resolve().parents[1] / "monitoring"


class Prometheus:
    """Scrapes `targets`, each a host and a port, at the shipped interval. It has no Alertmanager."""

    process: subprocess.Popen[bytes]

    def __init__(self, folder: Path, port: int, targets: list[str], key: str) -> None:
        self.home, self.port, self.targets = folder / "prometheus", port, targets
        shutil.copytree(MONITORING, self.home)
        (self.home / "agora.key").write_text(key)
        self.file = self.home / "prometheus.yml"
        text, replaced = re.subn(r"- targets: .*", f"- targets: {json.dumps(targets)}", self.file.read_text())
        text, removed = re.subn(r"alertmanagers: .*", "alertmanagers: []", text)
        assert (replaced, removed) == (1, 1), "prometheus.yml names other hosts than expected"
        self.file.write_text(text)

    def __enter__(self) -> Self:
        self.process = spawn(
            self.home.with_suffix(".log"),
            "prometheus",
            f"--config.file={self.file}",
            f"--storage.tsdb.path={self.home / 'data'}",
            f"--web.listen-address=127.0.0.1:{self.port}",
        )
        wait("Prometheus", lambda: fetch(self.port, "/-/ready")[0] == 200)
        wait("the first scrapes", lambda: len(self.query("up == 1")) == len(self.targets))
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def api(self, path: str, **parameters: object) -> Any:
        """Returns the data of a path below /api/v1, such as `rules`."""
        status, reply = fetch(self.port, f"/api/v1/{path}?{urllib.parse.urlencode(parameters)}")
        assert status == 200, (path, parameters, reply)
        return json.loads(reply)["data"]

    def query(self, expression: str) -> list[dict[str, Any]]:
        return list(self.api("query", query=expression)["result"])
