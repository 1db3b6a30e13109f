# Known incompatibilities between releases of nats-server. README.md in this directory describes how
# rules are evaluated; conditions.cc has the conditions for `when`.
#
# `from` and `to` are the releases of one direction: the upgrade (running release -> target release)
# or its rollback. In a mixed-mesh rule they are the two releases in either order; in a bad-release
# and a config-key rule `to` is the release itself. In texts, {from} and {to} are the two releases,
# and {matches} is the list of servers or assets that satisfy the conditions.

# Versions introduced by a release, valid until the next row: the version of the store's index.db,
# and the JetStream API level (/varz and /jsz: api.level). Source: nats-server server/filestore.go
# and server/jetstream_versioning.go of these tags.
milestones:
  - { since: 2.10.0, index: 1, api_level: 0 }
  - { since: 2.11.0, index: 2, api_level: 1 }
  - { since: 2.12.0, index: 3, api_level: 2 }
  - { since: 2.12.5, index: 3, api_level: 3 }
  - { since: 2.14.0, index: 4, api_level: 4 }
  - { since: 2.15.0, index: 4, api_level: 5 }

rules:
  # ---- mixed releases in one cluster

  - id: raft-delete-range
    kind: mixed-mesh
    from: "<2.14"
    to: ">=2.15"
    when: { jetstream: clustered, flag_not_off: js_raft_delete_range, replicated_mirror: some }
    severity: error
    message: >-
      2.15 writes delete ranges to Raft logs; servers before 2.14 panic on them, again at every
      start until they are upgraded; replicated mirrors create them: {matches}
    hint: >-
      upgrade every server to 2.14 first, then to the target release; or, on an upgrade, set
      feature_flags { js_raft_delete_range: false } in every config until no server is older than
      2.14, and accept conf-of-2.14, because servers before 2.14 do not start with that key
    source: nats-server PR 8045, PR 8520; seen with 2.10.27 and 2.15.1

  - id: raft-delete-range-possible
    kind: mixed-mesh
    from: "<2.14"
    to: ">=2.15"
    when: { jetstream: clustered, replicated_mirror: none, flag_not_off: js_raft_delete_range }
    severity: error
    acceptable: true
    message: >-
      2.15 writes delete ranges to Raft logs when a replicated stream mirrors a stream with gaps;
      servers before 2.14 panic on them; no such mirror exists now, but clients can create one
    hint: >-
      upgrade every server to 2.14 first, then to the target release; or accept this rule if no such
      mirror is created during the upgrade; or, on an upgrade, set feature_flags {
      js_raft_delete_range: false } in every config until no server is older than 2.14, and accept
      conf-of-2.14, because servers before 2.14 do not start with that key
    source: nats-server PR 8045, PR 8520; seen with 2.10.27 and 2.15.1

  - id: raft-delete-range-on
    kind: mixed-mesh
    from: "<2.14"
    to: ">=2.14 <2.15"
    when: { jetstream: clustered, flag_on: js_raft_delete_range }
    severity: error
    message: "js_raft_delete_range is enabled on {matches}: servers before 2.14 panic on the resulting Raft log entries"
    hint: remove the flag from feature_flags until no server is older than 2.14
    source: nats-server PR 8045

  - id: three-releases
    kind: mixed-mesh
    when: { releases: three }
    severity: error
    acceptable: true
    message: "more than two releases would run at the same time: {matches}"
    hint: first bring every server to one of the running releases, then to {to}
    source: invariant I15 of natsctl; its rules cover pairs of releases

  - id: routes-of-2.9
    kind: mixed-mesh
    from: "<2.10"
    to: ">=2.10"
    severity: note
    message: >-
      a 2.9 server has a single route to each other server; while it is in the cluster, later
      releases log "Not possible to have a dedicated route for account $SYS"
    hint: no action required; in monitoring, count remote servers, not routes
    source: seen with 2.9.10, 2.10.27 and 2.15.1

  # ---- upgrades

  - id: desired-state
    kind: upgrade
    from: "<2.14.7"
    to: ">=2.15"
    when: { jetstream: clustered }
    severity: warning
    message: >-
      2.15 moves and scales streams and consumers in a new way that servers before 2.14.7 do not
      support: such changes hang until every server is upgraded
    hint: do not scale or move streams and consumers during the upgrade, or upgrade to 2.14.7 first
    source: NATS documentation, upgrade to 2.15 (ADR-62)

  - id: discard-new
    kind: mixed-mesh
    from: "<2.12"
    to: ">=2.14"
    when: { jetstream: clustered, asset_uses: discard_new }
    severity: warning
    message: >-
      since 2.14 a replica stores the messages that a leader before 2.12 rejects because a stream with
      `discard: new` is full: the stream exceeds its limit, and its replicas can differ; streams
      that can become full: {matches}
    hint: >-
      make sure that no stream with `discard: new` is full during the upgrade, also none that is kept
      online; or upgrade to the last 2.12 release first
    source: nats-server PR 7608; seen with 2.10.27 and 2.15.1

  - id: discard-new-full
    kind: mixed-mesh
    from: "<2.12"
    to: ">=2.14"
    when: { jetstream: clustered, asset_uses: [near_max_msgs, near_max_bytes, discard_new_per_subject] }
    severity: error
    acceptable: true
    message: >-
      since 2.14 a replica stores the messages that a leader before 2.12 rejects because a stream with
      `discard: new` is full: the stream exceeds its limit or loses acknowledged messages, and its
      replicas can differ; streams at 90 % of a limit, or with one per subject: {matches}
    hint: raise their limits or stop their publishers during the upgrade, or upgrade to the last 2.12 release first
    source: nats-server PR 7608; seen with 2.10.27 and 2.15.1

  - id: discard-new-bytes
    kind: mixed-mesh
    from: "<2.10.5"
    to: ">=2.10.5"
    when: { jetstream: clustered, asset_uses: near_max_bytes }
    severity: error
    acceptable: true
    message: >-
      {from} and {to} disagree on when a stream with `discard: new` has reached max_bytes, so its
      replicas diverge; streams at 90 % of it: {matches}
    hint: raise their max_bytes or stop their publishers during the upgrade
    source: nats-server server/filestore.go, storeRawMsg, of 2.10.4 and 2.10.5; seen with 2.9.10 and 2.10.27

  - id: expected-sequence
    kind: mixed-mesh
    from: "<2.12"
    to: ">=2.14"
    when: { jetstream: clustered }
    severity: error
    acceptable: true
    message: >-
      since 2.14 a replica stores the messages that a leader before 2.12 rejects because of their header
      Nats-Expected-Last-Sequence, so that replicas differ; monitoring does not show whether clients use it
    hint: >-
      upgrade every server to the last 2.12 release first; or accept this rule if no publisher uses that header
      during the upgrade
    source: nats-server server/stream.go, processJetStreamMsg; seen with 2.10.27 and 2.15.1

  - id: duplicate-messages
    kind: mixed-mesh
    from: "<2.10.14"
    to: ">=2.10.14"
    when: { jetstream: clustered, asset_uses: publishers }
    severity: error
    acceptable: true
    message: >-
      since 2.10.14 a replica stores the messages that an older leader rejects as duplicates (Nats-Msg-Id), so
      that replicas differ permanently; monitoring does not show whether clients use that header; streams
      with messages of the last hour: {matches}
    hint: >-
      stop publishers that repeat messages with that header during the upgrade, and accept this rule;
      policy.jetstream.verify_content compares the replicas afterwards
    source: nats-server server/stream.go, processJetStreamMsg, of 2.10.12 and 2.10.14; seen with 2.9.10 and 2.10.27

  - id: acknowledged-messages
    kind: mixed-mesh
    from: "<2.11"
    to: ">=2.11"
    when: { jetstream: clustered, asset_uses: retention }
    severity: warning
    message: >-
      since 2.11 a replica of a work queue or interest stream keeps the acknowledged messages while its leader
      is older, so natsctl makes the first upgraded server the leader: {matches}
    hint: in accounts without a user for natsctl the run pauses instead, and prints the commands
    source: nats-server server/stream.go, ackMsg, of 2.10.29 and 2.11.0; seen with 2.10.27 and 2.15.1

  - id: memory-stream-catch-up
    kind: mixed-mesh
    from: "<2.10"
    to: ">=2.10"
    when: { jetstream: clustered, asset_uses: max_msgs_in_memory }
    severity: warning
    message: >-
      an upgraded replica of a memory stream that has reached max_msgs may never catch up with a 2.9 leader
      ("last sequence mismatch"), and the run pauses: {matches}
    hint: if it does, scale the stream to one replica and back (nats stream edit --replicas), and resume the run
    source: seen with 2.9.10 and 2.10.27

  - id: strict-api
    kind: upgrade
    from: "<2.12"
    to: ">=2.12"
    when: { jetstream: on }
    severity: warning
    message: since 2.12 the JetStream API rejects requests with unknown fields (400, code 10025), which {from} accepts
    hint: "upgrade client libraries first, or set jetstream { strict: false } in the configs after the upgrade"
    source: nats-server PR 5858; seen with 2.10.27 and 2.15.1

  - id: thousand-consumers
    kind: upgrade
    from: "<2.15"
    to: ">=2.15"
    when: { consumers_over: 1000 }
    severity: warning
    message: >-
      2.15 limits a stream to 1000 consumers by default: existing consumers are kept, new ones are
      rejected (code 10026): {matches}
    hint: >-
      set max_consumers of the stream or the account, or jetstream { limits { default_max_consumers
      } } in the configs after the upgrade
    source: NATS documentation, upgrade to 2.15; seen with 2.15.1

  - id: consumer-replicas
    kind: upgrade
    from: "<2.9.12"
    to: ">=2.9.12"
    when: { asset_uses: num_replicas }
    severity: warning
    message: >-
      {to} rejects new consumers whose replica count differs from that of their interest or work
      queue stream (code 10134): {matches} are kept, but applications that create their consumers again,
      as most do at startup, are rejected
    hint: >-
      set num_replicas to 0 in the application, which means the replica count of the stream; {from}
      and {to} then update the consumer in place and keep its acknowledgment state
    source: nats-server issue 3858; seen with 2.9.10 and 2.10.27

  - id: lame-duck-takes-streams
    kind: upgrade
    from: "<2.9.22"
    when: { jetstream: clustered }
    severity: note
    message: a server running {from} may still be assigned new streams and leaders while it drains
    hint: do not create streams during the upgrade
    source: nats-server PR 4002, release 2.9.22; seen with 2.9.10

  - id: lame-duck-counts-twice
    kind: upgrade
    from: "<2.11.11 or >=2.12 <2.12.2"
    when: { conf: [accounts.*.limits, operator, resolver] }
    severity: note
    message: >-
      while it drains, {from} counts a client twice against the connection limit of its account: at
      the limit, other servers reject clients
    hint: if the account is close to its limit, raise the limit during the upgrade
    source: nats-server PR 7527

  - id: gateway-queue-interest
    kind: upgrade
    from: "<2.10.28"
    when: { conf: gateway }
    severity: warning
    message: "{from} may lose queue interest across gateways when a server restarts ({matches})"
    hint: check queue subscribers in the other clusters after each server; fixed in 2.10.28 and 2.11
    source: nats-server release 2.10.28

  - id: exit-code-of-sigterm
    kind: upgrade
    from: "<2.11"
    to: ">=2.11"
    severity: note
    message: >-
      after SIGTERM {from} exits with code 1, {to} with code 0: Restart=on-failure no longer
      restarts the server
    hint: check the supervisors of your servers, and alerts on their exit code
    source: nats-server release 2.11.0; seen with 2.9.10, 2.10.27 and 2.15.1

  - id: packaged-unit-without-lame-duck
    kind: upgrade
    from: "<2.11.2"
    when: { unit: systemd }
    severity: note
    message: the systemd unit packaged with {from} stops the server immediately, without lame duck mode
    hint: use the unit of 2.11.2 or later (ExecStop with SIGUSR2, TimeoutStopSec=150)
    source: nats-server util/nats-server.service

  - id: healthz-in-lame-duck
    kind: upgrade
    from: "<2.10"
    to: ">=2.10"
    severity: note
    message: in lame duck mode /healthz of {from} returns 503 with plain text, of {to} 500 with JSON
    hint: configure probes and load balancers to treat every 5xx as unhealthy
    source: seen with 2.9.10, 2.10.27 and 2.15.1

  - id: healthz-js-server-only
    kind: upgrade
    from: "<2.11"
    to: ">=2.11"
    when: { jetstream: clustered }
    severity: note
    message: >-
      /healthz?js-server-only=true of {to} returns ok as soon as the server has started, of {from}
      only when it is in contact with the meta leader
    hint: use /healthz without parameters where a rolling restart waits for it
    source: seen with 2.10.27 and 2.15.1

  - id: names-with-blanks
    kind: bad-release
    to: ">=2.11"
    when: { names: with-blanks }
    severity: error
    message: "{to} does not start if server_name or cluster.name contains a space: {matches}"
    hint: >-
      stay on a release before 2.11, or change the name first: without JetStream, rename a server in
      a separate restart, a cluster on all servers at once; with JetStream, a renamed server is a
      new, empty peer, so add servers with valid names, move the streams to them, and remove the old
      servers
    source: nats-server release 2.11.0; seen with 2.15.1

  - id: insecure-cipher-suites
    kind: upgrade
    from: "<2.12"
    to: ">=2.12"
    when: { conf: [tls.cipher_suites, cluster.tls.cipher_suites, leafnodes.tls.cipher_suites, gateway.tls.cipher_suites, websocket.tls.cipher_suites] }
    severity: note
    message: "{to} rejects insecure cipher suites in tls.cipher_suites ({matches})"
    hint: remove them, or set allow_insecure_cipher_suites once every server runs 2.12
    source: nats-server PR 7144; seen with 2.15.1

  # ---- defective releases, and releases that lack a relevant fix

  - id: bad-2.10.19
    kind: bad-release
    to: "=2.10.19"
    when: { jetstream: on }
    severity: error
    acceptable: true
    message: 2.10.19 may handle compare-and-set updates of key-value buckets with one replica incorrectly
    hint: use 2.10.20 or later
    source: nats-server release 2.10.20

  - id: bad-2.10.25
    kind: bad-release
    to: "=2.10.25"
    when: { jetstream: on }
    severity: error
    acceptable: true
    message: 2.10.25 handles messages of interest streams incorrectly
    hint: use 2.10.26 or later
    source: nats-server issue 6419

  - id: bad-2.9.7
    kind: bad-release
    to: "=2.9.7"
    when: { jetstream: on }
    severity: error
    acceptable: true
    message: 2.9.7 is known to break JetStream clients
    hint: use a later release
    source: nats.go issue 1137

  - id: bad-2.9.12
    kind: bad-release
    to: "=2.9.12"
    severity: error
    acceptable: true
    message: 2.9.12 has regressions; its release notes recommend skipping it
    hint: use 2.9.14 or later
    source: nats-server release 2.9.12

  - id: prerelease
    kind: bad-release
    when: { suffix: prerelease }
    severity: warning
    message: "{to} is a prerelease"
    hint: use a final release for production clusters
    source: semver.org, section 9

  - id: pool-sizes
    kind: bad-release
    to: ">=2.10 <=2.11.1"
    when: { pool_size: differs }
    severity: error
    message: "{to} rejects routes from servers with a different cluster.pool_size: {matches}"
    hint: set the same pool_size in every config, or use 2.11.2 or later, which uses the larger value
    source: nats-server server/route.go of 2.10 and 2.11.2

  - id: healthz-cancels-catchup
    kind: bad-release
    to: "<2.10.24"
    when: { jetstream: clustered }
    severity: warning
    message: before 2.10.24 a request to /healthz may cancel the catch-up of a stream, and it returns ok too early
    hint: use 2.10.24 or later; until then, increase policy.gates.stable_for
    source: nats-server PR 6247

  - id: healthz-recreates-assets
    kind: bad-release
    to: ">=2.9.17 <2.10.25"
    when: { jetstream: clustered }
    severity: note
    message: /healthz of {to} may recreate streams and consumers that it considers missing
    hint: use 2.10.25 or later
    source: nats-server PR 4116, removed by PR 6362

  - id: healthz-resets-raft
    kind: bad-release
    to: ">=2.10.25 <2.11.5"
    when: { jetstream: clustered }
    severity: note
    message: /healthz of {to} may reset Raft groups that it considers stuck
    hint: use 2.11.5 or later
    source: nats-server PR 7001

  - id: removed-peers-come-back
    kind: bad-release
    to: "<2.11.12 or >=2.12 <2.12.3"
    when: { jetstream: clustered }
    severity: note
    message: "{to} confirms the removal of a peer without a quorum, and a new leader may restore removed peers"
    hint: do not remove peers while a server is down; use 2.11.12, 2.12.3 or later
    source: nats-server PR 7581, PR 7602

  - id: removed-peer-stays-out
    kind: bad-release
    to: "<2.10.28 or >=2.11 <2.11.2"
    when: { jetstream: clustered }
    severity: note
    message: >-
      a server running {to} that was removed from the meta group and returns is not added again, but
      reports that it is healthy
    hint: compare the size of the meta group with the number of servers; use 2.10.28, 2.11.2 or later
    source: nats-server PR 6815

  - id: mute-after-start
    kind: bad-release
    to: ">=2.10.23 <2.11"
    when: { jetstream: clustered }
    severity: note
    message: >-
      after a start, a server running {to} may not respond to its JetStream peers, which consider it
      offline until it is restarted
    hint: >-
      natsctl restarts it; in a manual upgrade, restart the server that has no contact with the
      leader of the meta group
    source: nats-server sendq.go, internalLoop; seen with 2.10.27 on a busy host

  - id: stream-peers-come-back
    kind: bad-release
    to: ">=2.10 <2.12.10 or >=2.14 <2.14.2"
    when: { jetstream: clustered }
    severity: note
    message: "{to} may restore a peer of a stream after the stream was moved off it"
    hint: compare the peers of each stream before and after the upgrade; use 2.12.10, 2.14.2 or later
    source: nats-server PR 8258

  - id: route-missing-after-reconnect
    kind: bad-release
    to: ">=2.10 <2.12.15 or >=2.14 <2.14.5"
    severity: note
    message: a route of {to} may remain missing after a reconnect
    hint: the gates check the routes between all servers; restart the server that lacks one
    source: nats-server PR 8454

  # ---- downgrades

  - id: store-before-tombstones
    kind: downgrade
    from: ">=2.10"
    to: "<2.9.22"
    when: { jetstream: on }
    severity: error
    message: >-
      {to} cannot read the store that {from} writes: servers do not become healthy, streams lose
      their leaders, acknowledged messages reappear
    hint: 2.9.22 is the oldest release that reads it; downgrade to 2.9.22 or later
    source: nats-server release 2.10.0, downgrade note; seen from 2.10.27 to 2.9.10

  - id: settings-of-2.10
    kind: downgrade
    to: "<2.10"
    when: { asset_uses: [subject_transform, subject_transforms, filter_subjects, compression, first_seq, consumer_limits] }
    severity: error
    message: "{to} silently drops settings introduced in 2.10 and reports that it is healthy: {matches}"
    hint: remove these settings from the streams and consumers first, or use 2.10 or later
    source: seen from 2.15.1 to 2.9.10

  - id: settings-vanish
    kind: downgrade
    to: "<2.11.9"
    when: { api_level: too-new }
    severity: error
    message: >-
      {to} drops settings of streams and consumers that require a later API level, and reports that
      it is healthy: {matches}
    hint: remove these settings first, or use a release with that API level
    source: ADR-44; seen from 2.15.1 to 2.10.27

  - id: assets-offline
    kind: downgrade
    to: ">=2.11.9"
    when: { api_level: too-new }
    severity: error
    acceptable: true
    message: "{to} takes streams and consumers offline that require a later API level: {matches}"
    hint: remove these settings first, or use a release with that API level
    source: ADR-44

  - id: store-index
    kind: downgrade
    to: ">=2.9.22"
    when: { jetstream: on, store_index: newer }
    severity: warning
    message: >-
      {to} does not read the store index of {from}: at its first start it reads all messages again
      and logs "Stream state magic and version mismatch"
    hint: increase policy.gates.timeout in proportion to the size of the store
    source: nats-server server/filestore.go; seen from 2.15.1 to 2.10.27

  - id: desired-state-back
    kind: downgrade
    from: ">=2.15"
    to: "<2.14.7"
    when: { jetstream: clustered }
    severity: warning
    message: "{to} does not complete moves and scaling of streams and consumers that {from} started"
    hint: wait until they are complete; use 2.14.7 or later
    source: NATS documentation, upgrade to 2.15 (ADR-62)

  - id: vendor-policy
    kind: downgrade
    when: { minor: differs }
    severity: warning
    message: >-
      from {from} to {to} is a downgrade to another minor version; the vendor supports only the
      current and the previous patch version
    hint: rehearse it with a copy of your configs and data
    source: NATS documentation, upgrading a cluster

  # ---- config keys

  - id: conf-of-2.10
    kind: config-key
    to: "<2.10"
    when: { conf: [cluster.compression, cluster.pool_size, cluster.accounts, leafnodes.compression, leafnodes.remotes.compression, leafnodes.handshake_first, authorization.auth_callout, accounts.auth_callout, logfile_max_num, log_max_num, jetstream.sync_interval] }
    severity: error
    acceptable: true
    message: "{to} does not start with config keys introduced in 2.10: {matches}"
    hint: upgrade first and add the key afterwards; remove it before a downgrade
    source: nats-server release 2.10.0

  - id: conf-of-2.10-patches
    kind: config-key
    to: "<2.10.4"
    when: { conf: [prof_block_rate, tls.handshake_first, mqtt.reject_qos2_publish, mqtt.downgrade_qos2_subscribe] }
    severity: error
    acceptable: true
    message: "{to} does not start with config keys introduced in 2.10.2 and 2.10.4: {matches}"
    hint: upgrade first and add the key afterwards; remove it before a downgrade
    source: nats-server PR 4587, PR 4642, PR 4705

  - id: conf-of-2.10.26
    kind: config-key
    to: "<2.10.26"
    when: { conf: [no_fast_producer_stall, max_closed_clients, leafnodes.remotes.first_info_timeout] }
    severity: error
    acceptable: true
    message: "{to} does not start with config keys introduced in 2.10.26: {matches}"
    hint: upgrade first and add the key afterwards; remove it before a downgrade
    source: nats-server PR 6500, PR 6497, PR 5424

  - id: conf-of-2.11
    kind: config-key
    to: "<2.11"
    when: { conf: [jetstream.strict, jetstream.max_buffered_msgs, jetstream.max_buffered_size, accounts.*.jetstream.cluster_traffic] }
    severity: error
    acceptable: true
    message: "{to} does not start with config keys introduced in 2.11: {matches}"
    hint: upgrade first and add the key afterwards; remove it before a downgrade
    source: nats-server PR 5858, PR 5796, PR 5466

  - id: conf-of-2.11.2
    kind: config-key
    to: "<2.11.2"
    when: { conf: [default_sentinel, trace_headers] }
    severity: error
    acceptable: true
    message: "{to} does not start with config keys introduced in 2.11.2: {matches}"
    hint: upgrade first and add the key afterwards; remove it before a downgrade
    source: nats-server PR 6577, PR 6638

  - id: conf-of-2.11.11
    kind: config-key
    to: "<2.11.11 or >=2.12 <2.12.2"
    when: { conf: [write_timeout, cluster.write_timeout, gateway.write_timeout, leafnodes.write_timeout, jetstream.meta_compact, jetstream.meta_compact_size] }
    severity: error
    acceptable: true
    message: "{to} does not start with config keys introduced in 2.11.11 and 2.12.2: {matches}"
    hint: upgrade first and add the key afterwards; remove it before a downgrade
    source: nats-server PR 7484, PR 7521

  - id: conf-of-2.12
    kind: config-key
    to: "<2.12"
    when: { conf: [server_metadata, proxies, tls.allow_insecure_cipher_suites, cluster.connect_backoff, gateway.connect_backoff, leafnodes.isolate_leafnode_interest, leafnodes.remotes.disabled] }
    severity: error
    acceptable: true
    message: "{to} does not start with config keys introduced in 2.12: {matches}"
    hint: upgrade first and add the key afterwards; remove it before a downgrade
    source: nats-server PR 6935, PR 7153, PR 7144, PR 7238

  - id: conf-of-2.12-patches
    kind: config-key
    to: "<2.12.2"
    when: { conf: [proxy_protocol, cluster.write_deadline, gateway.write_deadline, leafnodes.write_deadline, leafnodes.remotes.proxy] }
    severity: error
    acceptable: true
    message: "{to} does not start with config keys introduced in 2.12.1 and 2.12.2: {matches}"
    hint: upgrade first and add the key afterwards; remove it before a downgrade
    source: nats-server PR 7405, PR 7242, PR 7456

  - id: conf-of-2.14
    kind: config-key
    to: "<2.14"
    when: { conf: [feature_flags, jetstream.info_queue_limit, leafnodes.remotes.ignore_discovered_servers] }
    severity: error
    acceptable: true
    message: "{to} does not start with config keys introduced in 2.14: {matches}"
    hint: >-
      upgrade first and add the key afterwards; if the upgrade itself requires a feature flag,
      accept this rule instead; remove the key before a downgrade
    source: nats-server PR 7866, PR 7898, PR 8067; seen with 2.9.10 and 2.10.27

  - id: conf-of-2.15
    kind: config-key
    to: "<2.15"
    when: { conf: jetstream.limits.default_max_consumers }
    severity: error
    acceptable: true
    message: "{to} does not start with config keys introduced in 2.15: {matches}"
    hint: upgrade first and add the key afterwards; remove it before a downgrade
    source: NATS documentation, upgrade to 2.15; seen with 2.10.27

  - id: conf-refused
    kind: config-key
    when: { conf_test: refused }
    severity: error
    acceptable: true
    message: "{to} rejects the config: {matches}"
    hint: correct the config so that both releases accept it
    source: nats-server -t of that release
