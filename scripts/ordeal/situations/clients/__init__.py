"""Clients that send single requests, so that an episode decides what is sent, when, and how often."""
