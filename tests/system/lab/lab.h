// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/support/executor_contract.h"
#include "tests/support/temp_dir.h"

#include <filesystem>
#include <string>
#include <vector>

namespace lab {

struct CommandOutput {
  int exit_code = -1;
  std::string text;  // stdout and stderr

  bool has(const std::string& part) const { return text.find(part) != std::string::npos; }
};

// Hosts h1..hN with systemd and sshd (the script tests/system/lab/lab); the destructor removes them. The
// constructor moves the test into their network, at 10.78.0.254.
class Lab {
 public:
  explicit Lab(int hosts);
  ~Lab();
  Lab(const Lab&) = delete;
  Lab& operator=(const Lab&) = delete;

  // A shell line on a host, as root; throws when it fails.
  std::string on(const std::string& host, const std::string& line) const;

  void cut_power(const std::string& host) const;
  void boot(const std::string& host) const;

  // A firewall that drops the test's connections to these ports of a host: "8222", "23-32767".
  void block(const std::string& host, const std::string& ports) const;
  void unblock(const std::string& host, const std::string& ports) const;

  // Installs Podman, or Docker with that Compose, on a host; loads a server image into it.
  void put_docker(const std::string& host, const std::string& compose) const;
  void put_podman(const std::string& host) const;
  void load_image(const std::string& host,
                  const support::Release& release,
                  const std::string& name) const;

  // Lets the host's apt offer a package of the release, with a version such as "2.10.27-1".
  void offer_package(const std::string& host,
                     const support::Release& release,
                     const std::string& version) const;

  // Returns the command line that runs a program as an ordinary user with an ssh key and nothing else. The
  // home directory is dir()/NAME, and has natsctl and the file ssh_config. `login` is that user's account
  // on the hosts. The user reaches h2 only through ssh.
  std::vector<std::string> as_operator(const std::string& name,
                                       const std::string& login,
                                       const std::vector<std::string>& words) const;

  // Later ssh commands do not reuse existing connections.
  void forget_connections();

  std::string network() const {
    return id_ + "-ctl";
  }  // name of the test's current network namespace

  std::filesystem::path dir() const;
  plan::ExecutorSpec ssh(const std::string& host) const;

 private:
  std::string script(const std::vector<std::string>& words) const;

  support::TempDir sockets_;
  std::string id_;
  int own_network_;  // the test's original namespace
  int connections_ = 0;
};

// A node whose server is a plain process of natsctl's ssh user.
struct SshHost : support::TestHost {
  SshHost(const Lab& hosts, std::string on_host);
  ~SshHost() override;

  void start_foreign() override;
  void stop_foreign() override;

  const Lab& hosts;
  std::string host;
};

// A node with Debian's nats-server unit, changed to always restart its server.
struct UnitHost : SshHost {
  UnitHost(const Lab& hosts, const std::string& on_host);
  ~UnitHost() override;  // ends a diversion

  void start_foreign() override;
  void stop_foreign() override;
};

}  // namespace lab
