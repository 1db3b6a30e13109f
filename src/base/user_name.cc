// SPDX-License-Identifier: Apache-2.0
#include "base/user_name.h"

#include "base/environment.h"
#include "base/host_name.h"

#include <array>

#include <pwd.h>
#include <unistd.h>

namespace base {

namespace {

// Falls back to $LOGNAME, then the UID: the static binary reads only /etc/passwd, and a container
// may run with a UID that has no name.
std::string effective_user_name() {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> buffer{};
  ::getpwuid_r(::geteuid(), &entry, buffer.data(), buffer.size(), &found);
  if (found != nullptr) return found->pw_name;
  const auto name = environment_variable("LOGNAME");
  return name.empty() ? std::to_string(::geteuid()) : name;
}

}  // namespace

std::string user_at_host() {
  const auto user = effective_user_name();
  const auto behind_sudo = environment_variable("SUDO_USER");
  if (behind_sudo.empty() || behind_sudo == user) return user + "@" + host_name();
  return behind_sudo + "@" + host_name() + " (as " + user + ")";
}

}  // namespace base
