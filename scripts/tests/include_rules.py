"""The arrows between folders, as data. docs/internals/architecture.md draws them; test_include_graph.py enforces them.

A folder may include itself and what it lists here, nothing else. Reading a row aloud should sound right; when it does
not, the design changed and docs/internals/architecture.md has to say so first.
"""

from tree import ROOT

# Folders that hold code, longest path first where one lies inside another.
WIRE_TYPES = "broker/wire"
DECIDER_BASE = {"broker/base", "broker/mutation", WIRE_TYPES}
MOVER_BASE = DECIDER_BASE | {"broker/env"}
COMMON = ("workloads/audit", "workloads/config", "workloads/host", "workloads/recording")  # what every workload stands on

ALLOWED = {
    "broker/base": set(),
    "broker/mutation": {"broker/base"},
    "broker/env": {"broker/base"},
    "broker/balance": {"broker/base"},
    "broker/wire": {"broker/base", "broker/env", "broker/mutation"},
    "broker/channel": {"broker/base", "broker/env", "broker/wire"},  # one pipelined Kafka connection, for fetchers and clients
    "broker/security": {"broker/base", "broker/env", "broker/wire"},
    "broker/kv": {"broker/base", "broker/env"},
    "broker/log": MOVER_BASE,
    "broker/meta": MOVER_BASE | {"broker/kv"},
    "broker/replica": MOVER_BASE | {"broker/log", "broker/meta", "broker/channel"},
    "broker/coord": MOVER_BASE | {"broker/channel", "broker/log", "broker/meta", "broker/replica", "broker/kv"},
    "broker/server": MOVER_BASE | {"broker/balance", "broker/log", "broker/meta", "broker/replica", "broker/coord", "broker/kv", "broker/security"},
    "broker/real": {"broker/base", "broker/env", "broker/mutation"},
    "broker/simulated": MOVER_BASE | {"broker/kv", "broker/meta"},  # it puts the controller's messages into words
    "faults/plan": {"broker/base"},
    "faults/scenario": {"broker/base", "broker/mutation", "faults/plan"},
    "faults/real": {"broker/base", "faults/plan", "faults/requests", "faults/scenario", "broker/wire"},
    "faults/requests": {"broker/base", "broker/wire"},
    "testbroker": {"broker/base", "broker/coord", "broker/env", "broker/real", "broker/server", "broker/wire", "faults/real", "faults/requests"},
    "simulator": {"broker/balance", "broker/base", "broker/env", "broker/wire", "broker/channel", "broker/log", "broker/kv", "broker/meta", "broker/replica",
                   "broker/coord", "broker/security", "broker/server", "broker/mutation", "workloads/client", "workloads/history",
                   *COMMON, "workloads/log", "workloads/probes", "workloads/program", "workloads/script", "faults/plan", "faults/scenario", "broker/simulated", "checker"},
    "workloads/history": {"broker/base"},
    "workloads/client": {"broker/base", "broker/env", "broker/wire", "broker/channel", "broker/mutation", "workloads/history"},  # known bugs of clients are switches too
    "workloads/adapter": {"broker/base", "workloads/client"},
    "workloads/config": {"broker/base", "broker/mutation", "workloads/client", "workloads/history"},
    "workloads/recording": MOVER_BASE | {"workloads/client", "workloads/config", "workloads/history"},
    "workloads/audit": MOVER_BASE | {"workloads/client", "workloads/config", "workloads/history", "workloads/recording"},
    "workloads/host": MOVER_BASE | {"workloads/audit", "workloads/client", "workloads/config", "workloads/history", "workloads/recording"},
    **{f"workloads/{file.parent.name}": {"broker/base", "workloads/client", *COMMON, "workloads/history"} for file in ROOT.glob("workloads/*/trial.toml")},
    "workloads/log": {"broker/base", "broker/env", "broker/wire", "workloads/client", *COMMON, "workloads/history"},
    "workloads/app": MOVER_BASE | {"workloads/adapter", "workloads/client", *COMMON},
    "workloads/script": {"broker/balance", "broker/base", "broker/env", "broker/wire", "workloads/client", *COMMON, "workloads/history"},
    "workloads/program": {"broker/balance", "broker/base", "broker/env", "broker/mutation", "broker/real", "broker/security", "workloads/adapter", "workloads/client", *COMMON, "workloads/history",
                          "workloads/app", "workloads/log", "workloads/probes", "workloads/real", "workloads/script", "workloads/watch"},  # which client a workload gets is decided here, and nowhere below
    "workloads/watch": {"broker/base", "broker/env", "broker/wire", "broker/channel"},
    "workloads/probes": {"broker/base", "broker/env", "broker/wire", "broker/channel"},
    "workloads/real": {"broker/base", "broker/real", "broker/security", "workloads/client"},
    "workloads/load": {"broker/base", "broker/env", "broker/security", "broker/wire", "workloads/client", "workloads/history", "workloads/real"},
    "checker": {"broker/base", "workloads/history"},
}

