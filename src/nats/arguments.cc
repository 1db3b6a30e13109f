// SPDX-License-Identifier: Apache-2.0
#include "nats/arguments.h"

#include "base/text.h"

#include <algorithm>

namespace nats {

namespace {

constexpr std::string_view kFlagsWithoutValue =
    "D V DV VV DVV T t debug trace logtime logtime_utc s syslog no_advertise tls tlsverify js "
    "jetstream";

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

}  // namespace nats
