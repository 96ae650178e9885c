"""The phases of a trial in their order: start, drive and break, heal, drain, stop.

Each takes the trial (trial.py), uses its nemesis and leaves what it learnt in it. What the order is worth is said there.
"""

import json
import time

from ordeal import paths
from ordeal.config import clients, workloads
from ordeal.errors import HARNESS, UNKNOWN, OrdealError, usage
from ordeal.tail import Tail, last_lines
from ordeal.targets.base import STATE
from ordeal.terminal import clock, count, seconds
from ordeal.testbed.nemesis import Nemesis, Refused
from ordeal.trial import document, effective, failfast

ORDERS = "orders.jsonl"
TICK_S = 0.2
SETTLE_S = 0.5  # so that the watcher has looked at the others too since the last one answered
AFTER_HEAL_S = 2  # writes go on for so long after the cluster is whole again, in a short trial for a fifth of its time
FLUSH_S = 45  # for clients to learn the fate of what they sent
SCRIPT_FLUSH_S = 120  # for its clients to find out whether the healed cluster serves them
SETTINGS_TRIES = 3
AUDIT_S = 300


def start(trial) -> None:
    s, began = trial.spec, time.monotonic()
    trial.terminal.live("start", "network")
    trial.nemesis = Nemesis(paths.binary("ordeal-nemesis"), trial.folder / "nemesis.log")
    try:
        trial.nemesis.call("setup", 60, faults=str(trial.folder / "faults.jsonl"), network=trial.target.network, quorum=trial.target.quorum,
                           plan=s.plan_text, messages="net.message" in s.script.get("faults", ()), controllers=trial.target.controllers,
                           mover=[str(paths.binary("ordeal-workload")), "move", trial.target.bootstrap()], **trial.topology())
    except Refused as refused:
        raise OrdealError(f"the trial's network could not be set up: {refused}", "./ordeal doctor") from refused
    began_nodes, target = time.monotonic(), trial.target
    waiting = {n: trial.nemesis.send("spawn", **target.node(trial.folder, n)) for n in target.nodes()} if target.controlled else {}
    for node, pending in waiting.items():
        try:
            trial.wait_while(pending, "start", f"waiting for broker n{node}", target.start_s + 10)
        except Refused as refused:
            raise _no_start(trial, node, f"did not start: {refused}") from refused
    _watch(trial)
    up = time.monotonic()
    trial.wait_for(lambda: trial.live.controller[0] > 0, 5 if target.quorum else 0)
    controller = f" · controller n{trial.live.controller[0]}" if trial.live.controller[0] else ""
    took = f"up in {seconds(up - began_nodes)} (network {seconds(began_nodes - began)})" if target.controlled else "are responding (external cluster)"
    trial.terminal.phase("start", f"{s.nodes}/{s.nodes} brokers {took}{controller}")


def _watch(trial) -> None:
    """Brokers without a trace open their port before they serve: the watcher says when the cluster knows all of them."""
    words = trial.target.watcher(trial.folder)
    if words is None:
        return
    trial.nemesis.call("spawn", **words)
    trial.wait_for(lambda: trial.live.ready >= set(trial.target.nodes()), trial.target.start_s, "start", "waiting until every broker is registered")
    missing = sorted(set(trial.target.nodes()) - trial.live.ready)
    if missing:
        raise _no_start(trial, missing[0], f"was not registered within {trial.target.start_s} s")


def _no_start(trial, node: int, why: str) -> OrdealError:
    log = trial.target.log(trial.folder, node)
    return OrdealError(f"broker n{node} {why}", f"its log: {paths.shown(log)}", detail=last_lines(log))


def _spawn_client(trial, host: str, name: str, words: list[str]) -> None:
    folder = trial.folder / "clients" / host
    argv = [str(paths.binary("ordeal-workload")), *words, "--config", str(folder / "workload.json"), "--out",
            str(trial.folder / "history"), "--host", host]
    if trial.spec.script and name == host:
        (folder / ORDERS).touch()
        argv += ["--orders", str(folder / ORDERS)]
    if trial.spec.needs_states and name == host:
        argv += ["--state", str(folder / STATE)]
    suffix = "" if name == host else f"-{name}"
    trial.nemesis.call("spawn", id=name, kind="client", host=host, argv=argv, cwd=str(folder), env=trial.client_environment if name == host else {},
                      stdout=str(folder / f"out{suffix}.log"), stderr=str(folder / f"err{suffix}.log"))


def _read_back(trial) -> None:
    """Promises are judged by what the cluster is really set to, so it is asked rather than believed; again if it was too busy to say."""
    host, limit, began = trial.hosts[0], trial.target.connect_s, time.monotonic()
    log = trial.folder / "clients" / host / "err-settings.log"
    while True:
        _spawn_client(trial, host, "settings", ["settings"])
        ended = trial.wait_while(trial.nemesis.send("wait", id="settings", timeout_ms=limit * 1000), "drive", "reading the settings back", limit + 5)
        said = Tail(log.with_name("out-settings.log")).read()
        rows, errors = [r for r in said if r.get("event") == "settings"], [r["text"] for r in said if r.get("event") == "error"]
        if ended.get("code") == 0 and rows:
            break
        if not trial.target.tells_settings and len(errors) >= SETTINGS_TRIES:
            trial.read_back = {"brokers": {}, "topics": {}, "replication": {}, "unread": errors[-1]}
            trial.terminal.line(f"  not tested: {effective.untold(trial.spec, trial.read_back)[0]}")
            return
        if ended.get("code") != HARNESS or time.monotonic() - began > limit:
            raise trial.client_failed("reading the settings back", ended, log)
        time.sleep(SETTLE_S)
    trial.read_back = rows[-1]


