"""The third-party code in the binary: as CycloneDX, as SPDX, and its licence texts."""

import json
import re
import subprocess
import tomllib
import uuid
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import quote

ROOT = Path(__file__).resolve().parents[2]
NOTICE = re.compile("licen[cs]e|copying|copyright|notice", re.IGNORECASE)


@dataclass
class Component:
    registry: str
    name: str
    version: str
    licence: str
    sha256: str | None = None
    notices: list[Path] = field(default_factory=list)
    needs: set[str] = field(default_factory=set)

    @property
    def purl(self) -> str:
        return f"pkg:{self.registry}/{quote(self.name)}@{quote(self.version)}"


def run(*command: object, cwd: Path = ROOT) -> str:
    return subprocess.check_output([str(word) for word in command], cwd=cwd, text=True)


def crates(program: Component) -> list[Component]:
    """Returns the crates of the node, with their macros. Those of this repository count as the program."""
    host = run("rustc", "--print", "host-tuple").strip()
    metadata = json.loads(run("cargo", "metadata", "--locked", "--format-version=1", "--filter-platform", host))
    packages = {(one["name"], one["version"]): one for one in metadata["packages"]}
    lock = tomllib.loads((ROOT / "Cargo.lock").read_text())["package"]
    checksums = {(one["name"], one["version"]): one.get("checksum") for one in lock}
    # The graph of `metadata` also has what only the features of tests turn on.
    tree = run("cargo", "tree", "--locked", "-p", "agora-node", "--edges=normal", "--prefix=depth", "--color=never")
    found: dict[tuple[str, str], Component] = {}
    parents = [program]
    for depth, name, version in re.findall(r"(?m)^(\d+)(\S+) v(\S+)", tree):
        package = packages[key := (name, version)]
        if package["source"] and key not in found:
            files = Path(package["manifest_path"]).parent.rglob("*")
            notices = sorted(one for one in files if NOTICE.match(one.name) and one.is_file() and one.suffix != ".rs")
            licence = re.sub(" */ *", " OR ", package["license"])
            found[key] = Component("cargo", name, version, licence, checksums[key], notices)
        parents[int(depth) + 1 :] = [found.get(key, program)]
        if key in found:
            parents[-2].needs.add(found[key].purl)
    return [found[key] for key in sorted(found)]


def browser_code(program: Component) -> list[Component]:
    """Returns the npm packages that `api/browser` has copies of: each has a licence there, or needs one that has."""
    console = ROOT / "api/console"
    lock = json.loads((console / "package-lock.json").read_text())["packages"]
    packages = {path.removeprefix("node_modules/"): one for path, one in lock.items()}
    found = []
    for name, package in packages.items():
        notice = ROOT / f"api/browser/vendor/licences/{name.lstrip('@').replace('/', '-')}.txt"
        if notice.exists():
            for one in [name, *package.get("dependencies", {})]:
                found.append(Component("npm", one, packages[one]["version"], packages[one]["license"], None, [notice]))
    program.needs.update(one.purl for one in found)
    return found


def licence_texts(parts: list[Component]) -> str:
    users: dict[str, list[str]] = {}
    for part in parts:
        texts = [file.read_text("utf-8", "replace").strip() for file in part.notices]
        for text in dict.fromkeys(texts or [f"Published under {part.licence}, without a licence file."]):
            users.setdefault(text, []).append(f"{part.name} {part.version}")
    return "".join(f"{'=' * 80}\n{', '.join(names)}\n\n{text}\n\n" for text, names in users.items())


def serial(program: Component, kind: str) -> str:
    return uuid.uuid5(uuid.NAMESPACE_URL, f"{program.purl}?checksum=sha256:{program.sha256}#{kind}").urn


def cyclonedx(program: Component, parts: list[Component], created: str) -> dict[str, Any]:
    def describe(part: Component) -> dict[str, Any]:
        return {
            "type": "application" if part is program else "library",
            "bom-ref": part.purl,
            "purl": part.purl,
            "name": part.name,
            "version": part.version,
            "licenses": [{"expression": part.licence}],
            "hashes": [{"alg": "SHA-256", "content": part.sha256}] if part.sha256 else [],
        }

    return {
        "bomFormat": "CycloneDX",
        "specVersion": "1.6",
        "serialNumber": serial(program, "cyclonedx"),
        "version": 1,
        "metadata": {"timestamp": created, "component": describe(program)},
        "components": [describe(part) for part in parts],
        "dependencies": [{"ref": part.purl, "dependsOn": sorted(part.needs)} for part in [program, *parts]],
    }


def spdx(program: Component, parts: list[Component], created: str) -> dict[str, Any]:
    parts = [program, *parts]
    ids = {part.purl: f"SPDXRef-{at}" for at, part in enumerate(parts)}
    return {
        "spdxVersion": "SPDX-2.3",
        "dataLicense": "CC0-1.0",
        "SPDXID": "SPDXRef-DOCUMENT",
        "name": f"{program.name}-{program.version}",
        "documentNamespace": serial(program, "spdx"),
        "creationInfo": {"created": created, "creators": [f"Tool: agora-package-{program.version}"]},
        "documentDescribes": [ids[program.purl]],
        "packages": [
            {
                "SPDXID": ids[part.purl],
                "name": part.name,
                "versionInfo": part.version,
                "downloadLocation": "NOASSERTION",
                "filesAnalyzed": False,
                "licenseDeclared": part.licence,
                "checksums": [{"algorithm": "SHA256", "checksumValue": part.sha256}] if part.sha256 else [],
                "externalRefs": [
                    {"referenceCategory": "PACKAGE-MANAGER", "referenceType": "purl", "referenceLocator": part.purl}
                ],
            }
            for part in parts
        ],
        "relationships": [
            {"spdxElementId": ids[part.purl], "relationshipType": "DEPENDS_ON", "relatedSpdxElement": ids[need]}
            for part in parts
            for need in sorted(part.needs)
        ],
    }
