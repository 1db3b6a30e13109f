// SPDX-License-Identifier: Apache-2.0
#include "broker/protocol/verbs.h"

#include "broker/protocol/scan.h"

#include <algorithm>
#include <array>
#include <span>

namespace broker {

namespace {

// Whether a space and arguments must follow the verb. Otherwise the rest of the line is ignored:
// "PINGx" is a PING. Source: nats-server server/parser.go
enum class Follows { arguments, anything };

struct VerbRow {
  std::string_view name;
  Verb verb;
  Follows follows;
};

constexpr std::array kCommon = {
    VerbRow{"PING", Verb::ping, Follows::anything},
    VerbRow{"PONG", Verb::pong, Follows::anything},
    VerbRow{"INFO", Verb::info, Follows::arguments},
    VerbRow{"CONNECT", Verb::connect, Follows::arguments},
    VerbRow{"+OK", Verb::ok, Follows::anything},
    VerbRow{"-ERR", Verb::err, Follows::arguments},
};

constexpr std::array kClient = {
    VerbRow{"PUB", Verb::pub, Follows::arguments},
    VerbRow{"HPUB", Verb::hpub, Follows::arguments},
    VerbRow{"SUB", Verb::sub, Follows::arguments},
    VerbRow{"UNSUB", Verb::unsub, Follows::arguments},
};

constexpr std::array kRoute = {
    VerbRow{"RMSG", Verb::rmsg, Follows::arguments},
    VerbRow{"HMSG", Verb::hmsg, Follows::arguments},
    VerbRow{"RS+", Verb::rs_plus, Follows::arguments},
    VerbRow{"RS-", Verb::rs_minus, Follows::arguments},
    VerbRow{"LMSG", Verb::lmsg, Follows::arguments},
    VerbRow{"LS+", Verb::ls_plus, Follows::arguments},
    VerbRow{"LS-", Verb::ls_minus, Follows::arguments},
    VerbRow{"A+", Verb::a_plus, Follows::arguments},
    VerbRow{"A-", Verb::a_minus, Follows::arguments},
};

constexpr std::array kLeaf = {
    VerbRow{"LMSG", Verb::lmsg, Follows::arguments},
    VerbRow{"HMSG", Verb::hmsg, Follows::arguments},
    VerbRow{"LS+", Verb::ls_plus, Follows::arguments},
    VerbRow{"LS-", Verb::ls_minus, Follows::arguments},
};

std::span<const VerbRow> dialect_verbs(Dialect dialect) {
  if (dialect == Dialect::client) return kClient;
  if (dialect == Dialect::leaf) return kLeaf;
  return kRoute;
}

constexpr char upper(char c) {
  return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
}

// Returns whether `text` and `name` are equal, ignoring case, up to the end of the shorter one.
bool matches_prefix(std::string_view text, std::string_view name) {
  if (!text.empty() && upper(text[0]) != name[0]) return false;  // fast path for most verbs
  const std::size_t length = std::min(text.size(), name.size());
  for (std::size_t i = 0; i < length; ++i) {
    if (upper(text[i]) != name[i]) return false;
  }
  return true;
}

inline bool matches_row(const VerbRow& row, std::string_view line) {
  if (line.size() < row.name.size() || !matches_prefix(line, row.name)) return false;
  if (row.follows == Follows::anything) return true;
  return line.size() > row.name.size() && is_blank(line[row.name.size()]);
}

bool may_match_row(const VerbRow& row, std::string_view line) {
  if (line.size() <= row.name.size()) return matches_prefix(line, row.name);
  return matches_row(row, line);
}

}  // namespace

std::optional<VerbMatch> find_verb(Dialect dialect, std::string_view line) {
  for (const VerbRow& row : dialect_verbs(dialect)) {
    if (matches_row(row, line)) return VerbMatch{row.verb, row.name.size()};
  }
  for (const VerbRow& row : kCommon) {
    if (matches_row(row, line)) return VerbMatch{row.verb, row.name.size()};
  }
  return std::nullopt;
}

bool may_become_verb(Dialect dialect, std::string_view line) {
  if (!line.empty() && line.back() == '\r') line.remove_suffix(1);
  const auto may = [&](const VerbRow& row) { return may_match_row(row, line); };
  const auto rows = dialect_verbs(dialect);
  return std::any_of(rows.begin(), rows.end(), may) ||
         std::any_of(kCommon.begin(), kCommon.end(), may);
}

}  // namespace broker
