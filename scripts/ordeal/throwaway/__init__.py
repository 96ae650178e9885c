"""Throwaway brokers for users' own tests: their processes, and the entry point that stands in for Apache Kafka's image."""
