// SPDX-License-Identifier: Apache-2.0
#include "cluster/temp_node_access.h"

#include "base/contains.h"
#include "nats/config_parser.h"
#include "nats/protocol.h"
#include "platform/platform.h"

namespace cluster {

using base::Error;
using base::ErrorCode;

std::string access_user_of(const std::string& account) {
  return std::string(kAccessUser) + "@" + account;
}

bool is_access_only(const Sample& sample) {
  if (!sample.varz) return false;
  const auto& tags = sample.varz->tags;
  return base::contains(tags, kAccessOnlyTag);
}

bool gives_access(const Sample& sample) {
  return is_access_only(sample) ||
         (sample.varz && base::contains(sample.varz->tags, kGivesAccessTag));
}

plan::fs::path access_certificate_file(const plan::TempNode& temp) {
  return temp.config_file().replace_extension("pem");
}

base::Result<net::GeneratedLogin> read_access_login(const plan::TempNode& temp) {
  const auto file = temp.config_file();
  const auto read = platform::reader_for(temp.node);
  const auto text = TRY(read(file));
  // The file belongs to the server's user, so it gets no variable and no file of this host.
  const auto config = nats::parse_config(text, file, platform::ServerContext().variables(), read);
  const auto* login = config ? config->find("authorization") : nullptr;
  const auto* users = login ? login->find("users") : nullptr;
  for (const auto& user : users ? users->items() : std::vector<nats::ConfigValue>()) {
    const auto* password = user.find("password");
    const auto* name = user.find("user");
    if (!password || !name || name->as_text() != access_user_of(nats::kGlobalAccount)) continue;
    net::GeneratedLogin generated{.password = password->as_text()};
    if (config->find("tls")) generated.authority = TRY(read(access_certificate_file(temp)));
    return generated;
  }
  return Error(ErrorCode::not_found, file.string() + ": no user for natsctl");
}

}  // namespace cluster
