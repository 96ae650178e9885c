"""Controls the hosts that brokers and clients run on: the nemesis, containers, and connections into their network."""
