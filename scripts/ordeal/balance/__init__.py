"""Plans and makes the moves of `ordeal balance`, through Kafka's protocol alone."""
