"""The tests of ordeal-nemesis on real namespaces, with small echo servers as nodes."""
