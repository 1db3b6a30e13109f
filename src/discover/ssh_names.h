// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/discovery.h"

#include <map>
#include <string>

namespace discover {

// Maps server hosts to their aliases in the user's ssh config, so that ssh picks the right user,
// key and jump host.
class SshNames {
 public:
  // Reads the `Host` entries from the ssh config file in `search`, following includes.
  explicit SshNames(const platform::Search& search);

  // Returns the ssh destination for a hostname or IP address: the alias with that HostName if there
  // is one, otherwise `host` itself. If the first host passed to --ssh has a "user@" prefix, the
  // result gets the same prefix.
  std::string destination(const std::string& host) const;

 private:
  std::string user_;                            // "deploy@", or empty
  std::map<std::string, std::string> aliases_;  // by HostName
};

}  // namespace discover
