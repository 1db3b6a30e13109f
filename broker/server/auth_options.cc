// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "broker/server/account_options.h"
#include "broker/server/options_reader.h"
#include "nats/nkey.h"

#include <algorithm>

namespace broker {
namespace {

using nats::ConfigField;
using nats::ConfigValue;
using Kind = ConfigValue::Kind;

// Unknown types are reported in one line, formatted like a Go slice.
void read_connection_types(const ConfigField& field, User& user, ConfigReport& report) {
  std::string unknown;
  for (std::string& type : report.string_array(field, "allowed connection types")) {
    std::transform(type.begin(), type.end(), type.begin(), [](unsigned char c) {
      return static_cast<char>(std::toupper(c));
    });
    if (!is_connection_type(type)) unknown += (unknown.empty() ? "\"" : " \"") + type + "\"";
    user.connection_types.push_back(std::move(type));
  }
  if (!unknown.empty()) report.error(field.value, "invalid connection types [" + unknown + "]");
}

struct ParsedUser {
  User user;
  bool has_name = false;
  std::string nkey = {};
};

// The position at which nats-server reports errors of a user: its first field.
const ConfigValue& error_location(const ConfigValue& entry) {
  return entry.fields().empty() ? entry : entry.fields().front().value;
}

const ConfigValue& error_location(ConfigValue&&) = delete;  // the result would dangle

void apply_nkey(ParsedUser& read, const ConfigValue& entry, ConfigReport& report) {
  if (!nats::is_nkey(read.nkey, nats::NkeyKind::user)) {
    report.error(error_location(entry), "Not a valid public nkey for a user");
  } else if (read.has_name || !read.user.password.empty()) {
    report.error(error_location(entry), "Nkey users do not take usernames or passwords");
  }
  read.has_name = true;
  read.user.name = read.nkey;
  read.user.nkey = true;
}

ParsedUser read_user_fields(const ConfigValue& entry, ConfigReport& report) {
  ParsedUser out;
  for (const ConfigField& field : entry.fields()) {
    const std::string key = base::lower(field.key);
    if (key == "user" || key == "username") {
      if (const auto value = report.text(field)) out.user.name = *value;
      out.has_name = true;
    } else if (key == "pass" || key == "password") {
      if (const auto value = report.text(field)) out.user.password = *value;
    } else if (key == "nkey") {
      if (const auto value = report.text(field)) out.nkey = *value;
    } else if (key == "permission" || key == "permissions" || key == "authorization") {
      out.user.permissions = read_permissions(field, report);
    } else if (key == "allowed_connection_types" || key == "connection_types" || key == "clients") {
      read_connection_types(field, out.user, report);
    } else if (key == "proxy_required") {
      out.user.proxy_required = report.boolean(field).value_or(false);
    } else {
      report.unknown(field);
    }
  }

  if (!out.nkey.empty()) apply_nkey(out, entry, report);
  return out;
}

// Numbers are seconds; strings are durations.
void read_auth_timeout(const ConfigField& field, base::nanoseconds& timeout, ConfigReport& report) {
  const ConfigValue& value = field.value;
  if (value.is(Kind::integer) && value.as_integer() >= 0 && value.as_integer() < 1'000'000) {
    timeout = std::chrono::seconds(value.as_integer());
  } else if (value.is(Kind::real) && value.as_real() >= 0 && value.as_real() < 1e6) {
    timeout = std::chrono::duration_cast<base::nanoseconds>(
        std::chrono::duration<double>(value.as_real()));
  } else if (const auto duration = base::parse_duration(value.as_text());
             value.is(Kind::text) && duration) {
    timeout = *duration;
  } else {
    report.unsupported(field, "it is no duration");  // nats-server ignores it silently
  }
}

}  // namespace

void read_users(const ConfigField& field,
                const std::string& account,
                std::vector<User>& users,
                ConfigReport& report) {
  if (!field.value.is(Kind::list)) {
    report.error(field.value,
                 "Expected users field to be an array, got " + go_value_text(field.value));
    return;
  }

  for (const ConfigValue& entry : field.value.items()) {
    if (!entry.is(Kind::map)) {
      report.error(entry, "Expected user entry to be a map/struct, got " + go_value_text(entry));
      continue;
    }
    ParsedUser read = read_user_fields(entry, report);
    if (!read.has_name) {
      report.error(error_location(entry), "User entry requires a user");
      continue;
    }
    read.user.account = account;
    users.push_back(std::move(read.user));
  }
}

void add_users(const std::vector<User>& users,
               const ConfigField& block,
               Options& options,
               ConfigReport& report) {
  for (const User& user : users) {
    const auto& existing = options.auth.users;
    const bool is_duplicate = std::any_of(existing.begin(), existing.end(), [&](const User& other) {
      return other.name == user.name;
    });
    if (is_duplicate) {
      const std::string what = user.nkey ? "nkey" : "user";
      report.error(block.value, "Duplicate " + what + " \"" + user.name + "\" detected");
      return;
    }
    options.auth.users.push_back(user);
  }
}

void apply_default_permissions(std::vector<User>& users,
                               const std::optional<PermissionRules>& defaults) {
  for (User& user : users) {
    if (!user.permissions) user.permissions = defaults;
  }
}

void apply_authorization(const ConfigField& block, Options& options, ConfigReport& report) {
  AuthRules& auth = options.auth;
  options.authorization_given = true;
  std::vector<User> users;
  bool has_users = false;
  for (const ConfigField& field : report.map(block)) {
    const std::string key = base::lower(field.key);
    if (key == "user" || key == "username") {
      if (const auto value = report.text(field)) auth.user = *value;
    } else if (key == "pass" || key == "password") {
      if (const auto value = report.text(field)) auth.password = *value;
    } else if (key == "token") {
      if (const auto value = report.text(field)) auth.token = *value;
    } else if (key == "timeout") {
      read_auth_timeout(field, options.limits.auth_timeout, report);
      options.auth_timeout_given = true;
    } else if (key == "users") {
      has_users = true;
      read_users(field, "", users, report);
    } else if (key == "default_permission" || key == "default_permissions" ||
               key == "permissions") {
      auth.default_permissions = read_permissions(field, report);
    } else if (key == "proxy_required") {
      auth.proxy_required = report.boolean(field).value_or(false);
    } else if (key == "auth_callout" || key == "auth_hook") {
      auth.callout = read_callout(field, report);
    } else {
      report.unknown(field);
    }
  }

  const bool has_single_user = !auth.user.empty() || !auth.password.empty();
  const bool any_users = has_users || !auth.users.empty();  // including users of accounts
  if (has_single_user && !auth.token.empty()) {
    report.error(block.value, "Cannot have a user/pass and token");
  } else if (any_users && !auth.user.empty()) {
    report.error(block.value, "Can not have a single user/pass and a users array");
  } else if (any_users && !auth.token.empty()) {
    report.error(block.value, "Can not have a token and a users array");
  }

  apply_default_permissions(users, auth.default_permissions);
  add_users(users, block, options, report);
}

}  // namespace broker
