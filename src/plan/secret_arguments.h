// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <string>
#include <string_view>
#include <vector>

// Redacts passwords and tokens in a server's command-line arguments. They are replaced with kSecret
// in generated plans and in all output, and are recovered from the running server when it is
// restarted. No I/O.
//
//   --pass s3cret --routes nats://a:s3cret@h1:6222
//   --pass <secret> --routes nats://a:<secret>@h1:6222
namespace plan {

inline constexpr std::string_view kSecret = "<secret>";

std::vector<std::string> without_secrets(std::vector<std::string> args);

bool has_redacted_secrets(const std::vector<std::string>& args);

// Restores the redacted values in `args` from the running server's arguments. Fails if `running`
// has no matching argument.
base::Result<std::vector<std::string>> with_secrets(std::vector<std::string> args,
                                                    const std::vector<std::string>& running);

}  // namespace plan
