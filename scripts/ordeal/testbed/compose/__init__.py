"""Runs a copy of a user's Compose project that shares nothing with the original."""
