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

// The target release: a binary, and an image for containers. The version is sufficient: see
// Plan::release_of().
struct Release {
  std::string version;  // version as in /varz, without a leading v: "2.10.27"
  fs::path binary;      // absolute path; empty: the official binary of the version
  std::string sha256;   // lower-case hex; empty: not checked
  // Image reference for the engine: "nats:2.10.27", "nats@sha256:5f0c…". Empty: the image that the
  // node runs, with this version.
  std::string image = {};
  std::string image_id = {};  // image ID, lower-case hex; empty: not checked
  // Archive from `docker save`; empty: use the engine's image or pull it.
  fs::path image_archive = {};
  std::string mirror = {};  // base URL of a mirror of the official releases; empty: the default
  // The releases to run on the way to this one, oldest first. Absent: natsctl chooses them.
  std::optional<std::vector<std::string>> via = {};
  // Not in the plan file. The Debian package that takes the place of a binary on a node's host:
  // "nats-server=2.10.27-1".
  std::string package = {};

  bool operator==(const Release&) const = default;
};

// Access to a node's host, and how its server is started: by `service`, by `start`, as a container,
// as a Pod, or, if none is set, as a plain process.
struct ExecutorSpec {
  std::string type = "process";  // "process" (this host), "ssh", "docker", "podman" or "kubernetes"
  // natsctl's directory for the node on its host: releases, PID record, log; absolute
  fs::path dir = {};
  std::string host = {};     // ssh destination: a name from ~/.ssh/config, or user@host
  fs::path ssh_config = {};  // replaces ~/.ssh/config
  bool sudo = false;         // run privileged commands through sudo -n
  std::string service = {};  // systemd unit of the server
  bool user_unit = false;    // unit of the user's service manager: systemctl --user
  std::string start = {};    // the operator's command that starts DIR/current/nats-server
  std::string stop = {};     // the operator's stop command, instead of a signal
  // The operator's command that puts a binary where the supervisor expects it.
  std::string install = {};
  std::string container = {};  // container name; in a Pod, the server's container
  fs::path socket = {};        // socket of the container engine; empty: the default one
  std::string pod = {};        // Pod of a StatefulSet: NAME-ORDINAL
  // namespace of the Pod; this and the next two: empty: kubectl's default
  std::string name_space = {};
  std::string context = {};  // kubectl context
  fs::path kubeconfig = {};
  std::string kubectl = {};    // replaces the `kubectl` binary
  std::string copy_from = {};  // not in the plan file; member whose Pod a temporary Pod copies
  // Not in the plan file. For runbooks: a command prefix that runs a program in the context of the
  // node's server. For a container, the command with which Compose starts it.
  std::string launcher = {};
  // Not in the plan file. For runbooks: the file of the server's output; empty: DIR/server.log.
  fs::path log = {};
  // Not in the plan file. For runbooks: the binary that the unit runs, the Debian package that owns
  // it, and whether it is diverted.
  fs::path program = {};
  std::string package = {};
  bool is_diverted = false;

  bool is_container() const { return type == "docker" || type == "podman"; }

  // Returns whether commands go over ssh; for a container, those to its engine.
  bool is_remote() const { return type == "ssh" || (is_container() && !host.empty()); }

  // Returns whether the address has a meaning only on the remote host of this spec.
  bool is_local_to_remote_host(const Address& address) const {
    return is_remote() && (address.is_loopback() || (is_container() && address.host == container));
  }

  // Returns the name of the ssh destination without a user; "localhost" if there is none.
  std::string host_name() const {
    return host.empty() ? "localhost" : host.substr(host.find('@') + 1);
  }

  bool is_pod() const { return type == "kubernetes"; }

  bool is_temporary_pod() const { return is_pod() && !copy_from.empty(); }

  // Returns whether the server runs from an image instead of an installed binary.
  bool runs_image() const { return is_container() || is_pod(); }

  // Returns whether paths in the node's config or arguments are not paths of this host.
  bool has_own_files() const { return is_remote() || runs_image(); }

  // Returns whether the server is a plain process on this host. Otherwise it is a service or on a
  // remote host (platform/host/host_executor.h), a container (platform/container/container_executor.h) or a Pod
  // (platform/kubernetes/kubernetes_executor.h).
  bool is_plain_process() const {
    return !is_remote() && !runs_image() && service.empty() && start.empty();
  }

  bool operator==(const ExecutorSpec&) const = default;
};

// A reference to a secret. The secret is read only when used, and never appears in argv, journal,
// log or report.
struct Secret {
  fs::path file = {};         // first line of the file
  std::string variable = {};  // environment variable
  std::string command = {};   // shell command on this host; first line of its output
  // If the file is JSON, such as a context of the nats CLI: the field to read.
  std::string field = {};

  bool empty() const { return file.empty() && variable.empty() && command.empty(); }

  bool operator==(const Secret&) const = default;
};

// Credentials of natsctl's own clients.
struct Auth {
  std::string context = {};  // context of the nats CLI; provides the fields that are not set here
  std::string user = {};
  Secret password = {};
  Secret token = {};
  Secret nkey = {};  // user seed
  fs::path creds = {};
  fs::path ca = {};
  fs::path cert = {};
  fs::path key = {};
  std::string tls_name = {};  // in the servers' certificates; empty: see net/server_name.h

  bool empty() const { return *this == Auth(); }

  bool operator==(const Auth&) const = default;
};

