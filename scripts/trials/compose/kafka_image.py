"""Builds an image of Apache Kafka from this machine's Java and Kafka's jars. Like the usual images, it takes KAFKA_* variables."""

import hashlib
import shutil
import subprocess
from pathlib import Path

from user_clusters import CLUSTER_ID, kafka

from ordeal.targets.kafka import kafka_files

TAG, ZOOKEEPER_TAG = "ordeal-test-kafka", "ordeal-test-kafka-zookeeper"
JAVA = "/opt/java/bin/java -Xmx384m -XX:TieredStopAtLevel=1 -cp '/opt/kafka/*'"
JAVA += " -Dlog4j2.configurationFile=/opt/log4j2.properties -Dlog4j.configuration=file:/opt/log4j.properties"
START = f"""
ZOOKEEPER="-Dzookeeper.admin.enableServer=false -Dzookeeper.jmx.log4j.disable=true org.apache.zookeeper.server.ZooKeeperServerMain"
[ "$ZOOKEEPER_CLIENT_PORT" ] && exec {JAVA} $ZOOKEEPER $ZOOKEEPER_CLIENT_PORT /tmp/zookeeper
for name in ${{!KAFKA_@}}; do
  key=${{name#KAFKA_}}; key=${{key#CFG_}}; key=${{key,,}}; echo "${{key//_/.}}=${{!name}}"
done > /tmp/server.properties
[ "$1" ] && echo "$(<$1)" >> /tmp/server.properties
[ "$KAFKA_ZOOKEEPER_CONNECT" -o -e "${{KAFKA_LOG_DIRS:-/tmp/kafka-logs}}/meta.properties" ] ||
  {JAVA} kafka.tools.StorageTool format --cluster-id {CLUSTER_ID} --config /tmp/server.properties
exec {JAVA} kafka.Kafka /tmp/server.properties
"""


def build(directory, base, docker, tag=TAG):
    """`base` has the C and C++ libraries. The image has no network tools. Returns the tag."""
    logging = sorted(kafka_files.FILES.glob("log4j*.properties"))
    stamp = hashlib.sha256(b"".join([START.encode(), *map(Path.read_bytes, logging)])).hexdigest()
    if stamp in docker.run("image", "inspect", tag, check=False).stdout:
        return tag
    release = kafka("2.8.2" if tag == ZOOKEEPER_TAG else None)
    root, java = directory / "root", Path(shutil.which(release.java)).resolve().parent.parent
    unused = shutil.ignore_patterns("jmods", "src.zip", "man", "docs", "legal", "include")
    shutil.copytree(java, root / "opt" / "java", ignore=unused, ignore_dangling_symlinks=True)
    for folder in ("opt/kafka", "usr/lib", "usr/bin"):
        (root / folder).mkdir(parents=True)
    for jar in release.jars:
        shutil.copy(jar, root / "opt" / "kafka")
    for file in logging:
        shutil.copy(file, root / "opt")
    shutil.copy("/bin/bash", root / "usr" / "bin")
    linked = subprocess.check_output(["ldd", "/bin/bash", java / "bin" / "java", java / "lib" / "server" / "libjvm.so"], text=True)
    for library in {line.split()[2] for line in linked.splitlines() if " => /" in line and str(java) not in line}:
        shutil.copy(library, root / "usr" / "lib")
    (root / "opt" / "start").write_text(START)
    (directory / "Dockerfile").write_text(f'FROM {base}\nCOPY root /\nENTRYPOINT ["/usr/bin/bash", "/opt/start"]\n')
    docker.run("build", "--network", "none", "--label", f"start={stamp}", "--tag", tag, str(directory), timeout=600)
    return tag
