"""Adds conda-forge's Python to a tree of Debian's files, because Debian's own is older than the wheel requires.

compose/make-base.sh runs this module as `interpreter DIRECTORY MACHINE LICENCES`.
"""

import json
import shutil
import sys
from pathlib import Path

from ordeal.errors import OrdealError
from ordeal.package.debian import System, exit_on_error, run
from ordeal.package.notices import Notices

VERSION = "3.15"
PREFIX = "opt/python"  # below the root
PUBLIC_DOMAIN = "blessing"  # the SPDX identifier of SQLite, which has no licence text
PLATFORMS = {"x86_64": "linux-64", "aarch64": "linux-aarch64"}


def install(system: System) -> None:
    assert not system.is_host
    if not shutil.which("micromamba"):
        raise OrdealError(f"Python {VERSION} for the image comes from conda-forge, but micromamba is not installed", "install micromamba")
    where = ("-p", system.root / PREFIX, f"--relocate-prefix=/{PREFIX}", f"--platform={PLATFORMS[system.machine]}")
    run("micromamba", "create", "-qy", "--always-copy", "--no-pyc", *where, "--override-channels", "-c", "conda-forge", f"python={VERSION}")
    (system.root / "usr" / "bin" / "python3").symlink_to(f"/{PREFIX}/bin/python3")


def add_notices(system: System, notices: Notices) -> None:
    for record in sorted((system.root / PREFIX / "conda-meta").glob("*.json")):
        package = json.loads(record.read_text())
        if package["license"] == PUBLIC_DOMAIN:
            continue
        own = Path(package["extracted_package_dir"], "info", "licenses").rglob("*")
        installed = (system.root / PREFIX / name for name in package["files"] if name.startswith("share/licenses/"))
        texts = sorted(file for file in (*own, *installed) if file.is_file())
        source = f"the recipe in conda-forge's package {package['fn']} names it"
        notices.add(f"{package['name']}_{package['version']}", texts, source, [f"the package {package['name']}"])


if __name__ == "__main__":
    with exit_on_error():
        image = System(Path(sys.argv[1]).resolve(), sys.argv[2])
        install(image)
        add_notices(image, licences := Notices(Path(sys.argv[3])))
        licences.finish()
