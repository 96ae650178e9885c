"""Selects and runs the project's own test suites."""
