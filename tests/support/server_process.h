// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/support/temp_dir.h"

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

namespace support {

// A server binary to test, or to test with.
struct Release {
  std::string version;
  std::filesystem::path binary;
  bool bundled = false;  // nats-broker

  // nats-broker as built, and a build that reports the next version.
  static Release broker();
  static Release broker_next();

  // A real nats-server of a series such as "2.10", or of the "newest" one that the tests know. Searched
  // in $NATS_SERVERS/VERSION, by default where tests/support/get-nats-servers installs them. It is the
  // release of Debian 12 or 13, or else the last one. If their series is missing, this throws: such a
  // server must not let tests pass. For other series, the test is skipped.
  static Release real(const std::string& line);

  // All real ones in that directory, oldest first.
  static std::vector<Release> installed();
};

struct ServerSettings {
  Release release = Release::broker();
  std::string name = "A";
  std::string config = {};  // content of the config file, if any
  bool clustered = false;
  std::string cluster_name = {};  // empty: none, as in the tutorial
  std::vector<int> routes = {};   // cluster ports to connect to
  bool monitored = false;
  bool may_fail = false;                    // does not wait until the server is ready
  std::vector<std::string> arguments = {};  // additional arguments
  int processors = 0;                       // GOMAXPROCS of the server; 0: not set
  int port = 0;                             // 0: any free port; also for the following ones
  int cluster_port = 0;
  int monitor_port = 0;
};

// A server with its own directory and log that runs for the lifetime of this object. The destructor
// kills and reaps it; the kernel kills it if the test process exits before that.
class ServerProcess {
 public:
  // Blocks until the ports respond; throws an error with the server's log if they do not.
  explicit ServerProcess(ServerSettings settings);
  ServerProcess(const ServerProcess&) = delete;
  ServerProcess& operator=(const ServerProcess&) = delete;
  ~ServerProcess();

  const std::string& name() const { return settings_.name; }

  int port() const { return settings_.port; }

  int cluster_port() const { return settings_.cluster_port; }

  int monitor_port() const { return settings_.monitor_port; }

  pid_t pid() const { return pid_; }

  const TempDir& dir() const { return dir_; }

  std::filesystem::path config_file() const { return dir_ / (settings_.name + ".conf"); }

  std::string log() const;

  void signal(int number) const;

  // Returns the exit code, or 128 + the signal number. Throws if the server still runs at the
  // timeout.
  int wait_for_exit(std::chrono::milliseconds timeout = std::chrono::seconds(20));

  void kill();                  // SIGKILL, to simulate a crash
  int stop();                   // sends SIGINT; returns the exit code
  void start();                 // restarts an exited server on the same ports
  void start(Release release);  // restarts it with another binary
  void wait_for_log(const std::string& text, int times = 1) const;

 private:
  std::vector<std::string> command() const;
  void wait_until_ready();

  ServerSettings settings_;
  TempDir dir_;
  pid_t pid_ = -1;
  std::optional<int> exit_code_;
};

}  // namespace support
