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

# How far the catalog reaches. Later releases, defects and advisories are unknown to it.
reviewed: 2026-12-27

# `last` is the last patch release that was reviewed. There is no 2.13.
# Source: nats-server's tags and RELEASES.md; NATS documentation, upgrade to 2.15.
series:
  - { last: 2.9.25, support: ended }
  - { last: 2.10.29, support: ended }
  - { last: 2.11.17, support: ended }
  - { last: 2.12.15, support: ended }
  - { last: 2.14.7, support: current }
  - { last: 2.15.1, support: current }

# `natsctl check` names them; they never block a run.
# Source: advisories.nats.io up to 29 June 2026; severities from the GitHub Advisory Database.
advisories:
  - { id: CVE-2022-42708, severity: unrated, affects: "<2.9.3", what: a wrong replica count crashes the server }
  - { id: CVE-2022-42709, severity: unrated, affects: "<2.9.3", what: a loop of imports crashes the server }
  - { id: CVE-2023-47090, severity: high, affects: "<2.9.23 or >=2.10 <2.10.2", what: login without credentials if only a system account is defined }
  - { id: CVE-2023-46129, severity: high, affects: ">=2.10 <2.10.4", what: auth callouts are encrypted with a zero key }
  - { id: CVE-2025-30215, severity: critical, affects: "<2.10.27 or =2.11.0", what: any JetStream user can purge the streams of other accounts }
  - { id: CVE-2026-27571, severity: medium, affects: "<2.11.12 or >=2.12 <2.12.3", what: WebSocket compression exhausts the memory }
  - { id: CVE-2026-27889, severity: high, affects: "<2.11.14 or >=2.12 <2.12.5", what: a WebSocket client crashes the server before its login }
  - { id: CVE-2026-29785, severity: high, affects: "<2.11.14 or >=2.12 <2.12.5", what: a leaf node crashes the server before its login }
  - { id: CVE-2026-33215, severity: medium, affects: "<2.11.15 or >=2.12 <2.12.6", what: an MQTT client takes over the session of another }
  - { id: CVE-2026-33216, severity: high, affects: "<2.11.15 or >=2.12 <2.12.6", what: monitoring shows MQTT passwords }
  - { id: CVE-2026-33217, severity: high, affects: "<2.11.15 or >=2.12 <2.12.6", what: permissions do not apply to MQTT subjects }
  - { id: CVE-2026-33218, severity: high, affects: "<2.11.15 or >=2.12 <2.12.6", what: a leaf node crashes the server before its login }
  - { id: CVE-2026-33219, severity: medium, affects: "<2.11.15 or >=2.12 <2.12.6", what: a WebSocket client exhausts the memory before its login }
  - { id: CVE-2026-33222, severity: medium, affects: "<2.11.15 or >=2.12 <2.12.6", what: a restore writes to another stream }
  - { id: CVE-2026-33223, severity: medium, affects: "<2.11.15 or >=2.12 <2.12.6", what: a client forges Nats-Request-Info }
  - { id: CVE-2026-33246, severity: medium, affects: "<2.11.15 or >=2.12 <2.12.6", what: a leaf node forges Nats-Request-Info }
  - { id: CVE-2026-33247, severity: high, affects: "<2.11.15 or >=2.12 <2.12.6", what: monitoring shows credentials in the arguments }
  - { id: CVE-2026-33248, severity: medium, affects: "<2.11.15 or >=2.12 <2.12.6", what: verify_and_map accepts some wrong certificates }
  - { id: CVE-2026-33249, severity: medium, affects: ">=2.11 <2.11.15 or >=2.12 <2.12.6", what: traces reach forbidden subjects }
  - { id: CVE-2026-58251, severity: medium, affects: "<2.11.16 or >=2.12 <2.12.7", what: a queue subscription evades a deny rule }
  - { id: CVE-2026-58252, severity: medium, affects: "<2.11.16 or >=2.12 <2.12.7", what: overlapping wildcards evade a deny rule }
  - { id: CVE-2026-58253, severity: high, affects: "<2.11.16 or >=2.12 <2.12.7", what: no_auth_user admits routes and leaf nodes }
  - { id: CVE-2026-58250, severity: high, affects: "<2.11.17 or >=2.12 <2.12.8", what: a leaf node crashes the server before its login }
  - { id: CVE-2026-58213, severity: high, affects: "<2.12.9 or =2.14.0", what: an MQTT client injects commands into routes }
  - { id: GHSA-g33f-6538-grxh, severity: high, affects: "<2.12.10 or >=2.14 <2.14.2", what: a malformed JWT crashes a server in operator mode }
  - { id: CVE-2026-58207, severity: high, affects: "<2.12.12 or >=2.14 <2.14.3", what: a request for CONNZ crashes the server }
  - { id: CVE-2026-58208, severity: medium, affects: "<2.12.12 or >=2.14 <2.14.3", what: a WebSocket client crashes the server before its login }
  - { id: CVE-2026-58209, severity: unrated, affects: "<2.12.12 or >=2.14 <2.14.3", what: retained MQTT messages evade a deny rule }
  - { id: CVE-2026-58210, severity: high, affects: "<2.12.12 or >=2.14 <2.14.3", what: an MQTT client exhausts the memory before its login }
  - { id: CVE-2026-58211, severity: medium, affects: "<2.12.12 or >=2.14 <2.14.3", what: no_auth_user evades the limits on connections }
  - { id: CVE-2026-58214, severity: medium, affects: "<2.12.12 or >=2.14 <2.14.3", what: an MQTT client evades its permissions }
  - { id: CVE-2026-58254, severity: medium, affects: ">=2.11 <2.12.12 or >=2.14 <2.14.3", what: a leaf node evades the permissions for traces }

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

