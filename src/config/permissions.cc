// SPDX-License-Identifier: Apache-2.0
#include "config/permissions.h"

#include "base/text.h"
#include "config/key_paths.h"
#include "nats/subject.h"

#include <algorithm>

namespace config {

namespace {

using nats::ConfigValue;

std::vector<std::string> list_texts(const ConfigValue& value) {
  std::vector<std::string> texts = {value.as_text()};
  for (const auto& item : value.items())
    texts.push_back(item.as_text());
  std::erase(texts, "");
  return texts;
}

SubjectPermission read_subject_permission(const ConfigValue& value) {
  SubjectPermission permission{.deny = list_texts(value_at(value, "deny"))};
  auto allowed = list_texts(value.is(ConfigValue::Kind::map) ? value_at(value, "allow") : value);
  if (!allowed.empty()) permission.allow = std::move(allowed);
  return permission;
}

Permissions read_permissions(const ConfigValue& block) {
  Permissions permissions{read_subject_permission(value_at(block, "publish")),
                          read_subject_permission(value_at(block, "subscribe"))};
  // With allow_responses, all other publishing is denied by default.
  const auto& responses = value_at(block, "allow_responses");
  if (!permissions.publish.allow &&
      (responses.as_boolean() || responses.is(ConfigValue::Kind::map)))
    permissions.publish.allow.emplace();
  return permissions;
}

struct EntryMatches {
  bool plain = false;              // an entry without a queue group matches the subject
  std::optional<bool> queue = {};  // absent if no entry with a queue group matches the subject
};

EntryMatches match_entries(const std::vector<std::string>& entries,
                           const std::string& subject,
                           const std::string& queue) {
  // The server looks the subject up as a literal, so "a.*" matches a subscription to "a.>".
  const auto literal = subject.ends_with(".>") || subject == ">" ? subject + " " : subject;
  EntryMatches matches;
  for (const auto& entry : entries) {
    const auto space = entry.find_first_of(" \t");
    if (!nats::covers_subject(entry.substr(0, space), literal)) continue;
    if (space == std::string::npos) {
      matches.plain = true;
    } else if (!queue.empty() && matches.queue != true) {
      matches.queue = nats::covers_subject(std::string(base::trim(entry.substr(space))), queue);
    }
  }
  return matches;
}

// Tries one subject of each length, with tokens that only a wildcard matches.
bool is_partly_revoked(const SubjectPermission& before,
                       const SubjectPermission& after,
                       std::string filter) {
  constexpr int kMaxExtraTokens = 16;
  const int lengths = filter.ends_with('>') ? kMaxExtraTokens : 1;
  if (lengths > 1) filter.back() = '*';
  for (int i = 0; i < lengths; ++i, filter += ".*") {
    if (before.allows(filter) && !after.allows(filter)) return true;
  }
  return false;
}

}  // namespace

bool SubjectPermission::allows(const std::string& subject, const std::string& queue) const {
  if (allow) {
    const auto allowed = match_entries(*allow, subject, queue);
    if (!allowed.queue.value_or(allowed.plain)) return false;
  }
  const auto denied = match_entries(deny, subject, queue);
  return !denied.plain && denied.queue != true;
}

std::map<std::string, Permissions> permissions_by_user(const ServerConfig& config) {
  const auto& authorization = value_at(config.tree(), "authorization");
  const auto without_callout = list_texts(value_at(authorization, "auth_callout.auth_users"));
  std::map<std::string, Permissions> users;
  const auto add_users = [&](const ConfigValue& block) {
    for (const auto& user : value_at(block, "users").items()) {
      const auto name = text_at(user, "user", text_at(user, "nkey"));
      const auto* own = user.find("permissions");
      const auto* effective = own ? own : block.find("default_permissions");
      if (effective && (without_callout.empty() || std::ranges::contains(without_callout, name)))
        users[name] = read_permissions(*effective);
    }
  };
  add_users(authorization);
  for (const auto& account : value_at(config.tree(), "accounts").fields())
    add_users(account.value);
  return users;
}

// A revoked subject matches an old allow entry, and either a new deny entry or no new allow entry.
std::optional<std::string> find_revoked_subject(const SubjectPermission& before,
                                                const SubjectPermission& after,
                                                const std::string& filter) {
  auto candidates = after.deny;
  candidates.emplace_back(">");
  for (const auto& allowed : before.allow.value_or(std::vector<std::string>{">"})) {
    const auto granted = nats::intersect_subjects(allowed, filter);
    if (!granted) continue;
    for (const auto& candidate : candidates) {
      auto part = nats::intersect_subjects(*granted, candidate);
      if (part && is_partly_revoked(before, after, *part)) return part;
    }
  }
  return std::nullopt;
}

}  // namespace config
