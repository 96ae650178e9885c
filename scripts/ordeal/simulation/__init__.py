"""Drives the deterministic simulator: sweeps of seeds, replays and soaks."""
