"""Runs each libFuzzer target on valid inputs and on the corpus that its earlier runs left in the user's cache."""

import re
import subprocess

import fuzz_seeds
import pytest
from harness import ROOT, build

from ordeal import paths

DECLARATIONS = "".join(file.read_text() for file in sorted(ROOT.glob("*/*/CMakeLists.txt")) if not file.is_relative_to(paths.BUILD))
SECONDS = 60


@pytest.mark.long
@pytest.mark.parametrize("name", re.findall(r"^ordeal_fuzzer\(ordeal_(\w+)_fuzz", DECLARATIONS, re.MULTILINE))
def test_no_input_crashes(name, tmp_path):
    target, corpus = f"ordeal_{name}_fuzz", paths.cache_dir() / "fuzz" / name
    program = build("fuzz", target) / "fuzz" / target
    corpus.mkdir(parents=True, exist_ok=True)
    for number, seed in enumerate(getattr(fuzz_seeds, name)()):
        (tmp_path / str(number)).write_bytes(seed)
    # A crashing input joins the corpus, so the test keeps failing until the bug is fixed.
    options = [f"-max_total_time={SECONDS}", "-max_len=16384", "-timeout=60", "-rss_limit_mb=2048", f"-artifact_prefix={corpus}/"]
    done = subprocess.run([program, *options, corpus, tmp_path], capture_output=True, text=True, errors="replace")
    assert done.returncode == 0, done.stderr[-6000:]
    loaded, executed = (int(re.search(rf"#(\d+)\s+{stage}", done.stderr)[1]) for stage in ("INITED", "DONE"))
    assert executed > loaded > 1, done.stderr[-2000:]
