"""Builds the C++ programs and finds Java."""
