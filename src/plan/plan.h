// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "base/units.h"
#include "findings/acceptances.h"

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// The validated contents of plan.yaml as plain structs. A plan describes the desired state of a
// cluster, and is independent of both the upgrade strategy (the playbook) and the observed state
// (cluster_view.h).
namespace plan {

namespace fs = std::filesystem;

// A host and port: "127.0.0.1:4222". IPv6 hosts are written in brackets.
struct Address {
  std::string host;
  int port = 0;

  std::string text() const;
  bool is_loopback() const;
  bool is_wildcard() const;    // stands for all interfaces, as does an empty host
  bool has_host_name() const;  // the host is a name, and not an IP address

  explicit operator bool() const { return port != 0; }

  bool operator==(const Address&) const = default;
};

// Parses an address such as "127.0.0.1:4222" or "[::1]:4222". A bare port such as "4222" is also
// accepted and leaves `host` empty, so callers that need a host must check for one.
base::Result<Address> parse_address(std::string_view text);

// The target release: a binary, or an image for containers. Only the version is required; see
// Plan::release_of().
struct Release {
  std::string version;      // version as in /varz, without a leading v: "2.10.27"
  fs::path binary = {};     // absolute path; empty: use the official binary
  std::string sha256 = {};  // lower-case hex; empty: not checked
  // Image reference, such as "nats:2.10.27" or "nats@sha256:5f0c…". Defaults to the node's current
  // image at the target version.
  std::string image = {};
  std::string image_id = {};  // image ID, lower-case hex; empty: not checked
  // An image archive created by `docker save`. If empty, the container runtime uses its local copy
  // of the image, or pulls the image.
  fs::path image_archive = {};
  std::string mirror = {};  // base URL of a release mirror; empty: the default
  // Intermediate versions to upgrade through, oldest first. If unset, natsctl chooses the path.
  std::optional<std::vector<std::string>> via = {};
  // The Debian package to install instead of a binary, such as "nats-server=2.10.27-1". Not part of
  // the plan file.
  std::string package = {};
  fs::path archive = {};  // from which `binary` was unpacked, if any. Not part of the plan file.

  bool operator==(const Release&) const = default;
};

// Describes how to reach a node's host and how its server is started: as a systemd `service`, by a
// custom `start` command, as a container, as a Pod or, by default, directly by natsctl.
struct ExecutorSpec {
  std::string type = "process";  // "process" (this host), "ssh", "docker", "podman" or "kubernetes"
  // The absolute path of the directory on the node's host where natsctl keeps releases, the
  // server's process ID and the server log.
  fs::path dir = {};
  std::string host = {};     // ssh destination: a name from ~/.ssh/config, or user@host
  fs::path ssh_config = {};  // replaces ~/.ssh/config
  bool sudo = false;         // run privileged commands through sudo -n
  std::string service = {};  // systemd unit of the server
  bool user_unit = false;    // managed with systemctl --user
  std::string start = {};    // the operator's command that starts DIR/current/nats-server
  std::string stop = {};     // the operator's stop command, instead of a signal
  // Custom command that installs a binary where the process supervisor expects it.
  std::string install = {};
  std::string container = {};  // container name; in a Pod, the server's container
  fs::path socket = {};        // container runtime socket; empty: the default
  std::string pod = {};        // Pod of a StatefulSet: NAME-ORDINAL
  // The Pod's namespace. If this, `context` or `kubeconfig` is empty, kubectl's default applies.
  std::string name_space = {};
  std::string context = {};  // kubectl context
  fs::path kubeconfig = {};
  std::string kubectl = {};    // replaces the `kubectl` binary
  std::string copy_from = {};  // Pod that a temporary Pod is cloned from; not in the plan file
  // A command prefix for launching a binary with the same process settings as the running server.
  // For a container, holds the Compose command that starts the container. Used only to generate
  // runbooks; not part of the plan file.
  std::string launcher = {};
  // The file that receives the server's output, by default DIR/server.log. Used by runbooks; not
  // part of the plan file.
  fs::path log = {};
  // The binary that the systemd unit runs, the Debian package that owns the binary, and whether
  // dpkg-divert has diverted it. Used by runbooks; not part of the plan file.
  fs::path program = {};
  std::string package = {};
  bool is_diverted = false;

  bool is_container() const { return type == "docker" || type == "podman"; }

  // Returns whether the node's host or container runtime is reached over ssh.
  bool is_remote() const { return type == "ssh" || (is_container() && !host.empty()); }

  // Returns whether `address` is only valid on the remote host, such as a loopback address or a
  // container name.
  bool is_local_to_remote_host(const Address& address) const {
    return is_remote() && (address.is_loopback() || (is_container() && address.host == container));
  }

  // Returns the ssh destination without the user name, or "localhost" for a local node.
  std::string host_name() const {
    return host.empty() ? "localhost" : host.substr(host.find('@') + 1);
  }

  bool is_pod() const { return type == "kubernetes"; }

