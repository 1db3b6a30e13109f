# Builds and tests the files of a release. For a tag, it attaches them to a draft release, and publishes the image and the chart.
# See docs/building.md.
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
      - uses: actions/checkout@v4
      - name: Check that the tag names the version
        if: github.ref_type == 'tag'
        run: grep -F "project(natsctl VERSION ${GITHUB_REF_NAME#v} " CMakeLists.txt
      - run: make dist image
      # The checks `image` and `systemd-unit` start a container engine and boot a host, which needs a whole machine.
      - run: >-
          make test-long SUITE=dist CHECKS='checksums empty-root debian-12 debian-13 names-and-certificates arm64 lintian
          deb-on-debian-12 deb-on-debian-13 rpm shells plain-build reproducible'
      - uses: actions/upload-artifact@v4
        with: { name: dist, path: dist/, if-no-files-found: error }

  publish:
    if: github.ref_type == 'tag'
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with: { name: dist, path: dist }
      - name: Create a draft release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release create "$GITHUB_REF_NAME" dist/* --draft --verify-tag --title "natsctl ${GITHUB_REF_NAME#v}" --generate-notes

  publish-image-and-chart:
    if: github.ref_type == 'tag'
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with: { name: dist, path: dist }
      - name: Push both to the registry
        env:
          REGISTRY: ${{ vars.REGISTRY }}
          TOKEN: ${{ secrets.REGISTRY_TOKEN || github.token }}
        run: |
          version=${GITHUB_REF_NAME#v} image=${REGISTRY:?set the repository variable REGISTRY}/${GITHUB_REPOSITORY,,}
          podman login "${image%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          podman manifest create natsctl
          for archive in dist/*-image-*.tar; do podman manifest add natsctl "oci-archive:$archive"; done
          podman manifest push --all natsctl "docker://$image:$version"
          sed -i "s|repository: \"\"|repository: $image|" packaging/chart/values.yaml
          helm package packaging/chart --version "$version" --app-version "$version"
          helm registry login "${image%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          helm push "natsctl-$version.tgz" "oci://${image%/*}/charts"
