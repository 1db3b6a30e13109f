// SPDX-License-Identifier: Apache-2.0
#include "broker/leaf/user_creds.h"

#include "base/text.h"

#include <vector>

namespace broker {

namespace {

bool is_block_delimiter(std::string_view line) {
  return line.starts_with("---") && line.ends_with("---");
}

}  // namespace

base::Result<UserCreds> read_user_creds(std::string_view text) {
  std::vector<std::string> lines;
  bool is_in_block = false;
  for (const std::string& raw_line : base::split(text, '\n')) {
    const std::string_view line = base::trim(raw_line);
    if (is_block_delimiter(line)) {
      is_in_block = !is_in_block;
    } else if (is_in_block && !line.empty()) {
      lines.emplace_back(line);
    }
  }

  if (lines.size() < 2) {
    return base::Error(
        base::ErrorCode::invalid,
        "Credentials file malformed: expected a JWT and a seed, each between two dashed lines");
  }
  return UserCreds{lines[0], lines[1]};
}

}  // namespace broker
