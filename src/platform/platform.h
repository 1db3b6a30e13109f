// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"
#include "platform/executor.h"

#include <functional>
#include <memory>
#include <string>

// The platform-independent interface for managing servers, whether they run as processes,
// containers or Pods. Code outside this directory never branches on a node's platform; it uses the
// node's Executor (executor.h), Runbook (runbook.h) and Traits. See platform_table.h for how to add
// a platform.
namespace platform {

// Describes how a node's platform behaves, so that callers do not need to check for specific
// platforms.
struct Traits {
  // True if nats-server is installed as a container image instead of a binary.
  bool uses_images = false;
  // True if natsctl connects to the server's host over ssh.
  bool is_behind_ssh = false;
  // True if natsctl cannot directly open the paths in the server's config and arguments, because
  // they are not on the local file system or require sudo.
  bool has_foreign_paths = false;
  // True if the server may run in its own network namespace, where its ports can differ from those
  // in the plan. Such a server is located by container or Pod name instead of by client port.
  bool has_own_network = false;
  // True if the server has an IP address only while it is running. Such a server listens on all
  // interfaces and advertises its host name.
  bool has_ephemeral_address = false;
  // True if natsctl's state directory for the node is mounted read-only, so its files can be
  // changed only through the Executor.
  bool has_read_only_directory = false;
  // True if the server is started by a service manager, container runtime or custom command, any of
  // which may create or mount directories at startup.
  bool is_supervised = false;
  // True if the server is started by the operator's own command.
  bool has_custom_start = false;
  // True if the server is started with the plan's `config` and `args`; false if it keeps its
  // existing command line.
  bool takes_plan_arguments = false;
  // True if the node does not exist yet and will be cloned from a cluster member, inheriting that
  // member's nats-server version.
  bool inherits_release = false;
  // True if the server's image and settings are read from a template, such as a Pod template, at
  // every start. A restart therefore also applies any pending changes to the template.
  bool starts_from_template = false;
  // True if clients reach all servers through a single address, such as a Kubernetes Service, and
  // so need only one URL.
  bool is_behind_service = false;
};

Traits traits_of(const plan::ExecutorSpec& spec);

// Return whether the node, or the plan's members, have Traits::starts_from_template.
bool uses_pod_template(const plan::Node& node);
bool uses_pod_template(const plan::Plan& plan);

// Tells the dialer (net/dialer.h) how to reach the node's addresses, for example through ssh, and
// which name its certificate must have. Unrelated to NATS cluster routes. Idempotent. No I/O.
void add_routes(const plan::Node& node);

// Creates the executor for the node's platform. Also tells the dialer (net/dialer.h) how to connect
// to the node's addresses. No I/O.
std::unique_ptr<Executor> make_executor(const plan::Node& node);

// Returns a function that reads files from the node's host.
std::function<base::Result<std::string>(const plan::fs::path&)> reader_for(const plan::Node& node);

// Returns the server's command-line arguments: "-c CONFIG", followed by any extra arguments from
// the plan.
StartSpec start_spec(const plan::Node& node);

// Returns true if the server responds to monitoring requests but is not accepting clients, because
// it is starting or in lame duck mode. `reported_port` is the client port from /varz.
bool refuses_clients(const plan::Node& node, int reported_port, const Facts& facts);

// Returns platform-specific advice for restoring a server that is missing from the cluster, such as
// "Start the server."
std::string missing_server_remedy(const plan::Plan& plan);

// Returns the finding to report when a server responds to monitoring requests, but natsctl cannot
// find its process, container or Pod.
findings::Finding server_not_found(const plan::Node& node);

// Copies the running server's binary to a local file, even if the original was replaced or deleted.
// Does not modify the node. Returns ErrorCode::not_found if no server is running. Remote hosts and
// Pods must have a shell and base64.
base::Result<void> copy_server_binary(Executor& executor,
                                      const plan::Node& node,
                                      const plan::fs::path& to);

}  // namespace platform