# Single files that may go further than their folder, and why.
EXCEPTIONS = {
    ("broker/real/main.cpp", "broker/server"): "the program puts the broker on the real Env",
    ("broker/real/main.cpp", "testbroker"): "the same program supervises a test broker",
    ("broker/real/broker_state.h", "broker/server"): "a part of that program",
    ("workloads/load/main.cpp", "broker/real"): "as workloads/program",
}
# Tests may look one way further than the code beside them.
TEST_EXTRA = {
    "broker/real": {"broker/kv", "broker/log", "broker/wire"},  # the real Env is tested with what stands on it
} | {mover: {"broker/real", "broker/simulated", "simulator"}  # movers are tested in both worlds
     for mover in ("broker/channel", "broker/kv", "broker/log", "broker/meta", "broker/replica", "broker/coord", "broker/server",
                   "workloads/client", *COMMON, "workloads/log", "workloads/script")}

# Deciders: files that must be pure. They may not even see Env, so their headers' includes are checked closely.
DECIDER_FILES = (
    "broker/meta/raft.*", "broker/meta/raft_election.*", "broker/meta/raft_replication.*", "broker/meta/raft_voters.*", "broker/meta/raft_types.*",
    "broker/meta/raft_invariants.*",
    "broker/meta/controller*.*", "broker/meta/suspicion.*", "broker/replica/partition*.*", "broker/log/producer_state.*", "broker/wire/frame.*",
    "broker/coord/shard.*", "broker/coord/group/group.*", "broker/coord/group/*shard*.*", "broker/coord/group/consumer/*", "broker/coord/group/share/*", "broker/coord/group/streams/*", "broker/coord/share/share_partition.*", "broker/coord/pattern.*", "broker/coord/txn/transaction.*", "broker/coord/txn/txn_shard*.*",
)
DECIDER_BANNED_INCLUDES = ("broker/env/", "broker/kv/", "boost/asio")

# What broker code outside broker/real may not name: everything nondeterministic goes through Env.
BANNED = (
    (r"std::chrono::(system|steady|high_resolution)_clock", "env.clock"),
    (r"\b(clock_gettime|gettimeofday|std::time|::time)\s*\(", "env.clock"),
    (r"std::(thread|jthread|async|mutex|condition_variable|this_thread)\b", "env.spawn, env.blocking; no locks: one run queue"),
    (r"\b(random_device|mt19937(_64)?|default_random_engine|std::rand|srand)\b", "env.random"),
    (r"\b(std::getenv|getenv|secure_getenv)\s*\(", "a config key"),
    (r"(?<![\w>])::(open|openat|read|write|pread|pwrite|fsync|fdatasync|unlink|rename|mmap|ftruncate)\s*\(", "env.disk"),
    (r"std::(if|of)?stream\b|std::fopen|\bfopen\s*\(|std::filesystem::(create|remove|rename|exists|directory)", "env.disk"),
    (r"(?<![\w>])::(socket|bind|listen|accept|connect|send|recv|sendto|recvfrom|poll|epoll_wait)\s*\(", "env.network"),
    (r"boost::asio::ip\b|boost/asio/ip/|asio::steady_timer|boost/asio/steady_timer|asio::io_context", "env.network, env.scheduler"),
    (r"std::unordered_(map|set|multimap|multiset)", "std::map, std::set or absl-free ordered containers: iteration order decides"),
    (r"std::(map|set)<[^,<>]*\*\s*[,>]", "a key that is no pointer: addresses differ from run to run"),
)
BANNED_SCOPE = "broker/"
BANNED_EXEMPT = ("broker/real/", "broker/simulated/", "broker/base/doctest_main.cpp")
# A file that needs one of them and why; the pattern's index is not named, so keep such files small.
BANNED_EXCEPTIONS: dict[str, str] = {}
# Asio sockets: nowhere else in the tree at all.
SOCKETS = r"boost/asio/(ip/|local/|posix/)|boost::asio::(ip|local|posix)::"
SOCKETS_ALLOWED = "broker/real/"
