// SPDX-License-Identifier: Apache-2.0
#include "base/digest.h"
#include "base/text_file.h"
#include "plan/nats_context.h"
#include "plan/plan_check.h"

#include <system_error>

#include <fmt/format.h>
#include <unistd.h>

namespace plan {

namespace {

// Returns why the file cannot be read; empty if it can.
std::string find_read_error(const fs::path& file) {
  std::error_code failure;
  const auto status = fs::status(file, failure);
  if (!fs::exists(status)) return fmt::format("file {} not found", file.string());
  if (!fs::is_regular_file(status)) return fmt::format("{} is not a regular file", file.string());
  if (::access(file.c_str(), R_OK) != 0)
    return fmt::format("{} is not readable by this user", file.string());
  return {};
}

class FileCheck {
 public:
  FileCheck(const FieldLocations& locations, base::Problems& problems)
      : locations_(locations), problems_(problems) {}

  void file(const std::string& path, const fs::path& file, const std::string& hint) {
    if (file.empty()) return;
    const auto error = find_read_error(file);
    if (!error.empty()) add(path, error, hint);
  }

  // A text file may also be a pipe.
  void text_file(const std::string& path, const fs::path& text, const std::string& hint) {
    if (!base::is_pipe(text)) file(path, text, hint);
  }

  void binary(const std::string& path, const fs::path& file, const std::string& sha256) {
    if (file.empty()) return;
    const auto error = find_read_error(file);
    if (!error.empty())
      return add(path, error, "relative paths are resolved against the plan's directory");
    if (file.extension() == ".gz" || file.extension() == ".tgz") return;  // checked when unpacked
    if (::access(file.c_str(), X_OK) != 0) {
      return add(path,
                 fmt::format("{} is not executable", file.string()),
                 fmt::format("chmod +x {}", file.string()));
    }

    if (sha256.empty()) return;
    const auto digest = base::sha256_of_file(file);
    if (!digest) return add(path, digest.error().what, "");
    if (*digest == sha256) return;
    add("release.sha256",
        fmt::format("SHA-256 mismatch: {} has {}", file.string(), *digest),
        "the file is corrupt or belongs to a different release");
  }

 private:
  void add(const std::string& path, const std::string& what, const std::string& hint) {
    problems_.push_back(locations_.problem(path, what, hint));
  }

  const FieldLocations& locations_;
  base::Problems& problems_;
};

void check_auth_files(const Auth& auth, const std::string& where, FileCheck& check) {
  const std::string hint = "natsctl needs this file to connect to the servers";
  check.text_file(where + ".password_file", auth.password.file, hint);
  check.text_file(where + ".token_file", auth.token.file, hint);
  check.text_file(where + ".nkey_file", auth.nkey.file, hint);
  for (const auto& file : creds_files(auth))
    check.text_file(where + ".creds", file, hint);
  check.file(where + ".ca", auth.ca, hint);
  check.file(where + ".cert", auth.cert, hint);
  check.file(where + ".key", auth.key, hint);
}

}  // namespace

base::Problems check_files(const Plan& plan, const FieldLocations& locations) {
  base::Problems problems;
  FileCheck check(locations, problems);
  check.binary("release.binary", plan.release.binary, plan.release.sha256);
  for (std::size_t i = 0; i < plan.nodes.size(); ++i) {
    // Configs that are remote or may need sudo are left to `natsctl check`.
    if (plan.nodes[i].executor.has_own_files() || plan.nodes[i].executor.sudo) continue;
    check.file(fmt::format("nodes[{}].config", i),
               plan.nodes[i].config,
               "relative paths are resolved against the plan's directory");
  }
  check.file("release.image_archive",
             plan.release.image_archive,
             "create the archive with `docker save IMAGE -o FILE`");
  if (plan.temp_node) check.binary("temp_node.binary", plan.temp_node->binary, "");

  check_auth_files(plan.auth, "auth", check);
  if (plan.system_auth) check_auth_files(*plan.system_auth, "system_auth", check);
  if (plan.probe) check_auth_files(plan.probe->auth, "probe.auth", check);

  const fs::path playbook = plan.policy.playbook;
  if (playbook.is_absolute())
    check.text_file("policy.playbook", playbook, "or specify the name of a built-in playbook");
  return problems;
}

}  // namespace plan
