# The suites that are too slow for every change.
name: Long suites
on:
  schedule:
    - cron: '17 2 * * 0'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  suite:
    strategy:
      fail-fast: false
      matrix:
        suite: [faults, seeds, streams, matrix, scale, sweep]
        include:
          - suite: setups
            variables: PLATFORM=processes SEED=${{ github.run_number }}
            options: --privileged  # each setup has its own namespaces
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --init ${{ matrix.options }}
    timeout-minutes: 180
    steps:
      - name: Install Git and make
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git make
          git config --system --add safe.directory '*'
      - uses: actions/checkout@v4
      - run: make test-long SUITE=${{ matrix.suite }} ${{ matrix.variables }}
