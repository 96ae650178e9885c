"""The options of a trial, and what they resolve to. The command line wins over the plan, the plan over the defaults."""

import dataclasses
import os
import random
import shlex
import sys
from pathlib import Path

from ordeal import confinement, credentials, paths, targets
from ordeal.app.declared import declaration, guarantees, services
from ordeal.app.declared import flags as app_flags
from ordeal.app.declared import section as app_section
from ordeal.arguments import acks as acks_of
from ordeal.arguments import seconds_of, setting
from ordeal.arguments import without as without
from ordeal.cli import Parser
from ordeal.config import clients, group_protocol, mutations, plans, scenarios, workloads
from ordeal.config.settings import DEFAULTS, MAX_NODES, WORKLOAD_WITH_APP, plan_keys, range_rule
from ordeal.config.spec import PAGE_CACHE as PAGE_CACHE  # users' targets import both from here
from ordeal.config.spec import Spec as Spec
from ordeal.errors import USAGE, OrdealError, meant, usage
from ordeal.injection import security
from ordeal.repeated_options import CommaList
from ordeal.targets.external import command
from ordeal.targets.external import consent
from ordeal.targets.external import ExternalCluster
from ordeal.trial import app_options, availability, guarantee_options, situation_options, testbeds, until_checked

PIPELINES = ("full", *(name for name, work in workloads.SINGLE.items() if "order" in work.fields))  # workloads that have one
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
PLAN_WORKLOAD, PLAN_CLUSTER = plan_keys("workload"), plan_keys("cluster")


