// SPDX-License-Identifier: Apache-2.0
#include "tests/system/lab/lab.h"

#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "tests/project_paths.h"
#include "tests/support/eventually.h"
#include "tests/support/setup.h"

#include <algorithm>
#include <cstdlib>
#include <stdexcept>

#include <fcntl.h>
#include <fmt/core.h>
#include <sched.h>
#include <unistd.h>

namespace lab {

namespace {

constexpr int kClientPort = 4222;

}  // namespace

namespace {

// Returns when the master and its clients have exited. Each has the socket in its command line.
void close_shared_connection(const std::string& socket) {
  static_cast<void>(
      base::run_command({{"ssh", "-F", "none", "-S", socket, "-O", "exit", "127.0.0.1"}}));
  const auto uses_socket = [&](const std::filesystem::directory_entry& process) {
    return base::read_or_empty(process.path() / "cmdline").find(socket) != std::string::npos;
  };
  support::eventually("the ssh processes have exited", [&] {
    return std::ranges::none_of(std::filesystem::directory_iterator("/proc"), uses_socket);
  });
}

}  // namespace

Lab::Lab(int hosts)
    : id_(fmt::format("natsctl-lab-{}", ::getpid())),
      own_network_(::open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC)) {
  const support::Setup setup;
  try {
    script({"up", std::to_string(hosts)});
  } catch (...) {
    script({"down"});
    throw;
  }
  const auto network = "/run/netns/" + id_ + "-ctl";
  const int descriptor = ::open(network.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0 || ::setns(descriptor, CLONE_NEWNET) != 0)
    throw std::runtime_error(network + " cannot be entered");
  ::close(descriptor);
  forget_connections();
}

Lab::~Lab() {
  ::setns(own_network_, CLONE_NEWNET);  // also stops the processes in the lab's network
  ::close(own_network_);
  try {
    script({"down"});
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
  }
}

std::string Lab::script(const std::vector<std::string>& words) const {
  base::Command command{{support::in_project("tests/system/lab/lab")}, std::chrono::minutes(4)};
  command.argv.insert(command.argv.end(), words.begin(), words.end());
  command.environment = {{"LAB_ID", id_}, {"LAB_DIR", dir().string()}};
  const auto outcome = base::run_command(command);
  if (!outcome) throw std::runtime_error(outcome.error().what);
  if (!outcome->ok()) throw std::runtime_error("lab " + words.front() + ": " + outcome->output);
  return outcome->output;
}

std::string Lab::on(const std::string& host, const std::string& line) const {
  return script({"exec", host, "sh", "-c", line});
}

void Lab::cut_power(const std::string& host) const {
  script({"cut", host});
}

void Lab::boot(const std::string& host) const {
  script({"boot", host});
}

void Lab::block(const std::string& host, const std::string& ports) const {
  script({"block", host, ports});
}

void Lab::unblock(const std::string& host, const std::string& ports) const {
  script({"unblock", host, ports});
}

void Lab::put_docker(const std::string& host, const std::string& compose) const {
  script({"docker", host, compose});
}

void Lab::put_podman(const std::string& host) const {
  script({"podman", host});
}

void Lab::load_image(const std::string& host,
                     const support::Release& release,
                     const std::string& name) const {
  script({"image", host, release.binary.string(), name});
}

void Lab::offer_package(const std::string& host,
                        const support::Release& release,
                        const std::string& version) const {
  script({"package", host, release.binary.string(), version});
}

