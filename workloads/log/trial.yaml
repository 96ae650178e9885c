# What `./ordeal run --workload log` sets up; scripts/ordeal/workloads.py explains the keys.
needs: records
not_covered: 'transactions and consumer groups: the log workload writes and reads assigned partitions'
