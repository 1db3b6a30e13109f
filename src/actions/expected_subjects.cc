// SPDX-License-Identifier: Apache-2.0
#include "actions/expected_subjects.h"

#include "base/text.h"

#include <algorithm>
#include <cctype>

#include <fmt/core.h>

namespace actions {

namespace {

// Subjects whose connection is gone, since an earlier reconnect.
constexpr const char* kNoAddress = "";

// The prefix is configurable, but libraries add a NUID: 22 letters and digits.
bool is_inbox(const std::string& subject) {
  const auto is_nuid = [](const std::string& token) {
    return token.size() == 22 &&
           std::ranges::any_of(token, [](unsigned char c) { return std::isupper(c) != 0; }) &&
           std::ranges::all_of(token, [](unsigned char c) { return std::isalnum(c) != 0; });
  };
  return subject.starts_with("_INBOX") || std::ranges::any_of(base::split(subject, '.'), is_nuid);
}

std::string connection_address(const nats::ConnInfo& client) {
  return fmt::format("{}:{}", client.ip, client.port);
}

std::vector<std::string> lasting_subjects(const nats::ConnInfo& client) {
  auto subjects = client.subscriptions_list;
  std::erase_if(subjects, is_inbox);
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

}  // namespace

ExpectedSubjects::Counts ExpectedSubjects::expected() const {
  Counts counts;
  for (const auto& [address, subjects] : subjects_) {
    for (const auto& subject : subjects)
      ++counts[subject];
  }
  return counts;
}

void ExpectedSubjects::expect(const std::vector<nats::ConnInfo>& clients) {
  auto current = count_subjects(clients);
  const auto before = expected();
  std::vector<std::string> still_missing;
  for (const auto& subject : update(clients))
    still_missing.insert(still_missing.end(),
                         static_cast<std::size_t>(before.at(subject) - current[subject]),
                         subject);
  seen_.clear();
  subjects_ = {{kNoAddress, std::move(still_missing)}};
  for (const auto& client : clients) {
    for (auto& subject : lasting_subjects(client))
      subjects_[connection_address(client)].push_back(std::move(subject));
  }
}

void ExpectedSubjects::reduce(const nats::ConnInfo& connection,
                              const std::vector<std::string>& subjects) {
  const auto at = subjects_.find(connection_address(connection));
  if (at == subjects_.end()) return;
  const std::set kept(subjects.begin(), subjects.end());
  std::erase_if(at->second, [&](const auto& subject) { return !kept.contains(subject); });
}

std::set<std::string> ExpectedSubjects::update(const std::vector<nats::ConnInfo>& clients) {
  auto others = count_subjects(clients);
  std::set<std::string> missing;
  for (const auto& [subject, count] : expected()) {
    if (others[subject] >= count) seen_.insert(subject);
    if (!seen_.contains(subject)) missing.insert(subject);
    others.erase(subject);
  }
  if (missing.size() <= others.size()) missing.clear();
  return missing;
}

base::Json ExpectedSubjects::to_json() const {
  auto connections = base::Json::array();
  for (const auto& [address, subjects] : subjects_)
    connections.push(base::Json::object({{"address", address}, {"subjects", subjects}}));
  return base::Json::object(
      {{"connections", std::move(connections)}, {"seen", std::vector(seen_.begin(), seen_.end())}});
}

ExpectedSubjects ExpectedSubjects::from_json(const base::Json& json) {
  ExpectedSubjects expected;
  for (const auto& connection : json["connections"].items())
    expected.subjects_[connection["address"].text()] = connection["subjects"].texts();
  const auto seen = json["seen"].texts();
  expected.seen_ = {seen.begin(), seen.end()};
  return expected;
}

}  // namespace actions
