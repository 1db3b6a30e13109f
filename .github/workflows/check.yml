# The checks that every change must pass. They run as parallel jobs. Tests for which a runner lacks the privileges are skipped.
name: Check
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: check-${{ github.ref }}
  cancel-in-progress: true
jobs:
  check:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: tests, run: .ci/repeat make test, servers: latest }
          - { name: system, run: .ci/repeat make test-system, servers: latest }
          - { name: slow, run: make test-long SUITE=slow, servers: latest }
          - { name: hosts, run: .ci/repeat make test-lab }
          - { name: containers, run: .ci/repeat make test-containers }
          - { name: asan, run: make sanitize SUITE=asan }
          - { name: tsan, run: make sanitize SUITE=tsan }
          - { name: lint, run: make lint }
    env:
      XDG_CACHE_HOME: /cache  # of the compiler, of clang-tidy, and of downloads
      CCACHE_MAXSIZE: 500M
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --privileged --init  # the tests make namespaces
    timeout-minutes: 90
    steps:
      - name: Install Git and make
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates curl git make
          git config --system --add safe.directory '*'
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae  # v5.0.5
        with:
          path: /cache
          key: ${{ matrix.name }}-${{ github.sha }}
          restore-keys: ${{ matrix.name }}-
      - uses: ./.github/actions/toolchain
      - if: matrix.servers == 'latest'
        run: tests/support/get-nats-servers && tests/support/get-nats-servers --latest
      - run: ${{ matrix.run }}
  # The runners have version 2 of the control groups, so these tests use kind, which is installed there.
  kubernetes:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae  # v5.0.5
        with:
          path: |
            ~/.cache/ccache
            ~/.cache/natsctl
          key: kubernetes-${{ github.sha }}
          restore-keys: kubernetes-
      - uses: ./.github/actions/toolchain
      - uses: azure/setup-helm@9bc31f4ebc9c6b171d7bfbaa5d006ae7abdb4310  # v5.0.1
      - run: kind create cluster
      - run: make test-kubernetes NATSCTL_TEST_CONTEXT=kind-kind
