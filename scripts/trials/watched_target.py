"""A target that runs Ordeal's broker without reading its traces, so that the checker has only what the watcher saw."""

from ordeal.targets.ordeal import OrdealBroker


class Watched(OrdealBroker):
    name = title = "watched"
    traces = quorum = tells_state = False

    def prepare(self, run):
        super().prepare(run)
        for properties in run.glob("nodes/*/server.properties"):
            properties.write_text(properties.read_text().replace("trace.jsonl", "unread.jsonl"))

    def node(self, run, node):
        described = super().node(run, node)
        del described["trace"]
        return described


TARGET = Watched
