"""Developer tooling: selects and runs the test suites, and generates the reference pages."""
