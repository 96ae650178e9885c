"""Combines the results of many runs: the shards of a soak test, and trends over time."""
