"""Implements `./ordeal test`: finds the tests, groups them into jobs, runs those in one CTest queue and reports the results."""
