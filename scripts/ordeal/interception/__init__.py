"""Faults of single requests that depend on their contents. The message proxy holds a request while this package decides."""
