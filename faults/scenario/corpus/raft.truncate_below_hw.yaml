# F4 (KAFKA-12460): two of three disks call synced what is not, and lose it when the power fails: a change of settings
# that all had committed. The third node has it still. It must not follow a leader that has other entries there: it
# stops, and comes back from the others after its disk was wiped.
name: raft.truncate_below_hw
title: a majority loses committed entries, and the third node is directed to truncate them too
bug: raft.truncate_below_hw
# A node that remembers how far it had synced refuses to start with less. Here the disks lose that note too, by draw.
seed: 11
cluster: {nodes: 3}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {s: "(nodes() - {controller()})[0]", asked: ran()}
  - repeat:
      times: 4
      do:
        # What was not synced may survive all the same: then once more.
        - if: "not down(s) and ran() == asked"
          then:
            - let: {old: controller()}
            - disk: {node: nodes(), fault: lie, path: __cluster_metadata}
            - repeat:
                times: 6
                do:
                  - alter: {topic: t, set: {retention.ms: 700000000}}
                  - alter: {topic: t, set: {retention.ms: 800000000}}
            - {wait: "raft_commit(s) == raft_end(old)", within: 2s, every: step, say: every node has committed the change}
            - isolate: {node: s, listener: control}
            - power_cut: "nodes() - {s}"
            - disk_heal: nodes()
            - start: "nodes() - {s}"
            - {wait: "any(n in nodes() - {s}: raft_leader(n) == n)", within: 20s, say: the others have a leader}
            - run: 1s
            - rejoin: {node: s, listener: control}
            - run: 2s
  - if: down(s)
    then:
      - disk: {node: s, fault: wipe}
      - start: s
  - {wait: serving(s), within: 20s, say: the third node is back}
  - run: 3s
