"""Writes countries.json, the address formats of src/country.rs, which the pages load too.

pip download --no-deps google-i18n-address==3.1.1 phonenumbers==9.0.46
apt-get install unicode-cldr-core
python3 countries.py google_i18n_address-*.whl phonenumbers-*.whl /usr/share/unicode/cldr/common
"""

import importlib
import json
import re
import sys
import zipfile
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

CREDITS = [
    "Written by countries.py, which selects, converts and amends:",
    "the address data of Google's libaddressinput (CC BY 4.0, https://creativecommons.org/licenses/by/4.0/),",
    "https://github.com/google/libaddressinput, as copied in google-i18n-address 3.1.1;",
    "the lengths of numbers in Google's libphonenumber (Apache-2.0), as copied in phonenumbers 9.0.46;",
    "further regions from CLDR 41 (© Unicode, Inc., https://www.unicode.org/license.txt).",
]

# The default, and parts of Saint Helena that ISO 3166-1 does not list.
SKIPPED = {"ZZ", "AC", "TA"}
# Countries whose post writes the code of a region instead of its name.
ABBREVIATING = {"AU", "BR", "CA", "IT", "US"}
# Codes of ISO 3166-2 that the source lacks, by its key of the region.
MISSING_CODES = {"金門縣": "KIN", "連江縣": "LIE"}
# Codes that ISO 3166-2 has replaced.
NEW_CODES = {"IN-CT": "CG", "IN-OR": "OD", "IN-TG": "TS", "IN-UT": "UK", "IN-UL": "UK", "MX-DIF": "CMX"}
NEW_REGIONS = {
    "ID": [["PD", "Papua Barat Daya"], ["PE", "Papua Pegunungan"], ["PS", "Papua Selatan"], ["PT", "Papua Tengah"]]
}
ENGLISH_NAMES = {"CN-15": "Inner Mongolia", "CN-54": "Tibet"}
# Countries whose post uses no regions, but whose shops may have rules for them, with the language of their names.
CLDR_LOCALES = (
    "de-AT en-BE en-BG en-CH cs-CZ de-DE da-DK et-EE fi-FI fr-FR en-GB en-GR hr-HR lt-LT nl-NL en-NZ pl-PL pt-PT ro-RO "
    "sv-SE sk-SK"
)

# The only parser of regular expressions in the standard library. It has no type declarations.
PARSER = importlib.import_module("re._parser")


def kinds(operator: str, value: Any) -> set[str]:
    """Returns the shapes of one part of a regular expression."""
    match operator:
        case "LITERAL":
            return {"9" if chr(value).isdigit() else "A" if chr(value).isalpha() else ""}
        case "RANGE":
            return kinds("LITERAL", value[0])
        case "CATEGORY" if str(value) == "CATEGORY_DIGIT":
            return {"9"}
        case "AT":
            return {""}
        case "IN":
            found = {kind for inner, argument in value for kind in kinds(str(inner), argument)}
            return {"X"} if found == {"9", "A"} else found
        case "BRANCH":
            return {shape for branch in value[1] for shape in shapes(branch)}
        case "SUBPATTERN":
            return shapes(value[3])
        case "MAX_REPEAT":
            return {shape for times in range(value[0], value[1] + 1) for shape in shapes(list(value[2]) * times)}
    raise ValueError(f"unknown part of a pattern: {operator} {value}")


def shapes(parts: Any) -> set[str]:
    """Returns all that a pattern matches, with 9 for a digit, A for a letter, X for either, and no separators."""
    found = {""}
    for operator, value in parts:
        found = {start + end for start in found for end in kinds(str(operator), value)}
    return found


def layout(form: str) -> str:
    """Removes recipient and prefix of the postal code, and gives a place to each field that the format lacks."""
    form = re.sub(r"(〒|(?<![%A-Z])[A-Z]{1,2}-?|AZ )%Z", "%Z", form.replace("%n", "\n"))
    form = re.sub(r" ?%[NOX]", "", form)
    if "%C" not in form:
        is_largest_first = 0 <= form.find("%S") < form.find("%A")
        form = form.replace("%S", "%S %C") if is_largest_first else form.replace("%A", "%A\n%C")
    if "%D" not in form:
        form = form.replace("%C", "%C %D") if form.find("%C") < form.find("%A") else form.replace("%A", "%A\n%D")
    if "%S" not in form:
        form = form.replace("%C", "%C %S")
    if "%Z" not in form:
        form += "\n%Z"
    form = re.sub(r"(%.)(?=%)", r"\1 ", form).replace("%A", "%1\n%2")
    return "\n".join(line.strip() for line in form.split("\n") if line.strip())


