"""Adds conda-forge's Python and Java to a tree of Debian's files, because Debian's own are too old.

compose/make-base.sh runs this module as `runtimes DIRECTORY MACHINE LICENCES [--java]`.
"""

import json
import shutil
import sys
from pathlib import Path

from ordeal.errors import OrdealError
from ordeal.package.debian import System, exit_on_error, run
from ordeal.package.notices import Notices

PYTHON, JAVA = "3.15", "25"
PREFIX = "opt/runtimes"  # below the root
PUBLIC_DOMAIN = "blessing"  # the SPDX identifier of SQLite, which has no licence text
PLATFORMS = {"x86_64": "linux-64", "aarch64": "linux-aarch64"}


def install(system: System, java: bool = False) -> None:
    assert not system.is_host
    if not shutil.which("micromamba"):
        raise OrdealError("the image's Python comes from conda-forge, but micromamba is not installed", "install micromamba")
    where = ("-p", system.root / PREFIX, f"--relocate-prefix=/{PREFIX}", f"--platform={PLATFORMS[system.machine]}")
    packages = {"python3": f"python={PYTHON}"} | ({"java": f"openjdk={JAVA}"} if java else {})
    run("micromamba", "create", "-qy", "--always-copy", "--no-pyc", *where, "--override-channels", "-c", "conda-forge", *packages.values())
    if java:  # this package has no licence text, and only draws text
        run("micromamba", "remove", "-qy", "--force", "-p", system.root / PREFIX, "libfreetype6")
    for program in packages:
        (system.root / "usr" / "bin" / program).symlink_to(f"/{PREFIX}/bin/{program}")


def add_notices(system: System, notices: Notices) -> None:
    for record in sorted((system.root / PREFIX / "conda-meta").glob("*.json")):
        package = json.loads(record.read_text())
        if not package["files"] or package["license"] == PUBLIC_DOMAIN:
            continue
        own = Path(package["extracted_package_dir"], "info", "licenses").rglob("*")
        installed = (system.root / PREFIX / name for name in package["files"] if name.startswith("share/licenses/"))
        texts = sorted(file for file in (*own, *installed) if file.is_file())
        source = f"the recipe in conda-forge's package {package['fn']} names it"
        notices.add(f"{package['name']}_{package['version']}", texts, source, [f"the package {package['name']}"])


if __name__ == "__main__":
    with exit_on_error():
        image = System(Path(sys.argv[1]).resolve(), sys.argv[2])
        install(image, java="--java" in sys.argv)
        add_notices(image, licences := Notices(Path(sys.argv[3])))
        licences.finish()
