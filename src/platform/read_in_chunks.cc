// SPDX-License-Identifier: Apache-2.0
#include "platform/read_in_chunks.h"

#include "base/base64.h"

#include <fmt/format.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

// Small enough to fit into CommandResult::output after base64 encoding.
constexpr std::size_t kPart = 512 * 1024;
constexpr std::string_view kMarker = "natsctl-part\n";  // marks the end of login shell output

}  // namespace

Result<std::string> read_in_chunks(const RunScript& run, const std::string& cat) {
  std::string binary;
  for (std::size_t offset = 0; binary.size() == offset; offset += kPart) {
    const auto output =
        TRY(run(fmt::format("echo {}{} | tail -c +{} | head -c {} | base64 | tr -d '\\n'; echo",
                            kMarker,
                            cat,
                            offset + 1,
                            kPart)));
    const auto at = output.find(kMarker);
    if (at == std::string::npos) return Error(ErrorCode::io, fmt::format("{}: {}", cat, output));
    const auto rest = std::string_view(output).substr(at + kMarker.size());
    binary += TRY(base::from_base64(rest.substr(0, rest.find('\n'))));
  }
  if (binary.empty())
    return Error(ErrorCode::refused, cat + ": the file is missing or not readable");
  return binary;
}

}  // namespace platform