# The keys that a reload applies. The first matching row decides, and a key without a row needs a restart, as in nats-server.
# reload_prediction.h lists what `when` can match. tests/unit/config/reload_catalog_test.cc sends each change to real servers.
# Source: nats-server server/reload.go, diffOptions, in every tag from 2.9.0 to 2.14.5; seen with 2.15.1.
reload_keys:
  - { keys: [authorization.auth_callout, tls.connection_rate_limit, tls.verify_and_map], effect: restart }
  # A connection keeps what it was told or given in its handshake. Source: issue 4200; server/client.go, initClient.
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
  - { keys: [leafnodes.remotes], versions: ">=2.14", when: { edit: added } }

# Reloads that a server accepts, but gets wrong. Every matching row applies.
reload_bugs:
  # Source: commit b3e043195.
  - { versions: "<2.9.4", when: { conf.allow_non_tls: "true" }, effect: restart, what: a reload bug that drops allow_non_tls }
  # Source: commits 7477ce825 and 2b252469c.
  - { versions: ">=2.9.17 <2.9.21", when: { conf.accounts: set }, effect: restart, what: a reload bug that breaks service imports }
  # Source: issues 6606 and 2990; seen with 2.9.10 and 2.10.27.
  - versions: "<2.10.28"
    when:
      - { conf.jetstream: set, file.jetstream: "!set" }
      - { has_jetstream: "true", conf.store_dir: set, file.store_dir: "!set" }
    effect: restart
    what: a reload bug that drops the flags -js and -sd
  # Source: commit 4aa328fa0.
  - { keys: [gateway.tls], versions: "<2.11.4", what: gateways that were discovered keep the old certificate until a restart }
  # Source: issue 8606, and PR 8609 of September 2026. Which patch of 2.14 has that fix is not reviewed.
  - versions: "<2.15"
    when: { conf.operator: set, clients: [nats.js, nats.ws, nats.deno] }
    what: nats.js clients with a JWT may be disconnected once (nats-server issue 8606)

