# .github/workflows/nats-values.yml: checks a change to nats/values.yaml against the snapshot nats/cluster.json.
name: NATS values
on:
  pull_request:
    paths: [nats/**]
jobs:
  check:
    runs-on: ubuntu-latest  # has Helm and Docker
    timeout-minutes: 10
    env:
      CHART_VERSION: 2.15.4
      NATSCTL_IMAGE: registry.example.com/natsctl:0.1.0  # built with `make image` and pushed to your registry
    steps:
      - uses: actions/checkout@v4
      - name: Check the manifests
        shell: bash
        run: |
          helm template nats nats --repo https://nats-io.github.io/k8s/helm/charts/ --version "$CHART_VERSION" -n shop -f nats/values.yaml |
            docker run --rm -i --user "$(id -u)" -v "$PWD:/work" "$NATSCTL_IMAGE" \
              check --manifests - --snapshot nats/cluster.json --junit check.xml --summary check.md
      - name: Show the result in the job summary
        if: always()
        run: cat check.md >>"$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v4
        if: always()
        with: { name: check, path: check.xml }