def add_trial_options(p) -> None:
    """Options without a default here have one in DEFAULTS; None means `not given`, so that a plan may decide."""
    p.add_argument("--time", metavar="T", help=f"how long the workload and the faults run, such as 90s or 2m (default {DEFAULTS['time']}, or until the rounds of the situations or the steps of an application have run)")
    p.add_argument("--plan", metavar="FILE|NAME", help="the fault plan: a file, or a name from `./ordeal plans` (default situations where it applies, and otherwise mixed; with --app, app-steps or app)")
    targets.add_choice(p, for_trials=True)
    app_flags.add_command(p)
    p.add_argument("--promise", "--guarantee", choices=guarantees.ALL, action=guarantees.Option, help="the set of guarantees to check; can be repeated (default: those that the configuration provides); with --app, "
                        f"{', '.join(declaration.PROMISES)} apply to the application, and durable to both (default: report the strongest one that it upholds)")
    p.add_argument("--workload", choices=workloads.CHOICES, help="the client workload: log produces and consumes records, eos is a consume-transform-produce pipeline, group "
                        "commits offsets in a consumer group, txn mixes sends and polls in transactions, register commits and fetches "
                        "offsets, share consumes through a share group, and full runs log, eos and register together (default full; log "
                        "if the plan has workload settings, or with --acks 0, --acks 1, --no-idempotence or --client native)")
    p.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", dest="settings", help="set a broker setting, by its Kafka name; can be repeated")
    p.add_argument("--seed", type=int, metavar="N", help="the seed that generates the faults and the workload (default: random, and printed)")
    p.add_argument("--out", metavar="DIR", help="the run directory (default runs/<time>-<name>)")
    p.add_argument("--json", action="store_true", help="print the verdict as JSON on stdout; progress goes to stderr")
    result = p.add_argument_group("verdict")
    result.add_argument("--fail-fast", action="store_true", help="stop the workload at the first definite violation; the full check still runs")
    result.add_argument("--until-checked", action=CommaList, nargs="?", const="", metavar="PROPERTY,...", help="end the workload once the plan is done and there is evidence for "
                        "every guarantee that a PASS needs, and for these properties; --time is then an upper limit")
    result.add_argument("--max-unavailable", metavar="T", help="fail if a partition acknowledges no write, or delivers no record, for longer than this, such as 15s")
    situation_options.add_options(result)
    result.add_argument("--keep", action="store_true", help="keep the brokers' data even if the trial passes")
    cluster = p.add_argument_group("brokers and topics")
    cluster.add_argument("--nodes", "--brokers", type=int, metavar="N", help=f"the number of brokers, 1 to {MAX_NODES} (default {DEFAULTS['nodes']})")
    cluster.add_argument("--rf", "--replication-factor", type=int, metavar="N", help=f"the replication factor (default {DEFAULTS['rf']})")
    cluster.add_argument("--min-isr", type=int, metavar="N", help=f"min.insync.replicas (default {DEFAULTS['min_isr']})")
    cluster.add_argument("--partitions", type=int, metavar="N", help=f"the number of partitions in the topic (default {DEFAULTS['partitions']})")
    cluster.add_argument("--durability", choices=("fsync", "page-cache"), help="whether brokers fsync before they acknowledge a write (default fsync; page-cache for Apache Kafka and for the steps of an application)")
    cluster.add_argument("--security", type=str.lower, choices=credentials.PROTOCOLS, help="the security protocol of all listeners, with generated certificates and "
                        "passwords (default plaintext, or sasl_ssl if the plan has security faults); ssl uses client certificates, and SASL uses PLAIN")
    testbeds.add_options(cluster)
    cluster.add_argument("--upgrade-to", metavar="BUILD", help="the build that the fault node.upgrade switches a broker to, which may be older: a Kafka version or "
                        "directory, or a binary of Ordeal's broker (default plan: upgrade)")
    cluster.add_argument("--mutate", action="append", default=[], metavar="NAME", help="enable a mutation, which injects a known bug into every broker, or into the clients (cli.*, with --client "
                        "native); can be repeated")
    load = p.add_argument_group("clients")
    load.add_argument("--client", choices=clients.CHOICES, help=f"the Kafka client that runs the workload (default {DEFAULTS['client']})")
    load.add_argument("--client-version", metavar="V", help="with --client java: the version of kafka-clients (default: the newest that Ordeal knows)")
    load.add_argument("--librdkafka", metavar="FILE", help="use this librdkafka shared library instead of the default one")
    load.add_argument("--acks", type=acks_of, choices=("0", "1", "all"), help=f"the producers' acks setting; -1 means all (default {DEFAULTS['acks']})")
    load.add_argument("--idempotence", dest="idempotence", action="store_true", default=None, help="enable idempotent producers (default)")
    load.add_argument("--no-idempotence", dest="idempotence", action="store_false", help="disable idempotent producers")
    load.add_argument("--order", "--delivery", choices=workloads.ORDERS, help="the delivery semantics of the pipeline in the full and eos workloads (default exactly-once)")
    load.add_argument("--group-protocol", choices=group_protocol.CHOICES, help="the group protocol of the full, eos and group workloads: classic (default), consumer (KIP-848), or mixed for a random choice")
    load.add_argument("--rate", type=int, metavar="N", help=f"the total records per second (default: that of the workload, and at most {situation_options.RATE} with situations; 0 means no limit); with --app, the input records per second (default up to 300, and 100 during its steps)")
    load.add_argument("--compression", choices=CODECS, help=f"the producers' compression codec (default {DEFAULTS['compression']})")
    load.add_argument("--producers", type=int, metavar="N", help="the total number of producers (default: that of the workload)")
    load.add_argument("--consumers", type=int, metavar="N", help="the total number of consumers with manually assigned partitions (default: that of the workload)")
    load.add_argument("--workers", type=int, metavar="N", help="the total number of workers, members or clients in each workload other than log (default 4 to 8)")
    load.add_argument("--clients", "--client-hosts", type=int, metavar="N", help=f"the number of client hosts, each in its own network namespace (default {DEFAULTS['clients']})")
    target = p.add_argument_group("Apache Kafka, your own broker and your own cluster (docs/guides/cluster.md)")
    targets.add_own_options(target, for_trials=True)
    target.add_argument("--during", metavar="COMMAND", help="with --target external or kubernetes: run this shell command as a fault, such as a rolling update; the "
                        "trial lasts until it has exited")
    own = target.add_mutually_exclusive_group()
    own.add_argument("--like", metavar="TOPIC", help="on your own cluster: test with the replication factor and the settings of this topic")
    own.add_argument("--cluster-defaults", action="store_true", default=None, help="on your own cluster: test with its default replication factor and min.insync.replicas")
    consent.add_options(target)
    app_flags.add_options(p)


