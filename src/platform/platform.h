// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"
#include "platform/executor.h"

#include <functional>
#include <memory>
#include <string>

// What the rest of natsctl knows about the place where a server runs. Code outside this directory never
// asks which platform a node has. It uses the node's Executor (executor.h), its Runbook (runbook.h) and
// its Traits. platform_table.h says how to add a platform.
namespace platform {

// The properties of a node's platform on which other code depends.
struct Traits {
  // A release is an image, not a binary.
  bool uses_images = false;
  // The server's host is reached over ssh.
  bool is_behind_ssh = false;
  // The paths in the server's config and arguments are not paths of this host, or need sudo.
  bool has_foreign_paths = false;
  // The server may have a network of its own, with other ports than the plan's. Its executor finds it by
  // name, not by its client port.
  bool has_own_network = false;
  // The server has an IP address only while it runs. It listens on all interfaces and advertises its name.
  bool has_ephemeral_address = false;
  // natsctl's directory for the node is a read-only mount. Only the executor can change its files.
  bool has_read_only_directory = false;
  // A service manager, an engine or a command starts the server. That may create or mount directories.
  bool is_supervised = false;
  // The server is started with the plan's `config` and `args`. Otherwise it keeps its own arguments.
  bool takes_plan_arguments = false;
  // The node takes its release from the member that it copies, because it has nothing to inspect yet.
  bool inherits_release = false;
  // Each start takes the image and the settings from a template, in which changes may be pending.
  bool starts_from_template = false;
  // Clients reach all servers at one address, so they need no other URL.
  bool is_behind_service = false;
};

Traits traits_of(const plan::ExecutorSpec& spec);

// Tells the dialer (net/dialer.h) how to reach the node's addresses. Idempotent. Does no I/O.
void add_routes(const plan::Node& node);

// Creates the executor that a node's spec selects, and adds its routes. Does no I/O.
std::unique_ptr<Executor> make_executor(const plan::Node& node);

// Returns a function that reads files from the host of the node's server.
std::function<base::Result<std::string>(const plan::fs::path&)> reader_for(const plan::Node& node);

// Returns the arguments of the node's server: "-c", its config, and the additional ones of the plan.
StartSpec start_spec(const plan::Node& node);

// Returns whether a server that answers monitoring requests accepts no clients, because it is starting or
// in lame duck mode. `reported_port` is the client port in its /varz. Pure.
bool refuses_clients(const plan::Node& node, int reported_port, const Facts& facts);

// Returns the first remedy for a server that the cluster misses: "Start it."
std::string how_to_bring_back(const plan::Plan& plan);

// Returns the finding for a server that answers monitoring requests, but that its executor does not find.
findings::Finding server_not_found(const plan::Node& node);

// Copies the binary of the node's running server to a file on this host. This also works if its file was
// replaced or deleted. Read-only for the node. Returns ErrorCode::not_found if no server is running. A
// remote host and a Pod need a shell and base64.
base::Result<void> copy_server_binary(Executor& executor,
                                      const plan::Node& node,
                                      const plan::fs::path& to);

}  // namespace platform
