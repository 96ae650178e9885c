"""Searches real processes for defects, minimizes them and drafts their reports (docs/guides/hunt.md)."""
