name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    runs-on: ubuntu-latest
    container: golang:1.26-bookworm
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        target: [all-tests, all-examples, race, fresh-sweep, cross-models, cross-examples, fuzz, mutants, found, exhaustive, stories, benchmarks-run] # the parts of make nightly
    env:
      CI: "true"
    steps:
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: apt-get -qq update && apt-get -qq install -y --no-install-recommends qemu-user strace
      - if: ${{ matrix.target == 'all-tests' || matrix.target == 'race' }}
        run: .ci/tools nightly && apt-get -qq install -y --no-install-recommends nodejs npm
      - if: ${{ endsWith(matrix.target, '-examples') || matrix.target == 'benchmarks-run' }}
        run: .ci/tools nightly
      - run: make ${{ matrix.target }}
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.target }}
          path: artefacts
          if-no-files-found: ignore
