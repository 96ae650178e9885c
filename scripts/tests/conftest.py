import os
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
for folder in (HERE.parent, HERE):
    if str(folder) not in sys.path:
        sys.path.insert(0, str(folder))

# The fake nemesis hands plans to the real one, which is their only parser.
PROGRAMS = Path(os.environ.get("ORDEAL_BIN") or HERE.parent.parent / "build" / "dev" / "bin")
os.environ.setdefault("ORDEAL_REAL_NEMESIS", str(PROGRAMS.resolve() / "ordeal-nemesis"))
