// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "plan/plan.h"

#include <string>

namespace net {

struct SocksLogin {
  std::string user = {};  // empty: no authentication
  std::string password = {};
};

// Asks the SOCKS 5 proxy at `socket` to connect to `target`, whose name the proxy resolves. The socket
// then leads to the target.
// Source: RFC 1928 and RFC 1929.
base::Result<void> open_socks_tunnel(int socket,
                                     const plan::Address& target,
                                     const SocksLogin& login,
                                     base::Time deadline);

}  // namespace net
