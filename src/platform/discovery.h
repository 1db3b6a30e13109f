// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Finds the processes, containers or Pods of servers before a plan exists. Read-only.
namespace platform {

// Where to search. These are options of `natsctl discover`.
struct Search {
  std::vector<std::string> hosts = {};  // reached over ssh
  std::string ssh_config = {};
  bool sudo = false;

  // Container names. For a StatefulSet, the first entry names the nats-server container in the
  // Pods.
  std::vector<std::string> containers = {};
  std::string project = {};  // Compose project
  bool podman = false;
  std::string socket = {};

  std::string stateful_set = {};
  plan::ExecutorSpec kubernetes = {};  // access to the Kubernetes cluster
};

// How a server is installed and run, as reported by its platform.
struct Installation {
  // How to access the host. `dir` is the parent of the node directories, or empty for the default.
  plan::ExecutorSpec executor = {};
  std::vector<std::string> command = {};  // complete command line; empty if the process is unknown
  plan::fs::path binary = {};             // symbolic links are resolved
  plan::fs::path working_directory = {};
  std::vector<plan::Address> listeners = {};  // set only by inspect_local_server()
  // The process owner, according to the kernel. Empty for root, natsctl's own user, containers and
  // Pods.
  std::string user = {};
  bool is_service = false;  // started as a NATS server by an administrator's systemd unit
  // The config path, set only if natsctl's state on the host identifies the server as a temporary
  // node.
  plan::fs::path temp_node_config = {};
  std::string host = {};    // host address; if empty, the monitoring host is used
  std::set<int> busy = {};  // TCP ports in use on the host; remote hosts only

  // For containers and Pods: the published addresses by container port, the IP address or DNS name
  // (if any), and the image.
  std::map<int, plan::Address> published = {};
  std::string address = {};
  std::string image = {};
  // The image that the next start will use, if it differs from `image` and the platform is waiting
  // for a manual restart.
  std::string pending_image = {};
  // Returns the version of `pending_image`. Runs the image once if the tag does not contain the
  // version.
  std::function<base::Result<std::string>()> find_pending_version = {};
  std::string gateway = {};  // address of the engine's host in the container's network
  // True if the container and local processes can connect to each other. False if the engine is
  // rootless or runs in a virtual machine.
  bool is_in_local_network = false;
  bool is_retired = false;        // removed from the cluster by `natsctl replace`
  bool is_down = false;           // not running, or about to exit
  bool is_binary_trusted = true;  // only root and natsctl's user can modify the local binary
};

// A process, container or Pod that may be a NATS server.
struct Candidate {
  std::string name;  // for messages: "container nats-a"
  Installation installation;
  std::vector<plan::Address> listens;  // possible monitoring or client addresses
  bool is_server = true;               // false if it could be something else, such as an exporter
  std::string problem = {};            // why natsctl cannot manage it
};

// Returns true if the search specifies no host, container or StatefulSet.
bool is_empty(const Search& search);

// Returns the candidates that match the search. Fails if any search target cannot be inspected.
base::Result<std::vector<Candidate>> find_candidates(const Search& search);

// Inspects the systemd unit on `host` that has the same name as the unit of `model`. The unit does
// not have to be running.
base::Result<Installation> inspect_unit_like(Installation model, const std::string& host);

// Describes the server that listens on an address. The result is empty if the address belongs to another
// host, or if the process cannot be found.
base::Result<Installation> inspect_local_server(const plan::Address& listens);

// Returns the executor spec for a plain process on `host`, using the ssh options from `search`.
plan::ExecutorSpec ssh_access(const Search& search, const std::string& host);

// Returns the parent of the nodes' directories for a new plan in `plan_directory`.
plan::fs::path default_state_directory(const plan::ExecutorSpec& spec,
                                       const plan::fs::path& plan_directory);

}  // namespace platform
