"""Makes the folder reports/ the package `ordeal.reports`: installed, a package called `reports` would meet a user's own."""

from ordeal import paths

__path__ = [str(paths.ROOT / "reports")]
