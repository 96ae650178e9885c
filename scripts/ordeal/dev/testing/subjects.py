"""Decides which changes affect a long test.

Nearly every test depends on the broker and the harness, so that would order nothing. A test's subject is narrower: its own
file, the helpers that it imports, and the code that it was written to test.
"""

import fnmatch
import hashlib
import re
from pathlib import PurePosixPath

from ordeal import checkout, paths

PYTHON = "scripts/ordeal/"
CPP = "broker/ checker/ faults/ simulator/ workloads/"
# Patterns of test files, and the prefixes of the paths that they test. Every matching row applies.
SUBJECTS = {
    "*/sanitizers/*": f"{CPP} cmake/",
    "*/fuzz/*": "broker/wire/ broker/security/ checker/formats/ faults/plan/ faults/scenario/ workloads/history/",
    "*/sim/* simulator/*": f"{CPP} {PYTHON}simulation/ {PYTHON}campaign/",
    "*/clients/* */tools/* */conform/*": "broker/server/ broker/coord/ broker/wire/",
    "*/kafka/*": f"{PYTHON}targets/ scripts/kafka/ workloads/watch/",
    "*/compose/* *target* *external* *partial*": f"compose/ {PYTHON}targets/ {PYTHON}testbed/ {PYTHON}injection/",
    "*/package/*": f"pyproject.toml {PYTHON}package/ {PYTHON}throwaway/ {PYTHON}interception/ {PYTHON}api.py",
    "*/browser/*": "reports/",
    "*_app*": f"{PYTHON}app/ workloads/app/ docs/examples/app/",
    "*adapter*": "workloads/adapter/",
    "*balance* *moves* *reassign* *admin*": f"broker/balance/ broker/meta/ broker/replica/ {PYTHON}balance/",
    "*bench* *versus*": f"{PYTHON}bench/ workloads/load/",
    "*building* *arm64*": f"CMake cmake/ {PYTHON}toolchain/",
    "*compar*": f"{PYTHON}compare/",
    "*conform*": f"{PYTHON}conform/",
    "*known_bugs* *scenarios* *requests*": "broker/ faults/",
    "*lint*": f"{PYTHON}lint/ .clang-",
    "*machine* *power* *corruption* *disk* *clock* *injector* *file_systems* *dump*": "faults/real/ broker/log/ broker/kv/",
    "*manual* *workflows*": "docs/start/ docs/guides/ docs/examples/",
    "*pipelines* *share*": "workloads/ broker/coord/ checker/properties/",
    "*planted* *check* *run_directories*": "checker/",
    "*regression*": f"faults/scenario/ broker/replica/ {PYTHON}validation/re {PYTHON}trial/shared_cluster.py",
    "*released* *upgrade*": "broker/log/ broker/meta/ broker/coord/ checker/evidence/ workloads/history/",
    "*secur*": f"broker/security/ broker/server/authorization/ broker/real/ {PYTHON}credentials.py {PYTHON}injection/",
    "*situations*": f"broker/ {PYTHON}situations/ {PYTHON}trial/situation_",
    "*trials.py": f"{PYTHON}trial/",
}

_IMPORT = re.compile(r"^(?:from|import) (\w+)", re.MULTILINE)


def prefixes_of(test_file: str) -> tuple[str, ...]:
    directory = PurePosixPath(test_file).parent
    found = [test_file if test_file.endswith(".py") else f"{directory}/", f"{directory}/conftest.py"]
    for module in _IMPORT.findall((paths.ROOT / test_file).read_text()):
        found += [f"{directory}/{module}.py", f"{directory.parent}/{module}.py"]
    for patterns, prefixes in SUBJECTS.items():
        if any(fnmatch.fnmatch(test_file, pattern) for pattern in patterns.split()):
            found += prefixes.split()
    return tuple(found)


def fingerprints(test_files: set[str]) -> dict[str, str]:
    """Returns a hash of each file's subject in the working tree. Unlike a commit, it survives a rebase and a shallow clone."""
    digests = {name: hashlib.sha256((paths.ROOT / name).read_bytes()).digest() for name in checkout.files()}

    def fingerprint(prefixes: tuple[str, ...]) -> str:
        return hashlib.sha256(b"".join(digest for name, digest in digests.items() if name.startswith(prefixes))).hexdigest()[:8]

    return {file: fingerprint(prefixes_of(file)) for file in test_files}