def _states(trial) -> list[str]:
    hosts = (trial.folder / "clients" / host for host in (*trial.hosts, *trial.script_hosts))
    return [str(folder / STATE) for folder in (*hosts, *(trace.parent for trace in trial.target.trace_files(trial.folder)))]


def _start_script(trial):
    """A script begins together with its clients. Returns the reply that comes at its end."""
    script, hosts = trial.spec.script, [*trial.hosts, *trial.script_hosts]
    folders = {host: trial.folder / "clients" / host for host in hosts}
    for host in hosts:
        _spawn_client(trial, host, host, [trial.spec.workload if host in trial.hosts else "script"])
    trial.wait_for(lambda: '"started"' in (folders["c1"] / "out.log").read_text(errors="replace"),
                   trial.target.connect_s + clients.start_s(trial.spec.client), "drive", "waiting for the clients")
    _read_back(trial)
    return trial.nemesis.send("script.play", scenario=script["text"], origin=script["origin"], states=_states(trial), patience=trial.target.patience,
                              orders={host: str(folder / ORDERS) for host, folder in folders.items()})


def _end_script(trial, playing) -> None:
    ended = playing.wait(1) if playing.done() else {"unmet": "the script had not finished when the time limit was reached"}
    if "mistake" in ended:
        raise OrdealError(ended["mistake"], "docs/formats/scenario.md describes the arguments of each step")
    if "unmet" in ended:
        trial.unmet.append(ended["unmet"])
        trial.terminal.phase("script", ended["unmet"])


def _start_plan(trial) -> None:
    for host in trial.hosts:
        _spawn_client(trial, host, host, [trial.spec.workload])
    limit = trial.target.connect_s + clients.start_s(trial.spec.client)
    trial.wait_for(lambda: all(trial.live.totals.get(h, {}).get("ok") for h in trial.hosts), limit, "drive", "waiting for the first write")
    late = [h for h in trial.hosts if not trial.live.totals.get(h, {}).get("ok")]
    if late:
        driving = "".join(f" ({name} {version})" for name, version in clients.versions([trial.folder / "clients" / late[0] / "out.log"]).items())
        log = trial.folder / "clients" / late[0] / "err.log"
        raise OrdealError(f"no write of {', '.join(late)} was acknowledged within {limit} s{driving}", f"its log: {paths.shown(log)}", detail=last_lines(log))
    if workloads.find(trial.spec.workload).needs == "shares":
        # A fault that meets Kafka while it sets a share group up leaves the group idle for 30 s (group.share.initialize.retry.interval.ms).
        # A queue that never delivers is the checker's to name.
        trial.wait_for(lambda: trial.live.total("member_commits"), limit, "drive", "waiting for the first delivery")
    _read_back(trial)
    if trial.app:
        trial.app.begin()
    try:
        trial.nemesis.call("plan.start", plan=trial.spec.plan_text, seed=trial.spec.seed, time=f"{round(trial.spec.time_s * 1000)}ms",
                           states=_states(trial) if trial.spec.needs_states else [])
    except Refused as refused:
        raise usage(f"plan {trial.spec.plan_name}: {refused}", "docs/formats/plan.md describes the format") from refused


def drive(trial) -> None:
    trial.phases["drive"] = time.monotonic_ns()
    playing = _start_script(trial) if trial.spec.script else _start_plan(trial)
    began = time.monotonic()
    trial.watch = failfast.Watch(trial.spec, trial.folder) if trial.spec.fail_fast else None
    while (now := time.monotonic() - began) < trial.spec.time_s and not (trial.watch and trial.watch.alarmed()) and not (playing and playing.done()):
        trial.tick()
        trial.terminal.live("drive", f"{clock(now)}  {trial.app.line() if trial.app else trial.live.line(began + now)}", trial.live.below(began + now))
        time.sleep(TICK_S)
    trial.tick()
    drove = time.monotonic() - began
    average = trial.live.total("ok") / max(0.1, drove)
    writes = f"{average:,.0f} writes/s · {trial.live.total('ok'):,} ok · {trial.live.total('info'):,} unknown · {trial.live.total('fail'):,} failed"
    trial.terminal.phase("drive", f"{clock(drove)}  {trial.app.line() if trial.app else writes} · {trial.live.fault_words()}")
    if trial.watch and trial.watch.alarm:
        trial.terminal.phase("alarm", f"{trial.watch.words()}; stopping the workload")
    if playing:
        _end_script(trial, playing)


