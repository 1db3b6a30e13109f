// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace plan {

// The `discover` key of a short plan, which says where the servers are instead of describing them.
// Each field corresponds to a command-line option.
struct Discovery {
  std::vector<std::string> urls = {};
  std::vector<std::string> hosts = {};  // ssh destinations
  std::filesystem::path ssh_config = {};
  bool sudo = false;

  std::string project = {};  // Compose project
  std::vector<std::string> containers = {};
  bool podman = false;
  std::filesystem::path socket = {};

  std::string stateful_set = {};
  std::string name_space = {};
  std::string kube_context = {};
  std::filesystem::path kubeconfig = {};
};

}  // namespace plan
