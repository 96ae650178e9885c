"""`ordeal bench check`: the checker's engines for histories of operations, alone or beside another judge of the same histories.

The other judge gets the very histories that ours had, as files, and says how much processor time it took; reading them is not counted on either side.
Figures, but one thing is a verdict: two judges that disagree about a history are a bug in one of them, and that fails the command.
"""

import json
import os
import shutil
import subprocess
from pathlib import Path

from ordeal import paths
from ordeal.errors import OrdealError
from ordeal.terminal import Terminal

JUDGES = ("porcupine",)
LIMIT_S = {True: 5, False: 10}  # of processor time, quick or not, for each history: it may need any, and a gigabyte for each few seconds
SOURCE = paths.ROOT / "checker" / "porcupine"


def go() -> str:
    found = shutil.which("go") or "/usr/local/go/bin/go"
    if not Path(found).is_file():
        raise OrdealError("Porcupine needs Go, which is not installed", "install Go 1.27 or later")
    return found


def build_porcupine(terminal: Terminal) -> Path:
    """The program around the Go module, made by the ordinary Go client; its version is pinned in go.mod and go.sum."""
    program = paths.BUILD / "porcupine" / "judge"
    program.parent.mkdir(parents=True, exist_ok=True)
    terminal.live("build", "Porcupine")
    done = subprocess.run([go(), "build", "-o", str(program), "."], cwd=SOURCE, capture_output=True, text=True)
    terminal.clear()
    if done.returncode != 0:
        raise OrdealError("Porcupine could not be built", "Go downloads its module: check the network", detail=done.stdout + done.stderr)
    return program


def recorded() -> Path:
    """The logs of Jepsen's tests of etcd that come with Porcupine's module, where the Go client keeps it."""
    found = subprocess.run([go(), "list", "-m", "-f", "{{.Dir}}", "github.com/anishathalye/porcupine"], cwd=SOURCE, capture_output=True, text=True)
    folder = Path(found.stdout.strip()) / "test_data" / "jepsen"
    if found.returncode != 0 or not found.stdout.strip() or not folder.is_dir():
        raise OrdealError("Porcupine's test logs are missing", f"cd {paths.shown(SOURCE)} && go mod download", detail=found.stderr)
    return folder


def figures(preset: str, quick: bool, *words: str, part: str = "rows") -> list[dict]:
    command = [str(paths.binary("ordeal-check", preset)), "--figures", *(["--quick"] if quick else []), *words]
    done = subprocess.run(command, capture_output=True, text=True)
    if done.returncode != 0:
        raise OrdealError(f"ordeal-check --figures ended with {done.returncode}", detail=done.stdout[-2000:] + done.stderr)
    return json.loads(done.stdout)[part]


def model_figures(preset: str, quick: bool, directory: Path) -> list[dict]:
    """Measures each case of the models in its own process, and writes the histories for Porcupine to `directory`."""
    rows: list[dict] = []
    while row := figures(preset, quick, f"--model-case={len(rows) + 1}", f"--write={directory}"):
        rows += row
    return rows


def beside(program: Path, rows: list[dict], limit_s: int, terminal: Terminal, turns: int = 1) -> None:
    """Adds `theirs` to each row that has files: seconds (of each history the median of `turns`), verdicts, and where they contradict ours."""
    environment = {**os.environ, "GOMEMLIMIT": "6GiB"}
    for row in rows:
        if not row.get("files"):
            continue
        terminal.live("porcupine", row["title"])
        files, said = [f["file"] for f in row["files"]], []
        while len(said) < len(files):  # it ends after a history that it could not decide
            done = subprocess.run([str(program), "-limit", f"{limit_s}s", "-turns", str(turns), "-model", row.get("model", ""), *files[len(said):]], capture_output=True, text=True, env=environment)
            if done.returncode != 0 or not done.stdout:
                raise OrdealError(f"Porcupine ended with {done.returncode}", detail=done.stderr[-2000:])
            said += [json.loads(line) for line in done.stdout.splitlines()]
        verdicts, disagree = {}, []
        for ours, theirs in zip(row["files"], said, strict=True):
            verdicts[theirs["verdict"]] = verdicts.get(theirs["verdict"], 0) + 1
            if "unknown" not in (ours["verdict"], theirs["verdict"]) and ours["verdict"] != theirs["verdict"]:
                disagree.append(ours["file"])
        row["theirs"] = {"seconds": sum(s["seconds"] for s in said), "verdicts": verdicts, "disagree": disagree, "limit_s": limit_s}


def show(terminal: Terminal, rows: list[dict]) -> None:
    versus = any("theirs" in row for row in rows)
    terminal.line(f"\n{'histories of operations, CPU time':<72}{'ops':>12}{'clients':>9}{'ours ms':>11}" + (f"{'Porcupine ms':>14}{'factor':>10}" if versus else ""))
    for row in rows:
        title = f"{row['histories']} x {row['title']}" if row["histories"] > 1 else row["title"]
        line = f"{title:<72}{row['operations']:>12,}{row['clients']:>9}{row['seconds'] * 1000:>11,.2f}"
        if "theirs" in row:
            theirs = row["theirs"]
            open_ended = theirs["verdicts"].get("unknown", 0)
            line += f"{'over ' if open_ended else ''}{theirs['seconds'] * 1000:,.1f}".rjust(14) + f"{int(theirs['seconds'] / max(row['seconds'], 1e-9)):,}x".rjust(10)
        terminal.line(line + ("" if "unknown" not in row["verdicts"] else f"  {row['verdicts']['unknown']} undecided"))


def contradictions(rows: list[dict]) -> list[str]:
    return [file for row in rows for file in row.get("theirs", {}).get("disagree", [])]
