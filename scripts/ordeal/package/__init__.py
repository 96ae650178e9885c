"""Builds the wheel: its contents (home), its licence texts (notices) and the build backend's hook (hook)."""
