# The catalog of nats-server's releases, and of their known incompatibilities. README.md in this
# directory describes how they are evaluated, and conditions.cc has the conditions for `when`.
# pattern.h explains the patterns of `conf`, `stream` and `consumer`.
#
# Each entry is one kind of finding (findings/finding.h), with the rules that raise it. A rule may
# have its own remedy.
#
# `from` and `to` are the releases of one direction: the upgrade (running release -> target release)
# or its rollback. In a mixed-mesh rule they are the two releases in either order. In a bad-release,
# start, new-release and config-key rule, `to` is the release itself. rule.h has all kinds. In `what` and
# `remedy`, {from} and {to} are the two releases, and {matches} is the list of servers or assets that satisfy the conditions.
# In the remedy of a mixed-mesh rule, {path} is the path that avoids it (release_path.h).

# natsctl refuses a catalog whose format is newer than its own. README.md says which changes need a new number.
format: 1

# The date of the last review. Later releases, bugs and advisories are not covered.
reviewed: 2027-01-09

# `last` is the last patch release that was reviewed, and `untagged` has the patch numbers that were left out. There is no 2.13.
# A series gets fixes until 30 days after the next one appears.
# Source: nats-server's tags and RELEASES.md; NATS documentation, upgrade to 2.15.
series:
  - { last: 2.9.25, support: ended, untagged: [13] }
  - { last: 2.10.29, support: ended, untagged: [13, 15] }
  - { last: 2.11.17, support: ended, untagged: [13] }
  - { last: 2.12.15, support: ended, untagged: [13] }
  - { last: 2.14.11, support: ended }
  - { last: 2.15.4, support: current }

# The releases that have each behavior on which natsctl's own work depends. The code asks for them by name (behavior.h).
# Files, functions, commits and PR numbers are those of nats-server.
behaviors:
  # ---- Clients and configs

  # $SYS.REQ.SERVER.ID.KICK disconnects a single client. Source: server/events.go, kickClient.
  kick-request: ">=2.10"
  # Anonymous clients are rejected if the global account has users. Older servers admit them if the system account is the only
  # account in the config. Source: server/server.go, authBlockDefined; CVE-2023-47090.
  closes-global-account: ">=2.10.2"
  # JetStream API requests with unknown fields are logged. Source: server/jetstream_api.go, unmarshalRequest.
  logs-invalid-requests: ">=2.11"
  # They are also rejected by default. Source: PR 7049.
  strict-requests: ">=2.12"
  # $JS.API.META.RESCUE lowers the quorum of the meta group. Source: commit 6b81579b2; seen with 2.15.1.
  meta-rescue: ">=2.15"
  # `-t --test_reload FILE` says whether a reload can apply that file. Source: commit 91180886c; seen with 2.15.4.
  tests-reloads: ">=2.15.3"
  # A server does not start with an expired operator JWT. Older ones ignore the expiry. Source: commit 01f9d1372; seen with 2.15.4.
  rejects-expired-operator: ">=2.15.4"
  # The feature flag js_ack_fc_v2 is on by default. This serves until the target itself can be asked. Source: commit 6634999b0.
  acks-name-domain: ">=2.16"

  # ---- Routes

  # A server dials a configured route again even if it first connected to that peer under a discovered address. From 2.10 until
  # then, it gives up at the next disconnect.
  # Source: server/route.go, routeStillValid; PR 8454, PR 8527; seen with 2.10.27, 2.12.15 and 2.14.5.
  redials-discovered-route: ">=2.14.6"

  # ---- Shutdown

  # JetStream stops as soon as lame duck mode begins, and /jsz says "disabled". Other releases serve their streams until they exit.
  # Source: commit 9cf1ba64d; seen with 2.15.1 and 2.15.4.
  lame-duck-stops-jetstream: "<2.14.10 or >=2.15 <2.15.3"
  # A shutdown takes 10 ms longer for each consumer. Source: commit 061fcf83f; seen with 2.15.1.
  slow-shutdown: ">=2.15 <2.15.4"

  # ---- Elections

  # A Raft vote has the current term. Older servers send the previous one. Source: server/raft.go, processVoteRequest.
  votes-with-term: ">=2.10.10"
  # A candidate ignores votes of another term, and so those of servers without votes-with-term. Source: server/raft.go, runAsCandidate.
  ignores-old-votes: ">=2.10.12"
  # A step-down request can name the next leader. Source: server/jetstream_api.go, getStepDownPreferredPlacement.
  preferred-leader: ">=2.11"
  # A server that has just started may be unable to send Raft responses. Source: server/sendq.go, internalLoop.
  may-lose-raft-responses: ">=2.10.23 <2.11"

  # ---- Replicas

  # A consumer confirms an ack before it has replicated it, so an election can lose the last acks. Source: server/consumer.go, processAck.
  confirms-acks-early: "<2.10.16"
  # A restarted replica of an in-memory consumer does not catch up. Source: seen with 2.9.10 and 2.10.27.
  memory-consumer-stays-behind: "<2.10"
  # Stream snapshots have a binary format, which older servers cannot read. Source: server/events.go, BinaryStreamSnapshot.
  binary-stream-snapshots: ">=2.10"
  # The leader of a work queue or interest stream replicates the removal of acked messages. In older releases, each replica removes
  # them by itself. Source: server/stream.go, ackMsg.
  leader-orders-removals: ">=2.11"
  # A stream leader validates compare-and-set writes before it replicates them. Source: server/jetstream_cluster.go,
  # processClusteredInboundMsg.
  leader-decides-compare-and-set: ">=2.11"
  # It validates every write, and replicas apply the log without checking again. Source: server/stream.go, canConsistencyCheck.
  leader-decides-every-write: ">=2.12"
  # A server panics on delete ranges in a Raft log, or writes them by default. Source: PR 8045, PR 8520.
  panics-on-delete-ranges: "<2.14"
  writes-delete-ranges: ">=2.15"

  # ---- Scaling

  # An R1 stream or consumer can lose what it has acknowledged when it is scaled up, even though a restart would keep that data.
  # Before 2.12, and in 2.15.0, the new and empty replicas can elect a leader after a crash, which erases the original. Before 2.15,
  # the server can recover with the old count, and ack publishes on its own. Before 2.15.3, the switch to replicated writes can lose
  # some, or never finish under load.
  # Source: server/raft.go, scaleUp; commit 49e37dbe6; seen with 2.10.29, 2.11.17, 2.12.15 and 2.14.5. Commits 88ce86fd5, 2d0a1a072,
  # 6d4b2b16d and efed4e531; read.
  scaling-can-lose-data: "<2.15.3"
  # A server that crashes within two minutes of scaling applies the old replica count as it recovers, and does not report when that
  # danger has passed. 2.10.8 added a meta group snapshot after each update, and 2.11.10 and 2.12.1 removed it.
  # Source: server/jetstream_cluster.go, applyMetaEntries and applyMetaSnapshot; seen with 2.9.10 and 2.10.27.
  recovers-old-replica-count: "<2.10.8 or =2.11.10 or =2.12.1"
  # A server can start with the old count until it hears from the meta leader, and a former R1 replica then acks publishes on its own.
  # These releases report their meta group snapshots, so natsctl can confirm one.
  # Source: server/jetstream_cluster.go, monitorCluster; commit 49e37dbe6; seen with 2.11.17, 2.12.15 and 2.14.5.
  starts-with-old-replica-count: ">=2.11.11 <2.12 or >=2.12.2 <2.15"
  # After a consumer is scaled up, the next election resets it to its state at that time. Source: server/consumer.go, setLeader.
  scaling-resets-consumer: "<2.9.16"
  # /healthz recreates a replica whose Raft node is not the assigned one. That is briefly true while an R1 consumer is scaled up, so a
  # request at that moment erases its acks.
  # Source: server/jetstream_cluster.go, isConsumerHealthy; commits 7e3f3f490 and f419a94a4; seen with 2.10.29.
  health-check-resets-replicas: ">=2.9.17 <2.11.5"
  # Meta group snapshots omit the consumers of a stream that was updated. Source: PR 7939.
  snapshots-omit-consumers: "=2.12.5"
  # The replica that is added to an R2 group takes it for a group of two, until the next leader announces its peers. As that leader, it
  # makes the others drop a peer. Source: server/raft.go, processPeerState; seen with 2.10.27, 2.12.15, 2.14.5 and 2.14.11, not with 2.15.4.
  third-replica-counts-two: "<2.15"
  # A server understands the "desired state" of a move or of scaling, or also initiates it. Source: ADR-62.
  reads-desired-state: ">=2.14.7"
  scales-by-desired-state: ">=2.15"
  # An R1 work queue or interest stream with a consumer takes no message for 10 s when it is scaled up. Source: seen with 2.15.1 and 2.15.4.
  scaling-pauses-queues: ">=2.15 <2.15.4"

  # ---- The store

  # A server starts from an index of a stream's blocks. It misses a block file only when it reads from it, and then lists the block's
  # messages as `lost`. Source: server/filestore.go, recoverFullState; seen with 2.10.27 and 2.10.29.
  stream-index: ">=2.10"
  # It looks for each block at startup. Source: seen with 2.11.17, 2.14.5 and 2.15.1.
  checks-blocks-at-start: ">=2.11.7"
  # It loads its streams even if their max_bytes exceed its storage limit. Source: server/stream.go, checkAllLimits.
  recovers-beyond-limit: ">=2.12.5"
  # Messages that have reached max_deliver survive a restart, except in clustered interest streams. In older releases, they survive
  # only in work queues on a standalone server. Source: server/stream.go, ackMsg; PR 7845; seen with 2.9.25 to 2.15.1.
  keeps-dead-letters: ">=2.12.5"
  # A server that starts moves an R1 consumer that is ahead of its stream to the stream's end. Source: PR 7692.
  resets-consumer-ahead: ">=2.14"
  # The storage of a removed peer counts toward each account's limit until the other servers restart. Source: issue 8563; seen with 2.14.5.
  counts-removed-peers: "<2.14.7"
  # The default storage limit is based on the free disk space plus what JetStream uses. Source: server/jetstream.go,
  # dynJetStreamConfig; PR 8503.
  own-storage-is-free: ">=2.14.6"
  # Memory streams can be backed up. Source: seen with 2.10.27 and 2.15.1.
  memory-snapshots: ">=2.15"
  # Snapshots are archives of messages, which other releases cannot restore. Source: d3b7a0be0.
  message-archives: ">=2.15"

