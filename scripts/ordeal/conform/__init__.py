"""Runs the same test cases against Apache Kafka and another broker, and compares the responses (docs/broker/differences.md)."""
