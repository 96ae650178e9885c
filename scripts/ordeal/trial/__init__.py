"""Runs one trial on real processes, from its options to its verdict."""
