// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

namespace cli {

// Configures the source of the sudo password: the first line of `file` or, if `file` is empty and
// stdin is a terminal, a prompt. The password is not read until a host requires it. The calling
// thread's WaitContext can cancel the prompt.
void provide_sudo_password(const std::filesystem::path& file);

}  // namespace cli
