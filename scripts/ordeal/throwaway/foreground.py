"""Runs a throwaway broker in the foreground until a signal stops it."""

import contextlib
import json
import signal

from ordeal.throwaway.cluster import Cluster

STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def serve(broker: Cluster, as_json: bool = False, more: str = "") -> None:
    for number in STOP_SIGNALS:
        if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:  # as under nohup
            signal.signal(number, _interrupt)
    with broker, contextlib.suppress(KeyboardInterrupt):
        facts = {"ready": True, "bootstrap": broker.bootstrap, "data": str(broker.folder), "pids": broker.pids}
        if broker.control:
            facts["control"] = broker.control
            more = f"\ncontrol {broker.control}{more}"
        if broker.metrics:
            facts["metrics"] = broker.metrics
            more += "".join(f"\nmetrics {url}" for url in broker.metrics)
        if broker.credentials:
            for client, config in (("java", broker.java_config), ("librdkafka", broker.librdkafka_config)):
                file = broker.credentials.directory / f"{client}.properties"
                facts[client] = {"file": str(file), "config": config}
                more += f"\n\n# {file}\n{file.read_text(encoding='utf-8').rstrip()}"
        print(json.dumps(facts) if as_json else f"ready bootstrap={broker.bootstrap}{more}", flush=True)
        broker.wait()


def _interrupt(*_: object) -> None:
    """Raises only once, so that a second Ctrl-C cannot interrupt the cleanup."""
    for number in STOP_SIGNALS:
        signal.signal(number, signal.SIG_IGN)
    raise KeyboardInterrupt