incompatibilities:
  # ---- Findings that take the place of another one. evaluate_rules.h says when.

  - id: no-rollback
    severity: risk
    why: A server that has run the new release cannot return to the old one.
    remedy: Rehearse the upgrade, and set policy.jetstream.backup to keep a copy of the streams.
    explanation: >-
      The new release stores JetStream data in a form that the old one cannot read, or reads only in
      part. natsctl therefore does not start the old release on such a store after a failure. It refuses
      a rollback, too, or asks you to accept its risk. If the upgrade fails, you have to repair the cause and continue. From an early
      2.9 release, a path through 2.9.22 or a later 2.9 release avoids this.
    source: nats-server release 2.10.0, downgrade note; ADR-44

  - id: no-automatic-rollback
    severity: error
    why: The plan asks for a rollback after a failure, which would damage the data.
    remedy: "Set `on_failure: pause` in the plan's policy."
    explanation: >-
      With `on_failure: rollback`, natsctl returns every upgraded server to its old release when a step
      fails. That is not possible for these two releases. See also no-rollback.
    source: nats-server release 2.10.0, downgrade note; ADR-44

  - id: config-blocks-rollback
    severity: risk
    why: If the new release fails to start, the server stays down.
    remedy: Upgrade first, and change the config afterwards.
    explanation: >-
      When a server does not start with the new release, natsctl starts the old one again with the same
      config file. The old release rejects this file. If the upgrade itself needs the new setting, such
      as a feature flag, be ready to remove it by hand.
    source: nats-server -t of the running release

  - id: mixed-releases
    severity: note
    why: The cluster already runs both releases, so finishing the upgrade ends the danger.
    remedy: Finish the upgrade soon.
    explanation: >-
      These two releases should not run in one cluster, and natsctl would not begin such an upgrade
      without asking. Since some servers already run the target release, refusing would only prolong
      the time in which both run.
    source: the rules for mixed releases in natsctl's rules.yaml

  # ---- Mixed releases in one cluster

  - id: skip-releases
    severity: risk
    why: Nobody tests such a mix, and replicas have diverged in some.
    remedy: "Take the path {path}."
    explanation: >-
      Releases that are far apart disagree on some JetStream operations while they run in one cluster.
      That no defect is known for a pair does not make it safe. natsctl therefore goes through every
      series if it can get these releases, unless you give it a binary or an image. With --via, you name
      the releases to go through.
      A leader before 2.12 rejects a message whose header Nats-Expected-Last-Sequence does not match, but
      a replica with 2.14 or later stores it. From 2.10.18 to 2.12, the same happens to the
      compare-and-set writes of a key-value bucket. 2.15 writes delete ranges to the Raft log when a
      replicated stream mirrors a stream with gaps, and servers before 2.14 panic on them.
    source: >-
      nats-server server/stream.go, processJetStreamMsg; PR 8045, PR 8520; seen with 2.10.18, 2.10.27,
      2.12.15 and 2.15.1
    rules:
      - kind: mixed-mesh
        when: { jetstream: clustered, series: skipped }
        what: "The step from {from} to {to} skips {matches}."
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

  - id: raft-delete-range
    severity: error
    why: Servers before 2.14 panic on these entries, again at every start.
    remedy: "Take the path {path}."
    explanation: >-
      A replicated mirror of a stream with gaps writes delete ranges to its Raft log. 2.15 does so by
      default, and 2.14 if the feature flag js_raft_delete_range is on. Instead of going through 2.14,
      you can set feature_flags { js_raft_delete_range: false } in every config until no server is older
      than 2.14. Older servers do not start with that key, so you then have to accept
      config-blocks-rollback.
    source: nats-server PR 8045, PR 8520; seen with 2.10.27 and 2.15.1
    rules:
      - kind: mixed-mesh
        from: "<2.14"
        to: ">=2.15"
        when: { jetstream: clustered, conf: *delete-ranges-not-off, stream: *replicated-mirror }
        what: "2.15 writes delete ranges to the Raft logs of these mirrors: {matches}."
      - kind: mixed-mesh
        from: "<2.14"
        to: ">=2.14 <2.15"
        when: { jetstream: clustered, conf: { feature_flags.js_raft_delete_range: true } }
        what: The flag js_raft_delete_range makes {matches} write delete ranges to Raft logs.
        remedy: Remove the flag from feature_flags until no server is older than 2.14.

  - id: cluster-traffic
    severity: risk
    why: Upgraded replicas are cut off, and streams pause until most servers are upgraded.
    remedy: "Remove `cluster_traffic: owner` from the configs first."
    ends_with_upgrade: true
    explanation: >-
      Before 2.11.12 and 2.12.4, `cluster_traffic: owner` in a config file has no effect, and replication
      uses the system account. Later releases use the account of the stream, so the two do not hear each
      other. Removing the key changes nothing for the older release. Accounts in JWTs are not affected.
    source: nats-server issue 7722, PR 7723; seen from 2.12.3 to 2.12.15
    rules:
      - kind: mixed-mesh
        from: ">=2.11 <2.11.12 or >=2.12 <2.12.4"
        to: ">=2.11.12 <2.12 or >=2.12.4"
        when: { jetstream: clustered, conf: { accounts.*.jetstream.cluster_traffic: owner } }
        what: "Only one of {from} and {to} obeys cluster_traffic in the configs of {matches}."

  - id: three-releases
    severity: risk
    why: natsctl knows the incompatibilities of pairs of releases only.
    remedy: First bring every server to one of the running releases.
    explanation: >-
      The servers already run different releases, and the target is yet another one. Nobody tests such
      a mix.
    source: invariant I15 of natsctl
    rules:
      - kind: mixed-mesh
        when: { releases: three }
        what: "More than two releases would run at the same time: {matches}."

  - id: duplicate-messages
    severity: risk
    why: If a publisher repeats a message with Nats-Msg-Id, the replicas differ permanently.
    remedy: Stop such publishers from three minutes before the upgrade until its end.
    explanation: >-
      A leader before 2.10.14 rejects a duplicate after it has replicated it, and a replica with a later
      release stores it. That includes the duplicates in the Raft log, which is compacted every two to three
      minutes. Monitoring does not show whether clients use the header Nats-Msg-Id, so natsctl
      names all streams that received a message in the last hour. With policy.jetstream.verify_content,
      natsctl compares their replicas after the upgrade.
    source: >-
      nats-server server/stream.go, processJetStreamMsg, of 2.10.12 and 2.10.14; seen from 2.9.10 to
      2.10.27, and from 2.9.25 to 2.10.29
    rules:
      - kind: mixed-mesh
        from: "<2.10.14"
        to: ">=2.10.14"
        when: { jetstream: clustered, stream: publishers }
        what: "{from} and {to} disagree on duplicates. These streams have publishers: {matches}."

  - id: mqtt-retained
    severity: risk
    why: While both releases run, 2.9 acknowledges retained messages and drops them.
    remedy: Publish them again afterwards, and do not pause the run or use a canary.
    explanation: >-
      The first MQTT client of a 2.10 server converts the stream of retained messages to one subject per
      topic. The 2.9 servers still publish to the old subject, which the stream no longer stores. Messages
      that were retained before the upgrade are kept, and so are sessions. To lose nothing, stop the
      publishers of retained messages during the upgrade.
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
      A stream with `discard: new` rejects messages when it is full. Since 2.14, a replica stores the
      messages that a leader before 2.12 rejects for that reason, which going through the last 2.12
      release avoids. Releases before and since 2.10.5 also count max_bytes differently. natsctl names the
      streams that are at 90 % of a limit, and those with a limit per subject.
    source: >-
      nats-server PR 7608; server/filestore.go, storeRawMsg, of 2.10.4 and 2.10.5; seen with 2.9.10,
      2.10.27 and 2.15.1
    rules:
      - kind: mixed-mesh
        from: "<2.12"
        to: ">=2.14"
        when: { jetstream: clustered, stream: [near_max_msgs, near_max_bytes, discard_new_per_subject] }
        what: "{from} and {to} disagree on what a full stream stores: {matches}."
      - kind: mixed-mesh
        from: "<2.10.5"
        to: ">=2.10.5"
        when: { jetstream: clustered, stream: near_max_bytes }
        what: "{from} and {to} disagree on when a stream has reached max_bytes: {matches}."

  - id: discard-new
    severity: note
    why: While both releases run, a full stream exceeds its limit, and its replicas can differ.
    remedy: Make sure that they do not become full during the upgrade, or go through 2.12.
    explanation: >-
      Since 2.14, a replica stores the messages that a leader before 2.12 rejects because a stream with
      `discard: new` is full. This also concerns the streams that natsctl keeps online. See stream-full
      for those that are nearly full already.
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
    why: The run then pauses.
    remedy: If it does, scale the stream to one replica and back, and resume the run.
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
    why: Such changes hang until every server runs the same release.
    remedy: Do not scale or move streams and consumers during the run, or go through 2.14.7.
    explanation: >-
      2.15 moves and scales streams and consumers in a new way, which servers before 2.14.7 do not
      support.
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
        what: "{to} does not complete the moves and the scaling that {from} has started."

  - id: thousand-consumers
    severity: risk
    why: Existing consumers are kept, but new ones are rejected.
    remedy: Set max_consumers of the stream or the account.
    explanation: >-
      Since 2.15, a stream without a limit of its own may have 1000 consumers. Further ones fail with code
      10026. After the upgrade, jetstream { limits { default_max_consumers } } changes the default.
    source: NATS documentation, upgrade to 2.15; seen with 2.15.1
    rules:
      - kind: upgrade
        from: "<2.15"
        to: ">=2.15"
        when: { stream: { consumer_count: ">1000", max_consumers: "!>0" } }
        what: "{to} limits a stream to 1000 consumers by default: {matches}."

  - id: consumer-replicas
    severity: risk
    why: They are kept, but an application that creates its consumer at startup is rejected.
    remedy: Set num_replicas to 0 in the application, which means the replica count of the stream.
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
        what: "{to} does not allow the replica count of these consumers: {matches}."

  - id: insecure-cipher-suites
    severity: note
    why: A server does not start if its config lists one.
    remedy: Remove the insecure ones.
    explanation: >-
      Since 2.12, tls.cipher_suites may contain insecure suites only together with
      allow_insecure_cipher_suites. You can set that key once every server runs 2.12.
    source: nats-server PR 7144; seen with 2.15.1
    rules:
      - kind: upgrade
        from: "<2.12"
        to: ">=2.12"
        when: { conf: [tls.cipher_suites, cluster.tls.cipher_suites, leafnodes.tls.cipher_suites, gateway.tls.cipher_suites, websocket.tls.cipher_suites] }
        what: "{to} rejects insecure cipher suites. These configs list suites: {matches}."

  - id: rejected-settings
    severity: risk
    why: They go offline on every upgraded server.
    remedy: Change these settings first.
    only_if_seen: true
    explanation: >-
      A server checks the settings of each stream and consumer again when it starts, and later releases
      check more. It keeps the files of one that fails, but does not serve it. A subject that begins with *
      overlaps with those of the JetStream API. You can replace it by subjects with a literal first token.
      Where a setting cannot be changed, copy the messages to a new stream, or create the consumer again.
    source: >-
      nats-server PR 5548, 6786, 7134, 7203, 7389, 8240; seen from 2.9.10 to 2.10.27, 2.10.27 to 2.10.29,
      2.11.17 and 2.12.3 to 2.12.15, and 2.12.15 to 2.14.5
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
        what: "{to} does not load consumers with settings for priorities but no priority_policy: {matches}."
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
        what: "{to} does not load the streams of a stream template: {matches}."
        remedy: Copy their messages to ordinary streams first, and delete the template.

  - id: rejected-connections
    severity: risk
    why: They cannot connect to an upgraded server.
    remedy: Change the config first.
    explanation: >-
      A few releases give another meaning to a config that they still accept. Before 2.12.5, max_connections 0
      stood for the default limit. With leafnodes.no_advertise, 2.15 announces no address at all, and
      an older leaf node concludes that it has reached the wrong port. natsctl cannot see the release of a
      leaf node, so accept the risk if all of them run 2.15.
    source: >-
      nats-server PR 7877, seen with 2.12.15; upgrade to 2.15, seen with 2.15.1 and leaf nodes of 2.10.27 to
      2.14.5; PR 7452, reported
    rules:
      - kind: upgrade
        from: "<2.12.5"
        to: ">=2.12.5"
        when: { conf: [{ max_connections: 0 }, { max_conn: 0 }] }
        what: "{to} rejects all clients if their limit is 0: {matches}."
        remedy: Remove that key first.
      - kind: upgrade
        from: "<2.15"
        to: ">=2.15"
        when: { leaf_nodes: connected, conf: { leafnodes.no_advertise: true, leafnodes: &listens [{ listen: set }, { port: set }] } }
        what: "With leafnodes.no_advertise, {to} loses its leaf nodes before 2.15: {matches}."
        remedy: Upgrade the leaf nodes first, or remove that key.
      - kind: new-release
        to: "=2.12.0 or =2.12.1"
        when:
          leaf_nodes: connected
          conf: { authorization: [{ user: set }, { token: set }], leafnodes: *listens, leafnodes.authorization: "!set" }
        what: "{to} rejects leaf nodes that log in with the token or the only user of {matches}."
        remedy: Use 2.12.2 or later.

  - id: leaf-logins
    severity: note
    why: A leaf node without credentials cannot connect to an upgraded server.
    remedy: Make sure that the remote of every leaf node has credentials.
    explanation: >-
      Before 2.12, a server admitted a leaf node without credentials to the global account, even if its
      clients had to log in. natsctl cannot see whether a leaf node has sent credentials. With no_auth_user,
      it still needs none.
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
        what: "{to} requires leaf nodes to log in like clients."

  # ---- Restarts, with another release or with the same one

  - id: edited-filter
    severity: risk
    why: When such a follower becomes the leader, these messages are lost.
    remedy: If so, stop their publishers during the run, and let the consumers finish first.
    only_if_seen: true
    explanation: >-
      After the filter of a consumer is edited, only its leader knows what it is interested in. The other
      replicas of an interest stream drop its messages, until their server restarts. 2.11.12 and 2.12.4
      fixed that. Monitoring does not show an edit, so natsctl names the consumers with several filters.
      One with a single filter is affected in the same way. If no filter was edited since the servers
      started, accept the risk.
    source: nats-server issue 7760, PR 7773; seen with 2.12.3
    rules:
      - kind: restart
        from: ">=2.10.16 <2.11.12 or >=2.12 <2.12.4"
        when: { consumer: { filter_subjects: ">1", stream: { retention: interest, num_replicas: ">1" } } }
        what: "If the filters of these consumers were edited, followers drop their messages: {matches}."

  - id: lost-at-restart
    severity: risk
    why: The servers report no error, and the data is gone or cannot be found.
    remedy: Use the last release of a supported series.
    only_if_seen: true
    explanation: >-
      Some releases damage certain streams when they start. Before 2.10.28 and 2.11.2, a stream with
      first_seq is emptied if it still has its first message. Before 2.11.6, an encrypted stream that has
      never had a message writes the next ones without encryption, and drops them at the following start.
      Before 2.11.7, a change of the key destroys compressed blocks. 2.12.7 to 2.12.10 write a wrong index,
      which later releases read too. Without the file index.db, a server builds a correct one, but see
      removed-messages. 2.12.14 and 2.14.4 can take a repeated request to create a stream for its deletion.
    source: >-
      nats-server PR 6753, 7008, 7099, seen with 2.10.27; PR 8254, 8285, seen with 2.12.8; PR 8449, reported
    rules:
      - kind: start
        to: ">=2.10 <2.10.28 or >=2.11 <2.11.2"
        when: { stream: { storage: file, has_initial_message: true } }
        what: "{to} deletes all messages of these streams with first_seq when it starts: {matches}."
        remedy: Use 2.10.29 or 2.11.3 or later, or delete the first message of these streams.
      - kind: start
        to: ">=2.10 <2.11.6"
        when:
          conf: [jetstream.key, jetstream.ek, jetstream.encryption_key]
          stream: { storage: file, is_unused: true }
        what: "{to} can lose the first messages of these encrypted and unused streams: {matches}."
        remedy: Use 2.11.7 or later, or publish a message to each of them first.
      - kind: restart
        to: ">=2.10 <2.11.7"
        when:
          conf: [jetstream.prev_key, jetstream.prev_ek, jetstream.prev_encryption_key]
          stream: { storage: file, compression: s2 }
        what: "When {to} changes the key, it loses messages of these compressed streams: {matches}."
        remedy: Change the key with 2.11.7 or later. If it is changed already, remove prev_key.
      - kind: restart
        from: ">=2.12.7 <=2.12.9"
        when: { stream: { storage: file, max_msgs_per_subject: ">0" } }
        what: &stale-index "After a restart, the index of {from} can hide keys of {matches}."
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
        what: "{to} can empty a stream that a client creates again while its server is down: {matches}."
        remedy: Upgrade to 2.12.15 or 2.14.5 or later instead.

  - id: lame-duck-counts-twice
    severity: note
    why: Near the limit, the other servers reject these clients.
    remedy: If an account is close to its limit, raise the limit during the upgrade.
    explanation: >-
      A server in lame duck mode keeps reporting clients that have already moved to another server. This
      was fixed in 2.11.11 and 2.12.2.
    source: nats-server PR 7527
    rules:
      - kind: restart
        from: "<2.11.11 or >=2.12 <2.12.2"
        when: { conf: [accounts.*.limits, operator, resolver] }
        what: While it drains, {from} counts a client twice against the connection limit of its account.

  - id: gateway-queue-interest
    severity: note
    why: Queue subscribers in other clusters then receive nothing.
    remedy: Check the queue subscribers in the other clusters after each server.
    explanation: This defect of gateways was fixed in 2.10.28 and 2.11.
    source: nats-server release 2.10.28
    rules:
      - kind: restart
        from: "<2.10.28"
        when: { conf: gateway }
        what: "{from} may lose queue interest across gateways when a server restarts."

  # ---- Defective releases, and releases that lack a relevant fix

  - id: names-with-blanks
    severity: error
    why: The upgraded server would stay down.
    remedy: Change the name first, or stay on a release before 2.11.
    explanation: >-
      Without JetStream, rename a server in a separate restart, and a cluster on all servers at once.
      With JetStream, a renamed server is a new and empty peer. In that case, add servers with valid
      names, move the streams to them, and remove the old servers.
    source: nats-server release 2.11.0; seen with 2.15.1
    rules:
      - kind: bad-release
        to: ">=2.11"
        when: { names: with-blanks }
        what: "{to} does not start if the name of a server or cluster has a space: {matches}."

  - id: pool-sizes
    severity: error
    why: The upgraded server could not rejoin the cluster.
    remedy: Set the same cluster.pool_size in every config, or use 2.11.2 or later.
    explanation: Since 2.11.2, two servers with different pool sizes use the larger one.
    source: nats-server server/route.go of 2.10 and 2.11.2
    rules:
      - kind: bad-release
        to: ">=2.10 <=2.11.1"
        when: { pool_size: differs }
        what: "{to} rejects routes from servers with another pool size: {matches}."

  - id: unknown-release
    severity: risk
    why: natsctl cannot check this release for incompatibilities and defects.
    remedy: Use a later natsctl. Or read the upgrade guide of that release, and rehearse the upgrade.
    explanation: >-
      natsctl's catalog of releases is built in, and knows the series that existed when it was last
      reviewed. Every series so far has brought incompatibilities that no server reports. All checks
      of the cluster itself still apply.
    source: the series in natsctl's rules.yaml
    rules:
      - kind: new-release
        when: { series: unknown }
        what: "The catalog of this natsctl does not know the series {matches}."

  - id: lost-consumers
    severity: risk
    why: A restart can lose the consumers of every stream that was updated.
    remedy: "Set jetstream { meta_compact_sync: true } in these configs, and reload them first."
    explanation: >-
      2.12.5 writes the snapshots of the meta group in the background. After a stream was updated, such
      a snapshot omits its consumers. 2.12.6 fixed that.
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
    why: They vanish on all replicas, and no server reports that.
    remedy: Use 2.14.6 or later.
    only_if_seen: true
    explanation: >-
      Since 2.14, a source or mirror acknowledges what it has copied from a work queue. Up to 2.14.5, a
      filtered one also removes the earlier messages of a replicated queue that no consumer is waiting for.
      Those are the messages that are scheduled for later, and those whose consumer does not exist yet.
      natsctl cannot see a source in another JetStream domain.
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
        what: "With {to}, a filtered source deletes the messages that wait for a consumer in {matches}."

  - id: defective-release
    severity: risk
    why: A later patch release has fixed this defect.
    remedy: Use the last release of this series.
    explanation: >-
      A few releases had regressions that are serious enough to avoid them: 2.9.7, 2.9.12, 2.10.19,
      2.10.25, 2.10.28, 2.11.2, 2.12.5, 2.12.7 to 2.12.10, 2.12.14 and 2.14.4. natsctl never chooses one
      for a path.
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
        what: "{to} can empty a stream that a client creates again while a server is down."

  - id: prerelease
    severity: note
    why: It is not meant for production.
    remedy: Use a final release for production clusters.
    explanation: A version with a suffix such as -RC.1, -dev, -preview.2 or -beta is a prerelease.
    source: semver.org, section 9
    rules:
      - kind: bad-release
        when: { suffix: prerelease }
        what: "{to} is a prerelease."

  - id: healthz-side-effects
    severity: note
    why: A health check can delay a replica, or bring back what was just deleted.
    remedy: Use 2.10.25 or later.
    explanation: >-
      From 2.9.17 to 2.10.24, a request to /healthz also tries to repair what it finds. Before 2.10.24, it
      returns ok too early. natsctl compares the replicas itself.
    source: nats-server PRs 4116, 6247 and 6362
    rules:
      - kind: bad-release
        to: "<2.10.24"
        when: { jetstream: clustered }
        what: A request to /healthz of {to} may cancel the catch-up of a stream.
      - kind: bad-release
        to: ">=2.9.17 <2.10.25"
        when: { jetstream: clustered }
        what: /healthz of {to} may recreate streams and consumers that it considers missing.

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

  - id: settings-vanish
    severity: error
    why: The streams and consumers would change their behavior while the servers report no problem.
    remedy: Remove these settings first, or use a release that knows them.
    explanation: >-
      Before 2.11.9, a server silently drops the settings of a stream or consumer that it does not know.
      Since 2.11, each stream and consumer has the API level that it needs in its metadata.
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
    why: They stay offline until the servers run a later release again.
    remedy: Remove these settings first, or use a release with that API level.
    explanation: >-
      Since 2.11.9, a server keeps the data of a stream or consumer that needs a later API level, but
      does not serve it.
    source: ADR-44
    rules:
      - kind: downgrade
        to: ">=2.11.9"
        when: { api_level: too-new }
        what: "{to} does not serve what needs a later API level: {matches}."

  - id: removed-messages
    severity: risk
    why: Values that were overwritten can come back, and the replicas can then differ.
    remedy: Stay on the newer release, or delete and fill these streams again afterwards.
    explanation: >-
      An older release rebuilds the index of a store from its messages. Only the index knows which
      messages max_msgs_per_subject has displaced. So an old value of a key returns if its newer value
      has expired, or was removed by a purge or by the deletion of that message. Keys that were only
      overwritten, or deleted with a marker that is still there, are safe.
      natsctl compares the streams after each server of a rollback, and pauses if messages have returned.
    source: >-
      nats-server server/filestore.go, removeMsgFromBlock; seen from 2.14.5 to 2.12.15, and from 2.15.1 to
      2.10.29
    rules:
      - kind: downgrade
        when: { store_index: newer, stream: { storage: file, max_msgs_per_subject: ">0", allow_msg_ttl: true } }
        what: "{to} can revive the expired and purged keys of {matches}."
      - kind: chosen-downgrade
        when: { store_index: newer, stream: &keys-on-disk { storage: file, max_msgs_per_subject: ">0", allow_msg_ttl: "!true" } }
        what: "{to} can revive the purged keys of {matches}."

  - id: keys-after-rollback
    severity: note
    why: A rollback would ask you to accept the risk removed-messages.
    remedy: Purge no keys until you are sure that you keep the new release.
    explanation: >-
      natsctl cannot see whether keys were purged. Buckets whose keys are only overwritten or deleted
      are safe. See removed-messages.
    source: as for removed-messages
    rules:
      - kind: upgrade
        when: { store_index: older, stream: *keys-on-disk }
        what: "In a rollback, {from} can revive the purged keys of {matches}."

  - id: store-index
    severity: note
    why: Its first start takes longer, because it reads all messages again.
    remedy: Increase policy.gates.timeout in proportion to the size of the store.
    explanation: >-
      The server logs "Stream state magic and version mismatch", and rebuilds the index from the
      messages. No message is lost, but see removed-messages.
    source: nats-server server/filestore.go; seen from 2.15.1 to 2.10.27
    rules:
      - kind: downgrade
        to: ">=2.9.22"
        when: { jetstream: on, store_index: newer }
        what: "{to} does not read the store index of {from}."

  # ---- Config keys. Each `what` must also read well after "In a rollback, ".

  - id: config-too-new
    severity: error
    why: The server would stay down.
    remedy: Remove these keys, or use a release that knows them.
    explanation: >-
      nats-server does not start with a config key that it does not know. Add a new key after the upgrade
      to the release that introduced it, and remove it before a downgrade.
    source: >-
      nats-server release 2.10.0; PR 4587, 4642, 4705, 5424, 5466, 5796, 5858, 6497, 6500, 6577, 6638, 6935,
      7144, 7153, 7238, 7242, 7405, 7456, 7484, 7521, 7866, 7898, 8067; NATS documentation, upgrade to 2.15
    rules:
      - kind: config-key
        to: "<2.10"
        when: { conf: [cluster.compression, cluster.pool_size, cluster.accounts, leafnodes.compression, leafnodes.remotes.compression, leafnodes.handshake_first, authorization.auth_callout, accounts.auth_callout, logfile_max_num, log_max_num, jetstream.sync_interval] }
        what: "{to} does not know these keys of 2.10: {matches}."
      - kind: config-key
        to: "<2.10.4"
        when: { conf: [prof_block_rate, tls.handshake_first, mqtt.reject_qos2_publish, mqtt.downgrade_qos2_subscribe] }
        what: "{to} does not know these keys of 2.10.2 and 2.10.4: {matches}."
      - kind: config-key
        to: "<2.10.26"
        when: { conf: [no_fast_producer_stall, max_closed_clients, leafnodes.remotes.first_info_timeout] }
        what: "{to} does not know these keys of 2.10.26: {matches}."
      - kind: config-key
        to: "<2.11"
        when: { conf: [jetstream.strict, jetstream.max_buffered_msgs, jetstream.max_buffered_size, accounts.*.jetstream.cluster_traffic] }
        what: "{to} does not know these keys of 2.11: {matches}."
      - kind: config-key
        to: "<2.11.2"
        when: { conf: [default_sentinel, trace_headers] }
        what: "{to} does not know these keys of 2.11.2: {matches}."
      - kind: config-key
        to: "<2.11.11 or >=2.12 <2.12.2"
        when: { conf: [write_timeout, cluster.write_timeout, gateway.write_timeout, leafnodes.write_timeout, jetstream.meta_compact, jetstream.meta_compact_size] }
        what: "{to} does not know these keys of 2.11.11 and 2.12.2: {matches}."
      - kind: config-key
        to: "<2.12"
        when: { conf: [server_metadata, proxies, tls.allow_insecure_cipher_suites, cluster.connect_backoff, gateway.connect_backoff, leafnodes.isolate_leafnode_interest, leafnodes.remotes.disabled] }
        what: "{to} does not know these keys of 2.12: {matches}."
      - kind: config-key
        to: "<2.12.2"
        when: { conf: [proxy_protocol, cluster.write_deadline, gateway.write_deadline, leafnodes.write_deadline, leafnodes.remotes.proxy] }
        what: "{to} does not know these keys of 2.12.1 and 2.12.2: {matches}."
      - kind: config-key
        to: "<2.14"
        when: { conf: [feature_flags, jetstream.info_queue_limit, leafnodes.remotes.ignore_discovered_servers] }
        what: "{to} does not know these keys of 2.14: {matches}."
      - kind: config-key
        to: "<2.15"
        when: { conf: [jetstream.limits.default_max_consumers] }
        what: "{to} does not know these keys of 2.15: {matches}."
      - kind: config-key
        when: { conf_test: refused }
        what: "{to} rejects the config: {matches}."
