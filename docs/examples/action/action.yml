# Runs a trial as one step of a GitHub workflow. Copy this directory to .github/actions/ordeal, and add:
#
#   - uses: ./.github/actions/ordeal
#     with:
#       wheel: ${{ vars.ORDEAL_WHEEL }}
#       app: ./service
#       options: --promise at-least-once --seed 1
name: Ordeal
description: Installs Ordeal and runs a trial. The verdict is the result of the step. Requires Python 3.15 or later.

inputs:
  wheel:
    description: URL or path of Ordeal's wheel
    required: true
  app:
    description: The command that starts your application. The trial then runs without privileges; otherwise it uses sudo if it can.
    default: ""
  options:
    description: Options of `ordeal run`; quote arguments that contain spaces
    default: --seed 1
  folder:
    description: A new directory for the run, which is also the name of the artifact
    default: ordeal-run

outputs:
  exit-code:
    description: 0 pass, 1 violation, 2 unknown, 3 the harness failed, 64 bad usage
    value: ${{ steps.trial.outputs.exit-code }}

runs:
  using: composite
  steps:
    - name: Install
      shell: bash
      env:
        ORDEAL_WHEEL: ${{ inputs.wheel }}
      run: |
        python3 -m venv "$RUNNER_TEMP/ordeal"
        "$RUNNER_TEMP/ordeal/bin/pip" install -q "${ORDEAL_WHEEL:?the input wheel is required}"

    - name: Trial
      id: trial
      shell: bash
      env:
        ORDEAL_ACTION_APP: ${{ inputs.app }}
        ORDEAL_ACTION_OPTIONS: ${{ inputs.options }}
        ORDEAL_ACTION_FOLDER: ${{ inputs.folder }}
      run: |
        xargs -r printf '%s\0' <<< "$ORDEAL_ACTION_OPTIONS" > "$RUNNER_TEMP/ordeal-options"
        mapfile -d '' options < "$RUNNER_TEMP/ordeal-options"
        folder=$ORDEAL_ACTION_FOLDER cache=$RUNNER_TEMP/ordeal-cache
        root=()
        if [ -n "$ORDEAL_ACTION_APP" ]; then
          options+=(--app "$ORDEAL_ACTION_APP")
        elif ((EUID != 0)) && sudo -n true 2>/dev/null; then
          root=(sudo)  # for the faults of disks and packets, because Ubuntu runners do not allow user namespaces
        fi
        # An application under --app needs the job's environment. Even `sudo -E` replaces PATH and drops PYTHONPATH and
        # LD_LIBRARY_PATH, so the variables are passed through standard input and are restored after sudo.
        restore='mapfile -d "" variables; exec env -i -- "${variables[@]}" "$@"'
        code=0
        env -0 PATH="$PATH:/usr/sbin:/sbin" ORDEAL_CACHE="${ORDEAL_CACHE:-$cache}" |
          "${root[@]}" bash -c "$restore" bash "$RUNNER_TEMP/ordeal/bin/ordeal" run "${options[@]}" --out "$folder" || code=$?
        for made in "$folder" "$cache"; do
          if [ -d "$made" ]; then "${root[@]}" chown -R -- "$EUID" "$made"; fi
        done
        if [ -f "$folder/summary.md" ]; then cat "$folder/summary.md" >> "$GITHUB_STEP_SUMMARY"; fi
        echo "exit-code=$code" >> "$GITHUB_OUTPUT"
        exit "$code"

    - name: Report
      if: always()
      uses: actions/upload-artifact@v4
      with:
        name: ${{ inputs.folder }}
        path: ${{ inputs.folder }}
        if-no-files-found: ignore
