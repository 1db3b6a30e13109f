# .gitlab-ci.yml: rehearses the configs in nats/conf and the upgrade in nats/plan.yaml whenever a file under nats/ changes.
rehearse:
  image:
    name: registry.example.com/natsctl:0.1.0  # built with `make image` and pushed to your registry
    entrypoint: [""]
  timeout: 10 minutes
  rules:
    - changes: [nats/**/*]
  script:
    - natsctl rehearse nats/plan.yaml --snapshot nats/cluster.json --config nats/conf --junit rehearsal.xml
  artifacts:
    when: always
    reports: { junit: rehearsal.xml }
