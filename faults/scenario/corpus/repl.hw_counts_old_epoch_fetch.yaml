# A10 (Kip320FirstTry.tla): a replica hears late that the lead has moved and come back. The tail that it holds is of an
# epoch that is over; its fetches, as far as they go, look like progress on what the leader wrote there since.
#
# The controller fences slowly, so that the replica keeps its place in the ISR while it is cut off. The producers give
# up on that tail, so that its values are not written again.
name: repl.hw_counts_old_epoch_fetch
title: an in-sync replica in an old epoch fetches past records that it lacks and becomes leader
bug: repl.hw_counts_old_epoch_fetch
cluster:
  nodes: 7
  set: {replica.lag.time.max.ms: 60000, broker.session.timeout.ms: 60000, ordeal.broker.suspicion.timeout.ms: 0}
workload:
  rate: 50
  linger_ms: 0
  delivery_timeout_ms: 1000
  idempotence: false
  max_in_flight: 100
  topics: [{name: t, partitions: 1, replication: 3}]
script:
  - run: 2s
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]", deaf: "replicas(t/0)[2]"}
  - {expect: leader(t/0) == first, say: the preferred replica leads}
  - cut: {from: first, to: second, listener: replication}
  - {wait: "end(deaf, t/0) > end(second, t/0) + 10", within: 5s, say: one follower has a tail that is not committed}
  - isolate: {node: deaf, listener: control}
  - cut: {from: first, to: deaf, listener: replication}
  - clients: off
  - {wait: unacked() == 0, within: 10s, say: the producers have abandoned the tail}
  - kill: first
  - heal: {from: first, to: second, listener: replication}
  - start: first
  - {wait: "leads(second, t/0)", say: the second one leads}
  - wait: "first in isr(t/0) and deaf in isr(t/0)"
    say: the first one has caught up and the isolated one is still in the ISR
  - elect: {partition: t/0}
  - {wait: "leads(first, t/0) and follows(second, t/0) == first", within: 5s, say: the first one leads again}
  - clients: on
  - wait: "end(first, t/0) > hw(first, t/0) + 3 and end(second, t/0) > hw(first, t/0) + 3"
    within: 5s
    say: the leader has new records
  - heal: {from: first, to: deaf, listener: replication}
  - run: 500ms
  - stop: first
  - stop: second
  - rejoin: {node: deaf, listener: control}
  - {wait: "leads(deaf, t/0)", say: the isolated replica leads}
  - run: 1s
  - heal_all: true
  - start: "{first, second}"
  - run: 2s
