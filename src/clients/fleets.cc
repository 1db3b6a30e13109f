// SPDX-License-Identifier: Apache-2.0
#include "clients/fleets.h"

#include "cluster/client_library.h"

#include <algorithm>
#include <string_view>

namespace clients {

namespace {

constexpr std::string_view kSeparators = "-_.:/@# ";
constexpr std::string_view kDigits = "0123456789";
constexpr std::string_view kHexDigits = "0123456789abcdefABCDEF";
constexpr std::size_t kMinHexLength = 4;      // "b2b" is a name
constexpr std::size_t kMinSerialLength = 8;   // "facade" is a name
constexpr std::size_t kMinRandomLength = 22;  // the length of a NUID

bool has_only(std::string_view text, std::string_view characters) {
  return text.find_first_not_of(characters) == std::string::npos;
}

// Replaces the serial number in one word of a name with "*".
std::string mask_serial(std::string_view word) {
  const auto first_digit = word.find_first_of(kDigits);
  const bool has_digit = first_digit != std::string::npos;
  if (has_only(word, kHexDigits) && word.size() >= (has_digit ? kMinHexLength : kMinSerialLength))
    return "*";
  if (!has_digit) return std::string(word);
  if (word.size() >= kMinRandomLength) return "*";
  if (has_only(word.substr(first_digit), kDigits))
    return std::string(word.substr(0, first_digit)) + "*";
  const bool is_serial =
      word.size() >= kMinSerialLength && first_digit != word.find_last_of(kDigits);
  return is_serial ? "*" : std::string(word);
}

// Returns "meter*" for "meter17", and "fleet" for a serial number, UUID or MAC address.
std::string fleet_name_pattern(std::string_view name) {
  if (name.starts_with("unnamed@")) return "unnamed@*";
  if (name.find(':') == 2 && has_only(name, std::string(kHexDigits) + ":*")) return "fleet";
  std::string pattern;
  for (std::size_t begin = 0; begin < name.size();) {
    const auto end = std::min(name.find_first_of(kSeparators, begin), name.size());
    pattern += mask_serial(name.substr(begin, end - begin));
    // The remaining groups of a UUID need not contain a digit.
    if (pattern == "*" && has_only(name.substr(end), std::string(kHexDigits) + "-*"))
      return "fleet";
    pattern += name.substr(end, 1);
    begin = end + 1;
  }
  return pattern;
}

std::set<std::string> subject_prefix_patterns(const nats::ConnInfo& client) {
  std::set<std::string> topics;
  for (const auto& subject : client.subscriptions_list) {
    if (!subject.starts_with("_INBOX"))
      topics.insert(fleet_name_pattern(subject.substr(0, subject.find_first_of(kSeparators))));
  }
  return topics;
}

}  // namespace

void Fleets::detect(const std::vector<nats::ConnInfo>& clients) {
  std::map<Key, std::map<std::string, std::set<std::string>>> names_by_topic;
  for (const auto& client : clients) {
    if (client.stop || !cluster::has_attempted_auth(client) || cluster::is_leaf_node(client))
      continue;
    const auto name = cluster::application_name(client);
    const Key key(fleet_name_pattern(name), client.account, client.lang);
    auto topics = subject_prefix_patterns(client);
    if (topics.empty()) topics.emplace();
    for (const auto& topic : topics) {
      auto& names = names_by_topic[key][topic];
      if (std::ssize(names) == kMinFleetSize) continue;
      names.insert(name);
      if (std::ssize(names) == kMinFleetSize) topics_[key].insert(topic);
    }
  }
}

std::string Fleets::name_of(const nats::ConnInfo& client) const {
  auto name = cluster::application_name(client);
  if (topics_.empty()) return name;
  const auto fleet = topics_.find({fleet_name_pattern(name), client.account, client.lang});
  if (fleet == topics_.end()) return name;
  const auto topics = subject_prefix_patterns(client);
  const auto is_shared = [&](const auto& topic) { return fleet->second.contains(topic); };
  return topics.empty() || std::ranges::any_of(topics, is_shared) ? std::get<0>(fleet->first)
                                                                  : name;
}

std::string Fleets::generalize(const std::string& application) const {
  const auto pattern = fleet_name_pattern(application);
  const auto fleet = topics_.lower_bound({pattern, "", ""});
  return fleet != topics_.end() && std::get<0>(fleet->first) == pattern ? pattern : application;
}

base::Json Fleets::to_json() const {
  auto fleets = base::Json::array();
  for (const auto& [key, topics] : topics_) {
    const auto& [pattern, account, lang] = key;
    fleets.push(base::Json::object({{"pattern", pattern},
                                    {"account", account},
                                    {"lang", lang},
                                    {"topics", std::vector(topics.begin(), topics.end())}}));
  }
  return fleets;
}

Fleets Fleets::from_json(const base::Json& json) {
  Fleets fleets;
  for (const auto& item : json.items()) {
    const auto topics = item["topics"].texts();
    const Key key(item["pattern"].text(), item["account"].text(), item["lang"].text());
    fleets.topics_[key].insert(topics.begin(), topics.end());
  }
  return fleets;
}

}  // namespace clients
