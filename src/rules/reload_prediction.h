// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "rules/rule.h"

#include <string>
#include <vector>

namespace rules {

// How a key differs from the running config.
enum class Edit { added, removed, increased, changed };

struct ChangedKey {
  std::string key;  // "accounts.APP.users.bob"
  Edit edit = Edit::changed;
};

// One server. The patterns of the catalog can match `key` and `edit` of a change, and the last four fields.
struct ReloadFacts {
  nats::Version version;
  std::vector<ChangedKey> changes = {};
  bool has_jetstream = false;             // before the reload
  base::Json conf = {};                   // the new config, including command-line flags
  base::Json file = {};                   // the new config without the flags
  std::vector<std::string> clients = {};  // the languages of the connected clients
};

struct ReloadPrediction {
  std::vector<std::string> restart_reasons;  // keys and bugs; empty if a reload is enough
  std::vector<std::string> caveats;          // what a reload will not do, or will do in addition
};

// Predicts from the catalog whether the server can reload these changes. Pure.
ReloadPrediction predict_reload(const Rules& rules, const ReloadFacts& facts);

}  // namespace rules
