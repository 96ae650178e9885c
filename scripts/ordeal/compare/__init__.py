"""Compares builds, settings, clients or applications by repeated trials."""
