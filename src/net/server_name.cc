// SPDX-License-Identifier: Apache-2.0
#include "net/server_name.h"

#include "base/first_few.h"
#include "base/shell.h"
#include "net/dialer.h"

#include <map>
#include <mutex>
#include <vector>

#include <fmt/format.h>

namespace net {

namespace {

struct ServerNames {
  std::mutex mutex;
  std::map<std::string, std::string> given;  // both by address
  std::map<std::string, std::string> learned;
};

ServerNames& server_names() {
  static ServerNames all;
  return all;
}

// Returns the certificate's hosts, DNS names first.
std::vector<std::string> names_in(const base::Result<ServedTls>& served) {
  std::vector<std::string> names;
  if (!served) return names;
  for (const auto& host : served->certificate.hosts)
    names.push_back(host.substr(host.find(':') + 1));
  return names;
}

// Returns a hostname that matches `name`, replacing a wildcard with an arbitrary label.
std::string name_matching(const std::string& name) {
  return name.starts_with("*.") ? "nats" + name.substr(1) : name;
}

}  // namespace

std::string server_name(const plan::Address& address) {
  auto& all = server_names();
  const std::lock_guard guard(all.mutex);
  for (const auto* names : {&all.given, &all.learned}) {
    if (const auto at = names->find(address.text()); at != names->end()) return at->second;
  }
  return without_zone(address.host);
}

void expect_server_name(const plan::Address& address, const std::string& name) {
  auto& all = server_names();
  const std::lock_guard guard(all.mutex);
  all.given[address.text()] = name;
}

bool learn_server_name(const plan::Address& address, Handshake handshake) {
  auto& all = server_names();
  if (const std::lock_guard guard(all.mutex); all.given.contains(address.text())) return false;
  const auto socket = dial_through_tunnel(address);
  if (!socket) return false;
  const auto names = names_in(served_tls(*socket, handshake));
  if (names.empty()) return false;
  const std::lock_guard guard(all.mutex);
  all.learned[address.text()] = name_matching(names.front());
  return true;
}

std::string describe_wrong_name(const plan::Address& address,
                                Handshake handshake,
                                const plan::Auth& auth) {
  constexpr std::size_t kMaxNames = 3;
  const auto expected = auth.tls_name.empty() ? server_name(address) : auth.tls_name;
  const auto names = names_in(served_tls(address, handshake));
  return fmt::format(
      "the certificate {} for the name {}; specify the server's name with --tlsname {} "
      "(`auth.tls_name` in a plan)",
      names.empty() ? "is not valid" : "is for " + base::first_few(names, kMaxNames) + ", not",
      expected,
      names.empty() ? "NAME" : base::shell_word(name_matching(names.front())));
}

}  // namespace net
