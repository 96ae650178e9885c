# What `./ordeal run --workload register` sets up; scripts/ordeal/workloads.py explains the keys.
needs: offsets
defaults: {rate: 200, consumers: 0, producers: 2, workers: 6}
fields: [group, workers, registers, commit_share, pause_ms, crash_every_s, back_after_s]
finish_s: 60
not_covered: 'members of groups, and what they read: the register workload commits offsets as nobody''s member'
