// SPDX-License-Identifier: Apache-2.0
#include "nats/arguments.h"

#include "base/text.h"

#include <algorithm>

namespace nats {

namespace {

constexpr std::string_view kFlagsWithoutValue =
    "D V DV VV DVV T t debug trace logtime logtime_utc s syslog no_advertise tls tlsverify js "
    "jetstream";

constexpr std::string_view kFlagsWithValue =
    "p port n name server_name a addr net client_advertise user pass auth m http_port ms "
    "https_port c "
    "config test_reload sl signal P pid ports_file_dir l log log_size_limit r remote_syslog "
    "profile "
    "routes cluster cluster_listen cluster_advertise connect_retries cluster_name tlscert tlskey "
    "tlscacert max_traced_msg_len sd store_dir";

}  // namespace

std::vector<Argument> parse_arguments(const std::vector<std::string>& args) {
  const auto without_value = base::split(kFlagsWithoutValue, ' ');
  std::vector<Argument> result;
  for (std::size_t i = 0; i < args.size(); ++i) {
    auto& argument = result.emplace_back(Argument{.words = {args[i]}});
    if (!args[i].starts_with("-")) continue;
    const auto flag = args[i].substr(args[i].starts_with("--") ? 2 : 1);
    const auto equals = flag.find('=');
    argument.name = flag.substr(0, equals);
    if (equals != std::string::npos) {
      argument.value = flag.substr(equals + 1);
    } else if (!std::ranges::contains(without_value, flag) && i + 1 < args.size()) {
      argument.value = args[++i];
      argument.words.push_back(argument.value);
    }
  }
  return result;
}

std::string find_flag_value(const std::vector<std::string>& args,
                            const std::vector<std::string>& names) {
  std::string value;
  for (const auto& argument : parse_arguments(args)) {
    if (std::ranges::contains(names, argument.name)) value = argument.value;
  }
  return value;
}

bool is_server_flag(const std::string& name) {
  return std::ranges::contains(base::split(kFlagsWithoutValue, ' '), name) ||
         std::ranges::contains(base::split(kFlagsWithValue, ' '), name);
}

}  // namespace nats
