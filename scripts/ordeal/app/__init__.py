"""Puts a user's own consume-transform-produce program through a trial: `ordeal run --app` (docs/app.md)."""
