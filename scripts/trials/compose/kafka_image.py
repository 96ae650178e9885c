"""Builds an image of Apache Kafka from this machine's Java and Kafka's jars. Like the usual images, it takes KAFKA_* variables."""

import shutil
import subprocess
from pathlib import Path

from user_clusters import CLUSTER_ID, kafka

from ordeal.targets import kafka_files

TAG = "ordeal-test-kafka"
JAVA = "/opt/java/bin/java -Xmx384m -XX:TieredStopAtLevel=1 -Dlog4j2.configurationFile=/opt/log4j2.properties -cp '/opt/kafka/*'"
START = f"""
for name in ${{!KAFKA_@}}; do key=${{name#KAFKA_}}; key=${{key,,}}; echo "${{key//_/.}}=${{!name}}"; done > /tmp/server.properties
[ -e /tmp/kafka-logs/meta.properties ] || {JAVA} kafka.tools.StorageTool format --cluster-id {CLUSTER_ID} --config /tmp/server.properties
exec {JAVA} kafka.Kafka /tmp/server.properties
"""


def build(directory, base, environment):
    """`base` has the C and C++ libraries. The image has no network tools."""
    root, java = directory / "root", Path(shutil.which(kafka().java)).resolve().parent.parent
    unused = shutil.ignore_patterns("jmods", "src.zip", "man", "docs", "legal", "include")
    shutil.copytree(java, root / "opt" / "java", ignore=unused, ignore_dangling_symlinks=True)
    for folder in ("opt/kafka", "usr/lib", "usr/bin"):
        (root / folder).mkdir(parents=True)
    for jar in kafka().jars:
        shutil.copy(jar, root / "opt" / "kafka")
    shutil.copy(kafka_files.FILES / "log4j2.properties", root / "opt")
    shutil.copy("/bin/bash", root / "usr" / "bin")
    linked = subprocess.check_output(["ldd", "/bin/bash", java / "bin" / "java", java / "lib" / "server" / "libjvm.so"], text=True)
    for library in {line.split()[2] for line in linked.splitlines() if " => /" in line and str(java) not in line}:
        shutil.copy(library, root / "usr" / "lib")
    (root / "opt" / "start").write_text(START)
    (directory / "Dockerfile").write_text(f'FROM {base}\nCOPY root /\nENTRYPOINT ["/usr/bin/bash", "/opt/start"]\n')
    subprocess.run(["docker", "build", "--quiet", "--network", "none", "--tag", TAG, directory], check=True, env=environment)
