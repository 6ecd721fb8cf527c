name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      jobs: ${{ steps.list.outputs.jobs }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        shell: bash # With pipefail.
        run: .ci/run --jobs | jq -Rnr '"jobs=" + ([inputs] | tojson)' >>"$GITHUB_OUTPUT"

  nightly:
    name: ${{ matrix.job }}
    needs: list
    runs-on: ubuntu-24.04 # Has Docker, which the containers step needs.
    timeout-minutes: 130
    strategy:
      fail-fast: false
      matrix:
        job: ${{ fromJSON(needs.list.outputs.jobs) }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The upgrade test builds earlier commits.
          persist-credentials: false
      - uses: ./.github/actions/toolchains
      - uses: mamba-org/setup-micromamba@v3 # For the steps that install from conda-forge.
      - run: .ci/run --nightly "$JOB" --logs "$RUNNER_TEMP/logs"
        timeout-minutes: 120
        env:
          JOB: ${{ matrix.job }}
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: logs-${{ matrix.job }}-${{ github.run_attempt }}
          path: ${{ runner.temp }}/logs
          retention-days: 30

  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      # The libraries inside the bundles are development dependencies.
      - run: npm audit --package-lock-only --include=dev --include=optional
