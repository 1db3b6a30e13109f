// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>

// What tests do to the machine. Each function throws std::runtime_error if it fails.
namespace setups {

// Runs a script with `sh -e`, and returns its output.
std::string shell(const std::string& script);

// Creates or overwrites a file, and creates its directory.
void write(const std::filesystem::path& file, const std::string& text);

// Kills the nats-server processes that listen in the calling thread's network namespace, and waits
// until their ports are closed. REQUIRES: the test has created that namespace.
void kill_servers();

}  // namespace setups
