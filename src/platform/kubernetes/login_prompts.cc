// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/login_prompts.h"

#include "base/printable.h"
#include "base/text.h"

#include <cstdio>
#include <regex>

namespace platform {

// Source: kubernetes/klog, the header of a line
std::vector<std::string> lines_of_plugin(const std::string& errors) {
  constexpr std::size_t kHeaderBytes = 32;
  static const std::regex log_header(R"(^([IWEF]\d{4}|\d{4}/\d\d/\d\d) \d\d:\d\d:\d\d)");
  auto lines = base::split(errors, '\n');
  std::erase_if(lines, [](const std::string& line) {
    return base::trim(line).empty() || std::regex_search(line.substr(0, kHeaderBytes), log_header);
  });
  return lines;
}

// A prompt is not logged, because it may contain a code with which anybody could sign in.
LoginPrompts::LoginPrompts(const net::TunnelProcess& proxy)
    : relay_([this, &proxy](const std::stop_token& stop) {
        std::size_t shown = 0;
        while (base::current_clock().wait(std::chrono::milliseconds(200), stop)) {
          const auto text = proxy.errors_since(shown);
          shown += text.size();
          for (const auto& line : lines_of_plugin(text)) {
            is_pending_ = true;
            std::fprintf(stderr, "kubectl: %s\n", base::printable_line(line).c_str());
          }
        }
      }) {}

}  // namespace platform
