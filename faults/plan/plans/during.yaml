name: during
description: Runs the command of `--during` as the only fault. This is the default plan with that option.
min_faults: 1
steps:
  - {id: command, when: 3s, do: command.run, hold: 0s, required: true}
