# F14 (KUDU-568): a broker passes a deletion on to the controller. The topic goes, the answer is lost, and the topic is created
# anew and written to. Then the controller dies, and the broker asks the next one what it has no answer to.
name: ctl.repeat_acts_again
title: a topic is deleted and recreated, and the deletion is retried at the next controller
bug: ctl.repeat_acts_again
cluster: {nodes: 3}
workload: {producers: 0, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  # In another epoch than the first, which is how a topic of the same name is told from this one.
  - let: {old: leader(t/0)}
  - kill: old
  - {wait: "not leader(t/0) in {0, old}"}
  - start: old
  - {wait: whole(), within: 30s}
  - let: {first: controller(), asked: "(nodes() - {controller()})[0]"}
  - drop: {api: delete_topics, reply: true, from: first, to: asked}
  - {delete: {topic: t, via: asked}, wait: false}
  - {wait: leader(t/0) == 0, say: the topic is gone}
  - create: {topic: t, partitions: 1, replication: 3}
  - {wait: whole(), within: 10s, say: it is there again}
  - send: {topic: t, count: 10}
  - kill: first
  - {wait: "not controller() in {0, first}", say: another controller is elected}
  - run: 1s
  - start: first
  - if: leader(t/0) == 0
    then:
      - create: {topic: t, partitions: 1, replication: 3}
  - {wait: whole(), within: 30s}