std::vector<std::string> Lab::as_operator(const std::string& name,
                                          const std::string& login,
                                          const std::vector<std::string>& words) const {
  const auto home = dir() / name;
  if (!std::filesystem::exists(home)) {
    // The build directory may be closed to that user.
    constexpr auto kPrepare = R"sh(mkdir "$0" "$0/run" && cd "$0" && cp ../key "$2" . &&
      sed "s|User .*|User $1|; s|IdentityFile .*|IdentityFile $0/key|" ../ssh_config >ssh_config &&
      chown -R 65534 . &&
      ip rule add uidrange 65534-65534 to 10.78.0.2 ipproto tcp dport 23-32767 prohibit)sh";
    const auto prepared =
        base::run_command({{"sh", "-c", kPrepare, home, login, support::in_build("natsctl")}});
    if (!prepared || !prepared->ok()) throw std::runtime_error("no home directory " + name);
  }
  auto argv = base::split("setpriv --reuid 65534 --regid 65534 --clear-groups env -i", ' ');
  argv.insert(argv.end(),
              {"--chdir=" + home.string(),
               "PATH=/usr/bin:/bin:" + home.string(),
               "HOME=" + home.string(),
               "XDG_RUNTIME_DIR=" + (home / "run").string()});
  argv.insert(argv.end(), words.begin(), words.end());
  return argv;
}

void Lab::forget_connections() {
  // This process keeps idle shells on its shared connections.
  for (const auto& entry : std::filesystem::recursive_directory_iterator(sockets_.path())) {
    if (entry.is_socket() && entry.path().filename().string().starts_with("ssh-"))
      close_shared_connection(entry.path());
  }
  const auto dir = sockets_ / std::to_string(++connections_);
  std::filesystem::create_directories(dir);
  ::setenv("XDG_RUNTIME_DIR", dir.c_str(), 1);
}

std::filesystem::path Lab::dir() const {
  return "/tmp/" + id_;
}

plan::ExecutorSpec Lab::ssh(const std::string& host) const {
  return {
      .type = "ssh", .dir = "/var/lib/natsctl/A", .host = host, .ssh_config = dir() / "ssh_config"};
}

SshHost::SshHost(const Lab& all, std::string on_host) : hosts(all), host(std::move(on_host)) {
  node.name = "A";
  node.client = {"127.0.0.1", kClientPort};
  node.executor = hosts.ssh(host);
  again();
}

SshHost::~SshHost() {
  hosts.on(host,
           "pkill -9 ^restart/; systemctl stop nats-server; pkill -9 nats-server; rm -rf "
           "/var/lib/natsctl/* "
           "/etc/systemd/system/nats-server.service*; "
           "systemctl daemon-reload; systemctl reset-failed; true");
}

// In a login session, like an operator: a process of Lab::on() is outside the host's control groups.
void SshHost::start_foreign() {
  const auto started = base::run_command(
      {{"ssh",
        "-F",
        node.executor.ssh_config.string(),
        host,
        fmt::format("setsid /usr/sbin/nats-server -a 127.0.0.1 -p {} >/dev/null 2>&1 </dev/null &",
                    kClientPort)},
       std::chrono::minutes(1)});
  if (!started) throw std::runtime_error(started.error().what);
  until_listening();
}

void SshHost::stop_foreign() {
  hosts.on(host, "pkill -INT nats-server");
}

UnitHost::UnitHost(const Lab& all, const std::string& on_host) : SshHost(all, on_host) {
  node.executor.service = "nats-server.service";
  node.executor.sudo = true;
  again();
}

UnitHost::~UnitHost() {
  hosts.on(host,
           "at=/usr/sbin/nats-server; [ ! -e $at.distrib ] || { dpkg-divert --no-rename --remove "
           "$at && mv $at.distrib $at; }");
}

void UnitHost::start_foreign() {
  hosts.on(host,
           "mkdir -p /etc/systemd/system/nats-server.service.d && cd "
           "/etc/systemd/system/nats-server.service.d && printf '[Service]\\nRestart=always\\n"
           "RestartSec=0\\n' >10-always.conf && systemctl daemon-reload && systemctl start "
           "nats-server");
  until_listening();
}

void UnitHost::stop_foreign() {
  hosts.on(host, "systemctl stop nats-server");
}

}  // namespace lab
