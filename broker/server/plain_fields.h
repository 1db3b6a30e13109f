// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "broker/server/config_report.h"

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

// A table of config keys whose values are copied to members of a settings struct:
//
//   const PlainFields<GatewaySettings> kPlain = {{"host", &GatewaySettings::host},
//                                                {"net", &GatewaySettings::host}, ...};
//
// Thread-safe after construction.
namespace broker {

template <class Settings>
class PlainFields {
 public:
  using Member = std::variant<std::string Settings::*,
                              int Settings::*,
                              bool Settings::*,
                              base::nanoseconds Settings::*,
                              std::optional<base::nanoseconds> Settings::*>;

  struct Row {
    std::string_view key;  // in lower case
    Member member;
  };

  PlainFields(std::initializer_list<Row> rows) : rows_(rows) {}

  // Returns false if the key is unknown. A value of the wrong type is reported and ignored. So is a
  // duration of 0, which selects the default.
  bool read(std::string_view key,
            const nats::ConfigField& field,
            Settings& settings,
            ConfigReport& report) const {
    for (const Row& row : rows_) {
      if (row.key != key) continue;
      std::visit([&](auto member) { assign(field, settings.*member, report); }, row.member);
      return true;
    }
    return false;
  }

 private:
  static void assign(const nats::ConfigField& field, std::string& member, ConfigReport& report) {
    if (const auto value = report.text(field)) member = *value;
  }

  static void assign(const nats::ConfigField& field, int& member, ConfigReport& report) {
    if (const auto value = report.small_integer(field)) member = *value;
  }

  static void assign(const nats::ConfigField& field, bool& member, ConfigReport& report) {
    if (const auto value = report.boolean(field)) member = *value;
  }

  template <class Time>
  static void assign(const nats::ConfigField& field, Time& member, ConfigReport& report) {
    if (const auto value = report.duration(field); value && value->count() > 0) member = *value;
  }

  std::vector<Row> rows_;
};

}  // namespace broker
