"""Follows a running trial."""
