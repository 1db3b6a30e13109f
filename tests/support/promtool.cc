// SPDX-License-Identifier: Apache-2.0
#include "tests/support/promtool.h"

#include "base/environment.h"
#include "tests/skip.h"

#include <filesystem>

namespace support {

std::optional<std::string> find_promtool() {
  auto cache = base::environment_variable("XDG_CACHE_HOME");
  if (cache.empty()) cache = base::environment_variable("HOME") + "/.cache";
  auto promtool = cache + "/natsctl/promtool";
  if (std::filesystem::exists(promtool)) return promtool;
  skip("promtool is missing; run tests/support/get-promtool");
  return std::nullopt;
}

}  // namespace support
