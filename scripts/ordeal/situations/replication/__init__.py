"""The situations of replication: many partitions get random writes and elections while the links are impaired."""
