"""Plans and executes the reassignments of `ordeal balance`, using only the Kafka protocol."""
