# NetworkPolicies for a release of the official chart that also admit natsctl's temporary Pod and its controller:
#
#   kubectl apply -n shop -f network-policy.yml
#
# The temporary Pod does not have the labels of the NATS Pods, so that Services send it no clients. If you also restrict egress, allow the
# same connections, and DNS, in that direction. Trial Pods need no network.
apiVersion: v1
kind: List
items:
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata: { name: nats }
  spec:
    podSelector: &nats { matchLabels: { app.kubernetes.io/name: nats } }
    ingress: &ingress
    - from:
      - podSelector: *nats
      - podSelector: &temporary { matchExpressions: [{ key: natsctl/temporary, operator: Exists }] }
      - podSelector: { matchLabels: { app.kubernetes.io/name: natsctl } }
    - from: [{ podSelector: {} }]   # SET: your clients; add rules for Prometheus, leaf nodes, gateways and websockets
      ports: [{ port: 4222 }]
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata: { name: natsctl-temporary }
  spec:
    podSelector: *temporary
    ingress: *ingress
