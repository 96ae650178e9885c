"""Exposes the directory reports/ as `ordeal.reports`, because an installed package named `reports` could clash with a user's."""

from ordeal import paths

__path__ = [str(paths.ROOT / "reports")]
