# .gitlab-ci.yml: rehearses the upgrade of nats/plan.yaml whenever it changes.
rehearse:
  image:
    name: registry.example.com/natsctl:0.1.0  # the image of `make image`, in your registry
    entrypoint: [""]
  timeout: 10 minutes
  rules:
    - changes: [nats/**/*]
  script:
    - natsctl rehearse nats/plan.yaml --snapshot nats/cluster.json --junit rehearsal.xml
  artifacts:
    when: always
    reports: { junit: rehearsal.xml }
