// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"

#include <string>
#include <string_view>
#include <vector>

namespace broker {

// The CONNECT message sent by a server that dials a leaf node port. Older versions omit the fields
// they do not support.
// Source: nats-server server/leafnode.go (leafConnectInfo), 2.9 to 2.15
struct LeafConnect {
  std::string version = {};
  std::string nkey = {};
  std::string jwt = {};
  std::string signature = {};        // "sig"
  std::string proxy_signature = {};  // "proxy_sig": signature of an intermediate proxy, 2.12+
  std::string user = {};
  std::string password = {};  // "pass"
  std::string token = {};     // "auth_token"
  bool tls_required = false;
  std::string server_id = {};
  std::string domain = {};
  std::string name = {};
  bool is_hub = false;  // the dialing server is the hub
  std::string cluster = {};
  bool headers = false;
  bool jetstream = false;
  // "deny_pub": subjects that the dialing server does not want to receive
  std::vector<std::string> deny_publish = {};
  bool isolate = false;
  std::string compression = {};  // "compress_mode"
  std::string remote_account = {};
  int protocol = 0;

  // Set by peers that connected to the wrong port.
  std::string lang = {};
  std::string gateway = {};

  bool operator==(const LeafConnect&) const = default;
};

base::Json to_json(const LeafConnect& connect);
base::Result<LeafConnect> read_leaf_connect(std::string_view text);

}  // namespace broker
