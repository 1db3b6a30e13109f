# .gitlab-ci.yml: checks a change to nats/values.yaml against the snapshot nats/cluster.json.
render:
  image: { name: alpine/helm:4, entrypoint: [""] }
  variables: { CHART_VERSION: 2.15.4 }
  rules: &rules
    - changes: [nats/**/*]
  script:
    - helm template nats nats --repo https://nats-io.github.io/k8s/helm/charts/ --version "$CHART_VERSION" -n shop -f nats/values.yaml >manifests.yaml
  artifacts: { paths: [manifests.yaml], access: none, expire_in: 1 hour }  # they may have Secrets

check:
  needs: [render]
  image:
    name: registry.example.com/natsctl:0.1.0  # built with `make image` and pushed to your registry
    entrypoint: [""]
  timeout: 10 minutes
  rules: *rules
  script:
    - natsctl check --manifests manifests.yaml --snapshot nats/cluster.json --junit check.xml
  artifacts:
    when: always
    reports: { junit: check.xml }
