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

struct LearnedNames {
  std::mutex mutex;
  std::map<std::string, std::string> by_address;
};

LearnedNames& learned_names() {
  static LearnedNames all;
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
  auto& learned = learned_names();
  const std::lock_guard guard(learned.mutex);
  const auto at = learned.by_address.find(address.text());
  return at == learned.by_address.end() ? without_zone(address.host) : at->second;
}

bool learn_server_name(const plan::Address& address, Handshake handshake) {
  const auto socket = dial_through_tunnel(address);
  if (!socket) return false;
  const auto names = names_in(served_tls(*socket, handshake));
  if (names.empty()) return false;
  auto& learned = learned_names();
  const std::lock_guard guard(learned.mutex);
  learned.by_address[address.text()] = name_matching(names.front());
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