def heal(trial) -> None:
    trial.phases["heal"] = time.monotonic_ns()
    limit, patience = trial.target.converge_s, max(trial.target.converge_s, trial.target.start_s)
    reply = trial.wait_while(trial.nemesis.send("script.stop" if trial.spec.script else "plan.stop"), "heal", "healing active faults", patience + 10)
    trial.unmet += reply.get("unproven", [])
    summary = reply.get("summary") or {}
    if "mistake" in summary:
        raise OrdealError(summary["mistake"], "docs/formats/scenario.md describes the arguments of each function")
    (trial.folder / "resolved-plan.json").write_text(json.dumps(reply.get("plan") or {}, indent=2) + "\n")
    left_down = trial.left_down = any((step.get("params") or {}).get("restart") is False for step in (reply.get("plan") or {}).get("steps", []))
    began = time.monotonic()
    try:
        if not left_down:
            _all_answer(trial, limit)
        trial.wait_while(trial.nemesis.send("converge", timeout_ms=limit * 1000), "heal", "waiting for full ISRs", limit + 10)
        trial.terminal.phase("heal", f"{'all links open' if trial.target.controlled else 'all clients resumed'}, verified · ISR full after {seconds(time.monotonic() - began)}")
    except Refused as refused:  # the drain finds out what can still be read
        trial.terminal.phase("heal", f"the cluster did not recover within {limit} s: {refused}")
        if not left_down:
            trial.not_whole = f"every fault was healed, but the cluster did not recover within {limit} s: {refused}"
            trial.unmet.append(trial.not_whole)
    after = min(AFTER_HEAL_S, trial.spec.time_s / 5)
    until = time.monotonic() + after
    trial.wait_for(lambda: time.monotonic() > until, after + 1)


def _all_answer(trial, limit: int) -> None:
    """A cluster counts a dead broker among its in-sync replicas until its session ends; one that answers is there."""
    if trial.target.traces:
        return
    nodes = set(trial.target.nodes())
    trial.wait_for(lambda: trial.live.answering >= nodes, limit, "heal", "waiting for every broker to respond")
    until = time.monotonic() + SETTLE_S
    trial.wait_for(lambda: time.monotonic() > until, SETTLE_S + 1)
    if silent := sorted(nodes - trial.live.answering):
        raise Refused("no response from " + ", ".join(f"n{n}" for n in silent))


def drain(trial) -> None:
    trial.phases["drain"] = time.monotonic_ns()
    flush = FLUSH_S + workloads.find(trial.spec.workload).finish_s + (SCRIPT_FLUSH_S if trial.script_hosts else 0)
    for hosts in (*([host] for host in trial.script_hosts), trial.hosts):  # those of a script would take each other's transactional ids
        stopping = {h: trial.nemesis.send("stop", id=h, timeout_ms=flush * 1000) for h in hosts if h not in trial.ended_clients}
        for host, pending in stopping.items():
            ended = trial.wait_while(pending, "drain", "waiting for the outcome of the last writes", flush + 10)
            if ended.get("code") != 0:
                raise trial.client_failed("a client", ended, trial.folder / "clients" / host / "err.log")
            trial.unmet += [row["text"] for row in Tail(trial.folder / "clients" / host / "out.log").read() if row.get("event") == "unserved"]
    if effective.settings(trial.spec, trial.read_back).get("log.retention.acts"):  # it would delete under the auditor's hands
        trial.wait_for(lambda: False, 1 + min(10, int(trial.spec.settings.get("log.retention.check.interval.ms", 0)) / 500))
    _spawn_client(trial, trial.hosts[0], "audit", ["audit"])
    ended = trial.wait_while(trial.nemesis.send("wait", id="audit", timeout_ms=AUDIT_S * 1000), "drain", "reading every partition to its end", AUDIT_S + 10)
    log = trial.folder / "clients" / trial.hosts[0] / "err-audit.log"
    if ended.get("code") not in (0, UNKNOWN):
        raise trial.client_failed("the auditor", ended, log)
    audited = next((r for r in Tail(log.with_name("out-audit.log")).read() if r.get("event") == "audited"), {})
    trial.terminal.phase("drain", f"{audited.get('partitions_drained', '?')}/{audited.get('partitions', trial.spec.partitions)} partitions "
                                 f"read to their end · {audited.get('records', 0):,} records")


def stop(trial) -> None:
    limit = trial.target.stop_s
    if not trial.target.traces:  # how the brokers leave is no part of what is judged
        trial.wait_while(trial.nemesis.send("stop", id="watch", timeout_ms=5000), "stop", "stopping the watcher", 10)
    mine = trial.target.nodes() if trial.target.controlled else []
    waiting = [trial.nemesis.send("stop", id=f"n{n}", timeout_ms=limit * 1000) for n in mine]
    slow = [p for p in waiting if trial.wait_while(p, "stop", "controlled shutdown", limit + 10).get("killed")]
    if slow:
        trial.terminal.phase("stop", f"{count(len(slow), 'broker')} ignored SIGTERM for {limit} s and had to be killed")
    trial.tick()
    trial.target.finish(trial.folder)
    document.write(trial)
