// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/sandbox_users.h"

#include "base/files.h"
#include "config/config_editor.h"
#include "nats/nkey.h"

namespace rehearsal {

base::Result<std::map<std::string, plan::Auth>> add_users(std::vector<SandboxServer>& servers,
                                                          const std::set<std::string>& accounts,
                                                          const std::filesystem::path& directory) {
  const auto password = nats::make_nkey(nats::NkeyKind::user).seed;
  const auto file = directory / "password";
  TRY(base::write_file(file, password, base::FileMode::secret));
  std::map<std::string, plan::Auth> credentials;
  for (const auto& account : accounts) {
    const auto name = "natsctl-" + account;  // the temporary node has a user "natsctl"
    auto& auth = credentials[account];       // stays empty if authentication is disabled
    for (auto& server : servers) {
      if (config::ConfigEditor(server.original_config).add_user(account, name, password))
        auth = {.user = name, .password = {.file = file}};
    }
  }
  return credentials;
}

}  // namespace rehearsal
