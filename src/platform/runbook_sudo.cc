// SPDX-License-Identifier: Apache-2.0
#include "platform/runbook_sudo.h"

#include "base/shell.h"
#include "net/transport.h"
#include "platform/host/host_script.h"
#include "platform/sudo.h"

#include <fmt/format.h>

namespace platform {

namespace {

// The password is the first line of the remote command's stdin. The prompt comes last, because it would
// consume the lines that are pasted after it.
constexpr std::string_view kPasswordSetup = R"sh(REMOTE_SUDO=$(cat <<'END'
{functions}
read_sudo_password; sudo() ( unset -f sudo; run_sudo 'exec "$@"' sh "$@" );
END
)
ssh() {{
  [[ ${{*: -1}} = *'sudo '* ]] || {{ command ssh {options}"$@"; return; }}
  [ -n "$SUDO_PASSWORD" ] || {{ echo 'no sudo password; paste the setup block again' >&2; return 1; }}
  {{ printf '%s\n' "$SUDO_PASSWORD"; [ "$1" = -n ] || cat; }} | command ssh {options}"${{@: -2:1}}" "$REMOTE_SUDO${{*: -1}}"
}}
IFS= read -rsp 'Password for sudo on the hosts: ' SUDO_PASSWORD </dev/tty; echo; ssh -n {host} 'sudo true' || SUDO_PASSWORD=
)sh";

}  // namespace

base::Result<std::string> prepare_sudo_for_runbook(plan::Plan& plan) {
  std::string setup;
  for (auto& node : plan.nodes) {
    auto& spec = node.executor;
    if (!spec.sudo || !spec.is_remote()) continue;
    const auto transport = net::ssh_transport(spec);
    if (TRY(is_root_login(*transport))) {
      spec.sudo = false;
    } else if (setup.empty() && !TRY(sudo_password(*transport)).empty()) {
      const auto file = spec.ssh_config.string();
      setup =
          fmt::format(kPasswordSetup,
                      fmt::arg("functions", sudo_script()),
                      fmt::arg("options", file.empty() ? "" : "-F " + base::shell_word(file) + " "),
                      fmt::arg("host", base::shell_word(spec.host)));
    }
  }
  return setup;
}

}  // namespace platform