# `natsctl check` lists these advisories. Only an upgrade that adds one is a risk (advisory-added).
# Source: advisories.nats.io up to 29 June 2026; severities from the GitHub Advisory Database.
advisories:
  - { id: CVE-2022-42708, severity: unrated, affects: "<2.9.3", what: an invalid replica count crashes the server }
  - { id: CVE-2022-42709, severity: unrated, affects: "<2.9.3", what: an import cycle crashes the server }
  - { id: CVE-2023-47090, severity: high, affects: "<2.9.23 or >=2.10 <2.10.2", what: auth bypass if only a system account is defined }
  - { id: CVE-2023-46129, severity: high, affects: ">=2.10 <2.10.4", what: auth callouts are encrypted with a zero key }
  - { id: CVE-2025-30215, severity: critical, affects: "<2.10.27 or =2.11.0", what: any JetStream user can purge the streams of other accounts }
  - { id: CVE-2026-27571, severity: medium, affects: "<2.11.12 or >=2.12 <2.12.3", what: WebSocket compression can exhaust memory }
  - { id: CVE-2026-27889, severity: high, affects: "<2.11.14 or >=2.12 <2.12.5", what: pre-auth server crash via WebSocket }
  - { id: CVE-2026-29785, severity: high, affects: "<2.11.14 or >=2.12 <2.12.5", what: pre-auth server crash via leaf node connection }
  - { id: CVE-2026-33215, severity: medium, affects: "<2.11.15 or >=2.12 <2.12.6", what: MQTT session hijacking }
  - { id: CVE-2026-33216, severity: high, affects: "<2.11.15 or >=2.12 <2.12.6", what: monitoring exposes MQTT passwords }
  - { id: CVE-2026-33217, severity: high, affects: "<2.11.15 or >=2.12 <2.12.6", what: permissions are not enforced on MQTT subjects }
  - { id: CVE-2026-33218, severity: high, affects: "<2.11.15 or >=2.12 <2.12.6", what: pre-auth server crash via leaf node connection }
  - { id: CVE-2026-33219, severity: medium, affects: "<2.11.15 or >=2.12 <2.12.6", what: pre-auth memory exhaustion via WebSocket }
  - { id: CVE-2026-33222, severity: medium, affects: "<2.11.15 or >=2.12 <2.12.6", what: a restore can write to a different stream }
  - { id: CVE-2026-33223, severity: medium, affects: "<2.11.15 or >=2.12 <2.12.6", what: clients can spoof Nats-Request-Info }
  - { id: CVE-2026-33246, severity: medium, affects: "<2.11.15 or >=2.12 <2.12.6", what: leaf nodes can spoof Nats-Request-Info }
  - { id: CVE-2026-33247, severity: high, affects: "<2.11.15 or >=2.12 <2.12.6", what: monitoring exposes command-line credentials }
  - { id: CVE-2026-33248, severity: medium, affects: "<2.11.15 or >=2.12 <2.12.6", what: verify_and_map can accept the wrong certificate }
  - { id: CVE-2026-33249, severity: medium, affects: ">=2.11 <2.11.15 or >=2.12 <2.12.6", what: message traces can be sent to denied subjects }
  - { id: CVE-2026-58251, severity: medium, affects: "<2.11.16 or >=2.12 <2.12.7", what: queue subscriptions can bypass deny rules }
  - { id: CVE-2026-58252, severity: medium, affects: "<2.11.16 or >=2.12 <2.12.7", what: overlapping wildcards can bypass deny rules }
  - { id: CVE-2026-58253, severity: high, affects: "<2.11.16 or >=2.12 <2.12.7", what: route and leaf node auth bypass via no_auth_user }
  - { id: CVE-2026-58250, severity: high, affects: "<2.11.17 or >=2.12 <2.12.8", what: pre-auth server crash via leaf node connection }
  - { id: CVE-2026-58213, severity: high, affects: "<2.12.9 or =2.14.0", what: MQTT clients can inject commands into routes }
  - { id: GHSA-g33f-6538-grxh, severity: high, affects: "<2.12.10 or >=2.14 <2.14.2", what: a malformed JWT crashes a server in operator mode }
  - { id: CVE-2026-58207, severity: high, affects: "<2.12.12 or >=2.14 <2.14.3", what: a CONNZ request can crash the server }
  - { id: CVE-2026-58208, severity: medium, affects: "<2.12.12 or >=2.14 <2.14.3", what: pre-auth server crash via WebSocket }
  - { id: CVE-2026-58209, severity: unrated, affects: "<2.12.12 or >=2.14 <2.14.3", what: retained MQTT messages can bypass deny rules }
  - { id: CVE-2026-58210, severity: high, affects: "<2.12.12 or >=2.14 <2.14.3", what: pre-auth memory exhaustion via MQTT }
  - { id: CVE-2026-58211, severity: medium, affects: "<2.12.12 or >=2.14 <2.14.3", what: no_auth_user bypasses connection restrictions }
  - { id: CVE-2026-58214, severity: medium, affects: "<2.12.12 or >=2.14 <2.14.3", what: MQTT clients can bypass permissions }
  - { id: CVE-2026-58254, severity: medium, affects: ">=2.11 <2.12.12 or >=2.14 <2.14.3", what: leaf nodes can bypass trace permissions }
  # These fixes have no advisory, so they are named after their commits. Where the first affected release is unknown, all earlier ones count.
  - { id: commit-725f0081f, severity: unrated, affects: "<2.12.14 or >=2.14 <2.14.4", what: the user of a certificate can log in by name on another listener }
  - { id: commit-cdc14e2f6, severity: unrated, affects: ">=2.10 <2.14.8 or =2.15.0", what: a client can skip auth callout by naming one of auth_users }
  - { id: commit-46555534e, severity: unrated, affects: ">=2.10 <2.14.8 or =2.15.0", what: the signer of an auth callout response is not verified }
  - { id: commit-651ada4fa, severity: unrated, affects: "<2.14.8 or =2.15.0", what: a CONNZ request can reveal a client of another account }
  - { id: commit-631cc9960, severity: unrated, affects: "<2.14.8 or =2.15.0", what: queue subscribers can receive denied subjects }
  - { id: commit-a35b16e8b, severity: unrated, affects: "<2.14.8 or =2.15.0", what: clients can bypass deny rules through a gateway }
  - { id: commit-a9ea2481f, severity: unrated, affects: "<2.14.9 or >=2.15 <2.15.2", what: an OCSP response for another certificate is accepted }
  - { id: commit-6fe5aa76e, severity: unrated, affects: "<2.14.9 or >=2.15 <2.15.2", what: an OCSP response of an unauthorized signer is accepted }
  - { id: commit-eb1459a8c, severity: unrated, affects: "<2.14.9 or >=2.15 <2.15.2", what: leaf nodes can bypass permissions on MQTT subjects }
  - { id: commit-412dacce3, severity: unrated, affects: "<2.14.9 or >=2.15 <2.15.2", what: a queue weight from a leaf node can exhaust memory }
  - { id: commit-500f2f78a, severity: unrated, affects: "<2.14.10 or >=2.15 <2.15.3", what: reply and deliver subjects can issue JetStream API requests }
  - { id: commit-086353029, severity: unrated, affects: ">=2.10 <2.14.10 or >=2.15 <2.15.3", what: the source networks from an auth callout are ignored }
  - { id: commit-e1b5b7e92, severity: unrated, affects: ">=2.10 <2.14.10 or >=2.15 <2.15.3", what: users of the auth callout's account can answer other logins }
  - { id: commit-6c270ba0b, severity: unrated, affects: "<2.14.10 or >=2.15 <2.15.3", what: leaf nodes can send acks that their permissions forbid }
  - { id: commit-1e7b77606, severity: unrated, affects: "<2.14.11 or >=2.15 <2.15.4", what: "permission for a.* allows a subscription to a.>" }
  - { id: commit-72d21add5, severity: unrated, affects: "<2.14.11 or >=2.15 <2.15.4", what: leaf nodes can spoof the account in Nats-Request-Info }
  - { id: commit-86af1b907, severity: unrated, affects: ">=2.10 <2.15.4", what: the signer of an encrypted auth callout response is not verified }
  - { id: commit-e0180f499, severity: unrated, affects: "<2.15.4", what: pushing an old account JWT undoes revocations }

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
  - { since: 2.16.0, index: 5, api_level: 5 }

# Results that a release changes on purpose. The test of the target ignores these steps of the operation (src/parity) if the upgrade
# goes from before `since` to it or a later release. A change on several branches has a row for each.
intended_changes:
  - { since: 2.11.16, operation: permissions, steps: [wildcard that includes a denied subject], source: CVE-2026-58252,
      what: a deny rule also applies to a wildcard subscription that overlaps it }
  - { since: 2.12.0, operation: permissions, steps: [wildcard that includes a denied subject], source: CVE-2026-58252,
      what: the series began without that fix; the risk advisory-added reports it }
  - { since: 2.12.7, operation: permissions, steps: [wildcard that includes a denied subject], source: CVE-2026-58252,
      what: a deny rule also applies to a wildcard subscription that overlaps it }

# The keys that a reload applies. The first matching row decides. A key without a row needs a restart, as in nats-server, unless the
# server's own binary says otherwise (tests-reloads). A row with `effect: restart` holds even then.
# reload_prediction.h lists what `when` can match. tests/unit/config/reload_catalog_test.cc sends each change to real servers.
# Source: nats-server server/reload.go, diffOptions, in every tag from 2.9.0 to 2.15.4.
reload_keys:
  - { keys: [authorization.auth_callout, tls.connection_rate_limit, tls.verify_and_map], effect: restart }
  # A connection keeps the settings from its handshake. Source: issue 4200; server/client.go, initClient.
  - { keys: [max_payload], versions: ">=2.16" }
  - { keys: [max_payload, write_deadline], what: "connected clients keep the old {key} until they reconnect" }
  - { keys: [tls], what: connected clients keep their TLS session until they reconnect }
  - keys: [accounts, authorization, client_advertise, connect_error_reports, debug, log_file, logtime, mappings, max_connections,
           max_control_line, max_traced_msg_len, ocsp, pid_file, ping_interval, ping_max, ports_file_dir, reconnect_error_reports,
           remote_syslog, resolver_preload, resolver_tls, server_tags, syslog, trace, trace_verbose]
  - keys: [cluster.advertise, cluster.authorization, cluster.no_advertise, cluster.permissions, cluster.routes]
  - keys: [mqtt.ack_wait, mqtt.max_ack_pending, mqtt.stream_replicas, mqtt.consumer_memory_storage, mqtt.consumer_inactive_threshold]
  # A server accepts a reload that turns TLS for routes on or off, but its open routes would hide a mismatch.
  - { keys: [cluster.tls], when: { key: "!cluster.tls" } }
  - keys: [gateway.tls.cert_file, gateway.tls.key_file, gateway.tls.ca_file, leafnodes.tls.cert_file, leafnodes.tls.key_file,
           leafnodes.tls.ca_file, websocket.tls.cert_file, websocket.tls.key_file, websocket.tls.ca_file, mqtt.tls.cert_file,
           mqtt.tls.key_file, mqtt.tls.ca_file, gateway.gateways.*.tls.cert_file, gateway.gateways.*.tls.key_file,
           gateway.gateways.*.tls.ca_file]
  # A member of a cluster accepts this too, but the meta group cannot place a stream afterwards. Seen with every series from 2.9 to 2.15.
  - { keys: [jetstream.enabled, jetstream.store_dir, store_dir, jetstream.max_file_store, jetstream.max_memory_store],
      when: { has_jetstream: "false", conf.cluster: "!set" } }
  - { keys: [logtime_utc, ocsp_cache], versions: ">=2.9.21" }
  - { keys: [cluster.compression, leafnodes.compression], versions: ">=2.10" }
  - { keys: [prof_block_rate], versions: ">=2.10.2" }
  - { keys: [no_fast_producer_stall], versions: ">=2.10.26" }
  - { keys: [default_sentinel, trace_headers], versions: ">=2.11.2" }
  - { keys: [jetstream.meta_compact, jetstream.meta_compact_size], versions: ">=2.11.11 <2.12 or >=2.12.2" }
  - { keys: [server_metadata], versions: ">=2.12" }
  - { keys: [proxies.trusted], versions: ">=2.12" }  # with the whole block added or removed, diffOptions dereferences nil
  - { keys: [jetstream.meta_compact_sync], versions: ">=2.12.5" }
  - { keys: [jetstream.max_file_store, jetstream.max_memory_store], versions: ">=2.12.7", when: { edit: increased } }
  # Source: PR 7937. A server rejects most changes to a remote that it keeps.
  - { keys: [leafnodes.remotes], versions: ">=2.14", when: { edit: [added, removed] } }
  - { keys: [jetstream.limits], versions: ">=2.15", what: existing streams and consumers keep the limits that they were created with }
  - { keys: [feature_flags], versions: ">=2.14.11 <2.15 or >=2.15.4" }
  - { keys: [max_connect_line], versions: ">=2.15.4" }
  - { keys: [allowed_algorithms], versions: ">=2.15.4", what: clients whose algorithm is no longer allowed are disconnected }
  # A server accepts some other changes of these keys, but ignores them, breaks, or hides a mismatch behind its open connections.
  - keys: [cluster, gateway, leafnodes.tls, leafnodes.remotes, websocket, mqtt.tls, jetstream.enabled, jetstream.store_dir, store_dir, proxies,
           resolver, resolver_pinned_accounts, system_account, no_auth_user]
    effect: restart

# Reloads that a server accepts, but gets wrong. Every matching row applies.
reload_bugs:
  # Source: commit b3e043195.
  - { versions: "<2.9.4", when: { conf.allow_non_tls: "true" }, effect: restart, what: a reload bug that drops allow_non_tls }
  # Source: commits 7477ce825 and 2b252469c.
  - { versions: ">=2.9.17 <2.9.21", when: { conf.accounts: set }, effect: restart, what: a reload bug that breaks service imports }
  # Source: issue 4934, and commit 84c802c0e; seen with 2.9.10.
  - keys: [mappings]
    versions: "<2.10.8"
    when: { has_leaf_nodes: "true" }
    effect: restart
    what: a reload bug that hides new mappings from leaf nodes
  # Source: issues 6606 and 2990; seen with 2.9.10 and 2.10.27.
  - versions: "<2.10.28"
    when:
      - { conf.jetstream: set, file.jetstream: "!set" }
      - { has_jetstream: "true", conf.store_dir: set, file.store_dir: "!set" }
    effect: restart
    what: a reload bug that drops the flags -js and -sd
  # The server compares its options with the file alone, and rejects the difference. Source: MergeOptions in server/opts.go.
  - { when: { flags: server_name }, effect: restart, what: a reload bug that drops the flag -n }
  - { when: { flags: [https, https_port] }, effect: restart, what: a reload bug that drops the flag -ms }
  - { when: { flags: tls.cert_file }, effect: restart, what: a reload bug that drops the flag --tlscert }
  # Source: commit 105237cba.
  - { versions: "<2.10", when: { flags: cluster.listen }, effect: restart, what: a reload bug that drops the flag --cluster }
  # Source: issue 6875, and commit 4aa328fa0.
  - keys: [gateway.tls]
    versions: "<2.11.4"
    when: { has_discovered_gateways: "true" }
    effect: restart
    what: a reload bug that keeps the old certificate for discovered gateways
  # The change would seem to be pending until the next restart. Source: commit 526d10e19.
  - { keys: [leafnodes.remotes], versions: ">=2.14 <2.14.3", effect: restart, what: a reload bug that keeps the old remotes in /varz }
  # Source: issue 8606, and commit cac23edda.
  - versions: "<2.14.8"
    when: { conf.operator: set, clients: [nats.js, nats.ws, nats.deno] }
    what: nats.js clients with a JWT may be disconnected once (nats-server issue 8606)
  # Any difference in the MQTT options sets the limit of each session to 0, and with TLS they always differ.
  # Source: issue 8661, and commit 6a60f4c5b; seen with 2.14.5.
  - versions: &resets-mqtt-limit "<2.14.8 or =2.15.0"
    when:
      conf.mqtt: &no-mqtt-limit { max_ack_pending: "!>0", max_pending: "!>0", max_inflight: "!>0" }
      conf.mqtt.tls: set
    effect: restart
    what: &mqtt-stalls a reload bug that stops QoS 1 and 2 delivery to MQTT sessions
  - { keys: [mqtt], versions: *resets-mqtt-limit, when: { conf.mqtt: *no-mqtt-limit }, effect: restart, what: *mqtt-stalls }
  # Only the global account is affected. Source: commit 714f5dc21; seen with 2.10.27 and 2.12.15, and not with 2.9.10 or 2.15.1.
  - versions: ">=2.9.17 <2.14.8 or =2.15.0"
    when: { has_jetstream: "true", has_only_system_account: "true" }
    effect: restart
    what: a reload bug that leaks memory with every pull request
  # The new resolver is never started. Source: commit 01f9d1372, configureResolverWithReload; read.
  - versions: "<2.15.4"
    when: { conf.resolver.type: [cache, Cache, CACHE] }
    effect: restart
    what: a reload bug that stops the cache resolver from fetching accounts
  # Source: commit 4ba3ead61; read.
  - versions: ">=2.10 <2.14.10 or >=2.15 <2.15.3"
    when: &callout { conf.authorization.auth_callout: set }
    what: clients that logged in through auth callout may be disconnected once
  - keys: [server_tags, authorization.users, accounts.*.users]
    versions: ">=2.14.10 <2.15 or >=2.15.3"
    when: *callout
    what: clients that logged in through auth callout are disconnected once, unless only permissions changed
  # Source: commit 5fd50bf80; read.
  - { keys: [tls.pinned_certs], versions: "<2.14.8 or =2.15.0", what: clients whose certificate is no longer pinned stay connected }
  # Source: commit 792d4efbe; read.
  - { keys: [resolver_preload], versions: ">=2.15.4", what: an account JWT that is older than the active one takes effect only at a restart }
  # Source: commit cf104ccce; read.
  - keys: [accounts.*.imports]
    versions: "<2.16"
    when: { conf.accounts.*.imports.stream: set, conf.cluster: set }
    what: if stream imports changed, other servers keep sending messages for ended subscriptions until this one restarts

incompatibilities:
  # ---- Findings that are reported in place of other findings. See evaluate_rules.h.

  - id: no-rollback
    severity: risk
    why: Once a server has run the new version, it cannot be rolled back.
    remedy: Rehearse the upgrade, and set policy.jetstream.backup to keep a copy of the streams.
    explanation: >-
      The new version stores JetStream data in a format that the old version cannot fully read. natsctl
      therefore does not restart the old version on that store after a failure, and it either refuses a
      manual rollback or asks you to accept the risk. If the upgrade fails, you must fix the cause and
      resume. If you are on an early 2.9 version, you can avoid this by first upgrading to 2.9.22 or a
      later 2.9 patch.
    source: nats-server release 2.10.0, downgrade note; ADR-44

  - id: no-automatic-rollback
    severity: error
    why: The plan rolls back automatically on failure, which would damage the data.
    remedy: "Set `on_failure: pause` in the plan's policy."
    explanation: >-
      With `on_failure: rollback`, natsctl rolls back every upgraded server when a step fails. That is not
      possible between these two versions. See also no-rollback.
    source: nats-server release 2.10.0, downgrade note; ADR-44

  - id: config-blocks-rollback
    severity: risk
    why: If the new version fails to start, the server stays down.
    remedy: Upgrade first, and change the config afterwards.
    explanation: >-
      If a server fails to start on the new version, natsctl restarts the old version with the same config
      file. In this case, the old version rejects that file. If the upgrade itself needs the new setting,
      such as a feature flag, be prepared to remove it manually.
    source: nats-server -t of the running release

  - id: mixed-versions
    severity: note
    why: The cluster already runs both versions, and finishing the upgrade removes the risk.
    remedy: Finish the upgrade soon.
    explanation: >-
      These two versions should not run in the same cluster, and natsctl would not start such an upgrade
      without confirmation. Because some servers already run the target version, refusing would only keep
      the cluster on mixed versions for longer.
    source: the rules for mixed releases in natsctl's rules.yaml

  - id: unknown-rule
    severity: risk
    why: The problem that this rule describes may affect your cluster.
    remedy: Update natsctl, or judge the rule yourself.
    explanation: >-
      The catalog of --catalog is newer than natsctl, and has a rule, a condition or a section that natsctl
      does not understand. natsctl reports it unless the parts that it does understand rule it out. The
      subject is the rule's own ID, which `natsctl explain` describes. This is only a note if the rule is one.
    source: invariant I45 of natsctl

  # ---- Mixed releases in one cluster

  - id: series-skipped
    severity: risk
    why: Mixing these versions is untested, and similar mixes have caused replicas to diverge.
    remedy: "Follow the path {path}."
    explanation: >-
      Versions that are far apart handle some JetStream operations differently when they run in the same
      cluster, and the absence of a known bug does not make a pair safe. natsctl therefore upgrades
      through every release series if it can obtain those releases, unless you supply a binary or an
      image. Use --via to choose the intermediate versions. For example, a leader older than 2.12 rejects
      a message whose Nats-Expected-Last-Sequence header does not match, but a replica on 2.14 or later
      stores it. Between 2.10.18 and 2.12, the same happens with compare-and-set writes to a key-value
      bucket. 2.15 writes delete ranges to the Raft log when a replicated stream mirrors a stream with
      gaps, and servers before 2.14 panic on those entries.
    source: >-
      nats-server server/stream.go, processJetStreamMsg; PR 8045, PR 8520; seen with 2.10.18, 2.10.27,
      2.12.15 and 2.15.1
    rules:
      - kind: mixed-mesh
        when: { jetstream: clustered, series: skipped }
        what: "Going from {from} to {to} skips {matches}."
      - kind: mixed-mesh
        from: "<2.12"
        to: ">=2.14"
        when: { jetstream: clustered }
        what: Replicas diverge if a publisher sends a wrong Nats-Expected-Last-Sequence.
      - kind: mixed-mesh
        from: "<2.14"
        to: ">=2.15"
        when:
          jetstream: clustered
          no_stream: &replicated-mirror { mirror: set, num_replicas: ">1" }
          conf: &delete-ranges-not-off { feature_flags.js_raft_delete_range: "!false" }
        what: Servers before 2.14 crash if a client creates a replicated mirror.
      - kind: mixed-mesh
        from: "<2.12"
        to: &requests-snapshots ">=2.14.10 <2.15 or >=2.15.3"
        when: { jetstream: clustered }
        what: An upgraded replica that catches up with a busy stream can crash its leader.

  - id: snapshot-request
    severity: risk
    why: A server that is not upgraded yet can crash while an upgraded one catches up.
    remedy: Go through 2.12.15 or 2.14.9 with --via, or slow down the publishers during the upgrade.
    explanation: >-
      Since 2.14.10 and 2.15.3, a replica that is catching up asks its leader for a newer snapshot once it
      holds more than 20,000 Raft entries or 256 MB. Servers before 2.12.12, and 2.14.0 to 2.14.2, panic on
      that request. Only busy streams reach these amounts. natsctl lists every replicated stream that
      received a message in the last hour.
    source: nats-server commit f25131a08; server/raft.go, handleAppendEntryResponse, of 2.14.2; read
    rules:
      - kind: mixed-mesh
        from: ">=2.12 <2.12.12 or >=2.14 <2.14.3"
        to: *requests-snapshots
        when: { jetstream: clustered, stream: { num_replicas: ">1", publishers: true } }
        what: "With {from} beside {to}, a replica that catches up can crash the leader of {matches}."

  - id: idle-consumers
    severity: note
    why: Idle consumers pile up while versions are mixed, and the stream then rejects new ones.
    remedy: Raise max_consumers for the run, and do not pause the run for long.
    explanation: >-
      A 2.15 server asks the meta leader to delete an idle consumer with a request that older servers
      ignore. The consumer is deleted within five minutes after a 2.15 server becomes the meta leader.
    source: nats-server commit 8d0e961a7; read
    rules:
      - kind: mixed-mesh
        from: "<2.15"
        to: ">=2.15"
        when: { jetstream: clustered, consumer: { inactive_threshold: ">0", stream: { max_consumers: ">0" } } }
        what: "These consumers may not expire during the run, and their streams limit consumers: {matches}."

  - id: raft-delete-range
    severity: error
    why: Servers before 2.14 panic on delete-range entries in a Raft log, and crash again on every restart.
    remedy: "Follow the path {path}."
    explanation: >-
      A replicated mirror of a stream with gaps writes delete ranges to its Raft log. 2.15 does so by
      default, and 2.14 if the feature flag js_raft_delete_range is on. Instead of going through 2.14,
      you can set feature_flags { js_raft_delete_range: false } in every config until no server is older
      than 2.14. Older servers do not start with that key, so you then have to accept
      config-blocks-rollback. 2.16 ignores the flag.
    source: nats-server PR 8045, PR 8520; seen with 2.10.27 and 2.15.1
    rules:
      - kind: mixed-mesh
        from: "<2.14"
        to: ">=2.15"
        when: { jetstream: clustered, conf: *delete-ranges-not-off, stream: *replicated-mirror }
        what: "2.15 writes delete ranges to the Raft logs of these mirrors: {matches}."
      - kind: mixed-mesh
        from: "<2.14"
        to: ">=2.16"
        when: { jetstream: clustered, conf: { feature_flags.js_raft_delete_range: false }, stream: *replicated-mirror }
        what: "2.16 writes delete ranges despite the flag, to the Raft logs of these mirrors: {matches}."
      - kind: mixed-mesh
        from: "<2.14"
        to: ">=2.14 <2.15"
        when: { jetstream: clustered, conf: { feature_flags.js_raft_delete_range: true } }
        what: The flag js_raft_delete_range makes {matches} write delete ranges to Raft logs.
        remedy: Remove the flag from feature_flags until no server is older than 2.14.

  - id: cluster-traffic
    severity: risk
    why: Upgraded replicas are isolated, and streams stall until a majority of servers is upgraded.
    remedy: "Remove `cluster_traffic: owner` from the configs first."
    ends_with_upgrade: true
    explanation: >-
      Before 2.11.12 and 2.12.4, `cluster_traffic: owner` in a config file is ignored, and replication
      uses the system account. Later versions use the stream's account, so old and new replicas cannot
      communicate. Removing the key has no effect on the older version. JWT accounts are not affected.
    source: nats-server issue 7722, PR 7723; seen from 2.12.3 to 2.12.15
    rules:
      - kind: mixed-mesh
        from: ">=2.11 <2.11.12 or >=2.12 <2.12.4"
        to: ">=2.11.12 <2.12 or >=2.12.4"
        when: { jetstream: clustered, conf: { accounts.*.jetstream.cluster_traffic: owner } }
        what: "Only one of {from} and {to} honors cluster_traffic in the configs of {matches}."

  - id: three-versions
    severity: risk
    why: natsctl can check compatibility only between two versions at a time.
    remedy: First bring every server to one of the versions already running.
    explanation: >-
      The cluster already runs mixed versions, and the target would add another. Such combinations are
      untested.
    source: invariant I15 of natsctl
    rules:
      - kind: mixed-mesh
        when: { releases: three }
        what: "More than two versions would run at the same time: {matches}."

  - id: duplicate-messages
    severity: risk
    why: If a publisher resends a message with the same Nats-Msg-Id, the replicas diverge permanently.
    remedy: Stop those publishers three minutes before the upgrade, and restart them afterwards.
    explanation: >-
      A leader older than 2.10.14 rejects a duplicate only after replicating it, and a replica on a later
      version stores it. This includes duplicates still in the Raft log, which is compacted every two to
      three minutes. Monitoring does not show whether clients use the Nats-Msg-Id header, so natsctl lists
      every stream that received a message in the last hour. Set policy.jetstream.verify_content to
      compare their replicas after the upgrade.
    source: >-
      nats-server server/stream.go, processJetStreamMsg, of 2.10.12 and 2.10.14; seen from 2.9.10 to
      2.10.27, and from 2.9.25 to 2.10.29
    rules:
      - kind: mixed-mesh
        from: "<2.10.14"
        to: ">=2.10.14"
        when: { jetstream: clustered, stream: publishers }
        what: "{from} and {to} handle duplicates differently. These streams have publishers: {matches}."

  - id: mqtt-retained
    severity: risk
    why: While versions are mixed, 2.9 servers ack retained messages but drop them.
    remedy: Republish retained messages afterwards, and do not pause the run or use a canary.
    explanation: >-
      When the first MQTT client connects to a 2.10 server, the retained message stream is converted to
      one subject per topic. 2.9 servers keep publishing to the old subject, which the stream no longer
      captures. Sessions and messages retained before the upgrade are preserved. To avoid any loss, stop
      publishing retained messages during the upgrade.
    source: nats-server server/mqtt.go, PR 4199; seen with 2.9.10 and 2.10.27
    rules:
      - kind: mixed-mesh
        from: "<2.10"
        to: ">=2.10"
        when: { jetstream: clustered, stream: mqtt_retained }
        what: "{from} and {to} store retained MQTT messages differently: {matches}."

  - id: stream-full
    severity: risk
    why: Replicas can diverge, exceed the limit or lose acknowledged messages.
    remedy: Raise the limits of these streams, or stop their publishers during the upgrade.
    explanation: >-
      A stream with `discard: new` rejects messages when it is full. However, a replica on 2.14 or later
      stores the messages that a pre-2.12 leader rejects for this reason. Upgrading through the latest
      2.12 patch avoids the problem. In addition, 2.10.5 changed how max_bytes is counted. natsctl lists
      streams that are at 90% of a limit or have a per-subject limit.
    source: >-
      nats-server PR 7608; server/filestore.go, storeRawMsg, of 2.10.4 and 2.10.5; seen with 2.9.10,
      2.10.27 and 2.15.1
    rules:
      - kind: mixed-mesh
        from: "<2.12"
        to: ">=2.14"
        when: { jetstream: clustered, stream: [near_max_msgs, near_max_bytes, discard_new_per_subject] }
        what: "{from} and {to} handle writes to a full stream differently: {matches}."
      - kind: mixed-mesh
        from: "<2.10.5"
        to: ">=2.10.5"
        when: { jetstream: clustered, stream: near_max_bytes }
        what: "{from} and {to} disagree on when a stream has reached max_bytes: {matches}."

  - id: discard-new
    severity: note
    why: While versions are mixed, a full stream can exceed its limit and its replicas can diverge.
    remedy: Make sure these streams do not fill up during the upgrade, or upgrade through 2.12.
    explanation: >-
      When a stream with `discard: new` is full, a replica on 2.14 or later stores the messages that a
      pre-2.12 leader rejects. This also affects streams that natsctl scales up to keep them online. See
      stream-full for streams that are already nearly full.
    source: nats-server PR 7608; seen with 2.10.27 and 2.15.1
    rules:
      - kind: mixed-mesh
        from: "<2.12"
        to: ">=2.14"
        when:
          jetstream: clustered
          stream:
            - { retention: limits, discard: new, max_msgs: ">0" }
            - { retention: limits, discard: new, max_bytes: ">0" }
        what: "These streams reject messages when they are full: {matches}."

  - id: memory-stream-catch-up
    severity: note
    why: The run pauses if a replica does not catch up.
    remedy: If a replica stays behind, scale the stream to one replica and back, then resume the run.
    explanation: >-
      An upgraded replica of a memory stream that has reached max_msgs may log "last sequence mismatch"
      for as long as its leader runs 2.9. `nats stream edit --replicas` changes the number of replicas.
    source: seen with 2.9.10 and 2.10.27
    rules:
      - kind: mixed-mesh
        from: "<2.10"
        to: ">=2.10"
        when: { jetstream: clustered, stream: { storage: memory, max_msgs: ">0" } }
        what: "Upgraded replicas of these streams may never catch up with a 2.9 leader: {matches}."

  # ---- Upgrades

  - id: desired-state
    severity: note
    why: Move and scale operations hang until every server runs the same version.
    remedy: Do not scale or move streams or consumers during the run.
    explanation: >-
      2.15 moves and scales streams and consumers in a new way, which servers before 2.14.7 do not
      support. Later 2.14 releases keep such a change, but do not advance it either.
    source: NATS documentation, upgrade to 2.15 (ADR-62)
    rules:
      - kind: upgrade
        from: "<2.14.7"
        to: ">=2.15"
        when: { jetstream: clustered }
        what: "{from} cannot take part when {to} moves or scales a stream or consumer."
      - kind: downgrade
        from: ">=2.15"
        to: "<2.14.7"
        when: { jetstream: clustered }
        what: "{to} cannot complete move or scale operations started by {from}."

  - id: consumer-limit
    severity: risk
    why: Existing consumers are kept, but new ones are rejected.
    remedy: Set max_consumers on the stream or the account, unless the account already has that limit.
    explanation: >-
      Since 2.15, a stream with no explicit limit is capped at 1000 consumers. Creating more fails with
      error code 10026. After the upgrade, you can change the default with jetstream { limits {
      default_max_consumers } }.
    source: NATS documentation, upgrade to 2.15; seen with 2.15.1
    rules:
      - kind: upgrade
        from: "<2.15"
        to: ">=2.15"
        when: { stream: { consumer_count: ">999", max_consumers: "!>0" } }
        what: "{to} limits a stream to 1000 consumers by default: {matches}."

  - id: consumer-replicas
    severity: risk
    why: Existing consumers are kept, but an application that creates its consumer at startup gets an error.
    remedy: Set num_replicas to 0 in the application to inherit the stream's replica count.
    explanation: >-
      Since 2.9.12, a new consumer of an interest or work queue stream must have as many replicas as the
      stream. Otherwise the request fails with code 10134. With num_replicas 0, both releases update the
      consumer in place and keep its acknowledgments.
    source: nats-server issue 3858; seen with 2.9.10 and 2.10.27
    rules:
      - kind: upgrade
        from: "<2.9.12"
        to: ">=2.9.12"
        when: { consumer: { other_replica_count: true, stream: { retention: [interest, workqueue] } } }
        what: "{to} rejects the replica count configured for these consumers: {matches}."

  - id: insecure-cipher-suites
    severity: note
    why: A server fails to start if its config lists an insecure cipher suite.
    remedy: Remove any insecure cipher suites.
    explanation: >-
      Since 2.12, tls.cipher_suites may contain insecure suites only together with
      allow_insecure_cipher_suites. You can set that key once every server runs 2.12.
    source: nats-server PR 7144; seen with 2.15.1
    rules:
      - kind: upgrade
        from: "<2.12"
        to: ">=2.12"
        when: { conf: [tls.cipher_suites, cluster.tls.cipher_suites, leafnodes.tls.cipher_suites, gateway.tls.cipher_suites, websocket.tls.cipher_suites] }
        what: "{to} rejects insecure cipher suites. Check the cipher suites in these configs: {matches}."

  - id: rejected-settings
    severity: risk
    why: The affected streams and consumers go offline on every upgraded server.
    remedy: Change these settings first.
    explanation: >-
      A server revalidates every stream and consumer config at startup, and newer versions are stricter.
      If validation fails, the server keeps the files but does not serve the stream or consumer. It deletes
      a consumer that delivers to a reserved subject. A subject
      that begins with * overlaps the JetStream API subjects; replace it with subjects whose first token
      is a literal. If a setting cannot be changed, copy the messages to a new stream or recreate the
      consumer.
    source: >-
      nats-server PR 5548, 6786, 7134, 7203, 7389, 8240; seen from 2.9.10 to 2.10.27, 2.10.27 to 2.10.29,
      2.11.17 and 2.12.3 to 2.12.15, and 2.12.15 to 2.14.5; commits 500f2f78a and 0c68573e6, read
    rules:
      - kind: upgrade
        from: "<2.10.17"
        to: ">=2.10.17"
        when:
          stream:
            - { no_ack: "!true", subjects: [">", $JS.>, ^$JS.ACK., ^$JSC., $SYS.>, ^$SYS.REQ., ^$SYS.SERVER.] }
            - { subjects: ">", num_replicas: ">1" }
        what: "{to} does not load these streams, which capture reserved subjects: {matches}."
        remedy: Give these streams narrower subjects first.
      - kind: upgrade
        from: "<2.10.28 or >=2.11 <2.11.2"
        to: ">=2.10.28 <2.11 or >=2.11.2"
        when: { stream: { no_ack: "!true", subjects: ["^*.", ^$NRG.] } }
        what: "{to} does not load streams with a subject that begins with * or $NRG: {matches}."
        remedy: Give these streams narrower subjects first.
      - kind: upgrade
        from: "<2.12"
        to: ">=2.12"
        when:
          consumer:
            - { priority_policy: "!set", priority_groups: set }
            - { priority_policy: "!set", priority_timeout: set }
        what: "{to} does not load consumers that have priority settings but no priority_policy: {matches}."
      - kind: upgrade
        from: "<2.12"
        to: ">=2.12"
        when: { consumer: [{ ack_wait: ^- }, { backoff: ^- }] }
        what: "{to} does not load consumers with a negative duration: {matches}."
      - kind: upgrade
        from: "<2.12.10 or >=2.14 <2.14.2"
        to: ">=2.12.10 <2.14 or >=2.14.2"
        when:
          stream:
            - { allow_msg_schedules: true, discard: new }
            - { allow_msg_schedules: true, allow_msg_counter: true }
        what: "{to} does not load streams with schedules and either counters or `discard: new`: {matches}."
      - kind: upgrade
        from: "<2.14"
        to: ">=2.14"
        when: { stream: template_owner }
        what: "{to} does not load streams created from a stream template: {matches}."
        remedy: Copy their messages to ordinary streams first, and delete the template.
      - kind: upgrade
        from: &allows-reserved "<2.14.10 or >=2.15 <2.15.3"
        to: &rejects-reserved ">=2.14.10 <2.15 or >=2.15.3"
        when: { consumer: { deliver_subject: &reserved [^$JS.API., ^$JS.ACK., ^$JS.FC., ^$JS.SNAPSHOT., ^$JS.EVENT., ^_R_., ^_GR_., ^$GR.] } }
        what: "{to} deletes consumers that deliver to a reserved subject: {matches}."
        remedy: Give these consumers another deliver subject first.
      - kind: upgrade
        from: *allows-reserved
        to: *rejects-reserved
        when: { stream: { republish.dest: *reserved } }
        what: "{to} does not republish to a reserved subject: {matches}."
        remedy: Give these streams another republish destination first.
      - kind: new-release
        to: ">=2.11 <2.14.7"
        when:
          stream:
            - { subject_transform.dest: &left-or-right ["~left(", "~Left(", "~right(", "~Right("] }
            - { mirror.subject_transforms.dest: *left-or-right }
        what: "{to} does not load streams whose subject transform uses left or right: {matches}."
        remedy: Replace these functions first. 2.14.7 and later accept them.

  - id: rejected-config
    severity: error
    why: The upgraded server would stay down.
    remedy: Change the config first.
    explanation: >-
      Some versions refuse to start with a config that older ones accept, and `nats-server -t` does not
      report it.
    source: nats-server commit 2eb5e9552, seen with 2.14.11; commit 74a69e666, read
    rules:
      - kind: bad-release
        to: ">=2.14.10 <2.15"
        when: { conf: [{ jetstream.domain: &reserved-domains [ACK, FC, SNAPSHOT, EVENT] }, { default_js_domain.*: *reserved-domains }] }
        what: "{to} does not start with a JetStream domain named ACK, FC, SNAPSHOT or EVENT: {matches}."
        remedy: Rename the domain first, in the configs and in its clients.
      - kind: bad-release
        to: ">=2.14.9 <2.15 or >=2.15.2"
        when: { conf: { mqtt.tls: { ocsp_peer: [true, { verify: true }], verify: "!true", verify_and_map: "!true" } } }
        what: "{to} does not start if mqtt.tls has ocsp_peer without verify: {matches}."
        remedy: Set verify in mqtt.tls, or remove ocsp_peer there.

  - id: rejected-connections
    severity: risk
    why: The affected clients or leaf nodes cannot connect to an upgraded server.
    remedy: Change the config first.
    explanation: >-
      Some versions accept an existing config but interpret it differently. Before 2.12.5, max_connections
      0 meant the default limit. With leafnodes.no_advertise, 2.15.0 to 2.15.3 advertise no address, so older
      leaf nodes assume they have connected to the wrong port. natsctl cannot see leaf node versions, so
      accept the risk if all of yours run 2.15.
    source: >-
      nats-server PR 7877, seen with 2.12.15; upgrade to 2.15, seen with 2.15.1 and leaf nodes of 2.10.27 to
      2.14.5, and fixed by commit 325099d41; PR 7452, reported; commit 63e539743, read
    rules:
      - kind: upgrade
        from: "<2.12.5"
        to: ">=2.12.5"
        when: { conf: [{ max_connections: 0 }, { max_conn: 0 }] }
        what: "{to} rejects all clients if the connection limit is 0: {matches}."
        remedy: Remove that key first.
      - kind: upgrade
        from: "<2.15"
        to: ">=2.15 <2.15.4"
        when: { leaf_nodes: connected, conf: { leafnodes.no_advertise: true, leafnodes: &listens [{ listen: set }, { port: set }] } }
        what: "With leafnodes.no_advertise, leaf nodes older than 2.15 cannot connect to {to}: {matches}."
        remedy: Use 2.15.4 or later, upgrade the leaf nodes first, or remove that key.
      - kind: upgrade
        from: ">=2.12.1 <2.14.8 or =2.15.0"
        to: ">=2.14.8 <2.15 or >=2.15.1"
        when: { leaf_nodes: connected, conf: { leafnodes.remotes.proxy.url: "^https://" } }
        what: "{to} uses TLS for a leaf node proxy with an https URL, and {from} does not: {matches}."
        remedy: Change the proxy's URL to http:// first.
      - kind: new-release
        to: "=2.12.0 or =2.12.1"
        when:
          leaf_nodes: connected
          conf: { authorization: [{ user: set }, { token: set }], leafnodes: *listens, leafnodes.authorization: "!set" }
        what: "{to} rejects leaf nodes that authenticate with the token or single user configured on {matches}."
        remedy: Use 2.12.2 or later.

  - id: leaf-auth-required
    severity: note
    why: A leaf node without credentials cannot connect to an upgraded server.
    remedy: Make sure every leaf node remote is configured with credentials.
    explanation: >-
      Before 2.12, a server let a leaf node without credentials into the global account, even if clients
      had to authenticate. natsctl cannot see whether a leaf node sent credentials. If no_auth_user is
      set, credentials remain optional.
    source: nats-server PR 7116; seen with 2.11.17 and 2.12.15
    rules:
      - kind: upgrade
        from: "<2.12"
        to: ">=2.12"
        when:
          leaf_nodes: connected
          conf:
            authorization: [{ user: set }, { users: set }, { token: set }]
            leafnodes: *listens
            leafnodes.authorization: "!set"
            no_auth_user: "!set"
        what: "{to} requires leaf nodes to authenticate like clients."

  - id: callout-limits
    severity: note
    why: An upgraded server disconnects every user whose JWT from the auth callout lacks these limits.
    remedy: Make sure that the callout service sets subs and payload in each user JWT, with -1 for no limit.
    explanation: >-
      Since 2.14.10 and 2.15.3, a server enforces the limits and the source networks in the user JWT that an
      auth callout returns, and a missing limit counts as 0. Since 2.14.9 and 2.15.2, it also enforces the
      connection types. natsctl cannot see these JWTs, or a callout that an account JWT defines.
    source: nats-server commits 27b6b2716, 086353029 and 32f1ab3de; read
    rules:
      - kind: upgrade
        from: ">=2.10 <2.14.10 or >=2.15 <2.15.3"
        to: ">=2.14.10 <2.15 or >=2.15.3"
        when: { conf: authorization.auth_callout }
        what: "{to} enforces the limits that the auth callout returns, which {from} ignores."

  # ---- Restarts, with or without a version change

  - id: skipped-messages
    severity: note
    why: The consumer never delivers these messages, and sends no advisory.
    remedy: Remove max_deliver from these consumers for the run, or stop their publishers.
    explanation: >-
      If the subscriber of a push consumer disconnects just before a message is first sent, the server
      later treats that message as having reached max_deliver. Any reconnect can cause this, and a restart
      makes all clients of a server reconnect. This was fixed in 2.14.6.
    source: nats-server issue 8511, commit 1411810e5; read
    rules:
      - kind: restart
        from: ">=2.10.22 <2.14.6"
        when: { consumer: { deliver_subject: set, max_deliver: ">1", ack_policy: [explicit, all], stream: { publishers: true } } }
        what: "On {from}, these push consumers can skip messages when their client reconnects: {matches}."

  - id: interest-purge
    severity: note
    why: That replica would lose the messages that a slower consumer has not acked.
    remedy: Use 2.14.10, 2.15.3 or later, or let the consumers catch up before the run.
    explanation: >-
      A server removes acked messages from an interest stream at its start and after each election. If one
      consumer is ahead of the local replica, as it can be after a restart, some versions purge the whole
      replica. natsctl compares the replicas after each restart.
    source: nats-server commit 0942357b0; read
    rules:
      - kind: start
        to: ">=2.11.12 <2.12 or >=2.12.4 <2.14.10 or >=2.15 <2.15.3"
        when: { stream: { retention: interest, num_replicas: ">1", consumer_count: ">1", has_messages: true } }
        what: "After a restart, {to} can purge a replica of {matches}."

  - id: edited-filter
    severity: risk
    why: If an affected follower becomes the leader, these messages are lost.
    remedy: If a filter was edited, stop publishing during the run and let the consumers catch up first.
    explanation: >-
      When a consumer's filter is edited, only the consumer leader picks up the change. The other replicas
      of an interest stream drop that consumer's messages until their server restarts. This was fixed in
      2.11.12 and 2.12.4. Edits are not visible in monitoring, so natsctl lists consumers with multiple
      filters, although single-filter consumers are affected too. If no filter has been edited since the
      servers started, accept the risk.
    source: nats-server issue 7760, PR 7773; seen with 2.12.3
    rules:
      - kind: restart
        from: ">=2.10.16 <2.11.12 or >=2.12 <2.12.4"
        when: { consumer: { filter_subjects: ">1", stream: { retention: interest, num_replicas: ">1" } } }
        what: "If the filters of these consumers were edited, followers drop their messages: {matches}."

  - id: restart-damages-stream
    severity: risk
    why: Data is lost or becomes unreachable, and the servers report no error.
    remedy: Use the latest patch of a supported series.
    explanation: >-
      Some versions damage certain streams at startup. Before 2.10.28 and 2.11.2, a stream with first_seq
      is emptied if it still holds its first message. Before 2.11.6, an encrypted stream that has never
      held a message writes new messages unencrypted and drops them at the next start. Before 2.11.7,
      rotating the key destroys compressed blocks. 2.12.7 through 2.12.10 write an incorrect index, which
      later versions also load. Deleting index.db makes the server rebuild it correctly, but see
      old-values-reappear. 2.12.14 and 2.14.4 can mistake a repeated stream create request for a deletion.
    source: >-
      nats-server PR 6753, 7008, 7099, seen with 2.10.27; PR 8254, 8285, seen with 2.12.8; PR 8449, reported;
      commit 9b5c8923e, read
    rules:
      - kind: start
        to: ">=2.10 <2.10.28 or >=2.11 <2.11.2"
        when: { stream: { storage: file, has_initial_message: true } }
        what: "{to} deletes all messages at startup in these streams, which set first_seq: {matches}."
        remedy: Use 2.10.29 or 2.11.3 or later, or delete the first message of these streams.
      - kind: start
        to: ">=2.10 <2.11.6"
        when:
          conf: [jetstream.key, jetstream.ek, jetstream.encryption_key]
          stream: { storage: file, is_unused: true }
        what: "{to} can lose the first messages written to these unused encrypted streams: {matches}."
        remedy: Use 2.11.7 or later, or publish a message to each of them first.
      - kind: restart
        to: ">=2.10 <2.11.7"
        when:
          conf: [jetstream.prev_key, jetstream.prev_ek, jetstream.prev_encryption_key]
          stream: { storage: file, compression: s2 }
        what: "Rotating the encryption key on {to} loses messages in these compressed streams: {matches}."
        remedy: Rotate the key on 2.11.7 or later. If it has already been rotated, remove prev_key.
      - kind: restart
        from: ">=2.12.7 <=2.12.9"
        when: { stream: { storage: file, max_msgs_per_subject: ">0" } }
        what: &stale-index "After a restart, the index written by {from} can hide keys of {matches}."
        remedy: &delete-index Afterwards, stop each server in turn and delete the index.db of these streams.
      - kind: restart
        from: "=2.12.10"
        when: { stream: { storage: file, max_msgs_per_subject: ">1" } }
        what: *stale-index
        remedy: *delete-index
      - kind: restart
        from: "=2.12.14 or =2.14.4"
        to: "=2.12.14 or =2.14.4"
        when: { jetstream: clustered, stream: { storage: file, num_replicas: 1 } }
        what: "{to} can empty a stream if a client repeats the create request while the server is down: {matches}."
        remedy: Upgrade to 2.12.15 or 2.14.5 or later instead.
      - kind: restart
        to: "=2.15.0"
        when:
          conf: [{ jetstream.sync_interval: always }, { jetstream.sync: always }]
          stream: { retention: interest, storage: file, num_replicas: ">1", consumer_count: ">0" }
        what: "After a restart of {to}, an election can leave a replica of these streams stuck: {matches}."
        remedy: Upgrade to 2.15.1 or later instead.

  - id: lame-duck-counts-twice
    severity: note
    why: If an account is near its limit, the other servers reject reconnecting clients.
    remedy: If an account is close to its limit, raise the limit during the upgrade.
    explanation: >-
      A server in lame duck mode keeps reporting clients that have already moved to another server. This
      was fixed in 2.11.11 and 2.12.2.
    source: nats-server PR 7527
    rules:
      - kind: restart
        from: "<2.11.11 or >=2.12 <2.12.2"
        when: { conf: [accounts.*.limits, operator, resolver] }
        what: "While draining, {from} counts clients twice against their account's connection limit."

  - id: gateway-queue-interest
    severity: note
    why: Queue subscribers in other clusters would stop receiving messages.
    remedy: Check the queue subscribers in other clusters after each server restarts.
    explanation: >-
      This gateway bug was fixed in 2.10.28 and 2.11.
    source: nats-server release 2.10.28
    rules:
      - kind: restart
        from: "<2.10.28"
        when: { conf: gateway }
        what: "{from} may lose queue interest across gateways when a server restarts."

  # ---- Defective releases, and releases that are missing a relevant fix

  - id: names-with-spaces
    severity: error
    why: The upgraded server would stay down.
    remedy: Change the name first, or stay on a version before 2.11.
    explanation: >-
      Without JetStream, rename a server in a separate restart, and a cluster on all servers at once.
      With JetStream, a renamed server is a new and empty peer. In that case, add servers with valid
      names, move the streams to them, and remove the old servers.
    source: nats-server release 2.11.0; seen with 2.15.1
    rules:
      - kind: bad-release
        to: ">=2.11"
        when: { names: with-blanks }
        what: "{to} does not start if a server or cluster name contains a space: {matches}."

  - id: pool-sizes
    severity: error
    why: The upgraded server would be unable to rejoin the cluster.
    remedy: Set the same cluster.pool_size in every config, or use 2.11.2 or later.
    explanation: Since 2.11.2, two servers with different pool sizes use the larger one.
    source: nats-server server/route.go of 2.10 and 2.11.2
    rules:
      - kind: bad-release
        to: ">=2.10 <=2.11.1"
        when: { pool_size: differs }
        what: "{to} rejects routes from servers with a different pool size: {matches}."

  - id: unknown-release
    severity: risk
    why: natsctl cannot check this version for incompatibilities or known bugs.
    remedy: Update natsctl, pass a newer --catalog, or read the upgrade guide for that version and rehearse the upgrade.
    explanation: >-
      natsctl's release catalog covers only the series that existed when it was last reviewed.
      Every series so far has introduced incompatibilities that servers do not report. This also applies
      when you leave such a series, because the target version may not read its JetStream store. All checks
      on the cluster itself still apply.
    source: the series in natsctl's rules.yaml
    rules:
      - kind: new-release
        when: { series: unknown }
        what: "natsctl's release catalog does not cover {matches}."

  - id: advisory-added
    severity: risk
    why: This version would open a vulnerability that the cluster does not have today.
    remedy: Use the latest patch of the target series.
    explanation: >-
      Security fixes go into several series at once, so an early patch of a newer series can lack a fix
      that a late patch of an older series has. Only high and critical advisories raise this risk.
      `natsctl explain` with an advisory's ID shows the affected and the fixed versions. A rollback raises
      this risk too, unless natsctl can prove that each server has run that version. The proof is the run's
      journal, or else the server's own history. Outside a container, the host must also have kept the binary.
    source: the advisories in natsctl's rules.yaml, and in the file of --advisories
    rules:
      - kind: upgrade
        when: { advisories: added }
        what: "{to} has advisories that {from} does not have: {matches}."

  - id: lost-consumers
    severity: risk
    why: A restart can lose the consumers of every stream that was updated.
    remedy: "Set jetstream { meta_compact_sync: true } in these configs, and reload them first."
    explanation: >-
      2.12.5 writes meta group snapshots in the background, and these snapshots omit the consumers of any
      stream that has been updated. This was fixed in 2.12.6.
    source: nats-server PR 7939
    rules:
      - kind: upgrade
        from: "=2.12.5"
        when: { jetstream: clustered, conf: { jetstream.meta_compact_sync: "!true" } }
        what: "2.12.5 may have written incomplete snapshots on {matches}."
      - kind: bad-release
        to: "=2.12.5"
        when: { jetstream: clustered, conf: { jetstream.meta_compact_sync: "!true" } }
        what: "2.12.5 may write incomplete snapshots on {matches}."

  - id: scheduled-messages
    severity: risk
    why: The messages are silently deleted from all replicas.
    remedy: Use 2.14.6 or later.
    explanation: >-
      Since 2.14, a source or mirror acks the messages it copies from a work queue. Up to 2.14.5, a
      filtered source or mirror also removes earlier messages from a replicated work queue if no consumer
      is waiting for them. This affects scheduled messages and messages whose consumer does not exist yet.
      natsctl cannot see sources in other JetStream domains.
    source: nats-server issue 8423, PR 8431, PR 8529; seen from 2.12.15 to 2.14.5
    rules:
      - kind: new-release
        to: ">=2.14 <2.14.6"
        when:
          stream:
            retention: workqueue
            num_replicas: ">1"
            allow_msg_schedules: true
            sourced_by: &filtered [{ filter_subject: set }, { subject_transforms.src: set }]
        what: "With {to}, a filtered source deletes the scheduled messages of {matches}."
      - kind: new-release
        to: ">=2.14 <2.14.6"
        when:
          stream:
            retention: workqueue
            num_replicas: ">1"
            allow_msg_schedules: "!true"
            consumer_count: 0
            has_messages: true
            sourced_by: *filtered
        what: "With {to}, a filtered source deletes messages that are waiting for a consumer in {matches}."

  - id: defective-release
    severity: risk
    why: This bug is fixed in a later patch release.
    remedy: Use the latest patch of this series.
    explanation: >-
      A few releases have serious regressions and should be avoided: 2.9.7, 2.9.12, 2.10.19, 2.10.25,
      2.10.28, 2.11.2, 2.12.5, 2.12.7 to 2.12.10, 2.12.14 and 2.14.4. natsctl never picks them as
      intermediate versions.
    source: >-
      nats.go issue 1137; nats-server releases 2.9.12 and 2.10.20, issue 6419, PR 6845, PR 7939, PR 8285,
      PR 8449
    rules:
      - kind: new-release
        to: "=2.9.7"
        when: { jetstream: on }
        what: 2.9.7 is known to break JetStream clients.
      - kind: new-release
        to: "=2.9.12"
        what: 2.9.12 has regressions, and its release notes recommend skipping it.
      - kind: new-release
        to: "=2.10.19"
        when: { jetstream: on }
        what: 2.10.19 may mishandle compare-and-set updates of key-value buckets with one replica.
      - kind: new-release
        to: "=2.10.25"
        when: { jetstream: on }
        what: 2.10.25 mishandles the messages of interest streams.
      - kind: new-release
        to: "=2.10.28 or =2.11.2"
        when: { jetstream: on }
        what: "{to} can deliver messages that match none of a consumer's filters."
      - kind: new-release
        to: "=2.12.5"
        when: { jetstream: clustered }
        what: 2.12.5 can lose the consumers of a stream that was updated.
      - kind: new-release
        to: ">=2.12.7 <=2.12.10"
        when: { jetstream: on }
        what: "{to} can fail to find the keys of a bucket with history."
      - kind: new-release
        to: "=2.12.14 or =2.14.4"
        when: { jetstream: clustered }
        what: "{to} can empty a stream if a client repeats the create request while a server is down."

  - id: prerelease
    severity: note
    why: Prereleases are not meant for production.
    remedy: Use a final release for production clusters.
    explanation: A version with a suffix such as -RC.1, -dev, -preview.2 or -beta is a prerelease.
    source: semver.org, section 9
    rules:
      - kind: bad-release
        when: { suffix: prerelease }
        what: "{to} is a prerelease."

  - id: healthz-side-effects
    severity: note
    why: A health check can delay a replica or recreate a just-deleted stream or consumer.
    remedy: Use 2.10.25 or later.
    explanation: >-
      From 2.9.17 to 2.10.24, a /healthz request also tries to repair any problem it finds. Before
      2.10.24, it returns ok too early. natsctl therefore compares the replicas itself.
    source: nats-server PRs 4116, 6247 and 6362
    rules:
      - kind: bad-release
        to: "<2.10.24"
        when: { jetstream: clustered }
        what: "On {to}, a /healthz request may cancel a stream's catch-up."
      - kind: bad-release
        to: ">=2.9.17 <2.10.25"
        when: { jetstream: clustered }
        what: "On {to}, /healthz may recreate streams and consumers that it considers missing."

  # ---- Downgrades. Each `what` must also read well after "In a rollback, ".

  - id: store-before-tombstones
    severity: error
    why: Streams would lose their leaders, and acknowledged messages would reappear.
    remedy: Use 2.9.22 or later.
    explanation: >-
      2.10 changed the format of the JetStream store. 2.9.22 is the oldest release that reads the new
      format. With an older one, the servers do not become healthy.
    source: nats-server release 2.10.0, downgrade note; seen from 2.10.27 to 2.9.10
    rules:
      - kind: downgrade
        from: ">=2.10"
        to: "<2.9.22"
        when: { jetstream: on }
        what: "{to} cannot read the store that {from} writes."

  - id: settings-dropped
    severity: error
    why: The streams and consumers would silently change behavior.
    remedy: Remove these settings first, or use a version that supports them.
    explanation: >-
      Before 2.11.9, a server silently drops stream and consumer settings that it does not recognize.
      Since 2.11, each stream and consumer records its required API level in its metadata.
    source: ADR-44; seen from 2.15.1 to 2.10.27 and 2.9.10
    rules:
      - kind: downgrade
        to: "<2.10"
        when: { stream: [subject_transform, { compression: s2 }, { first_seq: ">1" }, consumer_limits, sources.subject_transforms, mirror.subject_transforms] }
        what: "{to} drops the settings that 2.10 introduced: {matches}."
      - kind: downgrade
        to: "<2.10"
        when: { consumer: filter_subjects }
        what: "{to} drops the filter_subjects of {matches}."
      - kind: downgrade
        to: "<2.11.9"
        when: { api_level: too-new }
        what: "{to} drops the settings that need a later API level: {matches}."

  - id: assets-offline
    severity: risk
    why: These streams and consumers stay offline until the servers are upgraded again.
    remedy: Remove these settings first, or use a version that supports that API level.
    explanation: >-
      Since 2.11.9, a server keeps the data of a stream or consumer that needs a later API level, but
      does not serve it.
    source: ADR-44
    rules:
      - kind: downgrade
        to: ">=2.11.9"
        when: { api_level: too-new }
        what: "{to} does not serve streams or consumers that need a later API level: {matches}."

  - id: old-values-reappear
    severity: risk
    why: Overwritten values can reappear, and the replicas can then diverge.
    remedy: Stay on the newer version, or delete and repopulate these streams afterwards.
    explanation: >-
      An older version rebuilds the store index from the stored messages, but only the index records which
      messages were evicted by max_msgs_per_subject. As a result, a key's old value reappears if its newer
      value has expired or was removed by a purge or a message delete. Keys that were only overwritten, or
      whose delete marker still exists, are safe. During a rollback, natsctl compares the streams after
      each server and pauses if messages have reappeared.
    source: >-
      nats-server server/filestore.go, removeMsgFromBlock; seen from 2.14.5 to 2.12.15, and from 2.15.1 to
      2.10.29
    rules:
      - kind: downgrade
        when: { store_index: newer, stream: { storage: file, max_msgs_per_subject: ">0", allow_msg_ttl: true } }
        what: "{to} can make expired and purged keys reappear in {matches}."
      - kind: chosen-downgrade
        when: { store_index: newer, stream: &keys-on-disk { storage: file, max_msgs_per_subject: ">0", allow_msg_ttl: "!true" } }
        what: "{to} can make purged keys reappear in {matches}."

  - id: keys-after-rollback
    severity: note
    why: A rollback would require you to accept the old-values-reappear risk.
    remedy: Do not purge keys until you are sure you will stay on the new version.
    explanation: >-
      natsctl cannot see whether keys were purged. Buckets whose keys are only overwritten or deleted
      are safe. See old-values-reappear.
    source: as for old-values-reappear
    rules:
      - kind: upgrade
        when: { store_index: older, stream: *keys-on-disk }
        what: "In a rollback, {from} can make purged keys reappear in {matches}."

  - id: store-index
    severity: note
    why: The first start takes longer, because the server rescans all messages.
    remedy: If one large stream takes longer than policy.gates.timeout, the run pauses. Resume it to keep waiting.
    explanation: >-
      The server logs "Stream state magic and version mismatch", and rebuilds the index from the
      messages. No message is lost, but see old-values-reappear.
    source: nats-server server/filestore.go; seen from 2.15.1 to 2.10.27
    rules:
      - kind: downgrade
        to: ">=2.9.22"
        when: { jetstream: on, store_index: newer }
        what: "{to} cannot read the store index written by {from}."

  # ---- Config keys. Each `what` must also read well after "In a rollback, ".

  - id: config-too-new
    severity: error
    why: The server would stay down.
    remedy: Remove these keys, or use a version that supports them.
    explanation: >-
      nats-server refuses to start if its config contains an unknown key. Add a new key only after
      upgrading to the version that introduced it, and remove it before a downgrade.
    source: >-
      nats-server release 2.10.0; PR 4587, 4642, 4705, 5424, 5466, 5796, 5858, 6497, 6500, 6577, 6638, 6935,
      7144, 7153, 7238, 7242, 7405, 7456, 7484, 7521, 7866, 7898, 8067; NATS documentation, upgrade to 2.15;
      commits 63e539743, 70d335e46, 26270ce78, 7be3d6881, e2968ae50 and 01f9d1372
    rules:
      - kind: config-key
        to: "<2.10"
        when: { conf: [cluster.compression, cluster.pool_size, cluster.accounts, leafnodes.compression, leafnodes.remotes.compression, leafnodes.handshake_first, authorization.auth_callout, accounts.auth_callout, logfile_max_num, log_max_num, jetstream.sync_interval] }
        what: "{to} does not support these keys added in 2.10: {matches}."
      - kind: config-key
        to: "<2.10.4"
        when: { conf: [prof_block_rate, tls.handshake_first, mqtt.reject_qos2_publish, mqtt.downgrade_qos2_subscribe] }
        what: "{to} does not support these keys added in 2.10.2 and 2.10.4: {matches}."
      - kind: config-key
        to: "<2.10.26"
        when: { conf: [no_fast_producer_stall, max_closed_clients, leafnodes.remotes.first_info_timeout] }
        what: "{to} does not support these keys added in 2.10.26: {matches}."
      - kind: config-key
        to: "<2.11"
        when: { conf: [jetstream.strict, jetstream.max_buffered_msgs, jetstream.max_buffered_size, accounts.*.jetstream.cluster_traffic] }
        what: "{to} does not support these keys added in 2.11: {matches}."
      - kind: config-key
        to: "<2.11.2"
        when: { conf: [default_sentinel, trace_headers] }
        what: "{to} does not support these keys added in 2.11.2: {matches}."
      - kind: config-key
        to: "<2.11.11 or >=2.12 <2.12.2"
        when: { conf: [write_timeout, cluster.write_timeout, gateway.write_timeout, leafnodes.write_timeout, jetstream.meta_compact, jetstream.meta_compact_size] }
        what: "{to} does not support these keys added in 2.11.11 and 2.12.2: {matches}."
      - kind: config-key
        to: "<2.12"
        when: { conf: [server_metadata, proxies, tls.allow_insecure_cipher_suites, cluster.connect_backoff, gateway.connect_backoff, leafnodes.isolate_leafnode_interest, leafnodes.remotes.disabled] }
        what: "{to} does not support these keys added in 2.12: {matches}."
      - kind: config-key
        to: "<2.12.2"
        when: { conf: [proxy_protocol, cluster.write_deadline, gateway.write_deadline, leafnodes.write_deadline, leafnodes.remotes.proxy] }
        what: "{to} does not support these keys added in 2.12.1 and 2.12.2: {matches}."
      - kind: config-key
        to: "<2.14"
        when: { conf: [feature_flags, jetstream.info_queue_limit, leafnodes.remotes.ignore_discovered_servers] }
        what: "{to} does not support these keys added in 2.14: {matches}."
      - kind: config-key
        to: "<2.15"
        when: { conf: [jetstream.limits.default_max_consumers] }
        what: "{to} does not support these keys added in 2.15: {matches}."
      - kind: config-key
        to: "<2.14.8 or =2.15.0"
        when: { conf: [leafnodes.remotes.proxy.tls] }
        what: "{to} does not support these keys added in 2.14.8 and 2.15.1: {matches}."
      - kind: config-key
        to: "<2.14.10 or >=2.15 <2.15.3"
        when:
          conf: [gateway.ping_interval, gateway.ping_max, leafnodes.ping_interval, leafnodes.ping_max, { tls.verify: optional },
                 { leafnodes.tls.verify: optional }, { websocket.tls.verify: optional }, { mqtt.tls.verify: optional }]
        what: "{to} does not support these settings added in 2.14.10 and 2.15.3: {matches}."
      - kind: config-key
        to: "<2.14.11 or >=2.15 <2.15.4"
        when: { conf: [ocsp.allowed_clockskew] }
        what: "{to} does not support these keys added in 2.14.11 and 2.15.4: {matches}."
      - kind: config-key
        to: "<2.15.4"
        when: { conf: [allowed_algorithms, max_connect_line] }
        what: "{to} does not support these keys added in 2.15.4: {matches}."
      - kind: config-key
        when: { conf_test: refused }
        what: "{to} rejects the config: {matches}."
