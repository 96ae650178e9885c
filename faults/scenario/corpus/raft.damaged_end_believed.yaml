# F13 (Alagappan et al., FAST 2018): a node is away, and only the two others know what is decided meanwhile. All stop, and a bit of the
# metadata log of one of the two flips. It must not come back as a node that has never heard of any of it: with the one that
# was away it would be a majority, which decides again what was committed.
name: raft.damaged_end_believed
title: a lagging node and a node with a corrupt metadata log start and form a majority
bug: raft.damaged_end_believed
cluster: {nodes: 3, set: {replica.lag.time.max.ms: 1000}}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 1s
  - let: {keeper: controller(), away: "(nodes() - {keeper})[0]", damaged: "(nodes() - {keeper})[1]"}
  - kill: away
  - {wait: "isr(t/0) == {keeper, damaged}", within: 20s, say: the others continue}
  - repeat:
      times: 6
      do:
        - alter: {topic: t, set: {retention.ms: 700000000}}
        - alter: {topic: t, set: {retention.ms: 800000000}}
  - {wait: "raft_commit(damaged) == raft_end(keeper)", within: 2s, say: both know of it}
  - kill: "{keeper, damaged}"
  - disk: {node: damaged, fault: flip, path: __cluster_metadata/0000, offset: 3000}
  - start: "{away, damaged}"
  - run: 3s
  - start: keeper
  - run: 2s
  # Whoever cannot go on with its disk gets the metadata from the others.
  - each:
      in: "{keeper, damaged}"
      as: one
      do:
        - if: down(one)
          then:
            - disk: {node: one, fault: wipe}
            - start: one
  - run: 3s
