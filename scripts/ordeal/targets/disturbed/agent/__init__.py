"""The agent that injects faults into one container or host, and heals them when its lease expires.

The harness sends these sources to it, so they import only each other and the standard library of Python 3.9.
"""
