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

// Server discovery: finds the processes, containers or Pods that run NATS servers, without needing
// a plan. Read-only.
namespace platform {

// Specifies where to look for servers. The fields correspond to options of `natsctl discover`.
struct Search {
  std::vector<std::string> hosts = {};  // reached over ssh
  std::string ssh_config = {};
  bool sudo = false;

  // The names of the containers to inspect. When searching a StatefulSet, the first entry is the
  // name of the nats-server container in each Pod.
  std::vector<std::string> containers = {};
  std::string project = {};  // Compose project
  bool podman = false;
  std::string socket = {};

  std::string stateful_set = {};
  plan::ExecutorSpec kubernetes = {};  // access to the Kubernetes cluster
};

// How a server is installed and run, as reported by its platform.
struct Installation {
  // The settings for accessing the server's host. Here, `executor.dir` is the parent of all
  // per-node state directories, or empty to use the default.
  plan::ExecutorSpec executor = {};
  std::vector<std::string> command = {};  // complete command line; empty if the process is unknown
  plan::fs::path binary = {};             // symbolic links are resolved
  plan::fs::path working_directory = {};
  std::vector<plan::Address> listeners = {};  // of a process; a wildcard is replaced by `host`
  // The OS user that owns the server process. Empty if that user is root or natsctl's own user, or
  // if the server runs in a container or Pod.
  std::string user = {};
  bool is_service = false;  // started as a NATS server by an administrator's systemd unit
  // The path of the server's config file if natsctl started the server as a temporary node;
  // otherwise empty.
  plan::fs::path temp_node_config = {};
  std::string host = {};    // the name or address at which natsctl reached the host
  std::set<int> busy = {};  // TCP ports in use on the host; remote hosts only

  // The next three fields apply only to containers and Pods. They hold the host address of each
  // published container port, the container's own IP address or DNS name (if any), and its image.
  std::map<int, plan::Address> published = {};
  std::string address = {};
  std::string image = {};
  // The image that the next start will use, if it differs from `image` and the platform is waiting
  // for a manual restart.
  std::string pending_image = {};
  // Returns the version of `pending_image`. Runs the image once if the tag does not contain the
  // version.
  std::function<base::Result<std::string>()> find_pending_version = {};
  // Returns the IP address of the temporary Pod beside this Pod, or an empty string. Unset for others.
  std::function<std::string()> find_temp_pod_address = {};
  std::string gateway = {};  // the host's address in the container's network
  // True if the container and local processes can connect to each other. False if the container
  // runtime is rootless or runs in a virtual machine.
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

// Returns the installation details of a server on `host`, assuming the same setup and systemd unit
// name as the known server `model`. The unit must exist, but does not have to be running.
base::Result<Installation> inspect_unit_like(Installation model, const std::string& host);

// Returns the installation details of the local server that listens on the given address. The
// result is empty if the address belongs to another host, or if the process cannot be found.
base::Result<Installation> inspect_local_server(const plan::Address& listens);

// Returns the executor spec for reaching `host` with the ssh options in `search`. The spec does not
// name a systemd unit or container.
plan::ExecutorSpec ssh_access(const Search& search, const std::string& host);

// Returns the default directory under which natsctl keeps per-node state, for a new plan that is
// saved in `plan_directory`.
plan::fs::path default_state_directory(const plan::ExecutorSpec& spec,
                                       const plan::fs::path& plan_directory);

}  // namespace platform
