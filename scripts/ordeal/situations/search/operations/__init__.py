"""The clients of generated cases. An operation takes its arguments from its own seed, so that any part of a case is a case."""
