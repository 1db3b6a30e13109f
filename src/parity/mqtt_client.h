// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "parity/exercise.h"

#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace parity {

// A synchronous MQTT 3.1.1 client of kDeviceUser, for QoS 0 and 1. Like Client, it reports failures to
// the transcript, and its results are descriptions. Not thread-safe.
class MqttClient {
 public:
  struct Options {
    std::string id;
    bool keeps_session = false;
    std::string will_topic = {};
  };

  MqttClient(Exercise& test, int server, const Options& options);

  const std::string& connect_result() const { return connect_result_; }

  std::string subscribe(const std::string& filter, int qos);
  void publish(const std::string& topic, const std::string& data, int qos, bool retain = false);

  // Waits for messages, and acks them.
  std::vector<std::string> next(std::size_t count);

  void disconnect();  // waits until the server has closed the connection

  void drop() { connection_.reset(); }

 private:
  struct Packet {
    unsigned header = 0;  // the type and the flags
    std::string body;
  };

  void send(unsigned header, const std::string& body);
  std::optional<Packet> take_packet();
  Packet await(unsigned type);  // keeps the messages that arrive first

  Exercise& test_;
  std::optional<Connection> connection_;
  std::string input_;
  std::deque<Packet> messages_;
  std::string connect_result_;
  std::size_t last_id_ = 0;
};

}  // namespace parity
