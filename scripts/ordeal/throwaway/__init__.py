"""Disposable brokers for users' tests: their processes, and an entry point compatible with Apache Kafka's image."""
