"""Brokers for somebody's own tests: their processes (cluster), what they are asked (admin), and in Kafka's image's place (container)."""
