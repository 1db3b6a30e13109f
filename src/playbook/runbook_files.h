// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

#include <string>
#include <vector>

namespace playbook {

// The files on the author's machine that a runbook needs, such as a binary or credentials. A colleague
// has them elsewhere, so each becomes a shell variable that defaults to the author's path.
//
// The commands are generated with placeholder paths, which expand() then replaces. No I/O.
class RunbookFiles {
 public:
  // Returns the placeholder for `path`, or an empty path for an empty one. The variable is `name`,
  // with a number if another path has that name already.
  plan::fs::path add(const std::string& name, const plan::fs::path& path);

  // Returns `plan` with placeholders for its credentials and for the configs of ssh and kubectl.
  plan::Plan add_files_of(plan::Plan plan);

  // Returns the placeholder of the directory for downloads, which defaults to the working directory.
  plan::fs::path downloads() { return add("DOWNLOADS", "."); }

  // Returns a command that writes `text`, in which placeholders are expanded, to `file`.
  std::string here_document(const std::string& file, std::string text) const;

  // Replaces the placeholders in shell commands. They must not be inside quotes.
  std::string expand(std::string commands) const;

  // Returns one assignment per line, for the variables that `commands` use once they are expanded.
  std::string definitions(const std::string& commands) const;

 private:
  struct File {
    std::string variable;
    plan::fs::path path;

    std::string placeholder() const { return "/runbook-file/" + variable + ".placeholder"; }
  };

  std::vector<File> files_;
};

}  // namespace playbook
