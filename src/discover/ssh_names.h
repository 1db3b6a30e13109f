// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/discovery.h"

#include <map>
#include <string>

namespace discover {

// Finds the names by which the user's ssh knows the hosts of servers. Only those names lead to the
// right user, key and jump host.
class SshNames {
 public:
  // Reads the `Host` lines of the search's ssh config file and the files that it includes.
  explicit SshNames(const platform::Search& search);

  // Returns what to pass to ssh for a host name or an IP address: the alias whose HostName it is, or
  // else the host itself. It has the user of the search's first host, if that names one.
  std::string destination(const std::string& host) const;

 private:
  std::string user_;                            // "deploy@", or empty
  std::map<std::string, std::string> aliases_;  // by HostName
};

}  // namespace discover
