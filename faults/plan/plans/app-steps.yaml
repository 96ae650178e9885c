name: app-steps
description: >-
  Takes an application through the failures of each request that it makes, one step at a time, and waits for every
  instance to recover. This is the default plan with --app where it applies.
app: {steps: [all]}