struct Node {
  std::string name = {};     // server_name; unique in the plan
  std::string cluster = {};  // cluster name, if different from the plan's
  Address client = {};
  Address route = {};
  Address monitor = {};
  fs::path config = {};  // absolute path of the config file; empty: the server has only arguments
  std::vector<std::string> args = {};  // additional arguments of the server
  // Where the server writes its PID; empty: the process is found by its listening port.
  fs::path pid_file = {};
  ExecutorSpec executor = {};
  int line = 0;  // line in the plan file, for findings about this node
  // Not in the plan file: the plan's release with the binary or image for this node, set by
  // release/complete_releases.h.
  std::optional<Release> release = {};
  bool monitor_tls = false;       // `monitor` is the server's `https` port
  std::string monitor_path = {};  // its http_base_path: "/nats"

  // Returns the URL to which the monitoring endpoints are appended: "https://h1:8222/nats".
  std::string monitor_url() const;

  bool operator==(const Node&) const = default;
};

// The temporary node.
struct TempNode {
  enum class Use { automatic, always, never };

  Use use = Use::automatic;
  Node node;  // its config is derived from that of `copy_from`; config and args stay empty
  // The member whose accounts, users, permissions and TLS settings it copies.
  std::string copy_from;
  fs::path binary;  // its binary; empty: that of the release
  // Afterwards any run may remove it.
  base::nanoseconds ttl = std::chrono::hours(4);

  fs::path config_file() const;  // on its host, while it runs

  bool operator==(const TempNode&) const = default;
};

enum class OnFailure { pause, rollback };

// The ID of the risk that a server loads a harmful change of its config.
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
    // Get three replicas during the run. Absent: all that have fewer.
    std::optional<std::vector<std::string>> keep_online;
    std::uint64_t keep_online_max_size = std::uint64_t{1} << 30U;  // bytes of one stream
    fs::path backup;                          // directory for a backup of all streams; empty: none
    std::vector<std::string> verify_content;  // streams whose messages are compared
    std::uint64_t verify_rate = std::uint64_t{4} << 20U;  // bytes per second
    bool rebalance_leaders = false;                       // after the last node
    bool operator==(const JetStream&) const = default;
  } jetstream;

  bool rebalance = true;  // run the rebalance step of the playbook
  OnFailure on_failure = OnFailure::pause;
  findings::Acceptances accept;

  // Returns whether the risk kConfigChangeRisk is accepted for this setting: "server_name".
  bool accepts_config_change(const std::string& key) const;

  bool operator==(const Policy&) const = default;
};

// Returns the value of Policy::playbook for a name, or for a file that is relative to `directory`.
std::string resolve_playbook(const std::string& name_or_file, const fs::path& directory);

// Returns whether a pattern matches the stream, including its consumers ("ORDERS", "APP/ORDERS",
// "APP/*", "*"), or one consumer ("APP/ORDERS/DUR", "ORDERS/DUR").
bool matches_asset(const std::vector<std::string>& patterns,
                   const std::string& account,
                   const std::string& stream,
                   const std::string& consumer = {});

// Synthetic traffic during a run; absent in the plan: none.
struct Probe {
  int rate = 50;        // messages per second
  int subscribers = 0;  // of each kind, and as many publishers; 0: one per server
  int max_lost = 0;
  base::nanoseconds max_gap = std::chrono::milliseconds(500);
  Auth auth = {};  // login for a separate account; empty: the plan's

  bool operator==(const Probe&) const = default;
};

// The operator's own commands. Run on this host with the node's name in NATSCTL_NODE.
struct Hooks {
  std::vector<std::string> before_node;
  std::vector<std::string> after_node;

  bool operator==(const Hooks&) const = default;
};

struct Plan {
  fs::path file;  // absolute; relative paths in the plan start at its directory
  // Cluster name that the servers report; empty: generated by the servers.
  std::string cluster;
  Release release;
  std::vector<Node> nodes;  // in file order
  // Names of servers that are not upgraded; "WEST/*" excludes a whole cluster.
  std::vector<std::string> excluded_servers;
  // Excluded servers that `nodes` describes: monitored, but not changed.
  std::vector<Node> excluded_nodes;
  // Not in the plan file: the members that a restart is limited to; empty: all.
  std::vector<std::string> only;
  std::optional<TempNode> temp_node;
  Policy policy;
  std::optional<Probe> probe;
  Auth auth;                        // login with the permissions of an ordinary client
  std::optional<Auth> system_auth;  // login in the system account; absent: none
  Hooks hooks;
  Secret notify;  // the URL of a webhook; empty: none

  // Finds a member, an excluded node or the temporary node by name.
  const Node* find(const std::string& name) const;

  // Returns whether `nodes` contains it: neither an excluded node nor the temporary one.
  bool is_member(const std::string& name) const;

  // Returns whether it is a member that `only` does not leave out.
  bool is_selected(const std::string& name) const;

  // Returns the release with the binary or image for this node. Without complete_releases(), these
  // are only known if the plan file contains them.
  const Release& release_of(const Node& node) const {
    return node.release ? *node.release : release;
  }

  bool excludes(const std::string& server) const;

  // Returns the plan line that additionally excludes these servers: "excluded_servers: [n2, n3]".
  std::string line_excluding(const std::vector<std::string>& servers) const;

  // Returns whether some excluded servers are not monitored. Their state and their clients are
  // unknown.
  bool has_unmonitored_servers() const;

  // Returns the cluster of a node. Members of one cluster have routes to each other; clusters are
  // connected by gateways or leaf node connections. Defaults to the plan's cluster, and for the
  // temporary node to that of the member it copies.
  const std::string& cluster_of(const std::string& node) const;
  const std::string& cluster_of(const Node& node) const;  // one of this plan, without a search
  std::vector<std::string> clusters() const;              // in order of first appearance
  std::vector<const Node*> nodes_of_cluster(const std::string& name) const;

  bool operator==(const Plan&) const = default;
};

}  // namespace plan
