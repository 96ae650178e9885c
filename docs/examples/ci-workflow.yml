# Tests your application in GitHub Actions, without privileges. The verdict decides the job. A failure's cause is shown in the
# job's summary and in the pull request, and the report is uploaded. Copy this file to .github/workflows/ordeal.yml, edit APP
# and OPTIONS, and set the repository variable ORDEAL_WHEEL to the wheel's URL.
name: ordeal

on:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      seed:
        description: Seed of the trial
        default: "1"
      wheel:
        description: URL or path of Ordeal's wheel (default is the variable ORDEAL_WHEEL)

permissions:
  contents: read
  pull-requests: write

concurrency:
  group: ordeal-${{ github.ref }}
  cancel-in-progress: true

jobs:
  trial:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    env:
      ORDEAL_WHEEL: ${{ github.event.inputs.wheel || vars.ORDEAL_WHEEL }}
      APP: ./service  # the command that starts one instance of your application
      OPTIONS: --promise at-least-once
      # Pull requests use a fixed seed, so that a failure points to the change. Each nightly run uses a new seed.
      SEED: ${{ github.event.inputs.seed || (github.event_name == 'schedule' && github.run_number) || '1' }}
    steps:
      - uses: actions/checkout@v4

      # Build your application here.

      - name: Install Ordeal
        run: |  # This needs Python 3.15 or later.
          python3 -m venv "$RUNNER_TEMP/ordeal"
          "$RUNNER_TEMP/ordeal/bin/pip" install -q "${ORDEAL_WHEEL:?set it to the URL of the wheel}"
          # Only this command goes on the PATH, so that your application still gets its own Python.
          mkdir -p "$RUNNER_TEMP/ordeal/path"
          ln -s ../bin/ordeal "$RUNNER_TEMP/ordeal/path"
          echo "$RUNNER_TEMP/ordeal/path" >> "$GITHUB_PATH"

      - name: Trial
        run: ordeal run --app "$APP" $OPTIONS --seed "$SEED"

      - name: Summary on the job's page
        if: always()
        run: test ! -f runs/latest/summary.md || cat runs/latest/summary.md >> "$GITHUB_STEP_SUMMARY"

      - name: Report
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: ordeal-report
          path: |
            runs/latest/report.html
            runs/latest/junit.xml
            runs/latest/summary.md
            runs/latest/verdict.json
          if-no-files-found: ignore

      - name: Upload the run directory after a failure
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: ordeal-run
          path: runs/latest/
          retention-days: 14
          if-no-files-found: ignore

      - name: Comment in the pull request
        # A pull request from a fork has a read-only token, and a failed comment must not fail the job.
        if: always() && github.event.pull_request.head.repo.full_name == github.repository
        continue-on-error: true
        uses: actions/github-script@v7
        with:
          script: |
            const fs = require("fs");
            if (!fs.existsSync("runs/latest/summary.md")) return;
            const mark = "<!-- ordeal -->";
            const link = `${context.serverUrl}/${context.repo.owner}/${context.repo.repo}/actions/runs/${context.runId}`;
            const body = `${mark}\n${fs.readFileSync("runs/latest/summary.md", "utf8")}\n[Report](${link}#artifacts)`;
            const where = { ...context.repo, issue_number: context.issue.number };
            const comments = await github.paginate(github.rest.issues.listComments, where);
            const old = comments.find((comment) => comment.user?.type === "Bot" && comment.body.startsWith(mark));
            if (old) await github.rest.issues.updateComment({ ...context.repo, comment_id: old.id, body });
            else await github.rest.issues.createComment({ ...where, body });
