"""Faults of the brokers in Kubernetes pods, which a controller may replace at any time."""
