# Pushes the image and the chart of a release when a maintainer publishes it. release.yml has built the image. See packaging/README.md.
name: Publish
on:
  release:
    types: [published]
permissions:
  contents: read
jobs:
  publish:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      attestations: write
      contents: read
      id-token: write
      packages: write
    env:
      GH_REPO: ${{ github.repository }}
      TAG: ${{ github.event.release.tag_name }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
        with: { persist-credentials: false }
      # The files of a draft can be replaced by hand.
      - name: Download the images, and verify where they were built
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release download "$TAG" --pattern '*-image-*.tar' --dir dist
          for archive in dist/*; do
            gh attestation verify "$archive" --repo "$GH_REPO" --source-ref "refs/tags/$TAG" \
              --signer-workflow "$GH_REPO/.github/workflows/release.yml"
          done
      - name: Push the image and the chart
        id: push
        env:
          REGISTRY: ${{ vars.REGISTRY }}
          TOKEN: ${{ secrets.REGISTRY_TOKEN || github.token }}
        run: |
          version=${TAG#v} image=${REGISTRY:?set the repository variable REGISTRY}/${GH_REPO,,}
          # Podman and the attestation both read Docker's credentials.
          docker login "${image%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          podman manifest create natsctl
          for archive in dist/*; do podman manifest add natsctl "oci-archive:$archive"; done
          podman manifest push --all --digestfile digest natsctl "docker://$image:$version"
          printf 'image=%s\ndigest=%s\n' "$image" "$(<digest)" >>"$GITHUB_OUTPUT"
          sed -i "s|repository: \"\"|repository: $image|" packaging/chart/values.yaml
          helm package packaging/chart --version "$version" --app-version "$version"
          helm registry login "${image%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          helm push "natsctl-$version.tgz" "oci://${image%/*}/charts"
      - uses: actions/attest@59d89421af93a897026c735860bf21b6eb4f7b26  # v4.1.0
        with:
          subject-name: ${{ steps.push.outputs.image }}
          subject-digest: ${{ steps.push.outputs.digest }}
          push-to-registry: true
          create-storage-record: false
