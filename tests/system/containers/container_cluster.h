// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "tests/system/containers/engine_lab.h"
#include "tests/system/containers/natsctl.h"

#include <filesystem>
#include <map>
#include <string>
#include <vector>

namespace containers {

// Three nats-server 2.9 containers without Compose in a user-defined network, using many container
// settings, and a natsctl for them.
class ContainerCluster {
 public:
  static const std::vector<std::string> kNames;  // of the servers

  // An empty stop signal is the engine's default, SIGTERM.
  ContainerCluster(const std::string& engine, std::string stop_signal);

  static std::string container_of(const std::string& name);
  static plan::Address address_of(const std::string& name, int port);

  // An image of the release that the servers can run in.
  std::filesystem::path archive_of(const support::Release& release) const;

  // Writes the discovered plan with a traffic probe and short gate times. Without an archive, the
  // image is pulled from a registry.
  void write_plan(const std::filesystem::path& archive, bool with_temp_node = false);

  std::string plan() const { return (natsctl.dir() / "plan.yaml").string(); }

  EngineLab& engine() { return engine_; }

  // Edits the mounted configs; the change takes effect at each server's next start.
  void remove_old_user() const;

  std::string version(const std::string& name) const;  // empty: it does not answer
  bool restarted(const std::string& name) const;       // since construction

  const base::Json& before(const std::string& name) const { return before_.at(name); }

  bool all_run();  // each in a container of its name

  Natsctl natsctl;

 private:
  void make_network();
  void make(const std::string& name);
  cluster::Sample fetch_sample(const std::string& name) const;

  EngineLab engine_;
  std::string stop_signal_;
  std::map<std::string, std::string> ids_;
  std::map<std::string, base::Json> before_;
};

}  // namespace containers
