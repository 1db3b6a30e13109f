// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "tests/support/delaying_proxy.h"
#include "tests/support/executor_contract.h"
#include "tests/support/temp_dir.h"

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

namespace kubernetes {

// Exit code and output of a command.
struct CommandOutput {
  int exit_code = -1;
  std::string text;

  bool has(const std::string& part) const { return text.find(part) != std::string::npos; }
};

// Ends the test's process as skipped if $NATSCTL_TEST_CONTEXT names an existing cluster. A test that
// needs the node or the control plane calls it first.
void require_private_cluster();

// A Kubernetes with the empty namespace `shop`. The destructor removes all that the test has made.
//
// By default it is a private one (the script `cluster`), and the constructor moves the test into the
// network of its node. If the host cannot run one, the test's process ends as skipped. With
// $NATSCTL_TEST_CONTEXT it is that cluster (the script `existing-cluster`).
class KubeLab {
 public:
  KubeLab();
  ~KubeLab();
  KubeLab(const KubeLab&) = delete;
  KubeLab& operator=(const KubeLab&) = delete;

  // Loads an image. Its parts are programs ("NAME=FILE") and empty directories.
  void image(const std::string& name, const std::vector<std::string>& parts) const;
  void add_two_nodes() const;  // with the images that are loaded so far
  CommandOutput exec(const std::vector<std::string>& words) const;   // waits for its exit
  std::string kubectl(const std::vector<std::string>& words) const;  // throws on errors
  base::Json get(const std::string& kind, const std::string& name) const;
  void apply(const std::string& yaml) const;
  void api(const std::string& what) const;  // "stop", "start"

  // Returns the URL at which this process reaches the Pods behind the Service `nats`.
  std::string service_url() const;

  // Runs a command in home(). In a private cluster, it has no root and reaches only the API server. It finds natsctl
  // and kubectl, whose user has no permissions at first.
  CommandOutput on_laptop(const std::vector<std::string>& words) const;

  std::filesystem::path home() const { return directory_ / "home"; }

  // Makes the laptop reach the API server through the returned proxy.
  std::unique_ptr<support::DelayingProxy> move_laptop(base::nanoseconds round_trip) const;

  // Copies a file into the PATH of the laptop, and returns the copy.
  std::filesystem::path install(const std::filesystem::path& file) const;

  std::filesystem::path kubeconfig() const;
  std::string program() const;  // its kubectl

 private:
  CommandOutput script(const std::vector<std::string>& words) const;

  std::string id_;
  std::filesystem::path directory_;
  support::TempDir dir_;
  int own_network_;
};

std::string image_of(const support::Release& release);  // "localhost/nats:2.9.10"

}  // namespace kubernetes
