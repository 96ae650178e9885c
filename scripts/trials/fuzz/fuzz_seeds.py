"""Valid inputs for each fuzzer. A leading byte selects the parser, as the fuzzer's source defines it."""

import gzip
import struct
import subprocess
import tempfile
from pathlib import Path

from harness import ROOT

from ordeal import paths
from ordeal.kafka import batches, codec, connection, schema

BATCH = {"Records": [{"Key": "k", "Value": "v", "Headers": {"h": "x"}}, {"Value": "w"}]}
HISTORIES = "scripts/trials/released-7ce1db7/world/history"


def files(pattern):
    found = [file.read_bytes() for file in sorted(ROOT.glob(pattern))]
    assert found, pattern
    return found


def filled(fields):
    """Returns a message with one element in every list of structures."""
    return {f.name: [filled(f.fields)] if f.type == "[]struct" else BATCH for f in fields if f.type in ("[]struct", "records")}


def wire():
    yield from (b"\0" + batches.write(BATCH | more) for more in ({}, {"Gzip": True}, {"Transactional": True, "ProducerId": 1}))
    yield b"\4\1" + gzip.compress(b"records")
    for api in schema.apis().values():
        for version in (api.versions[0], api.versions[-1]):
            body = codec.encode(api.request, version, filled(api.request.fields))
            request = connection.header(api, version, 1, (api.key, version)) + body
            yield b"\1" + codec.encode(api.response, version, filled(api.response.fields))
            yield b"\3" + struct.pack(">i", len(request)) + request


def security():
    yield from (b'Module required username="a" password="b";', b"RULE:^CN=(.*?),OU=b$/$1/L,DEFAULT", b"\0alice\0secret")
    yield from (b"n,,n=alice,r=nonce", b",p=" + b"A" * 86 + b"==", b"r=cs,s=c2FsdA==,i=4096", b'"kid":"1"}', b"e30." + b"A" * 86 + b"\1\1")


def formats():
    for selector, suffix in enumerate(("jsonl", "edn", "txt")):
        for text in files(f"scripts/tests/histories/*.{suffix}"):
            yield from (bytes([selector]) + text, bytes([16 + selector]) + gzip.compress(text))


def history():
    yield from (b"\0" + data for data in files(f"{HISTORIES}/*.ohist"))
    with tempfile.TemporaryDirectory() as scratch:
        exported = Path(scratch, "history.jsonl")
        subprocess.run([paths.binary("ordeal-check"), ROOT / HISTORIES, "--out", "-", "--export", exported], capture_output=True)
        yield b"\2" + b"".join(exported.read_bytes().splitlines(keepends=True)[:40])


def plan():
    return files("faults/plan/plans/*.yaml")


def scenario():
    return files("faults/scenario/*/*.yaml")
