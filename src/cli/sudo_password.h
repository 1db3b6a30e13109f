// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

namespace cli {

// Lets a sudo that needs a password have the first line of the file. Without a file, natsctl asks if
// stdin is a terminal. Nothing is read until a host needs it. The WaitContext of this thread cancels
// the prompt.
void provide_sudo_password(const std::filesystem::path& file);

}  // namespace cli
