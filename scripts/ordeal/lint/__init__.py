"""Implements `./ordeal lint`: the selection of files (files) and the tools that check them (tools, tidy)."""
