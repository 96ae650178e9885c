# What `./ordeal run --workload eos` sets up; scripts/ordeal/workloads.py explains the keys.
needs: transactions
defaults: {rate: 600, consumers: 2, producers: 2, workers: 4}
fields: [group, workers, session_timeout_ms, assignor, static_members, crash_every_s, back_after_s, slow_every_s, slow_s,
  order, declared, source, sink, batch_max, transaction_timeout_ms, drain_s]
more_topics: [-out]
audit: {audit_stable_s: 30}
finish_s: 160
not_covered: 'transactions over several topics and partitions at will: the eos workload writes one sink topic'
