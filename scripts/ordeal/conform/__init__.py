"""Runs the same test cases against Apache Kafka and another broker, and compares the responses. See docs/broker/differences.md."""
