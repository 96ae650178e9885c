"""Runs default trials of fifteen correct programs that keep their libraries' defaults.

PYTHONPATH=scripts .venv/bin/python scripts/trials/app_ordinary.py DIRECTORY [--jobs 2]
It resumes from the trials in DIRECTORY, and writes the results to docs/evidence/correct-programs.md.
"""

from pathlib import Path

from client_programs import EXACTLY_ONCE, Program, outcome, record

HOME = Path(__file__).with_name("programs") / "ordinary"
FROM_FILE = ("--app-feed", "file:{shared_dir}/service.log", "--app-instances", "1")
PROGRAMS = [
    Program("confluent-kafka", "2.16.2", HOME / "line_items.py"),
    Program("confluent-kafka", "2.16.2", HOME / "large_orders.py"),
    Program("confluent-kafka", "2.16.2", HOME / "shipper.py", options=FROM_FILE),
    Program("kafka-python", "3.0.13", HOME / "validator.py"),
    Program("aiokafka", "0.15.0", HOME / "slow_scoring.py"),
    Program("aiokafka", "0.15.0", HOME / "bundler.py"),
    Program("faststream[kafka]", "0.7.8", HOME / "invoices.py"),
    Program("kafkajs", "2.2.4", HOME / "by_tier.mjs"),
    Program("kafkajs", "2.2.4", HOME / "audited.mjs"),
    Program("franz-go", "1.22.5", HOME / "parcels.go"),
    Program("sarama", "1.62.0", HOME / "customers.go"),
    Program("kafka-go", "0.4.51", HOME / "forwarder.go"),
    Program("kafka-clients", "4.4.0", HOME / "Standby.java"),
    Program("kafka-streams", "4.4.0", HOME / "Postings.java", guarantee=EXACTLY_ONCE),
    Program("spring-kafka", "4.2.0", HOME / "Payments.java"),
]


def tables(directory):
    rows = ([one.source.name, f"{one.library} {one.release}", outcome(one.trial(directory))] for one in PROGRAMS)
    return [[["Program", "Library", "Verdict"], *rows]]


if __name__ == "__main__":
    record(__doc__, PROGRAMS, "correct-programs.md", tables)
