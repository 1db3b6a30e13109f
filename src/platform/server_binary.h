// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string_view>

// Recognizes a server's binary under any file name, without running it. A program that only embeds
// the server, such as the nats CLI, does not count. The host script's is_server_binary does the same
// on a server's host.
namespace platform {

bool is_server_binary(const std::filesystem::path& name, std::string_view content);

// The same for a local file, which is read only if it has an unusual name. False if that fails.
bool is_local_server_binary(const std::filesystem::path& file);

}  // namespace platform
