# The suites that are too slow for every change, and a check for new nats-server releases.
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
        suite: [faults, seeds, streams, matrix, scale, sweep, controller, victims, canary]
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
          apt-get install -y --no-install-recommends ca-certificates curl git make
          git config --system --add safe.directory '*'
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
        with: { persist-credentials: false }
      - uses: ./.github/actions/toolchain
      - name: Download the latest patch of every series of nats-server, so that no suite skips one
        run: tests/support/get-nats-servers && tests/support/get-nats-servers --latest
      - run: make test-long SUITE=${{ matrix.suite }} ${{ matrix.variables }}
  catalog:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
        with: { persist-credentials: false }
      - run: .ci/check-catalog