  bool is_temporary_pod() const { return is_pod() && !copy_from.empty(); }

  // Returns whether the server runs from an image instead of an installed binary.
  bool runs_image() const { return is_container() || is_pod(); }

  // Returns whether the node's paths refer to a remote or container file system rather than the
  // local one.
  bool has_own_files() const { return is_remote() || runs_image(); }

  // Returns whether the server is a local process that natsctl starts directly. Returns false for
  // systemd services, custom start commands, remote hosts, containers and Pods.
  bool is_plain_process() const {
    return !is_remote() && !runs_image() && service.empty() && start.empty();
  }

  bool operator==(const ExecutorSpec&) const = default;
};

// A reference to a secret. The value is read only when needed, and never appears in command lines,
// journals, logs or reports.
struct Secret {
  fs::path file = {};         // first line of the file
  std::string variable = {};  // environment variable
  std::string command = {};   // shell command on this host; first line of its output
  // The field to read if `file` contains JSON, as a nats CLI context does.
  std::string field = {};

  bool empty() const { return file.empty() && variable.empty() && command.empty(); }

  bool operator==(const Secret&) const = default;
};

// Credentials and TLS settings for natsctl's own NATS connections.
struct Auth {
  std::string context = {};  // nats CLI context; supplies any fields not set here
  std::string user = {};
  Secret password = {};
  Secret token = {};
  Secret nkey = {};  // user seed
  fs::path creds = {};
  fs::path ca = {};
  fs::path cert = {};
  fs::path key = {};
  std::string tls_name = {};  // host name to expect in server certificates; optional
  bool tls_required = false;  // the four settings above require TLS too; see tls_settings.h

  // A requirement alone gives natsctl nothing to connect with.
  bool empty() const { return *this == Auth{.tls_required = tls_required}; }

  bool operator==(const Auth&) const = default;
};

struct Node {
  std::string name = {};     // server_name; unique in the plan
  std::string cluster = {};  // cluster name, if different from the plan's
  Address client = {};
  Address route = {};
  Address monitor = {};
  fs::path config = {};                // absolute path; empty if the server has no config file
  std::vector<std::string> args = {};  // additional command-line arguments
  // The server's PID file. If empty, natsctl finds the process by its listening port.
  fs::path pid_file = {};
  ExecutorSpec executor = {};
  int line = 0;  // line in the plan file, for findings about this node
  // The target release, with the binary or image resolved for this node by
  // release/complete_releases.h. Not part of the plan file.
  std::optional<Release> release = {};
  bool monitor_tls = false;       // `monitor` is the server's `https` port
  std::string monitor_path = {};  // the server's http_base_path, such as "/nats"
  // The name that the server's certificate must cover, unless Auth::tls_name is set. If both are
  // empty, net/server_name.h chooses it.
  std::string tls_name = {};

  // Returns the base URL of the monitoring endpoints, such as "https://h1:8222/nats".
  std::string monitor_url() const;

  bool operator==(const Node&) const = default;
};

// An extra server that joins the cluster for the duration of a run.
struct TempNode {
  enum class Use { automatic, always, never };

  Use use = Use::automatic;
  Node node;  // `config` and `args` are empty; the config is derived from `copy_from`
  // The cluster member from which accounts, users, permissions and TLS settings are copied.
  std::string copy_from;
  fs::path binary;  // empty: use the target release
  // How long the temporary node may keep running without hearing from natsctl. After that, the node
  // is considered abandoned, and any natsctl run may remove it.
  base::nanoseconds ttl = std::chrono::hours(4);

  fs::path config_file() const;  // path on the node's host; exists only while the node runs

  bool operator==(const TempNode&) const = default;
};

enum class OnFailure { pause, rollback };

// The ID of the finding that warns about a disruptive server config change.
inline constexpr const char* kConfigChangeRisk = "disruptive-config-change";

struct Policy {
  std::string playbook = "upgrade";  // name of a built-in playbook, or a file

  struct Drain {
    base::nanoseconds duration = std::chrono::minutes(2);  // lame_duck_duration of the servers
    base::nanoseconds grace = std::chrono::seconds(10);    // lame_duck_grace_period of the servers
    bool adaptive = true;  // adapt the drain rate to the load of the other servers, if supported
    bool operator==(const Drain&) const = default;
  } drain;

  struct Gates {
    base::nanoseconds stable_for = std::chrono::seconds(3);
    base::nanoseconds timeout = std::chrono::minutes(5);
    base::nanoseconds max_sample_age = std::chrono::seconds(2);
    bool operator==(const Gates&) const = default;
  } gates;

  struct Canary {
    int nodes = 0;
    std::optional<base::nanoseconds> soak;  // absent: the playbook's duration
    bool operator==(const Canary&) const = default;
  } canary;

