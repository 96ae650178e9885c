"""Derives the subject of a test file: the files whose change makes its long tests stale.

Nearly every test depends on the core, which is all the code that `ordeal run` loads and starts. If that counted, every change
would make every test stale. A subject therefore consists of

- the test's file and helpers, and the directories that the file is named after;
- the modules that it imports, and the commands, targets, plans, workloads, directories and files that it names;
- the direct and indirect imports of that Python code. Within the core, indirect imports count only inside a package;
- the sources of the C++ programs that the test starts, and of those outside the core that this Python code starts;
- all C++ code, if the test builds another preset.
"""

import fnmatch
import functools
import hashlib
from collections import defaultdict
from collections.abc import Iterable
from pathlib import PurePosixPath

from ordeal import paths
from ordeal.dev.testing import mentions
from ordeal.dev.testing.sources import CPP, LOADED_BY_NAME, PACKAGE, Sources, part_of, reachable
from ordeal.toolchain.build import TRIAL_TARGETS

DEFAULT_TRIAL = {f"{PACKAGE}commands/run.py", f"{PACKAGE}targets/ordeal.py"}
PLANS = "faults/plan/plans/"
OTHER_BUILD = {"build", "--preset"}
CMAKE = ("CMakeLists.txt", "CMakePresets.json", ".cmake")


class Subjects:
    def __init__(self) -> None:
        self._sources = sources = Sources()
        self._modules = [file for file in sources.files if file.startswith(PACKAGE) and file.endswith(".py")]
        self._core = reachable(DEFAULT_TRIAL.intersection(self._modules), sources.used_by)
        self._directories, self._files = _directories_by_name(sources.files), _files_by_name(sources.files)
        self._strings_of = functools.cache(lambda module: set(mentions.strings_in(sources.tree(module))))
        self._linked_with = functools.cache(lambda file: set(map(part_of, reachable([file], sources.used_by))))

    def prefixes_of(self, test_file: str) -> tuple[str, ...]:
        if not test_file.endswith(".py"):
            return tuple(self._linked_with(test_file))
        found = mentions.of_test(test_file, self._sources)
        named = {prefix for string in found.strings for prefix in self._named_by(string)} - DEFAULT_TRIAL
        for word in PurePosixPath(test_file).stem.split("_"):
            named.update(*(self._directories.get(name, ()) for name in (word, word.removesuffix("s"), f"{word}s")))
        starts = found.modules.union(file for file in self._modules if file.startswith(tuple(named)))
        modules = reachable(starts.union(*map(self._sources.used_by, starts)), self._imports_that_count)
        outside = modules - self._core
        started = found.strings | (set().union(*map(self._strings_of, outside)) - set(TRIAL_TARGETS))
        programs = [main for name, main in self._sources.programs.items() if name in started]
        if found.strings >= OTHER_BUILD:
            named.update(part_of(file) for file in self._sources.files if file.endswith((*CPP, *CMAKE)))
        return tuple(named.union(found.helpers, modules, map(part_of, outside), *map(self._linked_with, programs)))

    def fingerprints(self, test_files: Iterable[str]) -> dict[str, str]:
        """Returns a hash of each file's subject in the working tree. Unlike a commit, it survives a rebase and a shallow clone."""
        digests = {name: hashlib.sha256((paths.ROOT / name).read_bytes()).digest() for name in self._sources.files}

        def fingerprint(prefixes: tuple[str, ...]) -> str:
            return hashlib.sha256(b"".join(digest for name, digest in digests.items() if name.startswith(prefixes))).hexdigest()[:8]

        return {file: fingerprint(self.prefixes_of(file)) for file in test_files}

    def _imports_that_count(self, module: str) -> Iterable[str]:
        imports = self._sources.used_by(module)
        return [other for other in imports if part_of(other) == part_of(module)] if module in self._core else imports

    def _named_by(self, string: str) -> Iterable[str]:
        if string.startswith("--"):  # `--app` names a package, but `--plan` and `--client` are too common to name C++ directories
            return [prefix for prefix in self._directories.get(string[2:], ()) if prefix.startswith(PACKAGE)]
        if "*" in string and "/" in string:
            return fnmatch.filter(self._sources.files, string)
        return {*self._directories.get(string.rstrip("/"), ()), *self._files.get(string, ())}


def _directories_by_name(files: list[str]) -> dict[str, set[str]]:
    """Any directory can be named by its path, unless it holds suites, programs or pages. Code and data also by their last name."""
    directories = {parent for file in files for parent in PurePosixPath(file).parents}
    code = {PurePosixPath(file).parent for file in files if file.endswith(CPP) or (file.startswith(PACKAGE) and file.endswith(".py"))}
    suites = {parent for file in map(PurePosixPath, files) if file.match("test_*.py") for parent in file.parents}
    manual = {PurePosixPath(file).parent for file in files if file.startswith("docs/") and file.endswith(".md")}
    too_wide = {*suites, *manual, PurePosixPath(PACKAGE), *(PurePosixPath(directory.parts[0]) for directory in code if directory.parts)}
    found = defaultdict(set)
    for directory in directories - too_wide:
        found[str(directory)].add(f"{directory}/")
        # "scripts" means the top-level directory, and not simulator/scripts.
        if (directory in code or directory.parent in code | too_wide) and PurePosixPath(directory.name) not in too_wide:
            found[directory.name].add(f"{directory}/")
    return found


def _files_by_name(files: list[str]) -> dict[str, set[str]]:
    found = defaultdict(set)
    for file in files:
        path = PurePosixPath(file)
        if f"{path.parent}/" in (*LOADED_BY_NAME, PLANS):
            found[path.stem].add(file)
        if path.suffix:  # the launcher's name is also that of the package
            found[file].add(file)
            found[file.removeprefix("docs/")].add(file)
        if path.suffix in (".py", ".md", ".yaml") and file.startswith(("scripts/trials/", "docs/")):
            found[path.name].add(file)
    return found
