"""Brings about the states in which the Kafka protocol can go wrong, and checks them (docs/reference/situations.md)."""
