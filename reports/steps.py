"""The steps of a scenario's script in words, for people who did not write it. Expressions stay as they are written.

A verb that is not known here is shown as its YAML, so that nothing of a schedule is ever left out.
"""

import re

DISK = {"eio": "fails with an I/O error", "enospc": "fails for lack of space", "short_write": "writes fewer bytes than requested", "stall": "hangs until healed",
        "slow": "is slow", "lie": "acknowledges a sync without persisting the data", "flip": "has a bit flipped", "full": "is full", "wipe": "loses all its data"}
PLAIN = {"run": "run for {}", "kill": "kill {}", "start": "start {}", "stop": "shut down {} cleanly", "power_cut": "power off {}, which loses unsynced data",
         "pause": "pause {}", "resume": "resume {}", "release": "release the messages held as {0}, or heal that fault", "disk_heal": "end the disk faults of {}",
         "clients": "producers {}", "expect": "assert that {}"}


def words(script: list, indent: int = 0) -> list[tuple[int, str]]:
    """(depth, sentence) in order."""
    lines: list[tuple[int, str]] = []
    for step in script or []:
        lines += _step(step, indent)
    return lines


def _step(step, depth: int) -> list[tuple[int, str]]:
    if not isinstance(step, dict) or not step:
        return [(depth, str(step))]
    verb, value = next(iter(step.items()))
    if verb == "repeat" and isinstance(value, dict):
        return [(depth, f"{value.get('times')} times:"), *words(value.get("do"), depth + 1)]
    if verb == "each" and isinstance(value, dict):
        return [(depth, f"for each {value.get('as')} of {_value(value.get('in'))}:"), *words(value.get("do"), depth + 1)]
    if verb == "if":
        out = [(depth, f"if {value}:"), *words(step.get("then"), depth + 1)]
        return out + ([(depth, "else:"), *words(step["else"], depth + 1)] if step.get("else") else [])
    return [(depth, _sentence(verb, value, step))]


def _sentence(verb: str, value, step: dict) -> str:
    if verb == "let":
        return "; ".join(f"let {name} be {_value(v)}" for name, v in value.items())
    if verb == "wait":
        within = f", for at most {step['within']}" if step.get("within") else ""
        exact = ", checked after every simulator step" if step.get("every") == "step" else ""
        return f"wait until {value}{within}{exact}"
    if verb == "fault" or "." in str(verb):
        rest = {key: one for key, one in step.items() if key != verb}
        return " ".join([_value(value) if verb == "fault" else f"{verb} {_value(value)}", _value(rest)]).rstrip()
    if verb == "crash":
        how = "loses power" if step.get("kind", "power") == "power" else "crashes"
        return f"{value} {how} during its {_ordinal(step.get('call', 1))} mutating file operation" + (f" on {step['path']}" if step.get("path") else "")
    if verb == "clients":
        return "producers stop sending new records" if value in ("off", False) else "producers resume sending"
    if verb == "heal_all":
        return "heal all network partitions and disk faults, and release all held messages"
    if verb in PLAIN and not isinstance(value, dict):
        return PLAIN[verb].format(_value(value))
    if isinstance(value, dict) and verb in _SHAPED:
        return _SHAPED[verb](value)
    return f"{verb}: {_value(value)}"


def _value(value) -> str:
    if isinstance(value, dict):
        return ", ".join(f"{k} {_value(v)}" for k, v in value.items())
    if isinstance(value, list):
        return ", ".join(_value(v) for v in value)
    return {True: "yes", False: "no"}.get(value, str(value)) if isinstance(value, bool) else str(value)


def _link(v: dict) -> str:
    ends = f"from {v.get('from')} to {v.get('to')}" if v.get("one_way") else f"between {v.get('from')} and {v.get('to')}"
    return ends + (f" ({v['listener']} listener)" if v.get("listener") else "")


def _node(v: dict, clients: str) -> str:
    return f"{v.get('node')}" + (f" ({v['listener']} listener only)" if v.get("listener") else "") + (clients if v.get("clients") else "")


