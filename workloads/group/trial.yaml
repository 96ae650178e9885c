# What `./ordeal run --workload group` sets up; scripts/ordeal/workloads.py explains the keys.
needs: groups
defaults: {rate: 1000, consumers: 0, producers: 2, workers: 5}
fields: [group, workers, session_timeout_ms, assignor, crash_every_s, back_after_s, slow_every_s, slow_s, static_share, poll_max,
  commit_share, fetch_share, leave_every_s]
finish_s: 60
not_covered: 'transactions: the group workload commits outside of them'