def _plan(arguments, defaults) -> tuple[plans.Plan, declaration.App | None]:
    """The plan that the user named, with the default faults if it names none and does not ask for a run without them, and its application."""
    def default(with_app: bool) -> plans.Plan:
        return plans.read("during" if arguments.during else "upgrade" if arguments.upgrade_to else "app" if with_app else defaults.get("plan", DEFAULTS["plan"]))

    plan = default(app_flags.named(arguments)) if arguments.plan is None else plans.read(arguments.plan)
    has_default_faults = arguments.plan in (None, "app") or plan.needs_default_faults
    plan = plan.with_faults_of(default(app_flags.wanted(arguments, plan.fields))) if plan.needs_default_faults else plan
    app = _app(arguments, plan)
    if app and has_default_faults and not (arguments.during or arguments.upgrade_to):
        return services.with_faults(plan, app), app
    return command.added_to(plan) if arguments.during else plan, app


def resolve(arguments) -> Spec:
    target = targets.chosen(arguments)
    target = str(Path(target).resolve()) if target.endswith(".py") else target  # so that a replay finds it from anywhere
    scenario = _scenario(arguments, targets.find(target))
    of_target = targets.find(target).defaults_with(targets.options_of(target, arguments))
    if scenario:
        source = scenario.as_plan(ours=targets.find(target).traces)
        app = _app(arguments, source)
    else:
        source, app = _plan(arguments, of_target)
    plan, plan_name = source.fields, source.name
    workload, cluster = plan.get("workload", {}), plan.get("cluster", {})
    _check_names(source)
    keeps_settings = issubclass(targets.find(target), ExternalCluster)
    if app:
        workload = WORKLOAD_WITH_APP | workload
    work = workloads.find(arguments.workload or workload.get("name") or _usual_workload(arguments, workload))
    if arguments.group_protocol:
        workload = workload | {group_protocol.FIELD: arguments.group_protocol}
    if app and work.name != "log":
        raise usage(f"only the log workload can run alongside an application, not {work.name}", "leave out --workload")
    chosen = DEFAULTS | of_target | {k: v for k, v in work.defaults.items() if k in DEFAULTS and k != "workers"}
    chosen |= {PLAN_WORKLOAD[k]: v for k, v in workload.items() if k in PLAN_WORKLOAD}
    chosen |= {PLAN_CLUSTER[k]: v for k, v in cluster.items() if k in PLAN_CLUSTER and not (keeps_settings and k in ("nodes", "durability"))}
    chosen |= {k: v for k, v in vars(arguments).items() if k in DEFAULTS and v is not None and not (app and k == "rate")}
    time_s = source.time_s if source.time_s is not None and arguments.time is None else seconds_of(str(chosen["time"]))
    seed = arguments.seed if arguments.seed is not None else plan.get("seed")
    # Brokers that run already keep their settings.
    settings = dict(workloads.TRANSACTIONS if app else work.brokers) | group_protocol.broker_settings(workload) if targets.find(target).controlled else {}
    settings |= {} if keeps_settings else cluster.get("config", {})
    confinement.check_broker_settings(settings, f"plan {plan_name}")
    settings |= dict(map(setting, arguments.settings))
    nodes, acks = int(chosen["nodes"]), str(chosen["acks"])
    given_rf = arguments.rf is not None or "rf" in cluster or "rf" in workload
    rf = int(chosen["rf"]) if given_rf else min(int(chosen["rf"]), nodes)
    given_min = arguments.min_isr is not None or "min_isr" in cluster
    if not given_min and settings.get("min.insync.replicas", "").isdecimal():  # the topics' own value would hide the brokers'
        chosen["min_isr"], given_min = settings["min.insync.replicas"], True
    spec = Spec(
        seed=random.SystemRandom().randrange(1, 1_000_000) if seed is None else int(seed), time_s=time_s,
        nodes=nodes, acks=-1 if acks in ("all", "-1") else int(acks), idempotence=bool(chosen["idempotence"]),
        min_isr=int(chosen["min_isr"]) if given_min else min(int(chosen["min_isr"]), rf), rf=rf,
        partitions=int(chosen["partitions"]), producers=int(chosen["producers"]), consumers=int(chosen["consumers"]),
        clients=int(chosen["clients"]), rate=int(chosen["rate"]), value_size=int(chosen["value_size"]),
        compression=chosen["compression"], client=chosen["client"], client_version=str(chosen["client_version"]), durability=chosen["durability"],
        promises=guarantee_options.of_cluster(arguments, source, bool(app)),
        app=dataclasses.asdict(app) if app else {}, plan_name=plan_name, plan_text=source.text, places=source.places,
        min_faults=plan.get("min_faults", 0), faults=scenarios.fault_kinds(plan), topic_changes=scenarios.topic_changes(plan),
        required=[step["id"] for step in plan.get("steps", []) if step.get("required")],
        target=target, target_options=targets.options_of(target, arguments), mutations=list(arguments.mutate), settings=settings,
        workload_extra={k: v for k, v in workload.items() if k not in PLAN_WORKLOAD},
        keep=arguments.keep, fail_fast=arguments.fail_fast, out=arguments.out, workload=work.name, order=str(chosen["order"]), workers=int(chosen["workers"]))
    spec.given_settings = sorted({*cluster.get("config", ()), *dict(map(setting, arguments.settings))})
    spec.explicit = [name for name, given in (("rf", given_rf), ("min_isr", given_min)) if given]
    if not targets.find(target).controlled:  # its size is not known yet
        spec.nodes = max(spec.nodes, spec.rf)
    spec.conditions = scenarios.has_conditions(plan)
    steps = [plan.get("steps"), plan.get("random"), scenario and scenario.read.get("script")]
    spec.needs_zookeeper, spec.clock_shift_s = scenarios.names_zookeeper(steps), scenarios.clock_shift_s(steps, time_s)
    if spec.conditions and not targets.find(target).plays_scenarios():
        raise usage(f"plan {plan_name}: conditions are not supported with --target {target}: they need brokers that the trial starts and can inspect",
                    "wait for an event instead, or use --target ordeal or kafka")
    if arguments.upgrade_to:
        spec.upgrade_to = os.path.abspath(arguments.upgrade_to) if os.path.exists(arguments.upgrade_to) else arguments.upgrade_to
    secured = [verb for verb in spec.all_faults if verb in security.NEEDS and targets.find(target).controlled]
    spec.security = getattr(arguments, "security", None) or ("sasl_ssl" if secured else spec.security)
    for verb in secured:
        if not targets.find(target).secures:
            raise usage(f"plan {plan_name}: {verb} is not supported with --target {target}", "use --target ordeal or kafka")
        if security.NEEDS[verb] not in spec.security.split("_"):
            raise usage(f"plan {plan_name}: {verb} is not supported with --security {spec.security}", "use --security sasl_ssl")
    if spec.security != "plaintext" and not targets.find(target).secures:
        raise usage(f"--security is not supported with --target {target}", "use --target ordeal or kafka, or --target external with --client-config")
    spec.consented = arguments.yes
    if arguments.max_unavailable is not None or "max_unavailable" in workload:
        key = "workload.max_unavailable"
        origin = f"{source.places.get(key, plan_name)}: {key}" if arguments.max_unavailable is None else "--max-unavailable"
        spec.max_unavailable_s = seconds_of(str(chosen["max_unavailable"]), origin)
        if spec.max_unavailable_s < availability.LIMIT_MIN_S:
            raise usage(f"{origin} must be at least {availability.LIMIT_MIN_S * 1000:.0f}ms")
    if arguments.librdkafka:
        spec.librdkafka = str(Path(arguments.librdkafka).resolve())
    if scenario:
        spec.script, spec.topic, spec.order = scenario.script(), workload["topics"][0]["name"], workload.get("eos", {}).get("order", "")
        if scenario.bugs[:1] == spec.mutations:
            spec.mutations = scenario.bugs
    if work.name in PIPELINES and not spec.order:
        spec.order = workloads.ORDERS[0]
    if spec.acks != -1 and spec.idempotence and arguments.idempotence is None and "idempotence" not in workload:
        spec.idempotence = False  # as Kafka's own clients do: idempotence needs acks=all and yields when only acks is given
    if arguments.until_checked is not None:
        spec.until_checked, spec.steps = until_checked.properties_of(arguments.until_checked, spec), [step["id"] for step in plan.get("steps", [])]
    testbeds.choose(spec, getattr(arguments, "testbed", None))
    situation_options.apply(spec, arguments, source)
    app_options.apply(spec, arguments, source)
    _check(spec, arguments)
    if work.name == "log" and not scenario and spec.clients > spec.producers:
        if arguments.clients is not None or "clients" in workload:
            raise usage(f"each of the {spec.clients} client hosts needs a producer", f"use --producers {spec.clients} or --clients {spec.producers}")
        spec.clients = spec.producers
    if not scenario:
        _reject_ignored(spec, arguments, source)
    group_protocol.check(spec)
    if work.needs == "shares" and spec.client == "librdkafka":
        raise usage("--client librdkafka does not support share groups", "use --client python (which has a recent librdkafka), java or native")
    if work.needs == "shares" and spec.client == "java" and not clients.java_has_shares(spec.client_version):
        raise usage(f"--client-version {spec.client_version}: share groups need 4.2 or later", "leave it out")
    spec.command = command_line(sys.argv[1:], spec.seed)
    return spec


