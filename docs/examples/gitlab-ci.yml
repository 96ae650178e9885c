# Tests your application in GitLab CI, on an ordinary runner. The merge request shows a failure's cause in its test summary, and
# links to the report. Edit APP and OPTIONS, and set the variable ORDEAL_WHEEL to the wheel's URL.
ordeal:
  image: python:3.15-slim  # any image with Python 3.15 or later, glibc 2.28 or later, and your application's runtime
  variables:
    APP: ./service  # the command that starts one instance of your application
    OPTIONS: --promise at-least-once
  script:
    # Build your application here, or take it from an earlier job.
    - python3 -m venv /tmp/ordeal
    - /tmp/ordeal/bin/pip install -q "${ORDEAL_WHEEL:?set it to the URL of the wheel}"
    # Merge requests use a fixed seed, so that a failure points to the change. Each scheduled run uses a new seed.
    - if [ "$CI_PIPELINE_SOURCE" = schedule ]; then SEED=$CI_PIPELINE_IID; fi
    - /tmp/ordeal/bin/ordeal run --app "$APP" $OPTIONS --seed "${SEED:-1}" --out ordeal-run
  artifacts:
    when: always
    expire_in: 14 days
    expose_as: Ordeal report
    paths: [ordeal-run/]
    reports:
      junit: ordeal-run/junit.xml
