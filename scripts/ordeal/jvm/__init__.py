"""The fault thread.stall: its Java agent, its injector, and the stalls that a run has recorded."""
