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

// The desired state: plan.yaml as plain structs, after validation. Independent of the upgrade
// strategy (playbook) and of the observed state (cluster_view.h).
namespace plan {

namespace fs = std::filesystem;

// A host and port: "127.0.0.1:4222". IPv6 hosts are written in brackets.
struct Address {
  std::string host;
  int port = 0;

  std::string text() const;
  bool is_loopback() const;

  explicit operator bool() const { return port != 0; }

  bool operator==(const Address&) const = default;
};

// Parses "127.0.0.1:4222", "[::1]:4222" or "4222". The host may be missing; callers must check.
base::Result<Address> parse_address(std::string_view text);

// The target release: a binary, or an image for containers. Only the version is required; see
// Plan::release_of().
struct Release {
  std::string version;  // version as in /varz, without a leading v: "2.10.27"
  fs::path binary;      // absolute path; empty: use the official binary
  std::string sha256;   // lower-case hex; empty: not checked
  // Image reference, such as "nats:2.10.27" or "nats@sha256:5f0c…". Defaults to the node's current
  // image at the target version.
  std::string image = {};
  std::string image_id = {};  // image ID, lower-case hex; empty: not checked
  // Archive from `docker save`; empty: use the engine's image or pull it.
  fs::path image_archive = {};
  std::string mirror = {};  // base URL of a release mirror; empty: the default
  // Intermediate versions to upgrade through, oldest first. If unset, natsctl chooses the path.
  std::optional<std::vector<std::string>> via = {};
  // The Debian package to install instead of a binary, such as "nats-server=2.10.27-1". Not part of
  // the plan file.
  std::string package = {};

  bool operator==(const Release&) const = default;
};

// Describes how to reach a node's host and how its server is started: as a systemd `service`, by a
// custom `start` command, as a container, as a Pod or, by default, as a plain process.
struct ExecutorSpec {
  std::string type = "process";  // "process" (this host), "ssh", "docker", "podman" or "kubernetes"
  // Absolute path of natsctl's directory on the node's host, holding releases, the PID record and
  // the log.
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
  fs::path socket = {};        // container engine socket; empty: the default
  std::string pod = {};        // Pod of a StatefulSet: NAME-ORDINAL
  // The Pod's namespace. If this, `context` or `kubeconfig` is empty, kubectl's default applies.
  std::string name_space = {};
  std::string context = {};  // kubectl context
  fs::path kubeconfig = {};
  std::string kubectl = {};    // replaces the `kubectl` binary
  std::string copy_from = {};  // Pod that a temporary Pod is cloned from; not in the plan file
  // A command prefix that runs a binary in the server's process context or, for a container, the
  // Compose command that starts it. Used by runbooks; not part of the plan file.
  std::string launcher = {};
  // The file that receives the server's output, by default DIR/server.log. Used by runbooks; not
  // part of the plan file.
  fs::path log = {};
  // The binary that the unit runs, the Debian package that owns it, and whether it has a dpkg
  // diversion. Used by runbooks; not part of the plan file.
  fs::path program = {};
  std::string package = {};
  bool is_diverted = false;

  bool is_container() const { return type == "docker" || type == "podman"; }

  // Returns whether the host or container engine is reached over ssh.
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

  // Returns whether the server is a plain process on this host. Otherwise it is a service or on a
  // remote host (platform/host/host_executor.h), a container (platform/container/container_executor.h) or a Pod
  // (platform/kubernetes/kubernetes_executor.h).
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
  std::string tls_name = {};  // expected certificate name; default: net/server_name.h

  bool empty() const { return *this == Auth(); }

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
  // Where the server writes its PID; empty: the process is found by its listening port.
  fs::path pid_file = {};
  ExecutorSpec executor = {};
  int line = 0;  // line in the plan file, for findings about this node
  // The target release, with the binary or image resolved for this node by
  // release/complete_releases.h. Not part of the plan file.
  std::optional<Release> release = {};
  bool monitor_tls = false;       // `monitor` is the server's `https` port
  std::string monitor_path = {};  // the server's http_base_path, such as "/nats"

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
  // How long the node may outlive natsctl. Once this has expired, any run may remove the node.
  base::nanoseconds ttl = std::chrono::hours(4);

  fs::path config_file() const;  // path on the node's host; exists only while the node runs

  bool operator==(const TempNode&) const = default;
};

enum class OnFailure { pause, rollback };

// The finding ID for the risk that a server will load a disruptive config change.
inline constexpr const char* kConfigChangeRisk = "config-change";

struct Policy {
  std::string playbook = "temp-node";  // name of a built-in playbook, or a file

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

  // What natsctl does to protect streams. Patterns: "ORDERS" in any account, "APP/ORDERS", "APP/*",
  // "*"; for one consumer "APP/ORDERS/DUR" or "ORDERS/DUR".
  struct JetStream {
    // Streams and consumers to scale to R3 during the run. If unset, all with fewer than three
    // replicas.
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

  // Returns whether kConfigChangeRisk is accepted for a config key, such as "server_name".
  bool accepts_config_change(const std::string& key) const;

  bool operator==(const Policy&) const = default;
};

// Returns a built-in playbook name unchanged, and resolves a playbook path against `directory`.
std::string resolve_playbook(const std::string& name_or_file, const fs::path& directory);

// Returns whether a pattern matches the stream, including its consumers ("ORDERS", "APP/ORDERS",
// "APP/*", "*"), or one consumer ("APP/ORDERS/DUR", "ORDERS/DUR").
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

// Custom commands that run locally, with NATSCTL_NODE set to the node name.
struct Hooks {
  std::vector<std::string> before_node;
  std::vector<std::string> after_node;

  bool operator==(const Hooks&) const = default;
};

struct Plan {
  fs::path file;  // absolute; relative paths are resolved against its directory
  // Cluster name that the servers report; empty: generated by the servers.
  std::string cluster;
  Release release;
  std::vector<Node> nodes;  // in file order
  // Names of servers that are not upgraded; "WEST/*" excludes a whole cluster.
  std::vector<std::string> excluded_servers;
  // Excluded servers that have an entry in the plan file. They are monitored but never changed.
  std::vector<Node> excluded_nodes;
  // Limits a restart to these servers (--only); empty means all. Not part of the plan file.
  std::vector<std::string> only;
  std::optional<TempNode> temp_node;
  Policy policy;
  std::optional<Probe> probe;
  Auth auth;                        // credentials of an ordinary user
  std::optional<Auth> system_auth;  // system account credentials, if any
  Hooks hooks;
  Secret notify;  // webhook URL, if any

  // Finds a member, an excluded node or the temporary node by name.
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

  // Returns whether some excluded servers are not monitored. Their state and their clients are
  // unknown.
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
