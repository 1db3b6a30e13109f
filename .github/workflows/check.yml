# The checks that every change must pass. Parts for which a runner lacks the privileges are listed as skipped.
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
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --privileged --init  # the tests make namespaces
    timeout-minutes: 90
    steps:
      - name: Install Git and make
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git make
          git config --system --add safe.directory '*'
      - uses: actions/checkout@v4
      - run: .ci/run
