"""Validates Ordeal itself against known bugs and against configurations whose outcome is known."""
