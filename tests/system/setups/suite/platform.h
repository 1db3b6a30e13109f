// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "tests/system/setups/suite/server.h"

#include <memory>
#include <string>
#include <vector>

// Runs the servers of a setup. Requires root, and network, mount and PID namespaces that belong to
// this setup alone. Functions throw std::runtime_error if they fail.
namespace setups {

// Adds the operator: a user without privileges whose home is the working directory.
void add_operator();

// Returns the command line that runs `words` as the operator. It may begin with variables ("A=b").
Words as_operator(const Words& words);

// Returns the path of a nats-server binary that anyone can read.
std::string binary_of(const std::string& version);

class Platform {
 public:
  // May move the calling thread into the network from which the servers can be reached.
  // `setup` must outlive the platform.
  static std::unique_ptr<Platform> create(const Setup& setup);

  virtual ~Platform() = default;

  const std::vector<Server>& servers() const { return servers_; }

  // Starts the old version with an empty store and these arguments for each server, in place of any
  // servers that are running.
  virtual void start(const std::vector<Words>& arguments) = 0;

  // Makes the servers see changes to their files.
  virtual void copy_files() {}

  // How natsctl finds the servers, as options and as the `discover` key of a plan. Empty if it needs a URL.
  virtual Words options() const { return {}; }

  virtual base::Json discover_key() const { return {}; }

 protected:
  std::vector<Server> servers_;
};

}  // namespace setups
