// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"
#include "platform/executor.h"

#include <functional>
#include <memory>
#include <string>

// The platform-independent interface to wherever a server runs. Code outside this directory never
// branches on a node's platform; it uses the node's Executor (executor.h), Runbook (runbook.h) and
// Traits. See platform_table.h for how to add a platform.
namespace platform {

// The properties of a node's platform on which other code depends.
struct Traits {
  // A release is an image, not a binary.
  bool uses_images = false;
  // The server's host is reached over ssh.
  bool is_behind_ssh = false;
  // Paths in the server's config and arguments are not local, or require sudo to access.
  bool has_foreign_paths = false;
  // The server may run in its own network namespace, where ports differ from those in the plan. The
  // executor finds it by name instead of by client port.
  bool has_own_network = false;
  // The server has an IP address only while it runs. It listens on all interfaces and advertises its name.
  bool has_ephemeral_address = false;
  // natsctl's directory for the node is a read-only mount. Only the executor can change its files.
  bool has_read_only_directory = false;
  // The server is started by a service manager, container engine or custom command, which may
  // create or mount directories.
  bool is_supervised = false;
  // The server is started with the plan's `config` and `args`. Otherwise it keeps its own arguments.
  bool takes_plan_arguments = false;
  // The node does not exist yet, so it inherits its release from the cluster member it is copied
  // from.
  bool inherits_release = false;
  // The image and settings are read from a template at every start. The template may contain
  // pending changes.
  bool starts_from_template = false;
  // Clients reach all servers through a single address, so they need only one URL.
  bool is_behind_service = false;
};

Traits traits_of(const plan::ExecutorSpec& spec);

// Tells the dialer (net/dialer.h) how to reach the node's addresses. Idempotent. Does no I/O.
void add_routes(const plan::Node& node);

// Creates the executor for the node's platform and registers its routes with the dialer. No I/O.
std::unique_ptr<Executor> make_executor(const plan::Node& node);

// Returns a function that reads files from the node's host.
std::function<base::Result<std::string>(const plan::fs::path&)> reader_for(const plan::Node& node);

// Returns the server's command-line arguments: "-c CONFIG", followed by any extra arguments from
// the plan.
StartSpec start_spec(const plan::Node& node);

// Returns true if a server that responds to monitoring requests is not accepting clients, because
// it is starting or in lame duck mode. `reported_port` is the client port from /varz.
bool refuses_clients(const plan::Node& node, int reported_port, const Facts& facts);

// Returns platform-specific advice for restoring a server that is missing from the cluster, such as
// "Start the server."
std::string missing_server_remedy(const plan::Plan& plan);

// Returns the finding for a server that responds to monitoring requests but cannot be found by its
// executor.
findings::Finding server_not_found(const plan::Node& node);

// Copies the running server's binary to a local file, even if the original was replaced or deleted.
// Does not modify the node. Returns ErrorCode::not_found if no server is running. Remote hosts and
// Pods must have a shell and base64.
base::Result<void> copy_server_binary(Executor& executor,
                                      const plan::Node& node,
                                      const plan::fs::path& to);

}  // namespace platform