def _message(v: dict) -> str:
    many = v.get("count", 1)
    what = f"{v.get('api', 'any')} {'response' if v.get('reply') else 'request'}" if not str(v.get("api", "")).islower() else f"{v['api']} message"
    skip = f" after skipping {v['skip']}" if v.get("skip") else ""
    ends = "".join(f" {word} {v[word]}" for word in ("from", "to") if word in v)
    return (f"the next {what}" if many == 1 else f"the next {many} {what}s") + ends + skip


def _disk(v: dict) -> str:
    where = f" under {v['path']}" if v.get("path") else ""
    what = f" on {v['op']}" if v.get("op") else ""
    many = f", {v['count']} times" if v.get("count", 1) != 1 else ""
    return f"the disk of {v.get('node')}{where} {DISK.get(v.get('fault'), v.get('fault'))}{what}" + (f" by {v['by']}" if v.get("by") else "") + many


def _clock(v: dict) -> str:
    parts = [f"is off by {v['offset']}" if "offset" in v else "", f"drifts by {v['drift_ppm']} ppm" if "drift_ppm" in v else ""]
    return f"the clock of {v.get('node')} " + " and ".join(p for p in parts if p)


def _txn(v: dict) -> str:
    does = []
    if "id" in v:
        does.append(f"uses the transactional id {v['id']}" + (f" (version {v['version']})" if "version" in v else ""))
    if v.get("send"):
        does.append("writes " + " and ".join(f"{many} to {at}" for at, many in v["send"].items()))
    if v.get("offsets"):
        does.append("sets the offsets " + " and ".join(f"of {at} to {to}" for at, to in v["offsets"].items()))
    if v.get("end"):
        does.append(f"{v['end']}s")
    return f"producer {v.get('client')} " + (", ".join(does) or "is created")


_SHAPED = {
    "txn": _txn,
    "cut": lambda v: f"block the link {_link(v)}", "heal": lambda v: f"heal the link {_link(v)}",
    "isolate": lambda v: "isolate " + _node(v, " from clients too"), "rejoin": lambda v: "reconnect " + _node(v, ", with clients"),
    "reset": lambda v: f"reset the connections from {v.get('from')} to {v.get('to')}",
    "delay": lambda v: f"delay {_message(v)} by {v.get('by')}", "drop": lambda v: f"drop {_message(v)}",
    "duplicate": lambda v: f"deliver {_message(v)} twice", "hold": lambda v: f"hold back {_message(v)} as {v.get('as')}",
    "disk": _disk, "clock": _clock,
    "send": lambda v: f"send {v.get('count', 1)} records to {v.get('topic')}/{v.get('partition', 0)}"
                      + (f" with acks={v['acks']}" if "acks" in v else "") + ("" if v.get("wait", True) else " without waiting"),
    "make_leader": lambda v: f"kill and restart leaders until {v.get('node')} leads {v.get('partition')}",
    "elect": lambda v: f"{'run an unclean election' if v.get('unclean') else 'elect the preferred replica'} for {v.get('partition')}",
    "alter": lambda v: f"topic {v.get('topic')}: set {_value(v.get('set'))}",
    "create": lambda v: f"create topic {v.get('topic')} with {v.get('partitions', 1)} partitions and {v.get('replication', 1)} replicas",
    "delete": lambda v: f"delete topic {v.get('topic')}",
    "voters": lambda v: ", ".join(f"{word} {v[word]} {'to' if word == 'add' else 'from'} the Raft voters" for word in ("add", "remove") if word in v)
                        + ("" if v.get("wait", True) else ", without waiting"),
}


def _ordinal(number) -> str:
    text = str(number)
    if not re.fullmatch(r"\d+", text):
        return f"{text}th"
    suffix = "th" if text[-2:] in ("11", "12", "13") else {"1": "st", "2": "nd", "3": "rd"}.get(text[-1], "th")
    return text + suffix
