// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/system/kubernetes/kube_lab.h"

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace kubernetes {

using Words = std::vector<std::string>;

// The Helm release "nats" with three servers in a private Kubernetes, and an operator with a laptop.
// Its chart is tests/system/kubernetes/chart, or the official one if $NATS_CHART names it.
class HelmRelease {
 public:
  struct Options {
    support::Release from = support::old_server();
    support::Release to = support::new_server();
    std::string values = "{}";  // YAML
    bool is_quick = true;       // shortens the probes and the lame duck mode of the chart
    std::function<void(const KubeLab&)> before_install = [](const KubeLab&) {};
  };

  explicit HelmRelease(Options options);

  // Runs a Helm command, such as {"upgrade", "--wait"}, with the release, its chart and these values.
  CommandOutput helm(Words words, const std::string& values) const;
  // Runs `helm upgrade` with these values in addition to the present ones.
  CommandOutput helm_upgrade(const std::string& values) const;
  CommandOutput helm_upgrade_to(const support::Release& release) const;

  // Gives the operator the Role in a file of examples/statefulset.
  void allow(const std::string& file) const;

  // Runs natsctl on the laptop. `variables` are "NAME=value".
  CommandOutput natsctl(const Words& words, const Words& variables = {}) const;
  // The one command for the new release.
  Words upgrade_command() const;

  void wait_until_ready() const;

  base::Json stateful_set() const { return lab.get("statefulset", "nats"); }

  std::vector<std::string> images() const;          // of the Pods, in their order
  std::map<std::string, std::string> uids() const;  // by Pod

  KubeLab lab;

 private:
  Options options_;
};

}  // namespace kubernetes
