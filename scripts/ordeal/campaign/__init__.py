"""Repeats runs for every command that does so, and combines their results. A command supplies the jobs and the rule for stopping."""
