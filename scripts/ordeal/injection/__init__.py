"""The faults that the nemesis schedules and delegates to the harness."""
