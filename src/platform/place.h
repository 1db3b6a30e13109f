// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

#include <map>
#include <set>
#include <string>

// Where a node really is. A plan names a host, a socket or a Pod, and the operator's surroundings
// decide what that name means: an ssh config, a symlink, the current kubectl context. natsctl asks
// them once, and keeps to the answer (invariant I41).
namespace platform {

// The names of two of the settings of a Pod's place.
inline constexpr const char* kContextSetting = "the context";
inline constexpr const char* kNamespaceSetting = "the namespace";

// Contains no secrets, because a run stores it.
struct Place {
  std::string name = {};  // "context staging, namespace shop"; empty for a process on this host
  std::map<std::string, std::string> settings = {};  // what the surroundings chose
  // What was found there: a machine, or the UID of a StatefulSet. Empty if it did not respond.
  std::string identity = {};
  std::string boot = {};                 // tells a machine from its clones until it reboots
  std::set<std::string> variables = {};  // those of natsctl's that the platform's tools read

  bool operator==(const Place&) const = default;
};

// Resolves the node's place, and ties all later connections to it until natsctl exits. With
// `earlier`, selects that place again as far as its settings allow; check the result with
// describe_move(). An unreachable place is not an error, because the caller's next request explains
// it better. May adjust the node's executor, so call it before make_executor(). Read-only.
Place locate(plan::Node& node, const Place* earlier = nullptr);

// Returns why `now` may not be the same place as `earlier`, such as "HostName was 10.0.0.1, and is
// now 10.1.0.1". Returns an empty string if it is the same, even if the way there has changed.
std::string describe_move(const Place& earlier, const Place& now);

// Returns four hex digits that show whether a text has changed, and are too few to reveal it.
std::string short_fingerprint(const std::string& text);

// A kubeconfig in JSON with one context and its cluster, to which the kubectl of the operator's
// commands is kept. It has no users, and therefore no credentials.
struct KubeContext {
  std::string name = {};    // empty if kubectl has no context
  std::string server = {};  // URL, without credentials
  std::string kubeconfig = {};
};

// Reads the context of that name, or the current one. `files` is a value for $KUBECONFIG.
KubeContext read_kube_context(const std::string& files, const std::string& name);

// Returns a context with which kubectl fails, and says that the context `name` has changed. No I/O.
KubeContext missing_kube_context(const std::string& name);

}  // namespace platform
