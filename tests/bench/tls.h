// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/bench/peer.h"

#include <filesystem>
#include <string>

namespace bench {

// Creates a key with a self-signed certificate, and returns the server config that uses them.
std::string tls_config(const std::filesystem::path& dir);

// Connects a client over TLS and waits for PONG. Accepts any certificate.
Peer tls_client(int port);

}  // namespace bench
