name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    name: npm test (${{ matrix.os }})
    runs-on: ${{ matrix.os }}
    timeout-minutes: 40
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15] # The gate runs it on Linux.
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: npm test

  scenario:
    name: Package and executable (${{ matrix.os }})
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: node tests/programs.cjs compat scenario
      - run: npm run executable
      - run: node tests/programs.cjs compat scenario dist/pyralog${{ runner.os == 'Windows' && '.exe' || '' }}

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
        run: .ci/run --jobs gate | jq -Rnr '"jobs=" + ([inputs] | tojson)' >>"$GITHUB_OUTPUT"

  gate:
    name: Gate (${{ matrix.job }})
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 60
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
      - run: .ci/run --gate "$JOB" --logs "$RUNNER_TEMP/logs"
        env:
          JOB: ${{ matrix.job }}
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: logs-${{ matrix.job }}-${{ github.run_attempt }}
          path: ${{ runner.temp }}/logs
          retention-days: 30
