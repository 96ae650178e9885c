# What `./ordeal run --workload txn` sets up; scripts/ordeal/workloads.py explains the keys.
needs: transactions
defaults: {rate: 400, consumers: 2, producers: 0, workers: 8}
fields: [group, workers, session_timeout_ms, assignor, crash_every_s, back_after_s, slow_every_s, slow_s, length_max, poll_max,
  poll_wait_ms, poll_share, abort_share, subscribe_share, reassign_every_s, transaction_timeout_ms]
audit: {audit_stable_s: 30}
finish_s: 60
not_covered: 'offsets and outputs of one pipeline joined: that is the eos workload'
