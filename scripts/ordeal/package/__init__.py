"""Makes the wheel: what goes into it (home), and how the build backend is told (hook)."""
