"""Generates sequences of requests, and runs each with and without disturbances, which must change no response."""
