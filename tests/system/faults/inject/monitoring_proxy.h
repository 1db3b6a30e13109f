// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "base/result.h"

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace faults {

// Forwards connections to the monitoring port of a server on this host, and can disturb them. It
// listens on the server's port at another loopback address, so that preflight checks recognize the
// port as the server's. Runs in its own thread.
class MonitoringProxy {
 public:
  static constexpr const char* kHost = "127.0.0.2";

  enum class Mode {
    forward,
    empty,          // responses without content
    late,           // responses after natsctl has given up
    other_server,   // responses of another server
    other_version,  // reports a version that is not the expected one
  };

  // `other_port`: the monitoring port of another server; `version`: the one that `other_version`
  // hides.
  static base::Result<std::unique_ptr<MonitoringProxy>> start(int port,
                                                              int other_port,
                                                              std::string version);
  ~MonitoringProxy();
  MonitoringProxy(const MonitoringProxy&) = delete;
  MonitoringProxy& operator=(const MonitoringProxy&) = delete;

  void set(Mode mode) { mode_ = mode; }  // thread-safe; takes effect with the next request

 private:
  struct Connection {
    base::Descriptor client;
    base::Descriptor server;
    Mode mode = Mode::forward;
  };

  MonitoringProxy(base::Descriptor listener, int port, int other_port, std::string version);

  void serve(const std::stop_token& stop);
  void accept_client();
  // Both return false if the connection has ended.
  bool forward_request(Connection& connection) const;
  bool forward_response(Connection& connection) const;

  base::Descriptor listener_;
  int port_;
  int other_port_;
  std::string version_;
  std::atomic<Mode> mode_ = Mode::forward;
  std::vector<Connection> connections_;  // of the thread
  std::jthread thread_;
};

}  // namespace faults
