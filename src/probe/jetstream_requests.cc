// SPDX-License-Identifier: Apache-2.0
#include "probe/jetstream_requests.h"

#include "base/text.h"

#include <fmt/format.h>

namespace probe {

ApiRequest create_consumer(const std::string& stream, const base::Json& config) {
  const auto name = config["durable_name"].text();
  return {name.empty() ? "CONSUMER.CREATE." + stream
                       : fmt::format("CONSUMER.DURABLE.CREATE.{}.{}", stream, name),
          base::Json::object({{"stream_name", stream}, {"config", config}})};
}

ApiRequest pull_messages(const std::string& stream,
                         const base::Json& consumer_config,
                         base::Json options) {
  const auto& groups = consumer_config["priority_groups"].items();
  if (!groups.empty()) options.set("group", groups.front());
  const auto name = consumer_config["durable_name"].text(consumer_config["name"].text());
  return {fmt::format("CONSUMER.MSG.NEXT.{}.{}", stream, name), std::move(options)};
}

bool is_final_error(const base::Json& error) {
  // Servers that have no statistics of their peers yet cannot place a stream.
  constexpr std::int64_t kNoPeers = 10005;
  const auto code = error["code"].integer();
  return code == 404 || (code == 400 && error["err_code"].integer() != kNoPeers);
}

bool is_flow_control(std::string_view reply) {
  return reply.starts_with("$JS.FC.");
}

// $JS.ACK.[<domain>.<account>.]<stream>.<consumer>.<attempt>.<stream sequence>.<consumer sequence>.
// <time>.<pending>[.…]
// Source: ADR-15.
std::optional<Delivery> parse_ack_subject(const std::string& reply) {
  constexpr std::size_t kFields = 7;
  if (!reply.starts_with("$JS.ACK.")) return std::nullopt;
  const auto words = base::split(reply, '.');
  const std::size_t at = words.size() > 2 + kFields ? 4 : 2;
  if (words.size() < at + kFields || !base::parse_int(words[at + 3])) return std::nullopt;
  const auto number = [&](std::size_t field) {
    const auto value = base::parse_int(words[at + field]);
    return value ? static_cast<std::uint64_t>(*value) : 0;
  };
  return Delivery{words[at], words[at + 1], number(2), number(3), number(4), number(kFields - 1)};
}

}  // namespace probe
