"""The situations that one partition, group or transactional id can be led into. Each is a function of an Episode."""
