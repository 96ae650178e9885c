"""Runs an application in a trial: its instances, services and inputs, the warm-up, the drain and the collection of evidence."""
