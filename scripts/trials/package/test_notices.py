"""Packaging fails when something that is shipped has no licence notice."""

import os
import re
import shutil
import subprocess
import tarfile
from pathlib import Path

import pytest
from harness import ROOT

from ordeal import OrdealError, paths
from ordeal.config import librdkafka
from ordeal.package import home, notices
from ordeal.package.notices import Notices

SHELL = Path("/bin/bash")


def library(file, code="int answer(void) { return 42; }"):
    subprocess.run(["gcc", "-shared", "-fPIC", "-x", "c", "-", "-o", file], input=code, text=True, check=True)
    return file


def test_a_library_of_unknown_origin_fails_the_wheel(tmp_path, monkeypatch):
    (tmp_path / "bin").mkdir()
    library(tmp_path / "libunknown.so")
    link = ["gcc", "-x", "c", "-", f"-L{tmp_path}", "-lunknown", "-o", tmp_path / "bin" / "program"]
    subprocess.run(link, input="int answer(void); int main(void) { return answer(); }", text=True, check=True)
    monkeypatch.setenv("ORDEAL_BIN", str(tmp_path / "bin"))
    monkeypatch.setenv("LD_LIBRARY_PATH", str(tmp_path))
    monkeypatch.setattr(home, "PROGRAMS", ["program"])
    monkeypatch.setattr(home, "BINARIES", ["program"])
    with pytest.raises(OrdealError, match=r"no licence notice for .*/libunknown\.so: no Debian package owns it"):
        home.fill(tmp_path / "home")


def test_a_header_of_unknown_origin_fails(tmp_path, monkeypatch):
    (tmp_path / "broker").mkdir()
    (tmp_path / "broker" / "main.cpp").write_text("#include <unknown.h>\n")
    (tmp_path / "unknown.h").touch()
    monkeypatch.setenv("CPATH", str(tmp_path))
    monkeypatch.setattr(paths, "ROOT", tmp_path)
    with pytest.raises(OrdealError, match=r"no licence notice for .*/unknown\.h"):
        Notices(tmp_path / "licenses").add_compiled_in()


def test_a_file_that_was_added_without_a_notice_fails(tmp_path):
    found = Notices(tmp_path)
    found.add_system_files([SHELL])
    with pytest.raises(OrdealError, match="no licence notice for tool:"):
        found.finish([SHELL, tmp_path / "tool"])


def test_a_missing_text_fails(tmp_path, monkeypatch):
    monkeypatch.setattr(notices, "SHARE", tmp_path)
    with pytest.raises(OrdealError, match="copyright is missing or empty"):
        Notices(tmp_path / "licenses").add_system_files([SHELL])
    (tmp_path / "doc" / "bash").mkdir(parents=True)
    shutil.copy("/usr/share/doc/bash/copyright", tmp_path / "doc" / "bash")
    with pytest.raises(OrdealError, match=r"refers to .*common-licenses/G\w+.*, which does not exist"):
        Notices(tmp_path / "licenses").add_system_files([SHELL])


def test_another_librdkafka_fails(tmp_path):
    other = library(tmp_path / "librdkafka.so", 'const char* rd_kafka_version_str(void) { return "9.0.0"; }')
    with pytest.raises(OrdealError, match=r"no licence notice for librdkafka 9\.0\.0"):
        home.add_librdkafka_notices(other, Notices(tmp_path))


def test_each_library_that_librdkafka_links_statically_has_a_notice(tmp_path):
    file = librdkafka.of_confluent_kafka()
    home.add_librdkafka_notices(file, Notices(tmp_path))
    features = re.search(rb"STATIC_LINKING[\w ]+", file.read_bytes())[0].decode().split()
    external = {"SSL": "openssl", "CURL": "curl", "ZLIB": "zlib", "ZSTD": "zstd", "LZ4_EXT": "lz4", "SASL_CYRUS": "cyrus-sasl"}
    linked = {external[feature] for feature in features if feature in external}
    assert "openssl" in linked and linked <= {text.name.rpartition("_")[2] for text in tmp_path.iterdir()}


@pytest.mark.long
def test_the_image_has_the_licences_of_the_system(tmp_path, wheel):
    subprocess.run([ROOT / "compose" / "make-base.sh", tmp_path], env=os.environ | {"ORDEAL_WHEEL": str(wheel)}, check=True)
    with tarfile.open(tmp_path / "root.tar") as image:
        index = image.extractfile("./usr/share/licenses/system/README.txt").read().decode()
        assert all(f"apt-get source {source}" in index for source in ("glibc=", "bash=", "dash=", "coreutils="))
        assert b"PYTHON SOFTWARE FOUNDATION" in image.extractfile(next(one for one in image if "runtimes/python_3" in one.name)).read()
        assert image.getmember("./usr/share/licenses/system/common-licenses/GPL-3").size > 30_000
        assert image.getmember(f".{image.getmember('./usr/share/licenses/ordeal').linkname}/README.txt").size


@pytest.mark.long
def test_the_broker_image_has_the_licences_too_or_is_not_built(tmp_path):
    command, broker = (
        [ROOT / "compose" / "make-base.sh", "--broker-only", tmp_path],
        {"ORDEAL_BIN": str(paths.binary("ordeal-broker").parent)},
    )
    shutil.copy("/bin/cat", tmp_path)
    done = subprocess.run(command, env=os.environ | broker | {"PATH": f"{tmp_path}:{os.environ['PATH']}"}, capture_output=True, text=True)
    assert done.returncode == 3 and f"no licence notice for {tmp_path}/cat" in done.stderr and not (tmp_path / "root.tar").exists()
    subprocess.run(command, env=os.environ | broker, check=True)
    with tarfile.open(tmp_path / "root.tar") as image:
        index = image.extractfile("./usr/share/licenses/system/README.txt").read().decode()
    assert all(f"apt-get source {source}=" in index for source in ("glibc", "rocksdb", "nlohmann-json3"))
