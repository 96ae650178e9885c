# F1 (KAFKA-10533): a topic is created and answered for; then the power of all nodes fails at once.
name: raft.no_fsync
title: power fails immediately after a topic is created
bug: raft.no_fsync
cluster: {nodes: 3}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - clients: off
  - run: 1s
  # What was not synced may survive all the same: up to six tries.
  - create: {topic: u, partitions: 1, replication: 3}
  - power_cut: nodes()
  - start: nodes()
  - {wait: controller() != 0, within: 20s, say: a controller is elected after the power loss}
  - run: 3s
  - if: leader(u/0) != 0
    then:
      - create: {topic: v, partitions: 1, replication: 3}
      - power_cut: nodes()
      - start: nodes()
      - {wait: controller() != 0, within: 20s, say: a controller is elected after the power loss}
      - run: 3s
      - if: leader(v/0) != 0
        then:
          - create: {topic: w, partitions: 1, replication: 3}
          - power_cut: nodes()
          - start: nodes()
          - {wait: controller() != 0, within: 20s, say: a controller is elected after the power loss}
          - run: 3s
          - if: leader(w/0) != 0
            then:
              - create: {topic: x, partitions: 1, replication: 3}
              - power_cut: nodes()
              - start: nodes()
              - {wait: controller() != 0, within: 20s, say: a controller is elected after the power loss}
              - run: 3s
              - if: leader(x/0) != 0
                then:
                  - create: {topic: y, partitions: 1, replication: 3}
                  - power_cut: nodes()
                  - start: nodes()
                  - {wait: controller() != 0, within: 20s, say: a controller is elected after the power loss}
                  - run: 3s
                  - if: leader(y/0) != 0
                    then:
                      - create: {topic: z, partitions: 1, replication: 3}
                      - power_cut: nodes()
                      - start: nodes()
                      - {wait: controller() != 0, within: 20s, say: a controller is elected after the power loss}
                      - run: 3s
  # A node that remembers more than the others would refuse to go on for ever.
  - each: {in: nodes(), as: n, do: [{if: down(n), then: [{disk: {node: n, fault: wipe}}]}]}
  - clients: on
  - run: 2s
