# A15b (KIP-966): the last member of the ISR loses power and with it records that were never synced, while another
# replica that has them all is down. The last member is back first.
name: isr.keep_unclean_last
title: the last in-sync replica loses power and returns before an eligible replica that has all records
bug: isr.keep_unclean_last
cluster:
  nodes: 5
  set: {log.flush.interval.messages: 9223372036854775807, min.insync.replicas: 2, replica.lag.time.max.ms: 30000}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  # How much of what was not synced a power cut leaves is drawn: several times, so that some of it was lost.
  - repeat:
      times: 4
      do:
        - let: {last: leader(t/0), eligible: "followers(t/0)[0]", third: "followers(t/0)[1]"}
        - stop: third
        - {wait: "isr(t/0) == {last, eligible}", say: two replicas are in sync}
        - run: 1s
        - stop: eligible
        - {wait: "isr(t/0) == {last}", say: one replica is in sync}
        - {expect: "elr(t/0) == {eligible}", say: the other one stays eligible}
        - power_cut: last
        - start: last
        - {wait: serving(last), within: 20s, say: the last member is back}
        - run: 500ms
        - start: third
        - {wait: serving(third), within: 20s, say: the third is back}
        - run: 1s
        - start: eligible
        - {wait: whole(), within: 30s, say: the cluster is healthy}
        - run: 1s
