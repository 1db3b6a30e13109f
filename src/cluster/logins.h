// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "nats/monitoring.h"

#include <map>
#include <set>
#include <string>
#include <vector>

// No I/O.
namespace cluster {

// The applications that a server has accepted or rejected since it loaded its config. See
// client_library.h for how applications and instances are named.
struct Logins {
  base::WallTime config_loaded = {};
  std::set<std::string> accepted = {};
  std::map<std::string, std::string> rejected = {};  // instance -> application
  std::set<std::string> connected = {};  // the rejected instances that some server has now

  base::Json to_json() const;
  static Logins from_json(const base::Json& json);
};

// `connections` are open or closed, and need not be complete. Ignores those of natsctl.
Logins summarize_logins(const nats::Varz& varz, const std::vector<nats::ConnInfo>& connections);

}  // namespace cluster
