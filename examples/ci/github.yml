# .github/workflows/nats-upgrade.yml: rehearses the configs in nats/conf and the upgrade in nats/plan.yaml whenever a file under nats/ changes.
name: NATS upgrade
on:
  pull_request:
    paths: [nats/**]
jobs:
  rehearse:
    runs-on: ubuntu-latest
    container:
      image: registry.example.com/natsctl:0.1.0  # built with `make image` and pushed to your registry
      options: --user 1001                       # the owner of the runner's workspace
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
      - name: Rehearse the upgrade
        # Writes the result to the job summary ($GITHUB_STEP_SUMMARY).
        run: natsctl rehearse nats/plan.yaml --snapshot nats/cluster.json --config nats/conf --junit rehearsal.xml
      - uses: actions/upload-artifact@v4
        if: always()
        with: { name: rehearsal, path: rehearsal.xml }
