"""A trial as data that can be generated, reduced and stored: options of `ordeal run`, and a plan or a scenario."""

import argparse
import dataclasses
import hashlib
import json
import math
import shlex
import tempfile
from pathlib import Path
from typing import Any

from ordeal import confinement, layout, paths, targets
from ordeal.campaign import documents
from ordeal.campaign.documents import Row
from ordeal.config import plans, scenarios
from ordeal.config.spec import Spec
from ordeal.errors import usage
from ordeal.situations.composed import IDLE
from ordeal.situations.journal import read_events
from ordeal.trial import options, testbeds

OF_ONE_TRIAL = ("--plan", "--scenario", "--time", "--seed", "--out", "--testbed")
CONSENT = ("--yes", "--allow-shared")  # a stored trial cannot give it
REPETITIONS = 3  # of rounds and steps, which depend on timing
SCENARIO_KEYS = ("cluster", "workload", "script")


@dataclasses.dataclass(frozen=True)
class Case:
    arguments: list[str]
    document: Row
    flag: str = "--plan"

    @property
    def digest(self) -> str:
        return hashlib.sha256(json.dumps(dataclasses.astuple(self), sort_keys=True).encode()).hexdigest()[:10]

    @property
    def text(self) -> str:
        import yaml  # --help works before any package is installed

        fields = {key: value for key, value in self.document.items() if value != {"config": {}}}
        return yaml.safe_dump(json.loads(json.dumps(fields)), sort_keys=False, allow_unicode=True, width=1000)

    def get(self, path: str) -> Any:
        section, _, key = path.rpartition(".")
        return (self.document.get(section, {}) if section else self.document).get(key)

    def with_value(self, path: str, value: object) -> Case:
        section, _, key = path.partition(".")
        value = self.document.get(section, {}) | {key: value} if key else value
        return dataclasses.replace(self, document=self.document | {section: value})

    def lasting(self, time_s: float) -> Case:
        return self.with_value("time", f"{math.ceil(time_s)}s")

    def command(self, file: Path) -> str:
        return shlex.join([paths.COMMAND, "run", *self.arguments, self.flag, paths.shown(file)])

    def spec(self, directory: Path, seed: int) -> Spec:
        """Stores the file that the trial's command names."""
        (directory / "plans").mkdir(exist_ok=True)
        (file := directory / "plans" / f"{self.digest}.yaml").write_text(self.text, encoding="utf-8")
        return options.of_command(f"{self.command(file)} --seed {seed}")

    def as_control(self) -> Case | None:
        """Returns the same case for Ordeal's unmodified broker, unless it is one already."""
        targets.add_own_options(parser := argparse.ArgumentParser(add_help=False, allow_abbrev=False), for_trials=True)
        arguments = options.without(parser.parse_known_args(self.arguments)[1], "--target", "--mutate", "--durability", "--like")
        control = dataclasses.replace(self, arguments=[one for one in arguments if one != "--cluster-defaults"])
        return None if control == self else control


def of_trial(run: Path, in_situation: bool, testbed: str | None = None) -> Case:
    """Returns the faults that a stored trial has injected. On a user's cluster, situations bring the target's default faults."""
    trial = documents.document(run / "trial.json", spec=dict, command=str, target=str)
    spec, (_, *typed) = trial["spec"], shlex.split(trial["command"]) or [""]
    if typed[:1] != ["run"]:
        raise usage(f"{paths.shown(run / 'trial.json')}: its command is not `ordeal run`", "repeat the trial with that command")
    arguments = [one for one in options.without(typed[1:], *OF_ONE_TRIAL) if one not in (*CONSENT, "--json", "--keep", "--fail-fast")]
    if testbed := testbeds.for_repetition(spec.get("testbed"), testbed):
        arguments += ["--testbed", testbed]
    if script := spec.get("script"):
        read = plans.run_parser("--read-scenario", script["text"].encode(), script["origin"], scenarios.HELP)
        return Case(arguments, {key: read[key] for key in SCENARIO_KEYS if key in read}, "--scenario")
    fields = plans.read(str(run / "plan.yaml")).fields
    fields = fields | {"guarantees": fields.get("promises")}
    document = {key: fields[key] for key in ("guarantees", "loss", "cluster", "workload", "app") if fields.get(key)}
    if "app" in document:
        document["app"].pop("directory", None)  # the alias of `folder`
        document["app"] |= {"folder": spec["app"]["folder"]}
    if spec.get("app", {}).get("steps"):
        rows = [row for row in documents.document(run / "verdict.json", app_steps=list)["app_steps"] if row["reached"]]
        rows = [row for row in rows if row["violated"]] or rows
        case = Case(options.without(arguments, "--app-steps"), document).with_value("app.steps", [row["name"] for row in rows])
        return case.lasting(min(spec["time_s"], REPETITIONS * sum(row["duration_s"] for row in rows)))
    if spec.get("situations") and targets.find(trial["target"]).controlled:
        begun = [event["name"] for event in read_events(run) if event["event"] == "round"]
        document |= {"situations": spec["situations"], "rounds": begun or [IDLE]}  # a plan without rounds gets the default ones
    elif spec.get("situations") and in_situation:
        document["situations"] = spec["situations"]
    else:
        steps = documents.document(run / "resolved-plan.json").get("steps", [])
        document["steps"] = [{key: value for key, value in step.items() if key != "resolved"} for step in steps]
    return Case(arguments, document).lasting(spec["time_s"])


def of_untrusted_trial(run: Path, in_situation: bool, testbed: str | None) -> Case:
    """A trial that the user names may come from elsewhere, so the broker settings in its command are confined like those of a plan."""
    whole = of_trial(run, in_situation, testbed)
    with tempfile.TemporaryDirectory() as scratch:
        spec = whole.spec(Path(scratch), 1)
    confinement.check_broker_settings(layout.node_properties(spec, 1, Path()), paths.shown(run / "trial.json"))
    return whole
