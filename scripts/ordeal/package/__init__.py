"""Builds the wheel and the image. `home` collects the contents, and `hook` adds them to the wheel."""
