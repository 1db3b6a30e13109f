// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/project_paths.h"

#include <filesystem>
#include <string>
#include <vector>

namespace support {

// Returns `natsctl`, a command line, with a prefix that runs the shell code `action` before each
// step; see the script at-each-step. The files of the prefix are copied to `directory`, because the
// user may have no access to the project.
inline std::vector<std::string> at_each_step(const std::filesystem::path& directory,
                                             const std::string& action,
                                             std::vector<std::string> natsctl) {
  const auto copy = [&](const std::filesystem::path& file) {
    auto target = directory / file.filename();
    std::filesystem::copy_file(file, target, std::filesystem::copy_options::skip_existing);
    return target;
  };
  natsctl.insert(natsctl.begin(),
                 {copy(in_project("tests/support/at-each-step")),
                  copy(in_build("tests/system/e2e/kill_at.so")),
                  action});
  return natsctl;
}

// Returns whether the output of such a command shows that the action has run.
inline bool has_interrupted_steps(const std::string& output) {
  return output.contains("at-each-step: ") && !output.contains("at-each-step: 0 steps");
}

}  // namespace support
