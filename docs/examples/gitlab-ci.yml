# Runs a trial in GitLab CI. Set the variable ORDEAL_WHEEL to the wheel's URL. The runner needs `privileged = true`.
ordeal:
  image: debian:bookworm
  variables:
    TIME: 90s
  script:
    - |
      python3 -c 'import ensurepip' 2>/dev/null || { apt-get update -q && apt-get install -qy --no-install-recommends python3-venv ca-certificates; }
    - python3 -m venv /tmp/ordeal
    - /tmp/ordeal/bin/pip install -q "${ORDEAL_WHEEL:?set it to the URL of the wheel}"
    # Merge requests use a fixed seed, so that a failure points to the change. Each scheduled run uses a new seed.
    - if [ "$CI_PIPELINE_SOURCE" = schedule ]; then SEED=$CI_PIPELINE_IID; fi
    - /tmp/ordeal/bin/ordeal run --seed "${SEED:-1}" --time "$TIME" --out ordeal-run
  artifacts:
    when: always
    expire_in: 14 days
    paths: [ordeal-run/]
    reports:
      junit: ordeal-run/junit.xml