  // Settings that protect streams during a run. Streams are selected by patterns such as "ORDERS"
  // (in any account), "APP/ORDERS", "APP/*" or "*". The patterns "APP/ORDERS/DUR" and "ORDERS/DUR"
  // select a single consumer.
  struct JetStream {
    // The streams and consumers to scale to R3 during the run. If unset, natsctl selects those that
    // need it (cluster/replication.h).
    std::optional<std::vector<std::string>> keep_online;
    std::uint64_t keep_online_max_size = std::uint64_t{1} << 30U;  // in bytes, per stream
    fs::path backup;                          // directory for a backup of all streams; empty: none
    std::vector<std::string> verify_content;  // streams whose messages are compared
    std::uint64_t verify_rate = std::uint64_t{4} << 20U;  // bytes per second
    bool rebalance_leaders = false;                       // after the last node
    bool operator==(const JetStream&) const = default;
  } jetstream;

  bool rebalance = true;  // run the rebalance step of the playbook
  OnFailure on_failure = OnFailure::pause;
  findings::Acceptances accept;

  // Returns whether the operator has accepted the risk of a disruptive change (kConfigChangeRisk)
  // to the server config setting `key`, such as "server_name".
  bool accepts_config_change(const std::string& key) const;

  bool operator==(const Policy&) const = default;
};

// Resolves `name_or_file` against `directory` if it is the path of a playbook file. The name of a
// built-in playbook is returned unchanged.
std::string resolve_playbook(const std::string& name_or_file, const fs::path& directory);

// Returns whether any of `patterns` matches the given stream or consumer. A stream pattern
// ("ORDERS", "APP/ORDERS", "APP/*", "*") also matches all of the stream's consumers. A consumer
// pattern ("APP/ORDERS/DUR", "ORDERS/DUR") matches only that consumer.
bool matches_asset(const std::vector<std::string>& patterns,
                   const std::string& account,
                   const std::string& stream,
                   const std::string& consumer = {});

// Settings for synthetic traffic during a run. No traffic is sent unless the plan has a `probe`.
struct Probe {
  int rate = 50;        // messages per second
  int subscribers = 0;  // per subscriber kind, and also the publisher count; 0: one per server
  int max_lost = 0;
  base::nanoseconds max_gap = std::chrono::milliseconds(500);
  Auth auth = {};  // credentials for a separate account; empty: use Plan::auth

  bool operator==(const Probe&) const = default;
};

// Custom shell commands to run before and after each node is changed. They run locally, with
// NATSCTL_NODE set to the node name.
struct Hooks {
  std::vector<std::string> before_node;
  std::vector<std::string> after_node;

  bool operator==(const Hooks&) const = default;
};

struct Plan {
  fs::path file;  // absolute; relative paths are resolved against its directory
  // The cluster name that the servers report. Empty if the servers generate the name themselves.
  std::string cluster;
  Release release;
  std::vector<Node> nodes;  // in file order
  // Names of servers that are not upgraded; "WEST/*" excludes a whole cluster.
  std::vector<std::string> excluded_servers;
  // Servers that are described in the plan file but excluded from the upgrade. natsctl monitors
  // these servers but never changes them.
  std::vector<Node> excluded_nodes;
  // Limits a restart to these servers (--only); empty means all. Not part of the plan file.
  std::vector<std::string> only;
  std::optional<TempNode> temp_node;
  Policy policy;
  std::optional<Probe> probe;
  Auth auth;                        // credentials of an ordinary user
  std::optional<Auth> system_auth;  // system account credentials, if any
  Hooks hooks;

  // Returns the node with this name, or null if there is none. Excluded nodes and the temporary
  // node are also searched.
  const Node* find(const std::string& name) const;

  // Returns whether `name` is in `nodes`. False for excluded nodes and the temporary node.
  bool is_member(const std::string& name) const;

  // Returns whether `name` is in `nodes` and passes the `only` filter.
  bool is_selected(const std::string& name) const;

  // Returns the target release for `node`. Until complete_releases() has run, the binary and image
  // are set only if the plan file specifies them.
  const Release& release_of(const Node& node) const {
    return node.release ? *node.release : release;
  }

  bool excludes(const std::string& server) const;

  // Returns the plan file line that adds `servers` to the exclusions, such as "excluded_servers:
  // [n2, n3]".
  std::string line_excluding(const std::vector<std::string>& servers) const;

  // Returns whether the plan excludes any server that natsctl cannot monitor. natsctl knows nothing
  // about the health or clients of such a server.
  bool has_unmonitored_servers() const;

  // Returns the name of a node's cluster, which defaults to the plan's cluster. The temporary node
  // belongs to the same cluster as `copy_from`. Servers within a cluster are connected by routes;
  // clusters are connected by gateways or leaf node connections.
  const std::string& cluster_of(const std::string& node) const;
  const std::string& cluster_of(const Node& node) const;  // `node` must belong to this plan
  std::vector<std::string> clusters() const;              // in order of first appearance
  std::vector<const Node*> nodes_of_cluster(const std::string& name) const;

  bool operator==(const Plan&) const = default;
};

}  // namespace plan
