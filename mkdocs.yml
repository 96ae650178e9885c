# `mkdocs serve` shows the manual, and `mkdocs build` writes it to build/site. scripts/tests/test_documents.py builds it too.
site_name: Ordeal
site_description: Fault injection for Kafka-protocol clusters
site_dir: build/site
use_directory_urls: false
strict: true

theme:
  name: readthedocs
  highlightjs: false
  navigation_depth: 2

extra_css:
  - site.css

exclude_docs: |
  /examples/app/*/target/
  /examples/app/go/service
  /examples/fixes/target/
  __pycache__/

markdown_extensions:
  - toc:
      permalink: true

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

nav:
  - index.md
  - changelog.md
  - Start:
      - start/install.md
      - start/tutorial.md
      - start/glossary.md
  - Guides:
      - guides/application.md
      - guides/recipes.md
      - guides/cluster.md
      - guides/your-broker.md
      - guides/client.md
      - guides/fault-plan.md
      - guides/power-and-disks.md
      - guides/thread-stalls.md
      - guides/compare.md
      - guides/leader-epochs.md
      - guides/simulation.md
      - guides/hunt.md
      - guides/campaigns.md
      - guides/history.md
      - guides/ci.md
      - guides/test-broker.md
      - guides/test-faults.md
      - guides/junit.md
  - Reference:
      - reference/commands.md
      - reference/faults.md
      - reference/plans.md
      - reference/situations.md
      - reference/guarantees.md
      - reference/allowances.md
      - reference/verdicts.md
      - reference/workloads.md
      - reference/targets.md
      - reference/application.md
      - reference/application-steps.md
      - reference/python.md
      - reference/injected-errors.md
      - reference/run-directory.md
  - Formats:
      - formats/plan.md
      - formats/scenario.md
      - formats/workload.md
      - formats/trial.md
      - formats/verdict.md
      - formats/sim.md
      - formats/operations.md
      - formats/history.md
      - formats/adapter.md
  - Broker:
      - broker/settings.md
      - broker/security.md
      - broker/groups.md
      - broker/share-groups.md
      - broker/reassignment.md
      - broker/differences.md
  - Evidence:
      - evidence/benchmarks.md
      - evidence/default-trials.md
      - evidence/hunts.md
      - evidence/brokers.md
      - evidence/client-libraries.md
      - evidence/client-bugs.md
      - evidence/correct-programs.md
      - evidence/known-bugs.md
      - evidence/findings.md
      - Draft reports:
          - examples/fixes/skipped-epoch.md
          - examples/fixes/remote-snapshot.md
          - examples/fixes/KAFKA-20734.md
      - evidence/kafka-bugs.md
      - evidence/ground-truth.md
      - evidence/simulation.md
  - Internals:
      - internals/architecture.md
      - internals/broker-design.md
      - internals/checker.md
      - internals/nemesis.md
      - internals/situations.md
      - internals/test-broker.md
      - internals/formats.md
      - internals/contributing.md
      - internals/testing.md
