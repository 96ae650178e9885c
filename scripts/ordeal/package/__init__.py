"""Makes the wheel: what goes into it (home), its licence texts (notices), and how the build backend is told (hook)."""
