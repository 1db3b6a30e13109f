// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "tests/support/executor_contract.h"
#include "tests/support/temp_dir.h"

#include <filesystem>
#include <string>
#include <vector>

namespace kubernetes {

// Exit code and output of a command.
struct CommandOutput {
  int exit_code = -1;
  std::string text;

  bool has(const std::string& part) const { return text.find(part) != std::string::npos; }
};

// A private Kubernetes (the script tests/kubernetes/cluster); the destructor removes it. The
// constructor moves the test into the Pod network. Pod names resolve only for exec() and start().
class KubeLab {
 public:
  KubeLab();
  ~KubeLab();
  KubeLab(const KubeLab&) = delete;
  KubeLab& operator=(const KubeLab&) = delete;

  // Loads a server image with these directories.
  void image(const std::filesystem::path& binary,
             const std::string& name,
             const std::vector<std::string>& directories = {}) const;
  CommandOutput exec(const std::vector<std::string>& words) const;   // waits for its exit
  std::string kubectl(const std::vector<std::string>& words) const;  // throws on errors
  base::Json get(const std::string& kind, const std::string& name) const;
  void apply(const std::string& yaml) const;
  std::string user() const;  // kubeconfig of the user natsctl, initially without permissions
  void api(const std::string& what) const;  // "stop", "start"

  // Starts a program in the cluster's namespaces and returns its PID.
  int start(const std::vector<std::string>& words, const std::filesystem::path& log) const;

  std::filesystem::path kubeconfig() const;
  std::string program() const;  // its kubectl

 private:
  CommandOutput script(const std::vector<std::string>& words) const;

  std::string id_;
  support::TempDir dir_;
  int own_network_;
};

std::string image_of(const support::Release& release);  // "localhost/nats:2.9.10"

}  // namespace kubernetes
