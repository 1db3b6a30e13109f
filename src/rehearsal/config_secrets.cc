// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/config_secrets.h"

#include "base/text.h"
#include "nats/nkey.h"
#include "nats/url.h"

#include <array>
#include <set>

namespace rehearsal {

namespace {

using nats::ConfigValue;

constexpr const char* kReplacement = "removed-by-natsctl";

// Keys whose text is a secret. Source: nats-server server/opts.go.
constexpr auto kSecretKeys = std::to_array<std::string_view>({"password",
                                                              "pass",
                                                              "token",
                                                              "key",
                                                              "ek",
                                                              "encryption_key",
                                                              "prev_key",
                                                              "prev_ek",
                                                              "prev_encryption_key",
                                                              "encryption_password",
                                                              "srk_password",
                                                              "seed",
                                                              "xkey_seed"});

bool is_secret_key(const std::string& key) {
  const auto word = base::lower(key);
  return std::find(kSecretKeys.begin(), kSecretKeys.end(), word) != kSecretKeys.end();
}

// "nats://user:password@host" -> "nats://user:removed@host"; a user without a password is a token.
std::string without_password(const std::string& text) {
  if (text.find("://") == std::string::npos || text.find('@') == std::string::npos) return text;
  auto url = nats::Url::parse(text);
  if (!url) return kReplacement;  // such as a password with a slash
  if (!url->has_user) return text;
  (url->has_password ? url->password : url->user) = kReplacement;
  return url->text();
}

void remove_within(ConfigValue& value, bool is_secret, std::set<std::string>& secrets) {
  for (auto& item : value.items())
    remove_within(item, is_secret, secrets);
  for (auto& field : value.fields())
    remove_within(field.value, is_secret_key(field.key), secrets);
  // A password may look like a number.
  const bool is_scalar = value.items().empty() && value.fields().empty() &&
                         !value.is(ConfigValue::Kind::list) && !value.is(ConfigValue::Kind::map);
  if (!is_scalar) return;
  const auto text = value.as_text();
  const auto replace = [&](const std::string& with) {
    if (!text.empty()) secrets.insert(text);
    const auto place = value.place();
    value = ConfigValue::text(with);
    value.set_place(place);
  };
  if (is_secret || nats::seed_in(text)) {
    replace(kReplacement);
  } else if (const auto url = without_password(text); url != text) {
    replace(url);
  }
}

// Variables have names of the operator's choice.
void remove_variables(ConfigValue& value, const std::set<std::string>& secrets) {
  for (auto& item : value.items())
    remove_variables(item, secrets);
  for (auto& field : value.fields()) {
    const bool is_text = field.value.is(ConfigValue::Kind::text);
    if (field.used_as_variable && is_text && secrets.contains(field.value.as_text()))
      field.value = ConfigValue::text(kReplacement);
    remove_variables(field.value, secrets);
  }
}

}  // namespace

void remove_secrets(ConfigValue& config) {
  std::set<std::string> secrets;
  remove_within(config, false, secrets);
  remove_variables(config, secrets);
}

}  // namespace rehearsal
