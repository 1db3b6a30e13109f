// SPDX-License-Identifier: Apache-2.0
#include "tests/system/kubernetes/kube_lab.h"

#include "base/environment.h"
#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "tests/project_paths.h"
#include "tests/skip.h"
#include "tests/support/setup.h"

#include <cstdio>
#include <cstdlib>
#include <future>
#include <stdexcept>

#include <fcntl.h>
#include <fmt/core.h>
#include <sched.h>
#include <unistd.h>

namespace kubernetes {

namespace {

constexpr auto kWaitTimeout = std::chrono::minutes(8);

bool is_private() {
  return base::environment_variable("NATSCTL_TEST_CONTEXT").empty();
}

[[noreturn]] void end_as_skipped(const std::string& reason) {
  support::skip(reason);
  std::_Exit(support::kSkipped);
}

// Moves this thread. `file` is in /proc/PID of the cluster's first process.
void enter_network(const std::filesystem::path& cluster, const std::string& file) {
  const auto network =
      fmt::format("/proc/{}/{}", base::trim(base::read_or_empty(cluster / "init.pid")), file);
  const base::Descriptor descriptor(::open(network.c_str(), O_RDONLY | O_CLOEXEC));
  if (::setns(*descriptor, CLONE_NEWNET) != 0)
    throw std::runtime_error(network + " cannot be entered");
}

}  // namespace

void require_private_cluster() {
  if (!is_private()) end_as_skipped("it needs the node or the control plane of a private cluster");
}

KubeLab::KubeLab()
    : id_(fmt::format("natsctl-kube-{}", ::getpid())),
      directory_("/tmp/" + id_),
      own_network_(::open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC)) {
  const support::Setup setup;
  if (is_private()) {
    if (const auto can = script({"can"}); can.exit_code != 0) {
      std::filesystem::remove(dir_.path());
      end_as_skipped(can.text);
    }
  }
  if (const auto up = script({"up"}); up.exit_code != 0) {
    script({"down"});
    throw std::runtime_error(up.text);
  }
  if (is_private()) enter_network(directory_, "ns/net");
  install(support::in_build("natsctl"));
}

KubeLab::~KubeLab() {
  ::setns(own_network_, CLONE_NEWNET);
  ::close(own_network_);
  const auto down = script({"down"});
  if (down.exit_code != 0) std::fprintf(stderr, "%s\n", down.text.c_str());
}

CommandOutput KubeLab::script(const std::vector<std::string>& words) const {
  const std::string name = is_private() ? "cluster" : "existing-cluster";
  base::Command command{{support::in_project("tests/system/kubernetes/" + name)}, kWaitTimeout};
  command.argv.insert(command.argv.end(), words.begin(), words.end());
  command.environment = {{"CLUSTER_ID", id_}, {"CLUSTER_DIR", directory_}};
  const auto outcome = base::run_command(command);
  if (!outcome) return {-1, outcome.error().what};
  return {outcome->status, outcome->output};
}

void KubeLab::image(const std::string& name, const std::vector<std::string>& parts) const {
  std::vector<std::string> words = {"image", name};
  words.insert(words.end(), parts.begin(), parts.end());
  const auto made = script(words);
  if (made.exit_code != 0) throw std::runtime_error(made.text);
}

CommandOutput KubeLab::exec(const std::vector<std::string>& words) const {
  std::vector<std::string> all = {"exec"};
  all.insert(all.end(), words.begin(), words.end());
  return script(all);
}

std::string KubeLab::kubectl(const std::vector<std::string>& words) const {
  std::vector<std::string> all = {"kubectl", "--namespace", "shop"};
  all.insert(all.end(), words.begin(), words.end());
  const auto result = exec(all);
  if (result.exit_code != 0)
    throw std::runtime_error("kubectl " + words.front() + ": " + result.text);
  return result.text;
}

base::Json KubeLab::get(const std::string& kind, const std::string& name) const {
  const auto json =
      base::Json::parse(kubectl({"get", kind, name, "-o", "json", "--show-managed-fields"}));
  return json ? *json : base::Json();
}

void KubeLab::apply(const std::string& yaml) const {
  kubectl({"apply", "-f", dir_.file("objects.yaml", yaml).string()});
}

void KubeLab::add_two_nodes() const {
  const support::Setup setup;
  for (const auto* number : {"2", "3"}) {
    if (const auto added = script({"node", number}); added.exit_code != 0)
      throw std::runtime_error(added.text);
  }
}

void KubeLab::api(const std::string& what) const {
  const auto done = script({"api", what});
  if (done.exit_code != 0) throw std::runtime_error(done.text);
}

std::string KubeLab::service_url() const {
  const auto address = script({"address"});
  if (address.exit_code != 0) throw std::runtime_error(address.text);
  return fmt::format("nats://{}", base::trim(address.text));
}

CommandOutput KubeLab::on_laptop(const std::vector<std::string>& words) const {
  std::vector<std::string> all = {"laptop"};
  all.insert(all.end(), words.begin(), words.end());
  return script(all);
}

std::unique_ptr<support::DelayingProxy> KubeLab::move_laptop(base::nanoseconds round_trip) const {
  const plan::Address api_server{"10.79.2.1", 6443};
  const auto listen = [&] {
    enter_network(directory_, "root/run/netns/laptop");
    return std::make_unique<support::DelayingProxy>(api_server, round_trip);
  };
  auto proxy = std::async(std::launch::async, listen).get();
  kubectl({"config",
           "--kubeconfig",
           directory_ / "natsctl.kubeconfig",
           "set-cluster",
           "lab",
           fmt::format("--server=https://127.0.0.1:{}", proxy->port()),
           "--tls-server-name=" + api_server.host});
  return proxy;
}

std::filesystem::path KubeLab::install(const std::filesystem::path& file) const {
  auto copy = directory_ / "bin" / file.filename();
  const auto copied = base::copy_file(file, copy, base::FileMode::executable);
  if (!copied) throw std::runtime_error(copied.error().what);
  return copy;
}

std::filesystem::path KubeLab::kubeconfig() const {
  return directory_ / "admin.kubeconfig";
}

std::string KubeLab::program() const {
  const auto tools = base::run_command({{support::in_project("tests/system/kubernetes/tools")}});
  return std::string(base::trim(tools->output)) + "/bin/kubectl";
}

std::string image_of(const support::Release& release) {
  return "localhost/nats:" + release.version;
}

}  // namespace kubernetes
