# With acks=1, acknowledged writes lie above the high watermark while an in-sync follower does not fetch. They are late,
# not lost, so the final read must wait until the high watermark reaches the leader's log end offset.
name: found.stalled_high_watermark
title: a follower's connection goes half-open just before the final read
cluster: {nodes: 3}
workload: {acks: 1, idempotence: false, topics: [{name: t, partitions: 1, replication: 2}]}
script:
  - run: 500ms
  - let: {lead: leader(t/0), other: only(followers(t/0))}
  - {fault: net.half_open, from: lead, to: other}
  - run: 300ms
  - {expect: "other in isr(t/0) and hw(lead, t/0) < end(lead, t/0)", message: the follower holds the high watermark back}
