# Connections stay open. Distribute the new files first. To replace the certificate authority as well, use three runs: with
# a ca_file that contains the old and the new authority, with the new certificates, and with the new authority only.
# In the last run you accept the risk `certificate-change`: natsctl cannot see who still uses the old authority.
apiVersion: natsctl/v1
kind: Playbook
name: tls-rotate
summary: Reloads changed certificates without a restart.

release_change: none                                               # release.version must be the running one
order: [unhealthy-first, cluster-by-cluster, meta-leader-last, fewest-clients-first]

steps:
  - preflight
  - each-node:
      - reload-config: { force: yes }                              # the file is unchanged, but not the certificates
      - verify-certificate                                         # otherwise no other member is changed
      - wait: { gate: clients-accepted }
      - compare-interest                                           # messages reach the subscribers of every server
  - verify

gates:
  clients-accepted:                                                # routes, gateways, leaf nodes and clients accept the certificates
    all: [full-mesh, route-pools-complete, routes-stable, healthz-ok, gateways-connected, leafnodes-connected, no-new-auth-failures]