def _app(arguments, plan: plans.Plan) -> declaration.App | None:
    if not app_flags.wanted(arguments, plan.fields):
        return None
    if getattr(arguments, "scenario", None):
        raise usage("--scenario defines its own clients and cannot run an application", "use --plan with --app")
    beside = Path(arguments.plan).parent if arguments.plan and Path(arguments.plan).is_file() else Path.cwd()
    guarantee = guarantee_options.of_application(arguments, plan)
    try:
        return app_section.read(arguments, plan.fields.get("app", {}), beside, guarantee)
    except OrdealError as error:
        raise OrdealError(plans.located(plan.places, "app", error.message), error.hint, error.code, error.detail) from error


def _rejected(plan: plans.Plan, path: str, cause: str) -> OrdealError:
    return usage(f"{plan.places.get(path, plan.name)}: {path}: {cause}", plans.HELP)


def _check_names(plan: plans.Plan) -> None:
    """The parser knows that these values are texts; which names exist is known here."""
    choices = {"workload.name": tuple(workloads.ALL), "workload.client": clients.CHOICES, "workload.compression": CODECS,
               "workload.order": workloads.ORDERS, f"workload.{group_protocol.FIELD}": group_protocol.CHOICES}
    for path, known in choices.items():
        section, _, key = path.rpartition(".")
        value = (plan.fields.get(section, {}) if section else plan.fields).get(key)
        if value is not None and value not in known:
            raise _rejected(plan, path, f"{value!r} is unknown{meant(value, known) or '; known: ' + ', '.join(known)}")


