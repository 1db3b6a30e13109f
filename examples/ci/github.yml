# .github/workflows/nats-upgrade.yml: rehearses the upgrade of nats/plan.yaml whenever it changes.
name: NATS upgrade
on:
  pull_request:
    paths: [nats/**]
jobs:
  rehearse:
    runs-on: ubuntu-latest
    container:
      image: registry.example.com/natsctl:0.1.0  # the image of `make image`, in your registry
      options: --user 1001                       # the owner of the runner's workspace
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
      - name: Rehearse the upgrade
        # Writes its summary to the page of the job ($GITHUB_STEP_SUMMARY).
        run: natsctl rehearse nats/plan.yaml --snapshot nats/cluster.json --junit rehearsal.xml
      - uses: actions/upload-artifact@v4
        if: always()
        with: { name: rehearsal, path: rehearsal.xml }
