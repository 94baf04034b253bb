# Runs both parts of `.ci/release` once a week. It publishes nothing.
name: Release check

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: release-check-${{ github.ref }}

jobs:
  # These suites share their builds, so they run in one job.
  behaviour:
    name: Behaviour
    uses: ./.github/workflows/debian.yml
    with:
      command: .ci/release behaviour

  list:
    name: List the suites of the part "builds"
    runs-on: ubuntu-26.04
    timeout-minutes: 10
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          . .ci/suites
          suites=$(jq --null-input --compact-output '$ARGS.positional' --args "${builds[@]}")
          echo "suites=$suites" >>"$GITHUB_OUTPUT"

  # Most suites of `.ci/release builds` build Bevy again. Together they could exceed a job's six hours and its disk, so
  # each suite has its own job.
  builds:
    name: Builds
    needs: list
    strategy:
      fail-fast: false
      # Leaves runners free for pull requests.
      max-parallel: 8
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    uses: ./.github/workflows/debian.yml
    with:
      command: .ci/${{ matrix.suite }}