def _reject_ignored(spec: Spec, arguments, plan: plans.Plan) -> None:
    """Rejects the keys of a plan that would have no effect in this trial, unless the command line overrides them."""
    work, load = workloads.find(spec.workload), plan.fields.get("workload", {})
    ignored = {f"workload.{name}": f"the workload is {work.name}; write `name: {name}` and put its fields beside that"
               for name in workloads.SINGLE if name != work.name and name not in work.own_fields}
    if not work.own_fields and not arguments.workload:
        ignored["workload.workers"] = f"the workload {work.name} has no workers; set `producers` and `consumers`, or select another with `name`"
    if not arguments.client and spec.client != "librdkafka" and arguments.plan not in plans.names():
        ignored["workload.librdkafka"] = f"the client is {spec.client}, which does not read these properties"
    if not arguments.client and spec.client not in clients.ADAPTERS:
        ignored["workload.adapter"] = f"the client is {spec.client}, which has no adapter"
    for path, cause in ignored.items():
        if path in plan.places:
            raise _rejected(plan, path, cause)
    if "group" in load and not isinstance(load["group"], str) and "group" in work.own_fields:
        raise _rejected(plan, "workload.group", "a group id is expected; write `name: group` and put the workload's fields beside that")


def _scenario(arguments, target) -> scenarios.Scenario | None:
    if not getattr(arguments, "scenario", None):
        return None
    for option in ("plan", "nodes", "rf", "min_isr", "partitions", "clients", "workload", "order", "workers", "group_protocol"):
        if getattr(arguments, option) is not None:
            raise usage(f"--{option.replace('_', '-')}: this is set by the scenario", "change it in a copy of its file")
    if not target.plays_scenarios():
        raise usage(f"--scenario is not supported with --target {target.name}: it needs brokers that the trial starts and can inspect", "use --target ordeal or kafka")
    found = scenarios.find(arguments.scenario)
    if refusals := found.refusals(watched=not target.traces):
        raise OrdealError(f"{found.path.name} needs {', '.join(what for what, _, _ in refusals)}, which trials on real processes do not support",
                          f"./ordeal sim --scenario {shlex.quote(arguments.scenario)}", USAGE, "\n".join(f"{where}: {what}: {why}" for what, why, where in refusals))
    return found


def add_scenario_option(p) -> None:
    p.add_argument("--scenario", metavar="FILE|NAME", help="run a scenario, which defines the cluster, the workload and a script of faults; --time then limits its duration "
                        "(default 10m)")


