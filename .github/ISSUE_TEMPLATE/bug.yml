name: Bug report
description: natsctl failed, raised a false alarm, or said something that was not true.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: >-
        If a run has stopped and you need your cluster back, start with `natsctl status` and `docs/how-to/troubleshoot.md`.
        Report vulnerabilities privately, as described in `SECURITY.md`.
  - type: textarea
    id: what
    attributes:
      label: What happened, and what did you expect?
      description: Say whether applications noticed anything, and whether data was lost.
    validations: { required: true }
  - type: textarea
    id: output
    attributes:
      label: The command and its complete output
      description: For the controller, paste its log and the output of `kubectl describe statefulset`.
      render: text
    validations: { required: true }
  - type: textarea
    id: version
    attributes:
      label: The output of `natsctl version`
      render: text
    validations: { required: true }
  - type: input
    id: servers
    attributes:
      label: nats-server versions
      placeholder: 2.14.11 to 2.15.4
    validations: { required: true }
  - type: dropdown
    id: platform
    attributes:
      label: How do the servers run?
      options: [systemd, Kubernetes, Kubernetes with the controller, Docker or Compose, Podman, Processes, Something else]
    validations: { required: true }
  - type: textarea
    id: files
    attributes:
      label: Plan, journal and server config
      description: >-
        Attach the plan, the output of `natsctl journal -v`, and `natsctl.log` from the run's directory, where the report is. They contain
        no passwords, but they do name your hosts, accounts and streams. Remove the secrets from a server config before you attach it.
