// SPDX-License-Identifier: Apache-2.0
#include "release/checksums.h"

#include "base/text.h"
#include "base/text_file.h"

#include <regex>

namespace release {

base::Result<Checksums> parse_checksums(std::string_view bytes) {
  constexpr std::size_t kMaxLineBytes = 1024;  // std::regex recurses for each character
  static const std::regex gnu(R"(([0-9a-fA-F]{64})\s+\*?(.+))");
  static const std::regex bsd(R"(SHA2?-?256 ?\((.+)\) ?= ?([0-9a-fA-F]{64}))");

  const auto text = TRY(base::decode_text(bytes));
  Checksums checksums;
  for (const auto& untrimmed : base::split(text, '\n')) {
    const std::string line(base::trim(untrimmed));
    if (line.size() > kMaxLineBytes) continue;
    std::smatch match;
    const bool is_gnu = std::regex_match(line, match, gnu);
    if (!is_gnu && !std::regex_match(line, match, bsd)) continue;
    const auto path = match.str(is_gnu ? 2 : 1);
    const auto name = path.substr(path.find_last_of("/\\") + 1);
    const auto digest = base::lower(match.str(is_gnu ? 1 : 2));
    if (checksums.emplace(name, digest).first->second != digest)
      return base::Error(base::ErrorCode::protocol, "two different checksums for " + name);
  }
  if (!checksums.empty()) return checksums;
  return base::Error(
      base::ErrorCode::protocol,
      base::trim(text).starts_with('<')
          ? "a web page instead of checksums; the mirror or proxy may require a login"
          : "no SHA-256 checksums in the file; create it with sha256sum");
}

}  // namespace release
