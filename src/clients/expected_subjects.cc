// SPDX-License-Identifier: Apache-2.0
#include "clients/expected_subjects.h"

#include "base/text.h"

#include <algorithm>
#include <cctype>

#include <fmt/core.h>

namespace clients {

namespace {

// Subjects whose connection is gone, since an earlier reconnect.
constexpr const char* kNoConnection = "";

// Libraries create the inbox for responses at the first request, so a new connection may have none.
// The prefix is configurable, but libraries append a NUID of 22 letters and digits, and to that a
// wildcard or a number.
bool is_inbox(const std::string& subject) {
  auto tokens = base::split(subject, '.');
  if (tokens.size() > 1 && (tokens.back() == "*" || base::parse_int(tokens.back())))
    tokens.pop_back();
  const auto is_nuid = [](const std::string& token) {
    return token.size() == 22 &&
           std::ranges::any_of(token, [](unsigned char c) { return std::isupper(c) != 0; }) &&
           std::ranges::all_of(token, [](unsigned char c) { return std::isalnum(c) != 0; });
  };
  return subject.starts_with("_INBOX") || (!tokens.empty() && is_nuid(tokens.back()));
}

std::string connection_id(const nats::ConnInfo& client) {
  return fmt::format("{}:{} cid:{}", client.ip, client.port, client.cid);
}

std::vector<std::string> lasting_subjects(const nats::ConnInfo& client) {
  std::vector<std::string> subjects;
  for (const auto& one : client.subscriptions_list_detail) {
    if (!is_inbox(one.subject))
      subjects.push_back(
          one.qgroup.empty() ? one.subject : fmt::format("{} (queue {})", one.subject, one.qgroup));
  }
  return subjects;
}

std::map<std::string, int> count_subjects(const std::vector<nats::ConnInfo>& clients) {
  std::map<std::string, int> counts;
  for (const auto& client : clients) {
    for (const auto& subject : lasting_subjects(client))
      ++counts[subject];
  }
  return counts;
}

// The new subjects of the connections that clients have opened since.
class Replacements {
 public:
  Replacements(const std::map<std::string, int>& expected,
               const std::vector<std::vector<std::string>>& connections) {
    std::set<std::string> known;  // without queue groups: leaving one replaces nothing
    for (const auto& [subject, count] : expected)
      known.insert(without_queue(subject));
    for (auto subjects : connections) {
      const auto added = std::erase_if(subjects, [&](const auto& subject) {
        if (known.contains(without_queue(subject))) return false;
        new_subjects_.insert(subject);
        return true;
      });
      if (subjects.empty()) most_of_unrelated_ = std::max(most_of_unrelated_, added);
      for (const auto& kept : subjects)
        most_by_subject_[kept] = std::max(most_by_subject_[kept], added);
    }
  }

  std::size_t total() const { return new_subjects_.size(); }

  // Returns the most new subjects of a connection that can be the successor of one with `subjects`:
  // it shares a subject with that one, or with none.
  std::size_t most_for(const std::vector<std::string>& subjects) const {
    auto most = most_of_unrelated_;
    for (const auto& subject : subjects) {
      if (const auto at = most_by_subject_.find(subject); at != most_by_subject_.end())
        most = std::max(most, at->second);
    }
    return most;
  }

 private:
  static std::string without_queue(const std::string& subject) {
    return subject.substr(0, subject.find(' '));
  }

  std::set<std::string> new_subjects_;
  std::map<std::string, std::size_t> most_by_subject_;
  std::size_t most_of_unrelated_ = 0;
};

}  // namespace

ExpectedSubjects::Counts ExpectedSubjects::expected() const {
  Counts counts;
  for (const auto& [id, subjects] : subjects_) {
    for (const auto& subject : subjects)
      ++counts[subject];
  }
  return counts;
}

void ExpectedSubjects::expect(const std::vector<nats::ConnInfo>& clients) {
  auto current = count_subjects(clients);
  const auto missing = update(clients);
  const auto before = expected();
  std::vector<std::string> still_missing;
  for (const auto& subject : missing)
    still_missing.insert(still_missing.end(),
                         static_cast<std::size_t>(before.at(subject) - current[subject]),
                         subject);
  seen_.clear();
  subjects_ = {{kNoConnection, std::move(still_missing)}};
  for (const auto& client : clients)
    subjects_[connection_id(client)] = lasting_subjects(client);
}

void ExpectedSubjects::remove_unsubscribed(const nats::ConnInfo& connection) {
  const auto at = subjects_.find(connection_id(connection));
  if (at == subjects_.end()) return;
  const auto subjects = lasting_subjects(connection);
  const std::set kept(subjects.begin(), subjects.end());
  std::erase_if(at->second, [&](const auto& subject) { return !kept.contains(subject); });
}

void ExpectedSubjects::remove(const nats::ConnInfo& connection) {
  subjects_.erase(connection_id(connection));
}

std::set<std::string> ExpectedSubjects::update(const std::vector<nats::ConnInfo>& clients) {
  std::vector<std::vector<std::string>> reconnected;
  for (const auto& client : clients) {
    if (subjects_.contains(connection_id(client))) {
      remove_unsubscribed(client);  // it was not disconnected
    } else {
      reconnected.push_back(lasting_subjects(client));
    }
  }
  auto current = count_subjects(clients);
  const auto counts = expected();
  std::set<std::string> missing;
  for (const auto& [subject, count] : counts) {
    if (current[subject] >= count) seen_.insert(subject);
    if (!seen_.contains(subject)) missing.insert(subject);
  }
  const Replacements replacements(counts, reconnected);
  const bool are_replaced =
      missing.size() <= replacements.total() &&
      std::ranges::all_of(subjects_, [&](const auto& connection) {
        if (connection.first == kNoConnection) return true;
        const auto& subjects = connection.second;
        const auto lost = std::ranges::count_if(
            subjects, [&](const auto& subject) { return missing.contains(subject); });
        return static_cast<std::size_t>(lost) <= replacements.most_for(subjects);
      });
  return are_replaced ? std::set<std::string>() : missing;
}

base::Json ExpectedSubjects::to_json() const {
  auto connections = base::Json::array();
  for (const auto& [id, subjects] : subjects_)
    connections.push(base::Json::object({{"id", id}, {"subjects", subjects}}));
  return base::Json::object(
      {{"connections", std::move(connections)}, {"seen", std::vector(seen_.begin(), seen_.end())}});
}

ExpectedSubjects ExpectedSubjects::from_json(const base::Json& json) {
  ExpectedSubjects expected;
  for (const auto& connection : json["connections"].items())
    expected.subjects_[connection["id"].text()] = connection["subjects"].texts();
  const auto seen = json["seen"].texts();
  expected.seen_ = {seen.begin(), seen.end()};
  return expected;
}

}  // namespace clients
