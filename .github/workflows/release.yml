# Builds and tests the files of a release. For a tag, it attests them and attaches them to a draft release. No file or image is
# public until a maintainer publishes that release, which starts publish.yml. See packaging/README.md.
name: Release
on:
  push:
    tags: ['v*']
  workflow_dispatch:
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --privileged --init  # the tests make namespaces
    timeout-minutes: 120
    env:
      MAINTAINER: ${{ vars.MAINTAINER }}
    steps:
      - name: Install Git and make
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git make
          git config --system --add safe.directory '*'
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
        with: { persist-credentials: false }
      - name: Check that the tag names the version
        if: github.ref_type == 'tag'
        run: grep -F "project(natsctl VERSION ${GITHUB_REF_NAME#v} " CMakeLists.txt
      - uses: ./.github/actions/toolchain
      - run: make dist image
      # The checks `image` and `systemd-unit` start a container engine and boot a host, which needs a whole machine.
      - run: >-
          make test-long SUITE=dist CHECKS='checksums empty-root debian-12 debian-13 names-and-certificates arm64 lintian
          deb-on-debian-12 deb-on-debian-13 rpm shells plain-build reproducible'
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f  # v7.0.0
        with: { name: dist, path: dist/, if-no-files-found: error }

  # A separate job, so that nothing in the build can sign or write to the repository.
  draft:
    if: github.ref_type == 'tag'
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      attestations: write
      contents: write
      id-token: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c  # v8.0.1
        with: { name: dist, path: dist }
      - uses: actions/attest@59d89421af93a897026c735860bf21b6eb4f7b26  # v4.1.0
        with: { subject-path: dist/* }
      - name: Create a draft release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release create "$GITHUB_REF_NAME" dist/* --draft --verify-tag --title "natsctl ${GITHUB_REF_NAME#v}" --generate-notes
