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

  // With a StatefulSet, the first one is the server's container in its Pods.
  std::vector<std::string> containers = {};
  std::string project = {};  // Compose project
  bool podman = false;
  std::string socket = {};

  std::string stateful_set = {};
  plan::ExecutorSpec kubernetes = {};  // access to the Kubernetes cluster
};

// What a platform knows about a server.
struct Installation {
  // Access to its host. `dir` is the parent of the nodes' directories; empty: the default.
  plan::ExecutorSpec executor = {};
  std::vector<std::string> command = {};  // complete command line; empty if the process is unknown
  plan::fs::path binary = {};             // symbolic links are resolved
  plan::fs::path working_directory = {};
  std::vector<plan::Address> listeners = {};  // only from inspect_local_server()
  // Who runs the process, as the kernel says. Empty for root, natsctl's own user, a container and a Pod.
  std::string user = {};
  bool is_service = false;  // an administrator's unit starts it as a NATS server
  // Its config, if natsctl's own record on its host shows that it is a temporary node.
  plan::fs::path temp_node_config = {};
  std::string host = {};    // address of its host; empty: same as that of its monitoring
  std::set<int> busy = {};  // TCP ports in use on its host, if that is a remote one

  // For a container or a Pod: published addresses by container port, its own address or DNS name if it has
  // one, and its image.
  std::map<int, plan::Address> published = {};
  std::string address = {};
  std::string image = {};
  // The image of the next start, if that is another one and the platform waits for a manual restart.
  std::string pending_image = {};
  // Returns its version. If the tag does not tell, this runs the image once.
  std::function<base::Result<std::string>()> find_pending_version = {};
  std::string gateway = {};  // address of the engine's host in the container's network
  // The container and the processes of this host can connect to each other. That is not so with a
  // rootless engine, or one in a virtual machine.
  bool is_in_local_network = false;
  bool is_retired = false;        // `natsctl replace` has removed it from its cluster
  bool is_down = false;           // it does not run, or is about to exit
  bool is_binary_trusted = true;  // of this host: only root and natsctl's user can change it
};

// Something that may be a NATS server.
struct Candidate {
  std::string name;  // for messages: "container nats-a"
  Installation installation;
  std::vector<plan::Address> listens;  // any of these may be its monitoring or client address
  bool is_server = true;               // false: it may be another program, such as an exporter
  std::string problem = {};            // why natsctl cannot manage it
};

// Returns whether the search names no host, container or StatefulSet.
bool is_empty(const Search& search);

// Returns what the search names. Fails if a part of it cannot be inspected.
base::Result<std::vector<Candidate>> find_candidates(const Search& search);

// Describes the unit on `host` that has the name of the model's unit, whether it runs or not.
base::Result<Installation> inspect_unit_like(Installation model, const std::string& host);

// Describes the server that listens on an address. The result is empty if the address belongs to another
// host, or if the process cannot be found.
base::Result<Installation> inspect_local_server(const plan::Address& listens);

// Returns the spec of a plain process on a host that is reached with the ssh options of the search.
plan::ExecutorSpec ssh_access(const Search& search, const std::string& host);

// Returns the parent of the nodes' directories for a new plan in `plan_directory`.
plan::fs::path default_state_directory(const plan::ExecutorSpec& spec,
                                       const plan::fs::path& plan_directory);

}  // namespace platform
