"""Compares client libraries by a default trial of an ordinary loop, and repeats each failure on Apache Kafka.

PYTHONPATH=scripts .venv/bin/python scripts/trials/app_libraries.py DIRECTORY [--jobs 2]
It resumes from the trials in DIRECTORY, and writes the results to docs/evidence/client-libraries.md.
"""

from apps import EXAMPLES
from client_programs import AT_LEAST_ONCE, EXACTLY_ONCE, Program, explanations, outcome, step_of

JAVA, PYTHON, LIBRARIES = EXAMPLES / "java" / "src" / "main" / "java", EXAMPLES / "python", EXAMPLES / "libraries"
SPRING = EXAMPLES / "spring" / "src" / "main" / "java" / "Batches.java"


def both(library, release, source, arguments=("", "--transactional")):
    return [Program(library, release, source, given, of) for given, of in zip(arguments, (AT_LEAST_ONCE, EXACTLY_ONCE), strict=False)]


LOOPS = {
    (one.library, one.guarantee): one
    for one in (
        Program("kafka-clients", "4.4.0", JAVA / "Loop.java"),
        Program("kafka-clients", "4.4.0", JAVA / "Transactional.java", guarantee=EXACTLY_ONCE),
        *both("spring-kafka", "4.2.0", SPRING),
        *both("kafka-streams", "4.4.0", JAVA / "Streams.java", ("at_least_once", "exactly_once_v2")),
        Program("confluent-kafka", "2.16.2", PYTHON / "loop.py"),
        Program("confluent-kafka", "2.16.2", PYTHON / "transactional.py", guarantee=EXACTLY_ONCE),
        *both("kafka-python", "3.0.13", LIBRARIES / "with_kafka_python.py"),
        *both("aiokafka", "0.15.0", LIBRARIES / "with_aiokafka.py"),
        *both("franz-go", "1.22.5", LIBRARIES / "with_franz.go"),
        *both("sarama", "1.62.0", LIBRARIES / "with_sarama.go"),
        Program("kafka-go", "0.4.51", LIBRARIES / "with_kafka_go.go"),
        *both("kafkajs", "2.2.4", LIBRARIES / "with_kafkajs.mjs"),
    )
}
