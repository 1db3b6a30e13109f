// SPDX-License-Identifier: Apache-2.0
#include "tests/system/setups/shell.h"

#include "base/process.h"
#include "tests/support/eventually.h"

#include <fstream>
#include <stdexcept>

namespace setups {

std::string shell(const std::string& script) {
  const auto result = base::run_command({{"sh", "-ec", script}, std::chrono::minutes(5)});
  if (!result) throw std::runtime_error(script + ": " + result.error().what);
  if (!result->ok()) throw std::runtime_error(script + ": " + result->output);
  return result->output;
}

void write(const std::filesystem::path& file, const std::string& text) {
  std::filesystem::create_directories(std::filesystem::absolute(file).parent_path());
  if (!(std::ofstream(file) << text)) throw std::runtime_error("cannot write " + file.string());
}

void kill_servers() {
  support::eventually("the servers have exited", [] {
    return shell(R"(pids=$(ss -Hltnp | sed -n 's/.*"nats-server",pid=\([0-9]*\).*/\1/p')
                    [ -z "$pids" ] || { echo $pids; kill -9 $pids || true; })")
        .empty();
  });
}

}  // namespace setups
