// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/server_config.h"
#include "manifests/workload.h"
#include "plan/plan.h"
#include "platform/config_files.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Derives the config, files and variables that a Pod gets from its workload. No I/O.
//
// Anyone who can open a pull request can write the manifests, and findings quote configs. The next
// config therefore gets a value from a Secret only as a password, token or key, or where the current
// config has it already. It includes a file from a Secret only if the current config does too, or if
// the manifests have that Secret (invariant I21).
namespace manifests {

// What the output must not show.
struct Secrets {
  std::set<std::string> values = {};  // of variables
  std::set<std::string> files = {};   // the config files that come from Secrets
  std::set<std::string> keys = {};  // the top-level config keys with other values than credentials

  void merge(const Secrets& other);
};

struct ServerSetup {
  enum class State {
    complete,  // unknown passwords are config::kRemovedSecret
    guessed,   // other unknown values are so too
    partial,   // an included file is unknown
    unknown,   // the config file is unknown
    invalid,   // see `error`
  };

  State state = State::complete;
  std::string error = {};
  config::ServerConfig config = {};
  plan::fs::path config_file = {};
  std::optional<nats::ConfigValue> exact = {};  // as the server parses it, if all inputs are known
  platform::Files files = {};                   // the known config and TLS files
  std::vector<std::string> flags = {};          // without values from Secrets
  std::map<std::string, std::string> variables = {};  // the known ones
  std::set<std::string> unchecked = {};  // sentences on inputs that are unknown or withheld
  std::map<std::string, std::vector<std::string>> outlines = {};  // see Workload
  std::map<std::string, std::string> password_origins = {};       // see Workload
  Secrets secrets = {};
  std::set<std::pair<std::string, std::string>> placed = {};  // config paths, and their secrets

  bool has_config() const { return state != State::unknown && state != State::invalid; }
};

// Reads the setup of the node's Pod. `current` is its present one, or nullptr if `workload` is the
// present one. It supplies the values that are unknown.
ServerSetup read_server_setup(const Workload& workload,
                              const plan::Node& node,
                              const ServerSetup* current);

}  // namespace manifests
