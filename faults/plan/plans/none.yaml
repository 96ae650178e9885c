name: none
description: Injects no faults, so any violation occurs in normal operation.
steps: []
