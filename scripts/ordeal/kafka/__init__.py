"""The Kafka protocol in Python: message schemas, the codec, connections and an admin client."""
