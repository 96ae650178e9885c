# ordeal run --plan docs/examples/app/mirror/mirror.yaml
name: mirror
app:
  command: bash supervise.sh java -cp 'target/lib/*' org.apache.kafka.connect.mirror.MirrorMaker {config} --clusters target
  config: mm2.properties
  instances: 1
  promise: exactly-once
  resume: checkpoints
  outputs: [source.app-in]
  start_timeout_s: 120