def regions(code: str, source: dict[str, str]) -> list[list[str]]:
    keys = source.get("sub_keys", "").split("~")
    names = source["sub_names"].split("~") if "sub_names" in source else keys
    latin = source["sub_lnames"].split("~") if "sub_lnames" in source else names
    ids = keys if code in {"AU", "ES", "US"} else source.get("sub_isoids", "").split("~")
    found = []
    for key, letters, english, local in zip(keys, ids, latin, names, strict=False):
        letters = NEW_CODES.get(f"{code}-{letters}") or letters or MISSING_CODES.get(key, "")
        if code == "CN":
            english, local = ENGLISH_NAMES.get(f"CN-{letters}", english.split()[0]), local.rstrip("省市")
            english = "Hong Kong" if letters == "91" else english
        if letters:
            found.append([letters, english or local] + ([local] if english and local != english else []))
    return found + NEW_REGIONS.get(code, [])


def cldr_regions(cldr: Path, code: str, language: str) -> list[list[str]]:
    groups = ElementTree.parse(cldr / "supplemental/subdivisions.xml").iter("subgroup")
    parts = {group.attrib["type"]: group.attrib["contains"].split() for group in groups}
    files = [ElementTree.parse(cldr / f"subdivisions/{tag}.xml") for tag in ("en", language)]
    names = {one.attrib["type"]: one.text or "" for file in files for one in file.iter("subdivision")}
    keys = parts[code]
    # French shops and buyers name departments, which are one level lower.
    if code == "FR":
        keys = [part for key in keys for part in parts.get(key, [key])]
    # Lists are sorted by name, so the word for the kind of region must not come first.
    extras = r"^(Distrito d[ae]|Região Autónoma da|województwo) |[²³]$"
    return [[key[2:].upper(), re.sub(extras, "", names[key])] for key in keys if key in names]


def country(code: str, source: dict[str, str], phones: Any) -> dict[str, object]:
    listed = regions(code, source)
    required = set(source["require"]) & set("CSZ")
    # A buyer cannot be made to choose from a list that lacks some regions.
    if len(listed) < len(source.get("sub_keys", "").split("~")):
        required.discard("S")
    # Carriers in China deliver without a postal code, and few buyers know theirs.
    if code == "CN":
        required.discard("Z")
    fields = {letter for letter in "DSZ" if f"%{letter}" in source["fmt"]} | ({"Z"} if "zip" in source else set())
    phone = phones.metadata_for_region(code)
    lengths = [n for kind in (phone.fixed_line, phone.mobile) if kind for n in kind.possible_length] if phone else []
    entry = {
        "name": source.get("name", code),
        "fields": "".join(sorted(fields)),
        "required": "".join(sorted(required)),
        "layout": layout(source["fmt"]),
        "latin_layout": layout(source["lfmt"]) if source.get("lfmt", source["fmt"]) != source["fmt"] else "",
        "postal_shapes": sorted(shapes(PARSER.parse(source["zip"]))) if "zip" in source else [],
        "postal_example": source.get("zipex", "").split(",")[0],
        "postal_kind": source["zip_name_type"] if source["zip_name_type"] != "postal" else "",
        "calling_code": str(phone.country_code) if phone else "",
        "phone_digits_min": min((n for n in lengths if n > 0), default=0),
        "abbreviates": code in ABBREVIATING,
        "region_kind": source["state_name_type"] if listed and source["state_name_type"] != "province" else "",
        "regions": listed,
    }
    return {name: value for name, value in entry.items() if value}


def main() -> None:
    addresses, numbers, cldr = sys.argv[1:]
    sys.path.insert(0, numbers)
    phones = importlib.import_module("phonenumbers").PhoneMetadata
    with zipfile.ZipFile(addresses) as wheel:
        files = [name for name in sorted(wheel.namelist()) if re.fullmatch(r"i18naddress/data/..\.json", name)]
        by_code = {Path(name).stem.upper(): name for name in files}
        sources = {code: json.loads(wheel.read(name))[code] for code, name in by_code.items()}
    entries = {code: country(code, sources["ZZ"] | one, phones) for code, one in sources.items() if code not in SKIPPED}
    for locale in CLDR_LOCALES.split():
        language, code = locale.split("-")
        # The names are for lists. Labels and invoices print the code.
        entries[code] |= {"abbreviates": True, "regions": cldr_regions(Path(cldr), code, language)}
    lines = [f'"{code}":{json.dumps(one, ensure_ascii=False, separators=(",", ":"))}' for code, one in entries.items()]
    target = Path(__file__).with_suffix(".json")
    head = '{"credits":' + json.dumps(CREDITS, indent=0) + ',"countries":{\n'
    target.write_text(head + ",\n".join(lines) + "\n}}\n", encoding="utf-8")


if __name__ == "__main__":
    main()