def add_run_options(p) -> None:
    add_trial_options(p)
    add_scenario_option(p)


def _usual_workload(arguments, workload: dict) -> str:
    """The full picture, unless this is about plain records: the plan has a load of its own, the producers are to be weak, or the client
    is the native one."""
    client = arguments.client or workload.get("client") or DEFAULTS["client"]
    plain = workload or arguments.acks in ("0", "1") or arguments.idempotence is False or client == "native"
    if plain and not app_flags.named(arguments) and (arguments.group_protocol or group_protocol.FIELD in workload):
        return "group"
    return "log" if plain else DEFAULTS["workload"]


def of_command(command: str, out: Path | None = None) -> Spec:
    """The spec of `./ordeal run ...`; a campaign shows the command that repeats one trial."""
    parser = Parser("run", "", "")
    add_run_options(parser)
    spec = resolve(parser.parse_args(shlex.split(command)[2:]))
    spec.command, spec.out = command, out and str(out)
    return spec


def _check(spec: Spec, arguments) -> None:
    """Each rule names the option that it is about, so that the error can point to the plan if the value came from there."""
    mutations.check(spec)
    of_clients = next(iter(spec.client_mutations), "")
    rules = (("", not of_clients or spec.client == "native", f"--mutate {of_clients}: this mutation is in the native client, but the trial uses {spec.client}; add --client native"),
             range_rule("nodes", spec.nodes),
             ("rf", 1 <= spec.rf <= spec.nodes, f"--rf {spec.rf}: there are {spec.nodes} brokers"),
             ("min_isr", 1 <= spec.min_isr <= spec.rf, f"--min-isr {spec.min_isr}: there are {spec.rf} replicas"),
             range_rule("partitions", spec.partitions),
             range_rule("producers", spec.producers, zero_allowed=bool(spec.script) or workloads.find(spec.workload).defaults.get("producers") == 0),
             range_rule("consumers", spec.consumers),
             range_rule("clients", spec.clients),
             ("client", spec.client in clients.CHOICES, f"there is no client '{spec.client}': one of {', '.join(clients.CHOICES)}"),
             ("", not spec.librdkafka or spec.client == "librdkafka", f"--librdkafka: the trial uses the client {spec.client}; add --client librdkafka"),
             range_rule("rate", spec.rate),
             ("order", not spec.order or spec.workload in PIPELINES, f"--order is for --workload {' and '.join(PIPELINES)}, not {spec.workload}"),
             ("order", spec.order in ("", *workloads.ORDERS), f"there is no order '{spec.order}': one of {', '.join(workloads.ORDERS)}"),
             range_rule("workers", spec.workers, zero_allowed=True),
             ("", bool(spec.upgrade_to) or "node.upgrade" not in spec.all_faults, f"plan {spec.plan_name}: node.upgrade needs a second build; add --upgrade-to"),
             ("", not spec.upgrade_to or "node.upgrade" in spec.all_faults, f"--upgrade-to: plan {spec.plan_name} has no node.upgrade; leave out --plan, or add that fault"),
             ("", "during" in spec.target_options or command.VERB not in spec.all_faults, f"plan {spec.plan_name}: {command.VERB} needs --during COMMAND"),
             ("time", 1 <= spec.time_s <= 86400, "--time must be 1s to 24h"),
             ("seed", 0 <= spec.seed < 18 * 10**15, "--seed must be at least 0 and less than 18,000,000,000,000,000"),  # workloads get seed * 1000 + host
             ("", not any("\n" in key + value for key, value in spec.settings.items()), "--set: a setting cannot contain a line break"),
             ("idempotence", not (spec.idempotence and spec.acks != -1), "idempotent producers need acks=all: add --no-idempotence"))
    for option, holds, message in rules:
        if not holds:
            keys = (option, f"cluster.{option}", f"workload.{option}") if getattr(arguments, option, None) is None else ()
            place = next((f"{spec.places[key]}: {key}: " for key in keys if key in spec.places), "")
            raise usage(place + message, "./ordeal run --help")


def command_line(argv: list[str], seed: int) -> str:
    """The command that repeats this trial: what was typed, with the seed that was drawn and without its output folder."""
    words = without(argv, "--out")
    if not any(w == "--seed" or w.startswith("--seed=") for w in words):
        words += ["--seed", str(seed)]
    return f"{paths.COMMAND} " + " ".join(shlex.quote(w) for w in words)
