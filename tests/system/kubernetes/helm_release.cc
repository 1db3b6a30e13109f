// SPDX-License-Identifier: Apache-2.0
#include "tests/system/kubernetes/helm_release.h"

#include "base/environment.h"
#include "tests/project_paths.h"
#include "tests/support/eventually.h"
#include "tests/support/setup.h"
#include "tests/support/temp_dir.h"

#include <stdexcept>
#include <utility>

#include <fmt/format.h>

namespace kubernetes {

HelmRelease::HelmRelease(Options options) : options_(std::move(options)) {
  const support::Setup setup;
  for (const auto& release : {options_.from, options_.to})
    lab.image(image_of(release), {"nats-server=" + release.binary.string(), "logs"});
  options_.before_install(lab);
  Words words = {"install", "--set", "container.image.tag=" + options_.from.version};
  words.insert(words.end(), {"-f", support::in_project("tests/system/kubernetes/values.yaml")});
  if (options_.is_quick)
    words.insert(words.end(),
                 {"-f", support::in_project("tests/system/kubernetes/quick-values.yaml")});
  const auto installed = helm(std::move(words), options_.values);
  if (installed.exit_code != 0) throw std::runtime_error(installed.text);
  wait_until_ready();
}

CommandOutput HelmRelease::helm(Words words, const std::string& values) const {
  auto chart = base::environment_variable("NATS_CHART");
  if (chart.empty()) chart = support::in_project("tests/system/kubernetes/chart");
  const support::TempDir dir;
  words.insert(words.begin(), "helm");
  words.insert(words.end(), {"nats", chart, "-f", dir.file("values.yaml", values).string()});
  return lab.exec(words);
}

CommandOutput HelmRelease::helm_upgrade(const std::string& values) const {
  return helm({"upgrade", "--reuse-values"}, values);
}

CommandOutput HelmRelease::helm_upgrade_to(const support::Release& release) const {
  return helm_upgrade(fmt::format("container: {{ image: {{ tag: {} }} }}", release.version));
}

void HelmRelease::allow(const std::string& file) const {
  const auto role = lab.kubectl({"create",
                                 "-f",
                                 support::in_project("examples/statefulset/" + file),
                                 "-o=jsonpath={.metadata.name}"});
  lab.kubectl({"create", "rolebinding", role, "--role", role, "--user", "natsctl"});
}

CommandOutput HelmRelease::natsctl(const Words& words, const Words& variables) const {
  auto all = variables;
  all.insert(all.end(),
             {"NATSCTL_ACCEPT=no-rollback,series-skipped,duplicate-messages", "natsctl"});
  all.insert(all.end(), words.begin(), words.end());
  return lab.on_laptop(all);
}

Words HelmRelease::upgrade_command() const {
  return {
      "upgrade", "--to", options_.to.version, "--via", "none", "--statefulset", "nats", "--yes"};
}

void HelmRelease::wait_until_ready() const {
  const auto ready = [&] {
    Words words = {"kubectl", "wait", "--for=condition=Ready", "--timeout=10s"};
    for (auto pods = stateful_set()["spec"]["replicas"].integer(); pods > 0; --pods)
      words.push_back(fmt::format("pod/nats-{}", pods - 1));
    return lab.exec(words).exit_code == 0;
  };
  support::eventually("the Pods are ready", ready, std::chrono::minutes(4));
}

std::vector<std::string> HelmRelease::images() const {
  std::vector<std::string> images;
  const auto pods = lab.get("pods", "-lapp.kubernetes.io/name=nats");
  for (const auto& pod : pods["items"].items())
    images.push_back(pod["spec"]["containers"].items().front()["image"].text());
  return images;
}

std::map<std::string, std::string> HelmRelease::uids() const {
  std::map<std::string, std::string> uids;
  const auto pods = lab.get("pods", "-lapp.kubernetes.io/name=nats");
  for (const auto& pod : pods["items"].items())
    uids[pod["metadata"]["name"].text()] = pod["metadata"]["uid"].text();
  return uids;
}

}  // namespace kubernetes
