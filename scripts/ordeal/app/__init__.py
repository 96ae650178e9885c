"""Tests a user's consume-transform-produce application under faults: `ordeal run --app` (docs/guides/application.md)."""
