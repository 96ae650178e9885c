"""The evidence of a trial of an application: its inputs, outputs, offsets and transactions, and how they are stored."""
